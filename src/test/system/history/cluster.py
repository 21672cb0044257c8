"""The system under test, on free loopback ports."""

import base64
import contextlib
import hmac
import json
import os
import random
import re
import select
import socket
import sqlite3
import time
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler

from history import files
from history.duplicates import DuplicateRace
from support import http
from support.peers import QUICK_START, Peer, as_arguments, free_address
from support.postgres import Postgres
from support.seaweedfs import BUCKET, JVM_CREDENTIALS, SeaweedFs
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
        size = int(self.headers["Content-Length"])
        if len(body := self.rfile.read(size)) < size:
            raise ConnectionError("The request has ended early.")
        if self.path == "/hook":
            self.answer(self.receive_webhook(body.decode()), *files.encode({}))
            return
        payload, digests = files.decode(self.headers["Content-Type"], body)
        if (status := self.work(payload, digests)) != 200:
            self.answer(status, *files.encode({"error": "The payload has asked for this failure."}))
        elif "entries" in payload:
            self.answer(status, *files.encode_children(payload["entries"]))
        else:
            self.answer(status, *files.encode(files.answer_to(payload)))

    def answer(self, status, media_type, body):
        headers = f"Content-Type: {media_type}\r\nConnection: close\r\nContent-Length: {len(body)}"
        self.wfile.write(f"HTTP/1.1 {status} -\r\n{headers}\r\n\r\n".encode() + body)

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

    def work(self, payload, digests):
        """The payload says how long a run takes, how many attempts fail, and what the later ones answer.

        The answer repeats the payload. If that has `entries`, the answer is this list of children instead.
        """
        run = {"at": time.time(), "job": self.headers["Grapevine-Job"], "worker": self.path[1:], "files": digests}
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
    """A TCP proxy to the database or the bucket. It drops connections in the state "cut", and delays in "stall"."""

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
                    self.delay(data)
                    (far if source is near else near).sendall(data)

    def delay(self, data):
        """Lets a subclass hold these bytes back."""


class BucketLink(Link):
    """Provokes the race of duplicate uploads. In the state "slow", it also delays all reads and writes at random."""

    def __init__(self, target):
        self.race = DuplicateRace()
        super().__init__(target)

    def delay(self, data):
        if request := re.match(rb"(GET|PUT|DELETE) (/\S+)", data):
            method, path = request.groups()
            self.race.delay(method, path, data)
            if self.state == "slow" and method != b"DELETE":
                time.sleep(random.uniform(0.5, 3))


class ClusterPeer(Peer):
    def is_ready(self):
        if self.process.poll() is not None:  # A peer ends if it loses its database in the middle of its start.
            self.start()
        return self.call("GET", "/actuator/health/readiness")[0] == 200

    def call(self, method, path, body=None, headers=(), send=http.call):
        key = ADMIN_KEY if method == "PUT" and path.startswith("queues/") else API_KEY
        headers = {"Authorization": f"Bearer {key}", **dict(headers)}
        try:
            return send(self.port, method, path, body, headers, timeout=15)
        except OSError, ValueError, HTTPException:
            return NO_ANSWER, {}

    def insist(self, method, path, body=None, headers=(), send=http.call):
        """Repeats a request while the peer is unavailable, and returns the body of its answer."""
        end = time.monotonic() + 120
        while True:
            code, answer = self.call(method, path, body, headers, send)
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
    """Starts the requesters r0 and r1, the workers w0 and w1, and their storage. The ExitStack stops them."""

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
        if options.bucket:
            self.bucket = cleanup.enter_context(SeaweedFs(folder))
            self.bucket.await_ready()
            self.bucket_link = BucketLink(self.bucket.port)
        self.requesters = [self._requester("r0"), self._requester("r1")]
        self.workers = [self._worker("w0"), self._worker("w1")]
        self.peers = self.requesters + self.workers
        for peer in self.peers:
            cleanup.enter_context(peer)

    def _requester(self, name):
        settings = {"roles": "requester", "callbacks.allowed-networks": f"127.0.0.1/32:{self.endpoint.server_port}"}
        if not self.options.sqlite:
            settings |= self.database.peer_settings(self.links[name].port) | {"storage.lease": f"{LEASE}s"}
        if self.options.bucket:
            settings["storage.bucket"] = f"http://127.0.0.1:{self.bucket_link.port}/{BUCKET}/stores"
        return self._peer(name, settings)

    def _worker(self, name):
        settings = {"roles": "worker"}
        for work_type in ["work", "steered", "duplicate"] if self.options.bucket else ["work", "steered"]:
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
            "access.keys.client.key": API_KEY,
            "access.keys.client.right": "submit",
            "access.keys.operator.key": ADMIN_KEY,
            "access.keys.operator.right": "admin",
        }
        return ClusterPeer(
            self.folder / name, as_arguments(common | settings), ["-Xmx192m", *QUICK_START, *JVM_CREDENTIALS]
        )

    def await_ready(self, peers):
        return wait_for(lambda: all(peer.is_ready() for peer in peers), 120 * self.options.slow)

    def store_of(self, requester):
        return requester.name if self.options.sqlite else "shared"

    def sharing_store_with(self, requester):
        return [requester] if self.options.sqlite else self.requesters

    def one_for_each_store(self):
        return self.requesters if self.options.sqlite else self.requesters[:1]

    def stored_jobs(self):
        return [job for peer in self.one_for_each_store() for job in peer.jobs()]

    def age_files(self):
        """Ends the hour for which a store keeps an upload, and a copy whose job was never stored."""
        age_uploads = "UPDATE {}file_uses SET since = 0, review_at = 0 WHERE role = 'UPLOAD'"
        age_copies = "UPDATE {}blobs SET kept_until = 1 WHERE kept_until > 1"
        review_column = "SELECT 1 FROM information_schema.columns WHERE column_name = 'review_at'"
        if not self.options.sqlite and not self.database.query(review_column):  # JAR names a build with the schema V1.
            age_uploads = age_uploads.replace(", review_at = 0", "")
        for peer in self.one_for_each_store():
            if self.options.sqlite:
                peer.stop()  # It holds the write lock.
            self._query(peer, age_uploads)
            self._query(peer, age_copies)
            if self.options.sqlite:
                peer.start()
        assert self.await_ready(self.requesters), "A requester is not ready. See its log."

    def blobs_in_folders(self):
        return [blob for peer in self.requesters for blob in peer.folder.glob("data/*/" + "[0-9a-f]" * 64)]

    def blobs_in_bucket(self):
        if not self.options.bucket:
            return []
        keys = self.bucket.keys("stores/")
        assert keys, "The bucket lacks even the marker of a store."
        return [key for key in keys if not key.endswith("/grapevine-store")]

    def stored_files(self):
        """Describes the rows of files in the stores, and the blobs in the requesters' folders and in the bucket."""
        tables = ["file_uses", "blobs", "blob_parts"]
        rows = [
            f"{count} rows of {table} at {peer.name}"
            for peer in self.one_for_each_store()
            for table in tables
            if (count := int(self._query(peer, "SELECT count(*) FROM {}" + table)))
        ]
        return rows + self.blobs_in_folders() + self.blobs_in_bucket()

    def _query(self, requester, sql):
        """Runs a statement in which {} stands for the schema, and returns its only value, if any."""
        if not self.options.sqlite:
            return self.database.query(sql.format("grapevine."))
        with contextlib.closing(sqlite3.connect(requester.folder / "data/grapevine.db", timeout=60)) as store, store:
            return next(store.execute(sql.format("")), [None])[0]
