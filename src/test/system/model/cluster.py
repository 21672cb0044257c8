"""The system under test, on free loopback ports.

Stories run side by side in *lanes*. Each lane has a client and two work types of its own, so stories do not meet.
"""

import contextlib
import random
import sqlite3
import threading
from http.client import HTTPException

from model.endpoint import Endpoint
from support import http
from support.peers import QUICK_START, Peer, as_arguments, free_address
from support.postgres import Postgres
from support.waiting import PATIENCE, wait_for

NO_ANSWER = 0  # This stands for the HTTP status of a request that got no response.
KEPT_FOR, DEAD_KEPT_FOR = 4, 12  # These are the seconds for which --retention=age keeps a series.
KEPT_AT_LEAST = 45  # These are the seconds of --retention=protection, which outlast the 30 s between two passes.
TABLES_OF_JOBS = """jobs submissions fan_outs children job_predecessors job_links unique_jobs job_labels job_logs
job_arrivals callbacks worker_results file_uses client_files downloads""".split()


def key_of(client):
    return f"{client}-" + "k" * 26


class ClusterPeer(Peer):
    def call(self, client, method, path, body=None, headers=()):
        """Returns the status and the bytes of the response."""
        headers = {"Authorization": f"Bearer {key_of(client)}", **dict(headers)}
        try:
            return http.exchange(self.port, method, path, body, headers)
        except OSError, HTTPException:
            return NO_ANSWER, b""

    def is_ready(self):
        assert self.process.poll() is None, f"{self.name} has ended. See its log in {self.folder}."
        return self.call("admin", "GET", "/actuator/health/readiness")[0] == 200


class Cluster:
    """Starts requesters on one store. The first also works, unless there is a remote worker. The ExitStack stops them."""

    def __init__(self, options, folder, cleanup):
        assert options.postgres or options.requesters == 1, "Several requesters need --postgres."
        self.options = options
        self.folder = folder
        # Retention runs every 2 s in a temporary store, and every 30 s in a durable one.
        self.is_temporary = options.retention in ("age", "count") and not options.postgres and not options.kill_every
        self.max_kept = {"count": options.lanes, "protection": 1}.get(options.retention)
        self.endpoint = cleanup.enter_context(Endpoint())
        self.database = cleanup.enter_context(Postgres(folder, role="grapevine")) if options.postgres else None
        self.disruptions = 0  # This counts both the kills and the restarts.
        self.stopped = threading.Event()
        names = [f"r{number}" for number in range(options.requesters)]
        self.addresses = {name: free_address() for name in names + (["w0"] if options.remote_worker else [])}
        if options.remote_worker:
            workers = [self._peer("w0", self._worker_settings())]
            self.requesters = [self._peer(name, self._requester_settings()) for name in names]
            self.victims = self.requesters
        else:
            workers = []
            both = self._requester_settings() | self._worker_settings() | {"roles": "requester,worker"}
            self.victims = [self._peer(name, self._requester_settings()) for name in names[1:]]
            self.requesters = [self._peer("r0", both), *self.victims]
        assert self.victims or not options.kill_every, "Kills need a requester that is not a worker."
        self.peers = self.requesters + workers
        for peer in self.peers:
            cleanup.enter_context(peer)
        cleanup.callback(self.stopped.set)
        self._await_ready()

    def _requester_settings(self):
        settings = {"roles": "requester", "callbacks.allowed-networks": f"127.0.0.1/32:{self.endpoint.server_port}"}
        for lane in range(self.options.lanes):
            settings |= {f"access.keys.c{lane}.key": key_of(f"c{lane}"), f"access.keys.c{lane}.right": "submit"}
        if self.options.retention == "age":
            settings |= {"storage.kept-for": f"{KEPT_FOR}s", "storage.dead-kept-for": f"{DEAD_KEPT_FOR}s"}
        elif self.options.retention == "count":
            settings["storage.max-kept"] = self.max_kept
            if not self.is_temporary:  # A temporary store has to evict in spite of the default.
                settings["storage.kept-at-least"] = "0s"
        elif self.options.retention == "protection":
            settings |= {"storage.max-kept": self.max_kept, "storage.kept-at-least": f"{KEPT_AT_LEAST}s"}
        if self.database:
            settings |= self.database.peer_settings()
        elif self.is_temporary:
            settings["storage.url"] = "memory"
        return settings

    def _worker_settings(self):
        settings = {"roles": "worker"}
        for work_type in (f"{letter}{lane}" for letter in "ab" for lane in range(self.options.lanes)):
            settings[f"http.endpoints.{work_type}.url"] = f"{self.endpoint.url}/{work_type}"
            settings[f"http.endpoints.{work_type}.concurrency"] = 40
        return settings

    def _peer(self, name, settings):
        common = {
            "name": name,
            "network.listen": self.addresses[name],
            "network.mdns": False,
            "network.open": True,
            "jobs.lease": "30s",  # A busy machine must not cause fail-overs.
            "access.keys.admin.key": key_of("admin"),
            "access.keys.admin.right": "admin",
        }
        if len(self.addresses) > 1:
            common["network.bootstrap"] = ",".join(self.addresses.values())
        folder = self.folder / name
        # A store in memory is a temporary file, which the search for leaks has to find.
        jvm_options = ["-Xmx256m", f"-Djava.io.tmpdir={folder}", *QUICK_START]
        return ClusterPeer(folder, as_arguments(common | settings), jvm_options)

    def _await_ready(self):
        is_ready = wait_for(lambda: all(peer.is_ready() for peer in self.peers), PATIENCE * self.options.slow)
        assert is_ready, f"A peer is not ready. See the logs in {self.folder}."

    @property
    def is_down(self):
        return self.disruptions % 2 == 1

    def mark(self):
        """Returns a value that differs from `disruptions` if a requester is down now or at any later time."""
        return self.disruptions // 2 * 2

    def kill_and_restart(self):
        peer = random.choice(self.victims)
        self.disruptions += 1
        peer.stop()
        peer.start()
        self._await_ready()
        self.disruptions += 1

    def logged(self, level):
        logs = {peer.name: (peer.folder / "log").read_text(errors="replace") for peer in self.peers}
        return [f"{name}: {line}" for name, log in logs.items() for line in log.splitlines() if f" {level} " in line]

    def leaks(self):
        """Describes the rows and the blobs that should have been deleted with the last job."""
        sources = [*TABLES_OF_JOBS, "file_accounts WHERE bytes <> 0", "job_keys WHERE outcome IS NULL"]
        if self.database:
            # PostgreSQL keeps a new blob for an hour if its job was never stored. This ends that hour.
            self.database.query("UPDATE grapevine.blobs SET kept_until = 1 WHERE kept_until > 1")
            sources += ["blobs", "blob_parts"]
        rows = [f"{count} rows of {source}" for source in sources if (count := self._count(source))]
        return rows + [str(blob) for blob in self.blobs()]

    def blobs(self):
        """The blobs in the requesters' folders. Those in a worker's cache may stay for a week."""
        found = [blob for peer in self.requesters for blob in peer.folder.rglob("[0-9a-f]" * 64)]
        return [blob for blob in found if "cache" not in blob.relative_to(self.folder).parts]

    def _count(self, source):
        if self.database:
            return int(self.database.query(f"SELECT count(*) FROM grapevine.{source}"))
        (file,) = self.requesters[0].folder.rglob("*.db")
        with contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True, timeout=60)) as store:
            return store.execute(f"SELECT count(*) FROM {source}").fetchone()[0]
