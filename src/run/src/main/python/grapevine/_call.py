"""A call with its future, and what arrives from a worker for it."""

from __future__ import annotations

import contextlib
import itertools
import logging
import pickle
import sys
import threading
import warnings
from collections.abc import Callable, Hashable
from concurrent.futures import CancelledError, Future
from typing import Any

from . import _protocol as protocol
from ._buffers import references
from ._code import Code
from ._peer import GrapevineError
from ._protocol import Message
from ._scheduler import Task

#: How long `cancel` waits for a worker to give back a pipelined call.
_RECALL_SECONDS = 2

#: A smaller buffer is sent so soon that its calls should not wait for a machine that has it.
_RESERVED_BYTES_MIN = 8 << 20

_numbers = itertools.count()

#: For each file, the registry by which `warnings` shows a warning only once.
_shown_warnings: dict[str, dict[Any, Any]] = {}


class RemoteTraceback(Exception):
    """The `__cause__` of an exception that a call raised: its traceback on the other machine."""

    __module__ = "grapevine"


class Call(Task):
    """A pickled call. Only the manager thread of its pool changes it.

    Args:
        withdraw: Tells the pool that the user wants to cancel the call.
    """

    def __init__(self, kind: Hashable, code: Code, arguments: bytes, withdraw: Callable[[int], None]) -> None:
        buffers = references(code.function) + references(arguments)
        size = len(code.function) + len(arguments) + sum(it.size for it in buffers)
        super().__init__(kind, size, [it.digest for it in buffers if it.size >= _RESERVED_BYTES_MIN])
        self.number = next(_numbers)
        self.code = code
        self.arguments = arguments
        self.future = CallFuture(self.number, withdraw)
        #: How often its machine was lost while it ran.
        self.losses = 0
        self.is_aborted = False
        #: The latest failure for a missing module, and its machine. It stands if no other machine can run the call.
        self.missing_module: tuple[Message, str] | None = None

    def claim(self) -> bool:
        return self.future._claim()

    def message(self, levels: bytes, previous: Code | None) -> Message:
        """The message for a worker whose last call had this code."""
        return Message(
            protocol.CALL, (self.number, levels, None if self.code == previous else self.code), self.arguments
        )


class CallFuture(Future[Any]):
    """A future whose `cancel` is exact, although its call may wait in the pipeline of a worker."""

    def __init__(self, number: int, withdraw: Callable[[int], None]) -> None:
        super().__init__()
        self._number = number
        self._withdraw = withdraw
        self._is_assigned = self._has_begun = self._is_withdrawn = self._has_notified = False
        self._answered: threading.Condition | None = None
        #: A warning of the call that the caller's filters have turned into an exception.
        self._escalated: Exception | None = None

    def cancel(self) -> bool:
        """Returns True if the call will never run. For a call that a worker holds, it asks that worker first."""
        return self._cancel(_RECALL_SECONDS)

    def result(self, timeout: float | None = None) -> Any:
        """Also raises an exception that counts as false, such as one of length 0, for which `Future` returns None."""
        try:
            value = super().result(timeout)
            if self._exception is not None:
                raise self._exception
            return value
        finally:
            del self  # The traceback refers to this frame, and the future refers to the exception.

    def _cancel(self, patience: float | None = None) -> bool:
        """Without patience it does not wait, and a call that its worker gives back later is cancelled then."""
        with self._condition:
            if self._has_begun:
                return False
            if not self._is_withdrawn:
                self._is_withdrawn = True
                self._withdraw(self._number)
            if patience and self._is_assigned:
                # `result` takes any notification of the future's own condition for the end of its wait.
                self._answered = self._answered or threading.Condition(self._condition)  # type: ignore[arg-type]
                self._answered.wait_for(lambda: self._has_begun or not self._is_assigned, patience)
            if self._has_begun or self._is_assigned:
                self._is_withdrawn = not patience and not self._has_begun
                return False
            self._is_withdrawn = True
            is_first, self._has_notified = not self._has_notified, True
        super().cancel()
        if is_first:
            self.set_running_or_notify_cancel()  # Only this wakes `wait` and `as_completed`.
        return True

    def _claim(self) -> bool:
        with self._condition:
            self._is_assigned = not self._is_withdrawn
            return self._is_assigned

    def _release(self) -> bool:
        """Notes that no worker holds the call. Returns True if the user wants it cancelled."""
        with self._condition:
            self._is_assigned = False
            if self._answered:
                self._answered.notify_all()
            return self._is_withdrawn

    def _begin(self) -> None:
        """Marks a claimed call as running."""
        if not self._has_begun:
            with self._condition:
                self._has_begun, self._is_withdrawn = True, False
                self.set_running_or_notify_cancel()
                if self._answered:
                    self._answered.notify_all()

    def _fail(self, error: BaseException) -> None:
        """Ends a call that the pool has given up. One that is cancelled stays so."""
        if isinstance(error, CancelledError) and self._cancel():
            return
        if self._claim():
            self._begin()
            self.set_exception(error)
        else:
            self._cancel()

    def _complete(self, outcome: Message, machine: str) -> None:
        """Sets what a call has returned or raised."""
        if outcome.kind == protocol.RAISED:
            self._fail(remote_error(outcome, machine))
        elif self._escalated:
            self.set_exception(self._escalated)
        else:
            try:
                parts = outcome.parts
                value = pickle.loads(parts[0] if parts else outcome.body, buffers=parts[1:])
            except BaseException as unreadable:
                self.set_exception(unreadable)
            else:
                self.set_result(value)


