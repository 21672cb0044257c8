"""Ports, HTTP calls and HTTP servers on loopback."""

import contextlib
import json
import random
import socket
from http.client import HTTPConnection
from http.server import ThreadingHTTPServer

from support.waiting import spawn

# These lie below the ephemeral range, so no outgoing connection takes the port of a server that restarts.
_unused_ports = random.SystemRandom().sample(range(20_000, 32_000), 2_000)


def free_port():
    while True:
        port = _unused_ports.pop()
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port


def exchange(port, method, path, body=None, headers=(), timeout=120):
    """Sends bytes or JSON, and returns the status and the bytes of the response. A relative path begins at /api/v1/."""
    path = path if path.startswith("/") else "/api/v1/" + path
    content = body if body is None or isinstance(body, bytes) else json.dumps(body)
    with contextlib.closing(HTTPConnection("127.0.0.1", port, timeout=timeout)) as connection:
        connection.request(method, path, content, {"Content-Type": "application/json", **dict(headers)})
        response = connection.getresponse()
        return response.status, response.read()


def call(port, method, path, body=None, headers=(), timeout=120):
    """Like `exchange`, but returns the status and the JSON of the response."""
    status, answer = exchange(port, method, path, body, headers, timeout)
    return status, json.loads(answer or "{}")


class Server(ThreadingHTTPServer):
    """Serves on a free port in the background, until its `with` block ends."""

    request_queue_size = 256

    def __init__(self, handler):
        super().__init__(("127.0.0.1", 0), handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        spawn(self.serve_forever)

    def finish_request(self, request, client_address):
        with contextlib.suppress(ConnectionError):  # A peer may be killed, or give an attempt up.
            super().finish_request(request, client_address)

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
