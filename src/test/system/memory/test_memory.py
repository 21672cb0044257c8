"""Two real peers with the image's options and the memory of a pod, and each documented limit used at once. Linux only.

The steps are results, queues, streams and mixed, and --step chooses among them.
The queues stay long and the streams open for the steps that follow. The check fails if a job fails, or a peer ends or
comes close to the limit of a pod.
"""

import contextlib
import hashlib
import http.client
import json
import re
import time
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler
from pathlib import Path

from support.http import Server
from support.peers import IMAGE_OPTIONS, Peer
from support.waiting import spawn

LIMIT_MB = 1024
MARGIN_MB = 100
MEGABYTE = b"x" * (1 << 20)
# Beyond the limits for bytes, tags, text and links.
PAGE = b"<title>Large</title>" + b"".join(b'<p>%s<a href="/%d">on</a>' % (b"word " * 25, n) for n in range(140_000))
COMPLETION = b'{"choices":[{"index":0,"message":{"content":"%s"}}]}' % (b"word " * 200_000)


def unique(megabytes):
    """The pieces of a text. Each call gives another one, since equal contents would be stored and sent only once."""
    return [uuid.uuid4().hex.encode(), *[MEGABYTE] * megabytes]


class Endpoint(BaseHTTPRequestHandler):
    """An endpoint that answers with as many megabytes as the payload names, a site, and a model server."""

    def do_GET(self):
        if self.path.startswith("/page"):
            self.answer("text/html", PAGE)
        elif self.path == "/v1/models":
            self.answer("application/json", b'{"data":[{"id":"large","owned_by":"vllm"}]}')
        else:
            self.send_error(404)

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if "mb" in body:
            self.answer("application/json", b'"', *unique(body["mb"]), b'"')
        else:
            self.answer("application/json", COMPLETION)

    def answer(self, media_type, *parts):
        self.send_response(200)
        self.send_header("Content-Type", media_type)
        self.end_headers()
        self.wfile.writelines(parts)

    def log_message(self, *_):
        pass


