"""Lets a task end with a list of other jobs, which all workers then share."""

from __future__ import annotations

import asyncio
import contextlib
import contextvars
import inspect
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, TypeVar, cast, overload

from grapevine._content import to_json, with_files
from grapevine._forms import BINARY, CHILDREN, Body, Place, pointer_of
from grapevine._options import as_members
from grapevine._running import job

if TYPE_CHECKING:
    from grapevine._tasks import Task

P = ParamSpec("P")
T = TypeVar("T")
R = TypeVar("R", covariant=True)
S = TypeVar("S")

_OWN = {"timeout", "attempt_timeout", "delay", "max_attempts", "backoff", "delivery", "requirements"}
_INHERITED = {"priority", "labels"}
# File times are coarse, so a younger file may change again without getting a new one.
_SETTLED_SECONDS = 0.02
_MAX_HASHED_BYTES = 1 << 20


class Child(Generic[R]):
    """A call that `Task.job` has prepared for `fan_out`."""

    def __init__(self, task: Task[..., Any, R], payload: Body) -> None:
        self._entry = _entry(task, payload)
        # A direct call reads the payload too, because the parent may have changed or used up the arguments.
        self._call = lambda: task._signature().call(payload, job.folder)()
        self._versions = [
            _Version(it) for it in payload.all_files().values() if isinstance(it.pieces[0], Path)
        ]


class _Version:
    """Notices that a child's file changes before it is sent."""

    def __init__(self, file: Body) -> None:
        self.path = cast(Path, file.pieces[0])
        stat = self.path.stat()
        is_young = abs(time.time() - stat.st_ctime) < _SETTLED_SECONDS
        self.is_hashed = is_young and stat.st_size <= _MAX_HASHED_BYTES
        if is_young and not self.is_hashed:
            time.sleep(_SETTLED_SECONDS)  # That is quicker than hashing the file twice.
        self.marks = self._marks()

    def _marks(self) -> object:
        if self.is_hashed:
            return Body(BINARY, [self.path]).digest()
        stat = self.path.stat()
        return stat.st_ino, stat.st_size, stat.st_mtime_ns, stat.st_ctime_ns

    def check(self) -> None:
        if self._marks() != self.marks:
            raise ValueError(
                f"{self.path.name} has changed since a child got it; give each child its own file"
            )


@overload
def fan_out(children: Iterable[Child[T]], /) -> list[T]: ...
@overload
def fan_out(
    children: Iterable[Child[T]],
    /,
    then: Task[Concatenate[list[T], P], Any, S],
    *args: P.args,
    **kwargs: P.kwargs,
) -> S: ...
def fan_out(children: Iterable[Child[Any]], /, then: Any = None, *args: Any, **kwargs: Any) -> Any:
    """Ends a task with up to 100 000 children. Return this value as it is; it stands for the job's result.

    That result is the list of the children's results, in order. With `then`, it is the result of that task,
    which gets the list as its first argument, followed by the further arguments. The children are made once
    the task has returned, and its job waits for them without a slot. If one fails for good, so does the job.

    The job also fails if it does not return this value, or if a child's file has changed since `Task.job`.
    Children have the priority and labels of their parent. An option that they cannot have raises TypeError.

    Outside a job, as in a direct call of the task, the children and `then` are called here, in order.
    """
    children = list(children)
    if not all(isinstance(child, Child) for child in children):
        raise TypeError("fan_out takes calls such as read_page.job(page), and no results or submitted jobs.")
    if then is None and (args or kwargs):
        raise TypeError("The further arguments of fan_out are for the task that `then` names.")

    def check_files() -> None:
        for child in children:
            for version in child._versions:
                version.check()

    if not job._call:
        check_files()
        results = [_call_here(child._call) for child in children]
        return _call_here(lambda: then(results, *args, **kwargs)) if then else results
    entries = [child._entry for child in children]
    if then:
        arguments, results_in = then._signature().further_arguments(*args, **kwargs)
        entries.append(_entry(then, arguments, last=True, results_in=results_in))
    job._call.fan_outs.append((listed := _list_of(entries), check_files))
    return listed


def _entry(task: Task[..., Any, Any], payload: Body, **members: Any) -> tuple[dict[str, Any], Body]:
    given = {**task._options, "idempotency_key": task._key, "client": task._client}
    for name, value in given.items():
        if value is not None and name not in _OWN and not _is_inherited(name, value):
            raise TypeError(
                f"A child cannot have {name}, but only {', '.join(sorted(_OWN))}. It has the priority and the"
                f" labels of its parent, so {task.name} may declare only those that the parent declares."
            )
    members |= {name: value for name, value in task._options.items() if name in _OWN}
    return {"type": task.name, **as_members(members)}, payload.shareable()


def _is_inherited(name: str, value: Any) -> bool:
    from grapevine._tasks import declared  # That module needs this one.

    if name not in _INHERITED or not job.id:
        return name in _INHERITED  # A direct call has no parent to compare with.
    own = declared[job.type]._options.get(name)
    return bool(value.items() <= (own or {}).items() if name == "labels" else value == own)


def _list_of(entries: list[tuple[dict[str, Any], Body]]) -> Body:
    """The list has each distinct file once, and the lines name their files by index."""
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


def _call_here(call: Callable[[], Any]) -> Any:
    with job._in_folder():
        return awaited(call())


def awaited(value: Any) -> Any:
    """Runs a coroutine to its end. Within an async task, that needs an event loop on another thread."""
    if not inspect.iscoroutine(value):
        return value
    loop = None
    with contextlib.suppress(RuntimeError):
        loop = asyncio.get_running_loop()
    if not loop:
        return asyncio.run(value)
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(contextvars.copy_context().run, asyncio.run, value).result()
