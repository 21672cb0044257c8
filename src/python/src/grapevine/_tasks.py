"""The `task` decorator, and the `Task` object through which jobs are submitted."""

import asyncio
import contextlib
import functools
import inspect
import os
import re
from annotationlib import Format
from collections.abc import Callable, Coroutine, Iterable, Sequence
from typing import Any, Concatenate, Protocol, Unpack, cast, overload

from grapevine._async_client import AsyncClient, AsyncJob
from grapevine._children import Child, awaited, call_here, list_of
from grapevine._client import Client, Job
from grapevine._forms import Body
from grapevine._option_types import Options
from grapevine._options import as_members, checked_key, combined
from grapevine._running import SLOT_PID, hooks, job, returning_at_exit
from grapevine._signature import Signature
from grapevine._transport import complete

_OWN = {"timeout", "attempt_timeout", "delay", "max_attempts", "backoff", "delivery", "requirements"}
_INHERITED = {"priority", "labels"}
declared: dict[str, Task[..., Any, Any]] = {}


class Task[**P, Returned, R]:
    """A function that workers can run. Calling it runs it locally, and `submit` runs it as a job."""

    def __init__(
        self,
        function: Callable[P, Returned],
        name: str,
        concurrency: int | None,
        keep_slot: bool,
        jobs_per_slot: int,
        max_batch_size: int | None,
        gpus: float,
        options: Options,
    ) -> None:
        functools.update_wrapper(self, function)
        self.function, self.name, self.concurrency, self.keep_slot = function, name, concurrency, keep_slot
        self.jobs_per_slot, self.max_batch_size, self.gpus = jobs_per_slot, max_batch_size, gpus
        # Annotations may refer to classes defined later in the module, so they are resolved on first use.
        self._signature = functools.cache(lambda: Signature(function, takes_lists=bool(max_batch_size)))
        self._options = _checked(options)
        self._client: Client | AsyncClient | None = None
        self._key: str | None = None

    def __call__(self, /, *args: P.args, **kwargs: P.kwargs) -> Returned:
        return self.function(*args, **kwargs)

    def __reduce__(self) -> str:
        return self.function.__qualname__

    def options(
        self,
        *,
        client: Client | AsyncClient | None = None,
        idempotency_key: str | None = None,
        **options: Unpack[Options],
    ) -> Task[P, Returned, R]:
        """Returns a copy whose jobs get these options in addition to those of `@task`."""
        other: Task[P, Returned, R] = object.__new__(Task)
        vars(other).update(vars(self))
        other._options = combined(self._options, _checked(options))
        other._client, other._key = client or self._client, checked_key(idempotency_key) or self._key
        return other

    def job(self, /, *args: P.args, **kwargs: P.kwargs) -> Child[R]:
        """Prepares a call as a child for `fan_out`. Its files must not change before the parent returns."""
        payload = self._signature().payload(*args, **kwargs)
        return Child(_entry(self, payload), self._signature(), payload)

    def submit(self, /, *args: P.args, **kwargs: P.kwargs) -> Job[R]:
        """Submits a job. Raises TypeError or ValueError immediately if the arguments cannot be sent."""
        client = self._client or _default_clients()[0]
        if not isinstance(client, Client):
            raise TypeError("submit needs a Client. With an AsyncClient, use submit_async.")
        payload, result = self._signature().payload(*args, **kwargs), self._signature().result
        return Job(complete(client._calls._submit(self.name, payload, self._key, self._options, result)))

    def replay(self, job_id: str) -> R:
        """Runs the task locally with the arguments and files of a stored job, so that you can debug it.

        This is a direct call wrapped in the `around_job` hooks, and does not affect the stored job. Raises
        `GrapevineError` if the job belongs to another task, or its files have been deleted.
        """
        client = self._client or _default_clients()[0]
        if not isinstance(client, Client):
            raise TypeError("replay needs a Client, not an AsyncClient.")
        with job._in_folder() as folder, contextlib.ExitStack() as stack:
            payload = complete(client._calls.job(job_id)._payload(self.name, folder))
            for hook in hooks:
                stack.enter_context(hook())
            return cast(R, awaited(returning_at_exit(self._signature().call(payload, folder))))

    async def submit_async(self, /, *args: P.args, **kwargs: P.kwargs) -> AsyncJob[R]:
        """Like `submit`, for asyncio."""
        client = self._client or _default_clients()[1]
        if not isinstance(client, AsyncClient):
            raise TypeError("submit_async needs an AsyncClient. With a Client, use submit.")
        payload = await asyncio.to_thread(self._signature().payload, *args, **kwargs)
        return await client._submit(self.name, payload, self._key, self._options, self._signature().result)


class BatchTask[T, Returned, R](Task[[T], Returned, R]):
    """A task with `max_batch_size`. A direct call takes a list, and a job has one element."""

    def __call__(self, items: list[T], /) -> Returned:  # type: ignore[override]
        return cast(Callable[[list[T]], Returned], self.function)(items)