class LimitedPeer(Peer):
    def __init__(self, folder, *settings):
        arguments = [
            "serve",
            "--grapevine.access.open=true",
            "--grapevine.network.open=true",
            "--grapevine.network.mdns=false",
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            *settings,
        ]
        super().__init__(folder, arguments, [f"-XX:MaxRAM={LIMIT_MB}m", *IMAGE_OPTIONS])
        self.peak_mb = 0
        self.streams = []

    def start(self):
        super().start()
        spawn(self.watch)

    def watch(self):
        with contextlib.suppress(OSError):  # The process is gone.
            while used := re.search(r"RssAnon:\s*(\d+)", Path(f"/proc/{self.process.pid}/status").read_text()):
                self.peak_mb = max(self.peak_mb, int(used[1]) >> 10)
                time.sleep(0.2)

    def call(self, method, path, body=None, client="large", media_type="application/json", key=None):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=600)
        path = path if path.startswith("/") else "/api/v1/" + path
        headers = {"Content-Type": media_type, "X-Client-Id": client} | ({"Idempotency-Key": key} if key else {})
        connection.request(method, path, body, headers)
        return connection.getresponse()

    def address(self):
        while self.process.poll() is None:
            try:
                return json.load(self.call("GET", "network"))["addresses"][0]
            except OSError, KeyError:
                time.sleep(0.5)
        raise AssertionError("A peer did not start.")

    def post(self, path, body, media_type="application/json", key=None):
        """Repeats a submission for which the peer has no room."""
        while True:
            try:
                answer = self.call("POST", path, body, media_type=media_type, key=key)
                if answer.status != 503:
                    return answer
            except BrokenPipeError, ConnectionResetError:
                if self.process.poll() is not None:
                    raise
            time.sleep(1)

    def submit(self, *request):
        return json.load(self.post(*request, key=str(uuid.uuid4())))["id"]

    def job(self, work_type, payload):
        path = "jobs/" + self.submit("jobs", b'{"type":"%s","timeout":"PT10M","payload":%s}' % (work_type, payload))
        while not (job := json.load(self.call("GET", path))).get("finishedAt"):
            time.sleep(1.5)
        if job["status"] != "SUCCEEDED":
            return job["failure"]["code"]
        digest = hashlib.sha256(self.call("GET", path + "/result").read()).hexdigest()
        return "right" if digest == job["result"]["digest"] else "damaged"

    def batch(self, work_type, line, count):
        batch = self.submit("batches?type=" + work_type, (line + b"\n") * count, "application/x-ndjson")
        after, ends = "", []
        # A peer that stays short of memory breaks the answer off, and the client continues after its last line.
        for _ in range(10):
            answer = self.call("GET", f"batches/{batch}/results?follow=true{after}")
            if answer.status != 200:
                return f"results {answer.status}"
            for each in answer:
                if each.endswith(b"\n") and (item := re.match(rb'{"item":(\d+),', each)):
                    after = f"&after={int(item[1])}"
                    ends.append(b'"result":' in each[:40])
            if len(ends) >= count:
                break
        return "right" if ends == [True] * count else "items failed"

    def chat(self, prompt):
        body = b'{"model":"large","messages":[{"role":"user","content":"%s"}]}' % prompt
        return self.job(b"inference", b'{"url":"/v1/chat/completions","body":%s}' % body)

    def listen(self, number):
        """Opens an event stream and never reads it. One address gets a quarter of the streams."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, source_address=(f"127.0.0.{2 + number % 4}", 0))
        connection.request("GET", "/api/v1/jobs/events", headers={"Accept": "text/event-stream"})
        self.streams.append(answer := connection.getresponse())
        return "right" if answer.status == 200 else f"stream {answer.status}"

    def fill(self, priority):
        """Thousands of jobs of this priority for which there is no worker, so that they wait in the store."""
        body = json.dumps({"type": "absent", "timeout": "PT1H", "priority": priority, "payload": "q" * 1500})
        with ThreadPoolExecutor(8) as pool:
            statuses = set(pool.map(lambda _: self.call("POST", "jobs", body, client=priority).status, range(9_900)))
        return "right" if statuses == {202} else f"statuses {statuses}"


def steps(peer, site):
    def result():
        return peer.job(b"large", b'{"mb":7}')

    return {
        "results": [result] * 100,
        "queues": [lambda priority=priority: peer.fill(priority) for priority in ("HIGH", "NORMAL", "LOW")],
        # A peer serves 256 streams, and the results of the eight batches below count among them.
        "streams": [lambda number=number: peer.listen(number) for number in range(256 - 8)],
        "mixed": [result] * 24
        + [lambda: peer.job(b"web-scrape", b'{"url":"%s/page","maxBytes":%d}' % (site.encode(), 20 << 20))] * 32
        + [lambda: peer.chat(b"".join(unique(7)))] * 24
        + [lambda: peer.job(b"echo", b'{"text":"%s"}' % b"".join(unique(7)))] * 24
        + [lambda: peer.batch("large", b'{"mb":6}', 12)] * 2
        + [lambda: peer.batch("echo", b'"%s"' % (b"y" * 790), 10_000)] * 4
        + [lambda: peer.batch("echo", b"[%s1]" % (b"{}," * 330_000), 8)] * 2,
    }


def test_peers_stay_within_the_memory_of_a_pod(options, tmp_path, cleanup):
    endpoint = cleanup.enter_context(Server(Endpoint))
    site = endpoint.url
    work = [
        f"--grapevine.http.endpoints.large.url={site}/",
        "--grapevine.http.endpoints.large.concurrency=50",
        "--grapevine.llm.enabled=true",
        f"--grapevine.inference.servers={site}",
        "--grapevine.scraper.enabled=true",
        "--grapevine.web-scrape.interval=0",
        f"--grapevine.web-scrape.allowed-networks=127.0.0.1/32:{endpoint.server_port}",
    ]
    first = cleanup.enter_context(LimitedPeer(tmp_path / "first", *work))
    bootstrap = "--grapevine.network.bootstrap=" + first.address()
    second = cleanup.enter_context(LimitedPeer(tmp_path / "second", *work, bootstrap))
    second.address()
    peers, failed = [first, second], []
    for name in options.step or steps(first, site):
        calls, began = steps(first, site)[name], time.monotonic()
        with ThreadPoolExecutor(len(calls)) as pool:
            ends = Counter(pool.map(lambda call: call(), calls))
        peaks = [peer.peak_mb for peer in peers]
        print(f"{name}: {dict(ends)} after {time.monotonic() - began:.0f} s; {peaks} of {LIMIT_MB} MB", flush=True)
        if set(ends) != {"right"} or max(peaks) > LIMIT_MB - MARGIN_MB:
            failed.append(name)
    assert not failed
    assert all(peer.process.poll() is None for peer in peers), "A peer has ended."