def remote_error(failure: Message, machine: str) -> BaseException:
    """Returns the exception of a message RAISED or BROKEN, with its traceback as the cause."""
    trace, remedy_for_module = failure.fields[-2:]
    error = _load_error(failure.body)
    advice = ""
    if remedy_for_module:
        advice = f"{machine} lacks this module, and no other machine could run the call. {remedy_for_module}"
    elif isinstance(error, FileNotFoundError):
        advice = (
            "Calls have the project as it was when the pool last took it, without caches and secrets."
            " Name other files: Executor(files=[…])"
        )
    if advice and sys.version_info >= (3, 11):
        # A note is printed last, and the cause may be pages above that.
        vars(error).setdefault("__notes__", []).append(advice)
        advice = ""
    # The class may be frozen.
    BaseException.__setattr__(error, "__cause__", RemoteTraceback(f"on {machine}\n{trace.rstrip()}\n{advice}".rstrip()))
    return error


def _load_error(pickled: bytes) -> BaseException:
    with contextlib.suppress(Exception):
        if isinstance(error := pickle.loads(pickled), BaseException):
            return error
    return GrapevineError("The call raised an exception that cannot be pickled. Its traceback is above.")


def show(message: Message, future: CallFuture | None) -> None:
    """Repeats a print, a log record or a warning of a worker in this process."""
    if message.kind == protocol.PRINTED:
        stream = getattr(sys, message.fields[0])
        if stream:
            print(message.fields[1], end="", file=stream, flush=True)
    elif message.kind == protocol.LOGGED:
        record = logging.makeLogRecord(message.fields[0])
        if record.levelno > logging.root.manager.disable:
            logging.getLogger(record.name).handle(record)
    else:
        _warn(message, future)


def _warn(message: Message, future: CallFuture | None) -> None:
    text, file, line, module = message.fields
    try:
        warning = pickle.loads(message.body)(text)
    except Exception:
        warning = UserWarning(text)
    try:
        warnings.warn_explicit(warning, type(warning), file, line, module, _shown_warnings.setdefault(file, {}))
    except Warning as escalated:
        if future is None:
            raise
        future._escalated = future._escalated or escalated


def log_levels() -> bytes:
    """Returns the levels of this process's loggers, pickled."""
    loggers = [logging.root, *list(logging.root.manager.loggerDict.values())]
    levels = {it.name: it.level for it in loggers if isinstance(it, logging.Logger) and it.level}
    return pickle.dumps({"root": logging.NOTSET, **levels})