def _check_sharing(task: Task[..., Any, Any]) -> None:
    if task.jobs_per_slot > 1 and not inspect.iscoroutinefunction(task.function):
        raise TypeError(f"The task {task.name} must be async, since it has jobs_per_slot.")
    if not task.max_batch_size:
        return
    match list(inspect.signature(task.function, annotation_format=Format.FORWARDREF).parameters.values()):
        case [only] if only.kind <= only.POSITIONAL_OR_KEYWORD and only.default is only.empty:
            pass
        case _:
            raise TypeError(f"The task {task.name} must take just one list, since it has max_batch_size.")
    if task.jobs_per_slot > 1:
        raise ValueError(f"The task {task.name} cannot have both jobs_per_slot and max_batch_size.")
    if task._options.get("max_attempts") == 1 or task._options.get("delivery") == "AT_MOST_ONCE":
        raise ValueError(
            f"The task {task.name} has max_batch_size, so it must allow a second attempt. A job could"
            " otherwise fail because of another one in its call."
        )


def _checked(options: Options) -> dict[str, Any]:
    if unknown := options.keys() - Options.__annotations__:
        raise TypeError(
            f"{min(unknown)} is not a job option. Valid options are {', '.join(Options.__annotations__)}."
        )
    for name in ("timeout", "attempt_timeout", "delay", "priority"):
        if isinstance(options.get(name), int | float):
            raise TypeError(
                f"{name} must be a string such as {'HIGH' if name == 'priority' else '30s'}, not a number."
            )
    return dict(options)


def _default_clients() -> tuple[Client, AsyncClient]:
    return _clients_for(os.environ.get("GRAPEVINE_URL"), os.environ.get("GRAPEVINE_KEY"))


@functools.cache
def _clients_for(url: str | None, key: str | None) -> tuple[Client, AsyncClient]:
    return Client(url, key), AsyncClient(url, key)


class _Decorator(Protocol):
    @overload
    def __call__[**P, R](
        self, function: Callable[P, Coroutine[Any, Any, R]], /
    ) -> Task[P, Coroutine[Any, Any, R], R]: ...
    @overload
    def __call__[**P, R](self, function: Callable[P, R], /) -> Task[P, R, R]: ...


class _BatchDecorator(Protocol):
    @overload
    def __call__[T, R](
        self, function: Callable[[list[T]], Coroutine[Any, Any, Sequence[R | Exception]]], /
    ) -> BatchTask[T, Coroutine[Any, Any, Sequence[R | Exception]], R]: ...
    @overload
    def __call__[T, R](
        self, function: Callable[[list[T]], Sequence[R | Exception]], /
    ) -> BatchTask[T, Sequence[R | Exception], R]: ...
    @overload
    def __call__[T, A](self, function: Callable[[list[T]], A], /) -> BatchTask[T, A, Any]: ...


@overload
def task[**P, R](function: Callable[P, Coroutine[Any, Any, R]], /) -> Task[P, Coroutine[Any, Any, R], R]: ...
@overload
def task[**P, R](function: Callable[P, R], /) -> Task[P, R, R]: ...
@overload
def task(
    *,
    name: str | None = None,
    concurrency: int | None = None,
    keep_slot: bool = False,
    jobs_per_slot: int = 1,
    gpus: float = 0,
    **options: Unpack[Options],
) -> _Decorator: ...
@overload
def task(
    *,
    max_batch_size: int,
    name: str | None = None,
    concurrency: int | None = None,
    keep_slot: bool = False,
    gpus: float = 0,
    **options: Unpack[Options],
) -> _BatchDecorator: ...
def task(
    function: Any = None,
    /,
    *,
    name: str | None = None,
    concurrency: int | None = None,
    keep_slot: bool = False,
    jobs_per_slot: int = 1,
    max_batch_size: int | None = None,
    gpus: float = 0,
    **options: Unpack[Options],
) -> Any:
    """Declares a function as a work type.

    `name` defaults to the function name, with underscores replaced by hyphens.

    Pydantic validates the arguments against their annotations. The content of any `Path` or `bytes` in the
    arguments or the result is transferred with the job, even if nested. The function may be `async`.

    All tasks of a worker share its slots, each of which is a process. With `concurrency`, the task gets that
    number of dedicated slots instead. A slot's process is replaced after any exception other than `BadInput`,
    and after a cancellation, unless `keep_slot` is set, which is useful for a model that is slow to load.

    A task with any of the following has dedicated slots too. With `jobs_per_slot`, an async task runs that
    many jobs on each slot's event loop. With `max_batch_size`, the function takes a list with the arguments
    of up to that many jobs, and returns a list with a result or an exception for each. With `gpus`, which may
    be a fraction, each slot gets its own in `CUDA_VISIBLE_DEVICES`.

    The other options apply to every job that `submit` creates. A job submitted by type name gets only
    `attempt_timeout`, `max_attempts`, `backoff` and `delivery`.

    By default a job gets three attempts of ten minutes each. A timeout raises `KeyboardInterrupt` in the
    function.
    """
    if concurrency is not None and (not isinstance(concurrency, int) or concurrency < 1):
        raise ValueError("The concurrency of a task must be a whole number of at least 1.")

    for option, value, most in (
        ("jobs_per_slot", jobs_per_slot, 1000),
        ("max_batch_size", max_batch_size, 500),
    ):
        if value is not None and not (isinstance(value, int) and 1 <= value <= most):
            raise ValueError(f"The {option} of a task must be a whole number from 1 to {most}.")
    if not (isinstance(gpus, int | float) and (0 <= gpus <= 1 or (gpus > 1 and gpus.is_integer()))):
        raise ValueError("The gpus of a task must be a whole number, or a fraction such as 0.5.")

    def declare(function: Callable[..., Any]) -> Task[..., Any, Any]:
        type = (name or function.__name__).replace("_", "-")
        if not re.fullmatch(r"[a-z][a-z0-9.-]{0,63}(?<![.-])", type):
            raise ValueError(
                f"Rename the task {name or function.__name__!r}, or give it another @task(name=...). A name"
                " can have up to 64 lower-case ASCII letters and digits, with hyphens or dots between them,"
                " and must start with a letter."
            )
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError(f"The task {function.__name__} is a generator. Return a list or a file instead.")
        if type in declared and not _is_same(declared[type].function, function):
            raise ValueError(f"Two functions share the task name {type}. Give one of them @task(name=...).")
        kind: Callable[..., Task[..., Any, Any]] = BatchTask if max_batch_size else Task
        made = kind(function, type, concurrency, keep_slot, jobs_per_slot, max_batch_size, gpus, options)
        _check_sharing(made)
        declared[type] = made
        return made

    return declare if function is None else declare(function)


