"""Support for `fan_out`, by which a task returns child jobs that any worker can run."""

import asyncio
import contextlib
import contextvars
import inspect
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, cast

from grapevine._content import to_json, with_files
from grapevine._forms import BINARY, CHILDREN, Body, Place, pointer_of
from grapevine._running import job, returning_at_exit
from grapevine._signature import Signature

# File timestamps are coarse, so a file younger than this can change again without a new timestamp.
_SETTLED_SECONDS = 0.02
_MAX_HASHED_BYTES = 1 << 20


class Child[R]:
    """A call that `Task.job` has prepared for `fan_out`."""

    def __init__(self, entry: tuple[dict[str, Any], Body], signature: Signature, payload: Body) -> None:
        self._entry = entry
        # A direct call also decodes the payload, since the parent may have mutated or consumed the arguments.
        self._call = lambda: signature.call(payload, job.folder)()
        self._versions = [
            _Version(it) for it in payload.all_files().values() if isinstance(it.pieces[0], Path)
        ]


class _Version:
    """Detects whether a child's file is modified before it is sent."""

    def __init__(self, file: Body) -> None:
        self.path = cast(Path, file.pieces[0])
        stat = self.path.stat()
        is_young = abs(time.time() - stat.st_ctime) < _SETTLED_SECONDS
        self.is_hashed = is_young and stat.st_size <= _MAX_HASHED_BYTES
        if is_young and not self.is_hashed:
            time.sleep(_SETTLED_SECONDS)  # Waiting is faster than hashing the file twice.
        self.marks = self._marks()

    def _marks(self) -> object:
        if self.is_hashed:
            return Body(BINARY, [self.path]).digest()
        stat = self.path.stat()
        return stat.st_ino, stat.st_size, stat.st_mtime_ns, stat.st_ctime_ns

    def check(self) -> None:
        if self._marks() != self.marks:
            raise ValueError(
                f"{self.path.name} has changed since it was passed to a child; give each child its own file"
            )


def list_of(entries: list[tuple[dict[str, Any], Body]]) -> Body:
    """Encodes a list of children. Each distinct file is included once, and is referenced by its index."""
    lines: list[bytes] = []
    files: dict[Place, Body] = {}
    indexes: dict[object, int] = {}
    for line, payload in entries:
        own = {}
        for place, file in payload.all_files().items():
            index = own[pointer_of(place)] = indexes.setdefault(
                (file.name, file.relative_path, *file.pieces), len(indexes)
            )
            files[(str(index),)] = file
        line = line | ({"files": own} if own else {})
        if payload.name:
            lines += [to_json(line), b"\n"]
        else:
            line |= {"mediaType": payload.media_type, "size": payload.size()}
            lines += [to_json(line), b"\n", *payload, b"\n"]
    return with_files(CHILDREN, b"".join(lines), files)


def call_here(call: Callable[[], Any]) -> Any:
    with job._in_folder():
        return awaited(returning_at_exit(call))


def awaited(value: Any) -> Any:
    """Runs a coroutine to completion, on another thread if this one already runs an event loop."""
    if not inspect.iscoroutine(value):
        return value
    loop = None
    with contextlib.suppress(RuntimeError):
        loop = asyncio.get_running_loop()
    if not loop:
        return asyncio.run(value)
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(contextvars.copy_context().run, asyncio.run, value).result()
