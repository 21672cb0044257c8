"""The messages between the supervisor and its slots. Each is a pickle behind its length."""

import pickle
import struct
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from pathlib import Path

from grapevine._forms import Body

LENGTH = struct.Struct("!Q")


@dataclass
class Program:
    """What a slot imports, which is the first message to it."""

    modules: list[str]
    """Dotted names or paths."""
    only: list[str]
    """The tasks to serve; empty for all."""
    sources: dict[str, bytes]
    """The code of the project's modules by their names. The slot reads any others from the disk."""


@dataclass
class Description:
    """A task, as the peer needs to know it. A concurrency of 0 means that it uses the shared slots."""

    name: str
    description: str
    schema: str
    result_schema: str
    concurrency: int
    keep_slot: bool
    defaults: dict[str, object]
    """The options that a requester applies to its own tasks, as the REST API writes them."""
    other_options: list[str]


@dataclass
class Ready:
    """A slot's first message."""

    tasks: dict[str, Description]
    sources: dict[str, bytes]


@dataclass
class Call:
    task: str
    job: str
    attempt: int
    folder: Path
    payload: Body
    traceparent: str = ""
    fan_outs: list[tuple[Body, Callable[[], None]]] = field(default_factory=list)
    """What the task has got from `fan_out`, each with the check of its files."""


@dataclass
class Progress:
    percent: int
    message: str


class Cause(Enum):
    ERROR = auto()
    BAD_INPUT = auto()
    MISMATCH = auto()
    BAD_RESULT = auto()
    NOT_STARTED = auto()


@dataclass
class Failure:
    error: str
    trace: str = ""
    cause: Cause = Cause.ERROR


def frame(message: object) -> bytes:
    data = pickle.dumps(message)
    return LENGTH.pack(len(data)) + data
