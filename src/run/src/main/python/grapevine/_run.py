"""The jobs of the type `run` in which the workers of a pool live."""

from __future__ import annotations

import codecs
import contextlib
import os
import sys
import time
import uuid
import warnings
from collections.abc import Collection, Mapping
from typing import Any

from ._peer import GrapevineError, Peer, PeerError, PoolConnection
from ._project import Project, Upload

_OPEN = {"SCHEDULED", "QUEUED", "SOLICITING", "DIALING", "RUNNING"}
_OTHER_PYTHON = "Calls need the same version of Python there. Install it, or choose one with python= or image=."
_SYSTEMS = "Workers need Linux, or macOS without image=."

#: Machines have answered an offer after two such periods.
_ANSWER_SECONDS = 2.5
_TAIL_CHARACTERS = 2000


class NoMachineError(GrapevineError):
    """No machine will take the executor's workers until a person changes something."""


class Launcher:
    """Submits the jobs of one pool. Thread-safe.

    Args:
        payload: The payload of each job, without the fields of the project.
        on: The names or peer ids of the only machines to use; empty for all.

    Raises:
        GrapevineError: No member of the network has one of these names.
    """

    def __init__(self, peer: Peer, project: Project, payload: Mapping[str, object], on: Collection[str]) -> None:
        self.peer = peer
        self.project = project
        pool = "py-" + uuid.uuid4().hex[:8]
        # A worker needs fork, flock and a Unix socket. On macOS, such a socket does not reach into a container.
        systems = "linux" if "image" in payload else "linux,macos"
        self._payload = {**payload, "os": systems, "socket": True, "yields": True, "pool": pool}
        # `grapevine jobs` and `grapevine cancel` find the pool by these labels.
        self._labels = {"from": "python", "pool": pool, "name": _program_name()}
        self._chosen = self._resolve(on) if on else []
        self._connection = PoolConnection(peer, pool)

    def submit(self, avoided: Collection[str], key: str) -> Run:
        """Submits a job for any machine but those with these peer ids. A repetition needs the same key."""
        workers = self._others(avoided) if avoided else self._chosen
        try:
            return self._post(workers, key)
        except PeerError as refused:
            if refused.status != 422:
                raise
        # The peer may drop files that no job has named for an hour.
        self.project.upload_again()
        warnings.warn("The pool's files have expired, so new workers get the project as it is now.", stacklevel=1)
        return self._post(workers, uuid.uuid4().hex)

    def close(self) -> None:
        self._connection.close()

    def _post(self, workers: list[str], key: str) -> Run:
        upload = self.project.upload
        payload = {**self._payload, **upload.payload}
        request = {"type": "run", "payload": payload, "labels": self._labels, "workers": workers}
        return Run(self.peer, self.peer.json("POST", "jobs", request, key=key, patience=0), upload)

    def _resolve(self, names: Collection[str]) -> list[str]:
        members = self.peer.json("GET", "network/members")["items"]
        for name in names:
            if not any(name in (it["name"], it["peerId"]) for it in members):
                known = ", ".join(sorted(it["name"] or it["peerId"] for it in members))
                raise GrapevineError(f"No machine has the name {name}. Choose from: {known}")
        return [it["peerId"] for it in members if it["name"] in names or it["peerId"] in names]

    def _others(self, avoided: Collection[str]) -> list[str]:
        """Returns the other machines that are on. A call with a misspelt import must not wait for one that is off."""
        allowed = self._chosen or self.peer.json("GET", "lenders", patience=0)["trusted"]
        members = self.peer.json("GET", "network/members", patience=0)["items"]
        usable = [it for it in members if it["self"] or it["connected"]]
        others = {it["peerId"] for it in usable if it["peerId"] in allowed or (it["self"] and not self._chosen)}
        lending = {it["peerId"] for it in self.peer.json("GET", "workers?type=run&limit=100", patience=0)["items"]}
        if found := sorted((others & lending).difference(avoided)):
            return found
        raise NoMachineError("No other machine can run the calls.")


def _program_name() -> str:
    script = getattr(sys.modules.get("__main__"), "__file__", None)
    name = "notebook" if "ipykernel" in sys.modules else os.path.basename(script or "python")
    return name.encode(errors="replace").decode()[:100]


