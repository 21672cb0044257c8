"""Lets a task end with a list of other jobs, which all workers then share."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, TypeVar, overload

from grapevine._content import to_json, with_files
from grapevine._forms import CHILDREN, Body, Place, pointer_of
from grapevine._options import as_members
from grapevine._running import job

if TYPE_CHECKING:
    from grapevine._tasks import Task

P = ParamSpec("P")
T = TypeVar("T")
R = TypeVar("R", covariant=True)
S = TypeVar("S")

_OWN = {"timeout", "attempt_timeout", "delay", "max_attempts", "backoff", "delivery", "requirements"}
# A task may declare these for its other jobs. A child has those of its parent, or none.
_IGNORED = {"priority", "labels"}


class Child(Generic[R]):
    """A call that `Task.job` has prepared for `fan_out`."""

    def __init__(self, task: Task[..., Any, R], payload: Body, call: Callable[[], Any]) -> None:
        self._entry, self._call = _entry(task, payload), call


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

    Outside a job, as in a direct call of the task, the children and `then` are called here, in order.
    """
    children = list(children)
    if not all(isinstance(child, Child) for child in children):
        raise TypeError("fan_out takes calls such as read_page.job(page), and no results or submitted jobs.")
    if then is None and (args or kwargs):
        raise TypeError("The further arguments of fan_out are for the task that `then` names.")
    if not job.id:
        results = [_awaited(child._call()) for child in children]
        return _awaited(then(results, *args, **kwargs)) if then else results
    entries = [child._entry for child in children]
    if then:
        arguments, results_in = then._signature().further_arguments(*args, **kwargs)
        entries.append(_entry(then, arguments, last=True, results_in=results_in))
    return _list_of(entries)


def _entry(task: Task[..., Any, Any], payload: Body, **members: Any) -> tuple[dict[str, Any], Body]:
    if refused := task._options.keys() - _OWN - _IGNORED or (task._key and {"idempotency_key"}):
        raise TypeError(f"A child cannot have {min(refused)}, but only {', '.join(sorted(_OWN))}.")
    members |= {name: value for name, value in task._options.items() if name in _OWN}
    return {"type": task.name, **as_members(members)}, payload.shareable()


def _list_of(entries: list[tuple[dict[str, Any], Body]]) -> Body:
    """The list has each distinct file once, and the lines name their files by index."""
    lines: list[bytes] = []
    files: dict[Place, Body] = {}
    indexes: dict[object, int] = {}
    for line, payload in entries:
        own = {}
        for place, file in payload.all_files().items():
            index = own[pointer_of(place)] = indexes.setdefault((file.name, *file.pieces), len(indexes))
            files[(str(index),)] = file
        line = line | ({"files": own} if own else {})
        if payload.name:
            lines += [to_json(line), b"\n"]
        else:
            line |= {"mediaType": payload.media_type, "size": payload.size()}
            lines += [to_json(line), b"\n", *payload, b"\n"]
    return with_files(CHILDREN, b"".join(lines), files)


def _awaited(value: Any) -> Any:
    return asyncio.run(value) if inspect.iscoroutine(value) else value