def _is_same(one: Callable[..., Any], other: Callable[..., Any]) -> bool:
    """Whether one function may replace the other under their task name."""
    first, second = inspect.unwrap(one), inspect.unwrap(other)
    is_same_file = inspect.getfile(first) == inspect.getfile(second)
    if os.environ.get(SLOT_PID) != str(os.getpid()):
        # Outside a worker, a notebook or a test may define a function again.
        return one.__name__ == other.__name__ and (one.__module__ == other.__module__ or is_same_file)
    # A module may be imported twice, such as under two names. It then has two namespaces.
    is_same_code = is_same_file and first.__code__ == second.__code__
    return one == other or (is_same_code and first.__globals__ is not second.__globals__)


@overload
def fan_out[T](children: Iterable[Child[T]], /) -> list[T]: ...
@overload
def fan_out[T, **P, S](
    children: Iterable[Child[T]],
    /,
    then: Task[Concatenate[list[T], P], Any, S],
    *args: P.args,
    **kwargs: P.kwargs,
) -> S: ...
def fan_out(children: Iterable[Child[Any]], /, then: Any = None, *args: Any, **kwargs: Any) -> Any:
    """Splits a job into up to 100 000 children. The task must return this value unchanged.

    The job's result is the list of the children's results, in order. With `then`, it is instead the result of
    that task, which receives the list as its first argument, followed by `args` and `kwargs`. The children
    are created after the task returns, and the job waits for them without holding a slot. If a child fails
    permanently, so does the job.

    The job also fails if it does not return this value, or if a child's file has changed since `Task.job`
    or is still open for writing. Children inherit their parent's priority and labels. An option not allowed
    for children raises TypeError.

    Outside a job, as in a direct call of the task, the children and `then` run locally, in order.
    """
    children = list(children)
    if not all(isinstance(child, Child) for child in children):
        raise TypeError("fan_out takes calls such as read_page.job(page), not results or submitted jobs.")
    if then is None and (args or kwargs):
        raise TypeError("Extra arguments to fan_out require a `then` task to receive them.")

    def check_files() -> None:
        for child in children:
            for version in child._versions:
                version.check()

    if not job._call:
        check_files()
        results = [call_here(child._call) for child in children]
        return (
            call_here(lambda: then._signature().call_for_one(results, *args, **kwargs)) if then else results
        )
    entries = [child._entry for child in children]
    if then:
        arguments, results_in = then._signature().further_arguments(*args, **kwargs)
        entries.append(_entry(then, arguments, last=True, results_in=results_in))
    job._call.fan_outs.append((listed := list_of(entries), check_files))
    return listed


def _entry(task: Task[..., Any, Any], payload: Body, **members: Any) -> tuple[dict[str, Any], Body]:
    given = {**task._options, "idempotency_key": task._key, "client": task._client}
    for name, value in given.items():
        if value is not None and name not in _OWN and not _is_inherited(name, value):
            raise TypeError(
                f"A child cannot have {name}, only {', '.join(sorted(_OWN))}. It inherits the priority and"
                f" labels of its parent, so {task.name} may declare only those that the parent declares."
            )
    members |= {name: value for name, value in task._options.items() if name in _OWN}
    return {"type": task.name, **as_members(members)}, payload.shareable()


def _is_inherited(name: str, value: Any) -> bool:
    if name not in _INHERITED or not job.id:
        return name in _INHERITED  # A direct call has no parent to compare with.
    own = declared[job.type]._options.get(name)
    return bool(value.items() <= (own or {}).items() if name == "labels" else value == own)
