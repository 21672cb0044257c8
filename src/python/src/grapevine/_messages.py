"""The messages between the supervisor and its slots. Each is a length-prefixed pickle."""

import pickle
import struct
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from pathlib import Path

from grapevine._forms import Body

LENGTH = struct.Struct("!Q")
KILL_SECONDS = 5
"""The time that a slot has to exit after it was stopped, or after its job was interrupted."""


@dataclass
class Program:
    """The first message to a slot, which specifies what to import."""

    modules: list[str]
    """Dotted names or paths."""
    only: list[str]
    """The tasks to serve; empty for all."""
    sources: dict[str, bytes]
    """The source code of the project's modules, by name. The slot reads other modules from disk."""
    loaded_at: float = 0
    """The Unix time at which the first slot began to load this code, or 0 until that slot has finished."""


@dataclass
class Description:
    """Describes a task to the peer. A concurrency of 0 means that the task uses the shared slots."""

    name: str
    description: str
    schema: str
    result_schema: str
    concurrency: int
    keep_slot: bool
    defaults: dict[str, object]
    """The options that also hold for jobs which are submitted by name, in the REST API's format."""
    other_options: list[str]


@dataclass
class Ready:
    """A slot's first message, sent once it has imported the tasks."""

    tasks: dict[str, Description]
    program: Program


@dataclass
class Call:
    task: str
    job: str
    attempt: int
    folder: Path
    payload: Body
    traceparent: str = ""
    fan_outs: list[tuple[Body, Callable[[], None]]] = field(default_factory=list)
    """The values that `fan_out` returned to the task, each with a function that checks its files."""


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
