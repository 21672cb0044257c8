"""Talks to one slot as docs/develop/slots.md describes, which is much faster than starting a worker."""

import contextlib
import json
import os
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from scripts import function
from support import PATIENCE, environment

# As in TaskProgram.java.
START = (
    "import os, sys; sys.path.sort(key=lambda it: os.path.abspath(it) == os.getcwd());"
    " from grapevine._slot import main; main()"
)
MARKER = "\0end of the call"
MAX_BODY = 128 << 10
LENGTHS = struct.Struct("!II")


@dataclass
class Answer:
    """The message that ends a call or a load, and what came before it."""

    head: dict[str, Any]
    body: bytes
    log: str
    progress: list[tuple[int, str]]

    @property
    def value(self) -> Any:
        assert self.head["is"] == "result", (self.head, self.log)
        return self.head["value"]

    @property
    def content(self) -> bytes:
        return Path.from_uri(self.value["body"]).read_bytes() if "body" in self.value else self.body

    @property
    def result(self) -> Any:
        return json.loads(self.content)

    @property
    def files(self) -> list[Any]:
        """The files of the result, each with a `Path` in place of its URI."""
        return [it | {"path": Path.from_uri(it["path"])} for it in self.value["files"]]

    def error(self, cause: str = "exception") -> str:
        assert self.head.get("cause") == cause, (self.head, self.log)
        return str(self.head["error"])


class Slot:
    """A slot that has answered the `load` of tasks.py, into which `source` is written unless it is None."""

    def __init__(
        self,
        folder: Path,
        source: str | None,
        /,
        *modules: str,
        only: Sequence[str] = (),
        code: bytes = b"",
        **variables: str,
    ) -> None:
        self.folder, self.file = folder, folder / "tasks.py"
        if source is not None:
            self.file.write_text(source)
        with tempfile.TemporaryDirectory() as own, socket.socket(socket.AF_UNIX) as server:
            server.bind(f"{own}/slot")
            server.listen()
            server.settimeout(PATIENCE)
            # The marker precedes the answer, so a file has all of a call's output by then.
            with open(f"{own}/output", "ab") as output:
                self.process = subprocess.Popen(
                    [sys.executable, "-u", "-X", "faulthandler", "-c", START, f"{own}/slot"],
                    cwd=folder,
                    env=environment(folder) | variables,
                    stdin=subprocess.DEVNULL,
                    stdout=output,
                    stderr=output,
                    start_new_session=True,
                )
            self._output = open(f"{own}/output", "rb")
            self._socket = server.accept()[0]
        self._socket.settimeout(PATIENCE)
        self._incoming = self._socket.makefile("rb")
        settings = {"marker": MARKER, "maxBody": MAX_BODY, "needsGroup": False}
        self._send({"is": "load", "modules": [str(self.file), *modules], "only": only, **settings}, code)
        self.loaded = self.finish()
        self.version = self.loaded.head.get("version")
        self.tasks = {it["name"]: it for it in self.loaded.head.get("tasks", [])}

    def refusal(self) -> str:
        """Returns the output of a slot that could not load its tasks."""
        assert (self.loaded.head["is"], self.process.wait(PATIENCE)) == ("not-loaded", 1)
        return self.loaded.log

    def _send(self, head: dict[str, Any], body: bytes) -> None:
        text = json.dumps(head).encode()
        self._socket.sendall(LENGTHS.pack(len(text), len(body)) + text + body)

    def post(self, task: str, payload: Any = None, media_type: str = "application/json") -> None:
        assert self.tasks, self.loaded.log
        self.job_folder = self.folder / f"grapevine-job-{uuid.uuid4().int}"
        body = payload if isinstance(payload, bytes) else json.dumps(payload).encode()
        value: dict[str, Any] = {"mediaType": media_type, "files": [], "body": None}
        if len(body) > MAX_BODY:
            self.job_folder.mkdir()
            (file := self.job_folder / "input.bin").write_bytes(body)
            value["body"], body = file.as_uri(), b""
        job = {"task": task, "job": "job-1", "attempt": 2, "traceparent": "", "payload": value}
        self._send({"is": "job", "id": 1, "folder": self.job_folder.as_uri(), "more": False, **job}, body)

    def finish(self) -> Answer:
        progress = []
        while True:
            lengths = self._incoming.read(LENGTHS.size)
            assert lengths, self._output.read()
            text, body = map(self._incoming.read, LENGTHS.unpack(lengths))
            if (head := json.loads(text))["is"] == "progress":
                progress.append((head["percent"], head["message"]))
            elif head["is"] not in ("lingering", "log"):
                break
        log, marker, _ = self._output.read().decode(errors="replace").partition(MARKER)
        assert marker, log
        return Answer(head, body, log, progress)

    def call(self, task: str, payload: Any = None, media_type: str = "application/json") -> Answer:
        self.post(task, payload, media_type)
        return self.finish()

    def run(self, body: str) -> Answer:
        return self.call("script", function(body))

    def close(self) -> None:
        if self.process.returncode is None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait(PATIENCE)
        for it in self._incoming, self._socket, self._output:
            it.close()


Start = Callable[..., Slot]
