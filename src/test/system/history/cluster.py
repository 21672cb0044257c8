"""The system under test, on free loopback ports."""

import base64
import contextlib
import hmac
import json
import os
import random
import select
import socket
import time
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler

from support import http
from support.peers import QUICK_START, Peer, as_arguments, free_address
from support.postgres import Postgres
from support.waiting import spawn, wait_for

API_KEY = "history-" + "k" * 24
ADMIN_KEY = "history-" + "a" * 24
LEASE = 9  # seconds of silence after which a requester loses its jobs
NO_ANSWER = 0  # stands for the HTTP status of a request that got no response


class Endpoint(http.Server):
    """Does the work that the workers post to /WORKER, and receives the webhooks at /hook."""

    def __init__(self, recorder):
        self.recorder = recorder
        self.secret = b""
        super().__init__(EndpointHandler)


class EndpointHandler(BaseHTTPRequestHandler):
    server: Endpoint

    def do_POST(self):
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        payload, media_type = json.loads(text), "application/json"
        status = self.receive_webhook(text) if self.path == "/hook" else self.work(payload)
        if status == 200 and "entries" in payload:
            media_type = "application/vnd.grapevine.children"
            text = "".join(json.dumps(entry) + "\n" for entry in payload["entries"])
        headers = f"Content-Type: {media_type}\r\nConnection: close\r\nContent-Length: {len(text)}"
        self.wfile.write(f"HTTP/1.1 {status} -\r\n{headers}\r\n\r\n{text}".encode())

    def receive_webhook(self, text):
        """Refuses one in five, so that the requesters have to repeat some."""
        if random.random() < 0.2:
            return 500
        job = json.loads(text)["data"]
        signed = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}.{text}"
        signature = base64.b64encode(hmac.digest(self.server.secret, signed.encode(), "sha256")).decode()
        genuine = signature in self.headers["webhook-signature"]
        self.server.recorder.record("hook", job=job["id"], status=job["status"], genuine=genuine)
        return 200

    def work(self, payload):
        """The payload says how long a run takes, how many attempts fail, and what the later ones answer.

        The answer repeats the payload. If that has `entries`, the answer is this list of children instead.
        """
        run = {"at": time.time(), "job": self.headers["Grapevine-Job"], "worker": self.path[1:]}
        status = 500 if int(self.headers["Grapevine-Attempt"]) <= payload["failures"] else payload["status"]
        hung_up = select.select([self.connection], [], [], payload["seconds"])[0]
        self.server.recorder.record("run", **run, payload=payload, end=time.time(), status=None if hung_up else status)
        return status


class Gate:
    """The port at which one worker reaches the endpoint. While it is closed, the runs that have begun continue."""

    def __init__(self, endpoint):
        self.is_open = True
        self.endpoint = endpoint
        listener = socket.create_server(("127.0.0.1", 0))
        self.port = listener.getsockname()[1]
        spawn(self.serve, listener)

    def serve(self, listener):
        while True:
            with listener:
                while (is_called := select.select([listener], [], [], 0.1)[0]) or self.is_open:
                    if is_called:
                        self.endpoint.process_request(*listener.accept())
            # A socket that is bound but does not listen refuses connections, and keeps the port.
            listener = socket.socket()
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            listener.bind(("127.0.0.1", self.port))
            while not self.is_open:
                time.sleep(0.1)
            listener.listen()


class Link:
    """A requester's TCP proxy to the database. It drops connections in the state "cut", and delays in "stall"."""

    def __init__(self, target):
        self.state = "open"
        self.target = target
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        spawn(self.accept)

    def accept(self):
        while True:
            spawn(self.carry, self.listener.accept()[0])

    def carry(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.target)) as far:
            for end in near, far:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while self.state != "cut":
                for source in select.select([near, far], [], [], 0.5)[0]:
                    while self.state == "stall":
                        time.sleep(0.1)
                    if self.state == "cut" or not (data := source.recv(65536)):
                        return
                    (far if source is near else near).sendall(data)


