"""Runs one attempt of a task in this process. Used by both a worker's slots and `testing.inline`."""

import atexit
import contextlib
import errno
import functools
import inspect
import os
import shutil
import tempfile
import traceback
from collections.abc import Awaitable, Callable, Iterator
from contextvars import ContextVar
from pathlib import Path
from typing import Any

from grapevine._content import encode_result
from grapevine._errors import BadInput, Mismatch
from grapevine._forms import Body
from grapevine._messages import Call, Cause, Failure
from grapevine._programs import being_written
from grapevine._signature import Signature

# The environment variable by which a process knows that it descends from a slot, however it was started.
SLOT_PID = "_GRAPEVINE_SLOT_PID"

Finish = Callable[[Awaitable[Any]], Awaitable[Any]]
"""Runs what an async task has returned. It blocks instead of suspending unless jobs share an event loop."""

hooks: list[Callable[[], Any]] = []


def around_job[Hook: Callable[[], Iterator[Any] | contextlib.AbstractContextManager[Any]]](
    hook: Hook,
) -> Hook:
    """Runs each job within a context manager, which sees its exception but cannot suppress it.

    Decorate a generator function that yields once, or a function that returns a context manager. `job` is
    available inside the hook.
    """
    if inspect.isasyncgenfunction(inspect.unwrap(hook)):
        raise TypeError("A hook cannot be async. A synchronous hook also wraps the jobs of async tasks.")
    hooks.append(contextlib.contextmanager(hook) if inspect.isgeneratorfunction(hook) else hook)
    return hook


class RunningJob:
    """The job running in this process. In a direct call of a task, `id` is empty and progress is ignored.

    In a child process of a worker's task, such as one of a process pool, each attribute raises `RuntimeError`
    and progress is ignored. Such a process either knows no job, or keeps the one during which it was forked.
    The same holds outside the coroutines of jobs that share a process. In a call that several jobs share,
    `id` is empty and progress is ignored.
    """

    def __init__(self) -> None:
        self._own: ContextVar[Call] = ContextVar("job")
        self._folder: ContextVar[Path | None] = ContextVar("folder", default=None)
        self._calls: list[Call] = []
        self._pid = 0  # The process that made these calls. A forked child inherits them.
        self._is_shared = False

    @property
    def _call(self) -> Call | None:
        # A new thread has no context, so it sees the latest job, unless that could be another one.
        latest = None if self._is_shared else next(reversed(self._calls), None)
        return self._own.get(latest) if self._pid == os.getpid() else None

    def _call_for(self, attribute: str) -> Call | None:
        """Returns the current call, and refuses where the defaults of a direct call would be wrong."""
        if not self._call and os.environ.get(SLOT_PID) not in (None, str(os.getpid())):
            raise RuntimeError(
                f"job.{attribute} is not available in a child process. Read it in the task, and pass it as an"
                " argument."
            )
        if not self._call and self._is_shared:
            raise RuntimeError(
                f"job.{attribute} is not available here, because several jobs share this process. Start"
                " threads with asyncio.to_thread, which passes the job on."
            )
        return self._call

    def _download_folder(self) -> Path:
        """Returns the job's folder, or else a temporary one, which is also right for a child process."""
        return self._call.folder if self._call else self._folder.get() or _temporary_folder(os.getpid())

    @contextlib.contextmanager
    def _enter(self, call: Call) -> Iterator[None]:
        token = self._own.set(call)
        self._calls.append(call)
        self._pid = os.getpid()
        try:
            yield
        finally:
            self._calls.remove(call)
            self._own.reset(token)

    @contextlib.contextmanager
    def _in_folder(self) -> Iterator[Path]:
        """Gives a call outside a job its own folder, as it would have on a worker."""
        token = self._folder.set(folder := Path(tempfile.mkdtemp(dir=_temporary_folder(os.getpid()))))
        try:
            yield folder
        finally:
            self._folder.reset(token)

    @property
    def id(self) -> str:
        """The job's id, which is the same in each attempt."""
        return call.job if (call := self._call_for("id")) else ""

    @property
    def type(self) -> str:
        """The job's work type, which is the name of its task."""
        return call.task if (call := self._call_for("type")) else ""

    @property
    def attempt(self) -> int:
        """The number of this attempt, counted from 1."""
        return call.attempt if (call := self._call_for("attempt")) else 1

    @property
    def traceparent(self) -> str:
        """The W3C trace context of this attempt, for calls to other services. It is empty without a trace."""
        return call.traceparent if (call := self._call_for("traceparent")) else ""

    @property
    def folder(self) -> Path:
        """A folder for this attempt's files, which the worker deletes when the attempt ends.

        Outside a job it is a temporary folder that lasts until the process ends.
        """
        if not (call := self._call_for("folder")):
            return self._download_folder()
        call.folder.mkdir(0o700, parents=True, exist_ok=True)
        return call.folder

    def progress(self, percent: float, message: str | None = "") -> None:
        """Reports progress from 0 to 100. It is cheap, because only the latest report is sent.

        It never raises: a percentage that is not a number, such as NaN, counts as 0.
        """
        number, text = 0, ""
        with contextlib.suppress(Exception):
            number = int(min(max(float(percent), 0), 100))
        with contextlib.suppress(Exception):
            text = "" if message is None else str(message)[:200]
        if call := self._call:
            call.progress = number, text


