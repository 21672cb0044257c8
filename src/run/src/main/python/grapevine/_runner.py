"""The process of a worker that runs the user's code. It is a child of the supervisor, and gets one call at a time."""

from __future__ import annotations

import contextlib
import io
import logging
import os
import pickle
import signal
import socket
import sys
import threading
import time
import traceback
import types
import warnings
from collections.abc import Iterator
from concurrent.futures import CancelledError
from typing import Any

from . import _buffers, _environment, _pickling
from . import _protocol as protocol
from ._buffer_cache import BufferCache
from ._code import Loader
from ._protocol import Decoder, Message
from ._transfers import WorkerTransfers, send_value

#: The supervisor repeats this signal until an aborted call has ended.
ABORT_SIGNAL = signal.SIGUSR2


class _Abort(BaseException):
    """Unwinds an aborted call. Like `KeyboardInterrupt`, it passes `except Exception`."""


def serve(supervisor: socket.socket) -> None:
    """Handles messages until the supervisor closes the socket."""
    runner = _Runner(supervisor)
    transfers = WorkerTransfers(_read(supervisor), runner.send)
    cache = BufferCache(transfers.fetch)
    with contextlib.suppress(OSError):
        cache.trim()
    _buffers.resolve = cache.map
    with contextlib.suppress(ConnectionResetError):
        for message in transfers.other_messages():
            runner.handle(message)
    runner.is_exiting = True
    warnings.simplefilter("ignore", ResourceWarning)


def _read(supervisor: socket.socket) -> Iterator[Message]:
    decoder = Decoder()
    while data := supervisor.recv(1 << 18):
        for message, _, _ in decoder.feed(data):
            yield message


class _Runner:
    def __init__(self, supervisor: socket.socket) -> None:
        self._supervisor = supervisor
        self._lock = threading.RLock()
        self._pid = os.getpid()
        self.is_exiting = False
        os.environ[_environment.IN_CALL_VARIABLE] = "1"
        self._loader = Loader([_environment.PACKAGES, _environment.MODULES])
        self._levels = b""
        self._streams = [it for it in (sys.stdout, sys.stderr) if isinstance(it, io.TextIOWrapper)]
        for stream in self._streams:
            stream.reconfigure(encoding="utf-8", errors="backslashreplace", line_buffering=True)
        self._is_abortable = False
        signal.signal(ABORT_SIGNAL, self._abort)
        logging.root.addHandler(_LogForwarder(self))
        # The caller's filters decide which warnings are shown.
        warnings.resetwarnings()
        warnings.showwarning = self._forward_warning

    def handle(self, message: Message) -> None:
        # This also makes Python forget the warnings that it has shown, so each call reports its own.
        warnings.simplefilter("default", append=True)
        answer = self._set_up(message) if message.kind == protocol.SETUP else self._call(message)
        for stream in self._streams:
            with contextlib.suppress(OSError, ValueError):
                stream.flush()
        if not self.send(answer):
            os._exit(0)  # The call has forked, and this is its child.

    def send(self, message: Message) -> bool:
        """Returns False at the exit, and in a process that a call has forked, whose writes would mix with these."""
        if self.is_exiting or os.getpid() != self._pid:
            return False
        with self._lock:
            for piece in protocol.encode(message):
                self._supervisor.sendall(piece)
        return True

    def _set_up(self, message: Message) -> Message:
        setup, levels = message.fields
        try:
            self._set_levels(levels)
            self._loader.initialize(setup.code, setup.arguments)
        except BaseException as error:
            return self._failure(protocol.BROKEN, (), error)
        return Message(protocol.READY, (_environment.note(setup.imported),))

    def _call(self, message: Message) -> Message:
        number, levels, code = message.fields
        began = time.perf_counter()
        try:
            self._set_levels(levels)
            function, args, kwargs = self._loader.load(code, message.body)
            value = send_value(_pickling.split(self._run(function, args, kwargs)), self.send)
        except _Abort:
            return self._failure(protocol.RAISED, (number,), CancelledError())
        except BaseException as error:
            return self._failure(protocol.RAISED, (number,), error)
        return Message(protocol.RETURNED, (number, time.perf_counter() - began), value)

    def _run(self, function: Any, args: tuple[Any, ...], kwargs: dict[str, Any]) -> Any:
        try:
            self._is_abortable = True
            return function(*args, **kwargs)
        finally:
            self._is_abortable = False

    def _abort(self, _: int, frame: types.FrameType | None) -> None:
        """Interrupts the call once, but neither an import nor a message, whose halves would spoil later calls."""
        codes = [it.f_code for it, _ in traceback.walk_stack(frame)]
        is_safe = not any(it is _Runner.send.__code__ or "importlib._bootstrap" in it.co_filename for it in codes)
        if self._is_abortable and is_safe:
            self._is_abortable = False
            raise _Abort

    def _failure(self, kind: str, fields: tuple[int, ...], error: BaseException) -> Message:
        causes = (error, error.__cause__ or error.__context__) if isinstance(error, ImportError) else ()
        missing = next((it for it in causes if isinstance(it, ModuleNotFoundError)), None)
        remedy = _environment.advice(missing.name) if missing else ""
        return Message(kind, (*fields, self._format(error), remedy), _pickling.dumps_error(error))

    def _format(self, error: BaseException) -> str:
        frames = error.__traceback__
        while frames and frames.tb_frame.f_globals is globals():
            frames = frames.tb_next
        return "".join(traceback.format_exception(type(error), error, frames))

    def _set_levels(self, pickled: bytes) -> None:
        """Gives the loggers the caller's levels, so that only records travel that the caller wants."""
        if pickled != self._levels:
            previous = dict.fromkeys(pickle.loads(self._levels) if self._levels else (), logging.NOTSET)
            for name, level in {**previous, **pickle.loads(pickled)}.items():
                logging.getLogger(name).setLevel(level)
            self._levels = pickled

    def _forward_warning(
        self,
        message: Warning | str,
        category: type[Warning],
        filename: str,
        lineno: int,
        file: object = None,
        line: str | None = None,
    ) -> None:
        files = {getattr(it, "__dict__", {}).get("__file__"): name for name, it in sys.modules.copy().items()}
        fields = (str(message), filename, lineno, files.get(filename, "__main__"))
        if not self.send(Message(protocol.WARNED, fields, _pickling.try_dumps(category))):
            sys.stderr.write(warnings.formatwarning(message, category, filename, lineno, line))


class _LogForwarder(logging.Handler):
    """Sends records to the caller. Their messages are formatted here, since arguments need not be picklable."""

    def __init__(self, runner: _Runner) -> None:
        super().__init__()
        self._runner = runner

    def emit(self, record: logging.LogRecord) -> None:
        try:
            text = self.format(record)  # This sets `message` and `exc_text`.
            values = {**vars(record), "msg": record.message, "args": None, "exc_info": None}
            plain = (str, int, float, bool, type(None))
            attributes = {name: it if type(it) in plain else str(it) for name, it in values.items()}
            if not self._runner.send(Message(protocol.LOGGED, (attributes,))):
                print(text, file=sys.stderr)
        except Exception:
            self.handleError(record)