class ClusterPeer(Peer):
    def is_ready(self):
        if self.process.poll() is not None:  # A peer ends if it loses its database in the middle of its start.
            self.start()
        return self.call("GET", "/actuator/health/readiness")[0] == 200

    def call(self, method, path, body=None, headers=()):
        key = ADMIN_KEY if path.startswith("queues/") else API_KEY
        headers = {"Authorization": f"Bearer {key}", **dict(headers)}
        try:
            return http.call(self.port, method, path, body, headers, timeout=15)
        except (OSError, ValueError, HTTPException):
            return NO_ANSWER, {}

    def insist(self, method, path, body=None):
        """Repeats a request while the peer is unavailable, and returns the JSON of its answer."""
        end = time.monotonic() + 120
        while True:
            code, answer = self.call(method, path, body)
            if code not in (NO_ANSWER, 503):
                return answer
            assert time.monotonic() < end, f"{self.name} does not answer {method} {path}"
            time.sleep(1)

    def jobs(self, path="jobs?limit=200"):
        """Yields the listed jobs and all of their descendants."""
        pages = [self.insist("GET", path)]
        while cursor := pages[-1]["nextCursor"]:
            pages.append(self.insist("GET", f"{path}&cursor={cursor}"))
        for job in (job for page in pages for job in page["items"]):
            yield job
            if job["children"]:
                yield from self.jobs(f"jobs?limit=200&parent={job['id']}")


class Cluster:
    """Starts the requesters r0 and r1, the workers w0 and w1, and their database. The ExitStack stops them."""

    def __init__(self, options, folder, recorder, cleanup):
        self.options = options
        self.folder = folder
        self.endpoint = cleanup.enter_context(Endpoint(recorder))
        self.gates = {name: Gate(self.endpoint) for name in ("w0", "w1")}
        self.addresses = {name: free_address() for name in ("r0", "r1", "w0", "w1")}
        self.key_file = folder / "swarm.key"
        self.key_file.touch(mode=0o600)
        self.key_file.write_text(f"/key/swarm/psk/1.0.0/\n/base16/\n{os.urandom(32).hex()}\n")
        if not options.sqlite:
            self.database = cleanup.enter_context(Postgres(folder, role="grapevine"))
            port = cleanup.enter_context(self.database.pooler(options.pooler)) if options.pooler else self.database.port
            self.links = {"r0": Link(port), "r1": Link(port)}
        self.requesters = [self._requester("r0"), self._requester("r1")]
        self.workers = [self._worker("w0"), self._worker("w1")]
        self.peers = self.requesters + self.workers
        for peer in self.peers:
            cleanup.enter_context(peer)

    def _requester(self, name):
        settings = {"roles": "requester", "callbacks.allowed-networks": f"127.0.0.1/32:{self.endpoint.server_port}"}
        if not self.options.sqlite:
            settings |= self.database.peer_settings(self.links[name].port) | {"storage.lease": f"{LEASE}s"}
        return self._peer(name, settings)

    def _worker(self, name):
        settings = {"roles": "worker"}
        for work_type in "work", "steered":
            settings[f"http.endpoints.{work_type}.url"] = f"http://127.0.0.1:{self.gates[name].port}/{name}"
            settings[f"http.endpoints.{work_type}.concurrency"] = "4"
        return self._peer(name, settings)

    def _peer(self, name, settings):
        common = {
            "name": name,
            "network.listen": self.addresses[name],
            "network.bootstrap": ",".join(self.addresses.values()),
            "network.key-file": self.key_file,
            "network.mdns": False,
            "network.port-mapping": False,
            "access.keys.client.key": API_KEY,
            "access.keys.client.right": "submit",
            "access.keys.operator.key": ADMIN_KEY,
            "access.keys.operator.right": "admin",
        }
        return ClusterPeer(self.folder / name, as_arguments(common | settings), ["-Xmx192m", *QUICK_START])

    def await_ready(self, peers):
        return wait_for(lambda: all(peer.is_ready() for peer in peers), 120 * self.options.slow)

    def store_of(self, requester):
        return requester.name if self.options.sqlite else "shared"

    def sharing_store_with(self, requester):
        return [requester] if self.options.sqlite else self.requesters

    def stored_jobs(self):
        one_for_each_store = self.requesters if self.options.sqlite else self.requesters[:1]
        return [job for peer in one_for_each_store for job in peer.jobs()]
