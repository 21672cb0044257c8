"""The messages between a worker and its slots, as docs/develop/slots.md describes them."""

import json
import socket
import struct
import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path
from typing import Any

from grapevine._forms import Body

_LENGTHS = struct.Struct("!II")

Message = tuple[dict[str, Any], bytes]
"""A head and a body."""


@dataclass
class Program:
    """What a slot imports."""

    modules: list[str]
    """Dotted names or paths."""
    only: list[str]
    """The tasks to serve; empty for all."""
    sources: dict[str, bytes]
    """The source code of the project's modules, by name. The slot reads other modules from disk."""
    loaded_at: float = 0
    """The Unix time at which the first slot began to load this code, or 0 until that slot has finished."""


@dataclass(eq=False)
class Call:
    """One attempt of a job, or a call that several jobs share."""

    task: str
    job: str
    attempt: int
    folder: Path
    """It exists only once something has needed it."""
    payload: Body
    traceparent: str = ""
    id: int = 0
    """The number by which messages refer to the attempt."""
    progress: tuple[int, str] | None = None
    """The latest progress, until it has been sent."""
    fan_outs: list[tuple[Body, Callable[[], None]]] = field(default_factory=list)
    """The values that `fan_out` returned to the task, each with a function that checks its files."""


class Cause(Enum):
    EXCEPTION = "exception"
    RETURNED_ERROR = "returned-error"
    BAD_INPUT = "bad-input"
    MISMATCH = "mismatch"
    BAD_RESULT = "bad-result"
    NOT_STARTED = "not-started"


@dataclass
class Failure:
    error: str
    trace: str = ""
    cause: Cause = Cause.EXCEPTION


class Connection:
    """The socket to the worker. One thread may receive, and any may send."""

    def __init__(self, path: str) -> None:
        self._socket = socket.socket(socket.AF_UNIX)
        self._socket.connect(path)
        self._incoming = self._socket.makefile("rb", 64 << 10)
        self._sending = threading.RLock()  # A finalizer may print while its thread is sending.

    def receive(self) -> Message | None:
        """Returns None once the worker has stopped this slot, or has died."""
        try:
            head, body = _LENGTHS.unpack(self._incoming.read(_LENGTHS.size))
            return json.loads(self._incoming.read(head)), self._incoming.read(body)
        except struct.error, ConnectionError, ValueError:
            return None

    def send(self, *messages: Message) -> None:
        """Does nothing if the worker has died, since `receive` will show that."""
        parts = []
        for head, body in messages:
            text = json.dumps(head).encode()
            parts += [_LENGTHS.pack(len(text), len(body)), text, body]
        with self._sending:
            try:
                self._socket.sendall(b"".join(parts))
            except ConnectionError:
                pass
