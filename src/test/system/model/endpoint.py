"""The handler of all work types, and the receiver of all webhooks.

Each payload and result carries a token such as <j3>, which shows where it came from, however it is packed.
"""

import json
import re
import select
import threading
import time
from http.server import BaseHTTPRequestHandler

from support import http

CHILDREN = "application/vnd.grapevine.children"
JSON = {"Content-Type": "application/json"}
LARGE = 140_000  # A body of more than 128 KiB is stored as a blob, like a file.
BLANK_RESPONSES = {
    "null": (b"null", JSON),
    "nulls": (b"[null, null]", JSON),
    "empty": (b"", {"Content-Type": "text/plain"}),
}
ERRORS = {"fail": (500, {}), "reject": (422, {}), "defer": (503, {"started": False})}


def tokens(content):
    return [token.decode() for token in re.findall(rb"<([\w.':@-]+)>", content)]


def pack(token, form):
    """The body and the headers of a value whose form is "json", "large" or "file"."""
    if form == "file":
        headers = {"Content-Type": "text/plain", "Content-Disposition": 'attachment; filename="a.txt"'}
        return f"<{token}>".encode(), headers
    return json.dumps({"v": f"<{token}>", "pad": " " * LARGE if form == "large" else ""}).encode(), JSON


def pack_children(entries):
    """The body and the headers of a list of children, from pairs of a token and options."""
    lines, files = "", []
    for token, options in entries:
        entry = {name: value for name, value in options.items() if name != "form"}
        if "form" in options:
            entry |= {"payload": {"v": None}, "files": {"/v": len(files)}}
            files.append(f'name="{len(files)}"; filename="a.txt"\r\nContent-Type: text/plain\r\n\r\n<{token}>')
        elif token:
            entry["payload"] = {"v": f"<{token}>"}
        else:
            entry["last"] = True
        lines += json.dumps(entry) + "\n"
    if not files:
        return lines.encode(), {"Content-Type": CHILDREN}
    parts = [f'name="$"\r\nContent-Type: {CHILDREN}\r\n\r\n{lines}', *files]
    form = "".join(f"--cut\r\nContent-Disposition: form-data; {part}\r\n" for part in parts) + "--cut--\r\n"
    return form.encode(), {"Content-Type": "multipart/form-data; boundary=cut"}


class Run:
    """One attempt, as the endpoint sees it. It stays open until the test answers or the worker hangs up."""

    def __init__(self, request, body):
        self.job = request.headers["Grapevine-Job"]
        self.payload = tokens(body)
        self.began = time.time()
        self.connection = request.connection
        self.how = self.result = self.response = None
        self.answered = threading.Event()
        self.lock = threading.Lock()

    def is_open(self):
        if self.how:
            return False
        try:
            poll = select.poll()
            poll.register(self.connection, select.POLLIN)
            return not poll.poll(0)
        except ValueError, OSError:  # The connection has been closed.
            return False

    def answer(self, how, token=None, entries=()):
        """Only the first answer counts."""
        with self.lock:
            if self.how:
                return
            if how in ERRORS:
                status, members = ERRORS[how]
                self.response = status, json.dumps({"error": how, **members}).encode(), JSON
            elif how == "split":
                self.response = 200, *pack_children(entries)
            elif how in BLANK_RESPONSES:
                self.response, self.result = (200, *BLANK_RESPONSES[how]), []
            else:
                self.response, self.result = (200, *pack(token, how)), [token]
            self.how = how
            self.answered.set()


class Endpoint(http.Server):
    """Takes attempts at /TYPE, and webhooks at /hook/steady, /hook/flaky and /hook/broken."""

    def __init__(self):
        self.listeners = {}  # This has a function for each work type, which gets each Run.
        self.hooks = {}  # This has the status in each webhook, by the id of the job.
        super().__init__(EndpointHandler)


class EndpointHandler(BaseHTTPRequestHandler):
    server: Endpoint

    def do_POST(self):
        size = int(self.headers["Content-Length"])
        if len(body := self.rfile.read(size)) < size:
            raise ConnectionError("The request has ended early.")
        if self.path.startswith("/hook/"):
            self.receive_webhook(json.loads(body)["data"])
            return
        run = Run(self, body)
        self.server.listeners[self.path[1:]](run)
        while run.is_open():
            run.answered.wait(1)
        if run.how:
            self.answer(*run.response)

    def do_OPTIONS(self):
        self.answer(200, b"", {})

    def receive_webhook(self, job):
        hooks = self.server.hooks.setdefault(job["id"], [])
        hooks.append(job["status"])
        is_refused = self.path == "/hook/broken" or (self.path == "/hook/flaky" and len(hooks) == 1)
        self.answer(500 if is_refused else 200, b"", {})

    def answer(self, status, body, headers):
        headers = headers | {"Content-Length": len(body), "Connection": "close"}
        head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        self.wfile.write(f"HTTP/1.1 {status} -\r\n{head}\r\n".encode() + body)
