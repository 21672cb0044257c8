"""One job of the type `run`, which makes one call or several."""

from __future__ import annotations

import codecs
import io
import pickle
import struct
import sys
import time
import uuid
from typing import NamedTuple

from ._files import OWN
from ._peer import GrapevineError, Peer, PeerError

_OPEN = {"QUEUED", "SOLICITING", "DIALING", "RUNNING"}
_OTHER_PYTHON = "Calls need the same version of Python there. Install it, or choose one with python= or image=."

#: Machines have answered an offer by then.
_ANSWER_SECONDS = 5


class RemoteTraceback(Exception):
    """The `__cause__` of an exception that a call raised: its traceback on the other machine."""

    __module__ = "grapevine"


class NoMachineError(GrapevineError):
    """No machine will take the executor's runs until a person changes something."""


class Outcome(NamedTuple):
    """What a call returned, or what it raised if there is a traceback."""

    pickled: bytes
    trace: str | None
    seconds: float

    def unpack(self, machine: str):
        """Returns the value and the exception."""
        if self.trace is None:
            return pickle.loads(self.pickled), None
        try:
            error = pickle.loads(self.pickled)
        except Exception:
            error = GrapevineError("The call raised an exception that cannot be pickled. Its traceback is above.")
        advice = ""
        if isinstance(error, ModuleNotFoundError):
            advice = f"\n{machine} lacks this module. Install it there, or bring it with python='uv run …' or image=."
        elif isinstance(error, FileNotFoundError):
            advice = "\nOnly modules go along by themselves. Name other files: Executor(files=[…])"
        error.__cause__ = RemoteTraceback(f"on {machine}\n{self.trace.rstrip()}{advice}")
        return None, error


class Run:
    """Submits the job. For one thread."""

    def __init__(self, peer: Peer, payload: dict) -> None:
        self._peer = peer
        request = {"type": "run", "payload": payload, "labels": {"from": "python"}}
        try:
            self._job = peer.json("POST", "jobs", request, key=uuid.uuid4().hex)
        except PeerError as failed:
            if failed.status != 0 and failed.status < 500:
                raise
            advice = "The calls may run all the same. Look for jobs with the label from=python on your peer's page."
            raise PeerError(f"{failed} {advice}", failed.status) from None
        self._path = "jobs/" + self._job["id"]
        self._outputs = [_Output(peer, self._path, name) for name in ("stdout", "stderr")]
        self._submitted = self._explained = time.monotonic()
        self._was_hopeless = False

    @property
    def is_open(self) -> bool:
        return self._job["status"] in _OPEN

    @property
    def has_begun(self) -> bool:
        return self._job["status"] == "RUNNING" or bool(self._job.get("result"))

    @property
    def machine(self) -> str:
        return self._job.get("workerName") or self._job.get("worker") or "the machine"

    def poll(self) -> str | None:
        """Waits up to a second, and passes prints on. Now and then it returns why the job waits."""
        age = time.monotonic() - self._submitted
        time.sleep(min(max(age / 10, 0.03), 1))
        self._job = self._peer.json("GET", self._path)
        if self._job["status"] == "RUNNING" and age > 1:
            for output in self._outputs:
                output.try_to_copy()
        elif self._job["status"] == "SOLICITING" and time.monotonic() - self._explained > _ANSWER_SECONDS / 2:
            self._explained = time.monotonic()
            return self._explain()
        return None

    def _explain(self) -> str | None:
        obstacles = self._peer.json("GET", self._path + "/obstacles")
        is_hopeless = bool(obstacles["remedy"])
        if is_hopeless and self._was_hopeless:
            remedy = _OTHER_PYTHON if obstacles["lacksProgram"] else obstacles["remedy"]
            raise NoMachineError(f"No machine can run the calls: {obstacles['text']}. {remedy}")
        self._was_hopeless = is_hopeless
        return None if is_hopeless else self._job.get("waitsFor")

    def cancel(self) -> None:
        """Does nothing if the job is over. A peer that is off keeps the job."""
        if self.is_open:
            try:
                self._peer.request("POST", self._path + "/cancel?signal=NONE", patience=0)
            except GrapevineError as failed:
                if getattr(failed, "status", 0) != 409:
                    print(f"grapevine: job {self._job['id']} may still be running. {failed}", file=sys.stderr)

    def collect(self) -> tuple[list[Outcome], GrapevineError | None]:
        """The outcomes of the first calls, and the error of the next one if its process ended."""
        if not self._job.get("result"):
            detail = (self._job.get("failure") or {}).get("detail", "")
            raise GrapevineError(f"Job {self._job['id']} is {self._job['status'].lower()}. {detail}")
        result = self._job["result"]["json"]
        outcomes = list(_read_outcomes(self._fetch(result))) if "outputs" in result else []
        for output in self._outputs:
            if any(turn["stream"] == output.name for turn in result.get("console", ())):
                output.copy()
        if outcomes and result["exitCode"] == 0:
            return outcomes, None
        if result["outOfMemory"]:
            return outcomes, GrapevineError(f"The call ran out of memory on {self.machine}. Ask for more: memory=")
        text = f"Python ended with exit code {result['exitCode']} on {self.machine}.\n{self._outputs[1].tail}"
        return outcomes, GrapevineError(text.rstrip())

    def _fetch(self, result: dict) -> bytes:
        tree = "trees/" + result["outputs"]
        while not self._peer.json("POST", f"{tree}/fetch?from={result['peerId']}")["complete"]:
            pass  # Each request waits two seconds.
        paths = {entry["path"] for entry in self._peer.json("GET", tree)["items"]}
        for output in self._outputs:
            if output.name in paths:
                output.copy()
        path = f"files/{OWN}/outcomes"
        return self._peer.request("GET", f"{tree}/file?path={path}")[0] if path in paths else b""


def _read_outcomes(data: bytes):
    stream = io.BytesIO(data)
    while len(head := stream.read(8)) == 8:
        (size,) = struct.unpack(">Q", head)
        if size > len(data) - stream.tell():
            return
        yield Outcome(*pickle.loads(stream.read(size)))


class _Output:
    """Copies stdout or stderr of a job to that of this process."""

    def __init__(self, peer: Peer, job_path: str, name: str) -> None:
        self.name = name
        self.tail = ""
        self._peer = peer
        self._path = f"{job_path}/{name}"
        self._attempt = None
        self._offset = 0
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")

    def copy(self, **options) -> None:
        query = f"?offset={self._offset}&attempt={self._attempt}" if self._offset else ""
        data, headers = self._peer.request("GET", self._path + query, **options)
        if headers["Grapevine-Attempt"] != self._attempt:
            self._attempt, self._offset = headers["Grapevine-Attempt"], 0
        self._offset += len(data)
        text = self._decoder.decode(data)
        self.tail = (self.tail + text)[-2000:]
        if text:
            print(text, end="", file=getattr(sys, self.name), flush=True)

    def try_to_copy(self) -> None:
        try:
            self.copy(patience=0)
        except GrapevineError:
            pass  # The worker may be out of reach. The next copy continues here.
