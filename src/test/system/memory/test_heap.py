"""Large or careless requests to one peer with the heap of 256 MB that the sizing guide advises. It must keep serving."""

import contextlib
import http.client
import json
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler

import pytest

from support.http import Server
from support.peers import QUICK_START, Peer, processor_seconds
from support.waiting import spawn

DIGITS = [b"1" * 1_000_000] * 130
TRACE = "".join(f"\tat com.example.billing.Step{n}.run(Step{n}.java:{n})\n" for n in range(170))


class Endpoint(BaseHTTPRequestHandler):
    def do_POST(self):
        match json.loads(self.rfile.read(int(self.headers["Content-Length"]))):
            case "split":
                children = b'{"payload":"digits"}\n{"type":"echo","last":true}\n'
                self.answer(200, "application/vnd.grapevine.children", [children])
            case "digits":
                self.answer(200, "application/json", DIGITS)
            case _:
                self.answer(500, "application/json", [json.dumps({"error": "It is down.", "trace": TRACE}).encode()])

    def answer(self, status, media_type, parts):
        self.send_response(status)
        self.send_header("Content-Type", media_type)
        self.send_header("Content-Length", str(sum(map(len, parts))))
        self.end_headers()
        self.wfile.writelines(parts)

    def log_message(self, *_):
        pass


class SmallPeer(Peer):
    def call(self, path, body=None, wait=0, source="127.0.0.1", timeout=300):
        """Returns the status and the JSON. A list is sent as the pieces of a body."""
        pieces = body if isinstance(body, list) else [json.dumps(body).encode()] if body else []
        headers = {
            "Content-Type": "application/json",
            "Content-Length": sum(map(len, pieces)),
            "Prefer": f"wait={wait}",
        }
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout, (source, 0))
        with contextlib.closing(connection):
            connection.request("POST" if body else "GET", "/api/v1/" + path, iter(pieces), headers)
            answer = connection.getresponse()
            return answer.status, json.load(answer)

    def ended(self, job):
        while not job.get("finishedAt"):
            job = self.call("jobs/" + job["id"], wait=20)[1]
        return job

    def open(self, cleanup, head=""):
        connection = cleanup.enter_context(socket.create_connection(("127.0.0.1", self.port)))
        connection.sendall(head.encode())
        return connection


@pytest.fixture
def peer(tmp_path, cleanup):
    endpoint = cleanup.enter_context(Server(Endpoint))
    arguments = [
        "serve",
        "--grapevine.access.open=true",
        "--grapevine.network.mdns=false",
        "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
        f"--grapevine.http.endpoints.work.url={endpoint.url}/",
        "--grapevine.http.endpoints.work.concurrency=8",
    ]
    with SmallPeer(tmp_path / "peer", arguments, [*QUICK_START, "-Xmx256m", "-XX:+ExitOnOutOfMemoryError"]) as peer:
        while peer.process.poll() is None:
            with contextlib.suppress(OSError):
                if peer.call("jobs", {"type": "echo", "payload": 1})[0] == 202:
                    break
            time.sleep(0.5)
        yield peer
        assert peer.call("jobs")[0] == 200


def test_long_number_is_refused(peer):
    assert peer.call("jobs", [b'{"type":"echo","payload":', *DIGITS, b"}"])[0] == 400


def test_long_number_in_the_result_of_a_child_is_joined_as_a_file(peer):
    job = peer.ended(peer.call("jobs", {"type": "work", "payload": "split"})[1])
    assert [file["size"] for file in job["result"]["files"]] == [130_000_000]


def test_thousand_dead_jobs_with_their_traces_are_listed_in_pages(peer):
    job = {"type": "work", "payload": "fail", "maxAttempts": 10, "backoff": {"initial": "1ms", "max": "1ms"}}
    accepted = peer.call("jobs/bulk", {"jobs": [job] * 1000})[1]["items"]
    ids = [peer.ended(it)["id"] for it in accepted]
    listed, cursor = [], ""
    while cursor is not None:
        page = peer.call("jobs?status=FAILED&limit=1000" + (cursor and f"&cursor={cursor}"))[1]
        listed += [it["id"] for it in page["items"]]
        cursor = page["nextCursor"]
    assert sorted(listed) == sorted(ids)


def test_ten_thousand_waiting_types_with_large_labels_delay_no_other_job(peer):
    labels = {f"{n:02}" + "n" * 61: "字" * 255 for n in range(32)}
    needs = {"hard": [{"attribute": f"{n:02}" + "a" * 61, "is": "DIFFERS", "value": "v" * 255} for n in range(16)]}
    for start in range(0, 10_000, 100):
        jobs = [
            {"type": f"t{n}", "payload": n, "labels": labels, "requirements": needs} for n in range(start, start + 100)
        ]
        assert peer.call("jobs/bulk", {"jobs": jobs})[0] == 202
    assert peer.ended(peer.call("jobs", {"type": "echo", "payload": 1})[1])["status"] == "SUCCEEDED"


@pytest.mark.parametrize("head", ["", "GET /api/v1/jobs/{} HTTP/1.1\r\nHost: localhost\r\nPrefer: wait=25\r\n\r\n"])
def test_silent_connections_and_waits_lock_out_no_other_client(peer, cleanup, head):
    job = peer.call("jobs", {"type": "unserved", "payload": 1})[1]["id"]
    for _ in range(950):
        peer.open(cleanup, head.format(job))
    assert peer.call("jobs", source="127.0.0.2", timeout=20)[0] == 200


def test_one_of_several_large_bodies_is_accepted(peer):
    body = [json.dumps({"type": "unserved", "items": ["x" * 100_000] * 140}).encode()]
    with ThreadPoolExecutor(4) as pool:
        assert 202 in pool.map(lambda _: peer.call("batches", body)[0], range(4))


def test_streams_whose_filter_matches_nothing_cost_less_than_the_jobs(peer, cleanup):
    def cost():
        before = processor_seconds(peer.process.pid)
        peer.ended(peer.call("jobs/bulk", {"jobs": [{"type": "echo", "payload": 1}] * 1000})[1]["items"][-1])
        return processor_seconds(peer.process.pid) - before

    def drain(connection):
        with contextlib.suppress(OSError):
            while connection.recv(1 << 16):
                pass

    cost()
    alone = cost()
    for _ in range(64):
        stream = peer.open(cleanup, "GET /api/v1/jobs/events?type=other HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert stream.recv(12).endswith(b"200")
        spawn(drain, stream)
    assert cost() < 2 * alone