@functools.cache
def _temporary_folder(pid: int) -> Path:
    folder = Path(tempfile.mkdtemp(prefix="grapevine-"))
    atexit.register(lambda: shutil.rmtree(folder, ignore_errors=True) if os.getpid() == pid else None)
    return folder


job = RunningJob()


class UnsendableResult(Exception):
    """The result cannot be encoded. The function has already done its work, so the job is not retried."""


async def run(signature: Signature, call: Call, finish: Finish) -> Body | Failure:
    """Runs a call and returns its result or failure."""
    bind = functools.partial(signature.call, call.payload, call.folder)
    return checked(await within_hooks(call, bind, finish, lambda it: result_of(it, signature, call.fan_outs)))


def checked(outcome: Body | Failure) -> Body | Failure:
    """Refuses a file that is still being written. This follows the hooks, because one may close it."""
    if isinstance(outcome, Body):
        paths = {it for file in outcome.all_files().values() for it in file.pieces if isinstance(it, Path)}
        if path := next(being_written(paths), None):
            advice = "close it, or wait for the program that writes it"
            return failure_of(UnsendableResult(f"{path.name} is still open for writing; {advice}"))
    return outcome


async def within_hooks[T](
    call: Call, bind: Callable[[], Callable[[], Any]], finish: Finish, encode: Callable[[Any], T]
) -> T | Failure:
    """Binds a task to its arguments, calls it, and encodes what it returns."""
    failure = None
    try:
        with job._enter(call), contextlib.ExitStack() as stack:
            for hook in hooks:
                stack.enter_context(hook())
            function = None
            try:
                function = bind()
                value = returning_at_exit(function)
                return encode(await finish(value) if inspect.isawaitable(value) else value)
            except BaseException as error:
                failure = failure_of(error, has_started=function is not None)
                raise
    except (Exception, SystemExit) as error:
        # An error in a hook's cleanup must not hide the original error, or make a permanent one retryable.
        return failure or failure_of(error)
    return failure or Failure("A hook suppressed an error raised by another hook.")


def returning_at_exit(function: Callable[[], Any]) -> Any:
    """Calls a task. An exit with 0, by which a script or a Click command ends, is a return of None."""

    async def awaiting(awaitable: Awaitable[Any]) -> Any:
        with _ignoring_successful_exit():
            return await awaitable

    with _ignoring_successful_exit():
        value = function()
        return awaiting(value) if inspect.isawaitable(value) else value


@contextlib.contextmanager
def _ignoring_successful_exit() -> Iterator[None]:
    try:
        yield
    except SystemExit as exit:
        if not isinstance(exit.code, int | None) or exit.code:
            raise


def result_of(value: Any, signature: Signature, fan_outs: list[tuple[Body, Callable[[], None]]]) -> Body:
    try:
        for children, check_files in fan_outs:
            if children is not value:
                raise ValueError(
                    "the value of fan_out must be returned unchanged, or its children never run. To call"
                    " another task that returns fan_out, make that task a child"
                )
            check_files()
        result = value if isinstance(value, Body) else encode_result(value, signature.result)
        result.require_absolute_paths()
        return result
    except Exception as error:
        raise UnsendableResult(error) from error


def failure_of(error: BaseException, has_started: bool = True) -> Failure:
    if isinstance(error, UnsendableResult):
        return Failure(f"The task returned, but its result cannot be sent: {error}.", cause=Cause.BAD_RESULT)
    if not has_started and isinstance(error, Mismatch):
        return Failure(str(error), cause=Cause.MISMATCH)
    if not has_started and isinstance(error, OSError) and error.errno in (errno.ENOSPC, errno.EDQUOT):
        return Failure(f"the payload cannot be unpacked: {error}", cause=Cause.NOT_STARTED)
    summary = f"{type(error).__name__}: {error}".removesuffix(": ")
    cause = Cause.BAD_INPUT if isinstance(error, BadInput) else Cause.EXCEPTION
    return Failure(summary, trace_of(error), cause)


def trace_of(error: BaseException) -> str:
    """Formats a traceback, starting at the first frame in the user's code."""
    frames = error.__traceback__
    own = ("__main__", "asyncio.", "importlib", "grapevine.")
    while frames and frames.tb_frame.f_globals.get("__name__", "").startswith(own):
        frames = frames.tb_next
    return "".join(traceback.format_exception(type(error), error, frames))