class Run:
    """A job that was submitted. For one thread. Requests are tried once, and raise `PeerError`."""

    def __init__(self, peer: Peer, job: dict[str, Any], upload: Upload) -> None:
        self.upload = upload
        self.id: str = job["id"]
        self._peer = peer
        self._job = job
        self._path = "jobs/" + self.id
        self._explained_at = time.monotonic()
        self._was_hopeless = False
        self._errors_read = 0
        self._errors_tail = ""
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")

    @property
    def is_open(self) -> bool:
        return self._job["status"] in _OPEN

    @property
    def is_running(self) -> bool:
        return bool(self._job["status"] == "RUNNING")

    @property
    def machine_id(self) -> str | None:
        """The peer id of the machine that has started the job, if one has."""
        has_begun = self.is_running or self._job.get("result") or self._job["status"] == "FAILED"
        return self._job.get("worker") if has_begun else None

    @property
    def machine(self) -> str:
        return self._job.get("workerName") or self._job.get("worker") or "the machine"

    def refresh(self) -> None:
        self._job = self._peer.json("GET", self._path, patience=0)

    def has_abandoned(self, attempt: int) -> bool:
        """Whether the peer has given this attempt up, and has turned to other machines."""
        attempts = self._job["attempts"]
        # The peer records that an attempt has delivered a result just before it records the end of the job.
        kept = (None, "SUCCEEDED", "FAILED_RESULT")
        return self.is_open and any(
            it["number"] > attempt or (it["number"] == attempt and it["end"] not in kept) for it in attempts
        )

    def explain(self) -> str | None:
        """Now and then returns why the job waits.

        Raises:
            NoMachineError: It would wait for ever.
        """
        if (
            self._job["status"] not in ("QUEUED", "SOLICITING")
            or time.monotonic() - self._explained_at < _ANSWER_SECONDS
        ):
            return None
        self._explained_at = time.monotonic()
        obstacles = self._peer.json("GET", self._path + "/obstacles", patience=0)
        is_hopeless = bool(obstacles["remedy"])
        if is_hopeless and self._was_hopeless:
            remedy = _OTHER_PYTHON if obstacles["lacksProgram"] else obstacles["remedy"]
            if any(it["kind"] == "OTHER_SYSTEM" for it in obstacles["machines"].values()):
                remedy += " " + _SYSTEMS
            raise NoMachineError(f"No machine can run the calls: {obstacles['text']}. {remedy}")
        self._was_hopeless = is_hopeless
        return None if is_hopeless else self._job.get("waitsFor")

    def read_errors(self) -> str:
        """Returns what the job has written to stderr since the last time. Prints of calls take another way."""
        data = b""
        with contextlib.suppress(GrapevineError):
            data = self._peer.request("GET", f"{self._path}/stderr?offset={self._errors_read}", patience=0)
        self._errors_read += len(data)
        text = self._decoder.decode(data)
        self._errors_tail = (self._errors_tail + text)[-_TAIL_CHARACTERS:]
        return text

    @property
    def is_cancelled(self) -> bool:
        return bool(self._job["status"] == "CANCELLED")

    @property
    def was_killed(self) -> bool:
        """Whether the job is over through a fault of its process, and not through the loss of its machine."""
        result = (self._job.get("result") or {}).get("json") or {}
        return bool(result.get("exitCode") or result.get("outOfMemory"))

    def failure(self) -> GrapevineError:
        """Says why the job is over."""
        result = (self._job.get("result") or {}).get("json")
        if not result or self.is_cancelled:
            detail = (self._job.get("failure") or {}).get("detail", "")
            return GrapevineError(f"Job {self.id} is {self._job['status'].lower()}. {detail}".rstrip())
        if result["outOfMemory"]:
            return GrapevineError(f"The call ran out of memory on {self.machine}. Ask for more: memory=")
        self.read_errors()
        text = f"Python ended with exit code {result['exitCode']} on {self.machine}.\n{self._errors_tail}"
        return GrapevineError(text.rstrip())

    def has_result_of(self, attempt: int) -> bool:
        """Whether this attempt has delivered. A later one does not have its files."""
        return bool(self._job.get("result")) and all(it["number"] <= attempt for it in self._job["attempts"])

    @property
    def has_files(self) -> bool:
        """Whether the job is over, and its result may have files."""
        return "outputs" in ((self._job.get("result") or {}).get("json") or {})

    def cancel(self, signal: str = "NONE") -> bool:
        """Returns whether the peer has accepted that. After a signal, the files come back. Any thread may call it."""
        try:
            self._peer.request("POST", f"{self._path}/cancel?signal={signal}", patience=0)
        except PeerError as failed:
            return failed.status in (404, 409)
        return True

    def close(self) -> None:
        """Cancels the job unless it is over. If that fails, the peer does it when the pool's connection ends."""
        if self.is_open:
            self.cancel()
