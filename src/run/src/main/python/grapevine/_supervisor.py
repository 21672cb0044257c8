"""The main process of a worker. It talks to the pool, and gives one call at a time to a child, the runner.

The supervisor runs none of the user's code. So it stays responsive while a call holds the GIL: it releases the calls
that wait behind a long one, forwards prints, and enforces the lease. If a call crashes the runner, the supervisor knows
which call it was, and forks a new runner.
"""

from __future__ import annotations

import codecs
import collections
import os
import select
import signal
import socket
import sys
import time
import traceback
from typing import NamedTuple

from . import _protocol as protocol
from . import _runner
from ._protocol import Decoder, Message, Outbox, Session

_READ_BYTES = 1 << 18
_TAIL_CHARACTERS = 2000

#: With this much unacknowledged, the supervisor stops reading, and a call that prints more has to wait.
_BACKLOG_BYTES_MAX = 16 << 20

#: While further calls wait, results are collected for this long, so that they share a write.
_COALESCE_SECONDS = 0.002
_TICK_SECONDS = 0.05


class Limits(NamedTuple):
    """The time limits of a worker, in seconds."""

    #: Without a call, until it leaves.
    idle: float = 30
    #: From its first call, until it yields to others. Otherwise two pools would spend their time on imports.
    turn: float = 2
    #: For a call behind another one, until it is released.
    queued: float = 0.15
    #: For an aborted call to end, until its runner is killed.
    abort: float = 3
    #: For the exit handlers and threads of a runner, until it is killed.
    exit: float = 60
    #: Without a connection, until it ends.
    lease: float = protocol.LEASE_SECONDS
    #: For a connected pool to collect the last results, while no other job wants the slot.
    farewell: float = 3600


class Supervisor:
    """Serves one pool on a Unix socket.

    Args:
        listener: The socket on which the pool connects.
        wanted: The path of a file that exists while other jobs wait for the slot.
    """

    def __init__(self, listener: socket.socket, wanted: str | None, limits: Limits | None = None) -> None:
        self._wanted = wanted
        self._limits = limits or Limits()
        self._listener = listener
        self._hello = Message(protocol.HELLO, (os.urandom(16),))
        self._session = Session()
        self._connection: socket.socket | None = None
        self._setup: Message | None = None
        #: The code of the last call that has arrived. The pool does not repeat it.
        self._code: object = None
        self._child: _Child | None = None
        self._queue: collections.deque[tuple[Message, float]] = collections.deque()
        self._running: int | None = None
        self._is_initializing = self._is_stopped = self._has_cut_exit = False
        self._disconnected_at = self._active_at = self._written_at = self._ticked_at = time.monotonic()
        self._first_call_at: float | None = None
        self._left_at: float | None = None
        self._aborted_at: float | None = None

    def serve(self) -> None:
        """Returns when the pool has stopped this worker, or when the lease has expired."""
        try:
            while not self._is_stopped:
                self._poll()
                now = time.monotonic()
                if now - self._ticked_at >= _TICK_SECONDS:
                    self._ticked_at = now
                    self._tick(now)
                self._write(now)
        finally:
            if self._child and self._is_busy:
                self._child.end()
            elif self._child:
                self._end_child(self._child)
                self._write(time.monotonic())
        if self._has_cut_exit:
            sys.exit(f"Its threads or exit handlers were killed after {self._limits.exit} seconds.")

    @property
    def _is_busy(self) -> bool:
        return self._running is not None or self._is_initializing

    def _poll(self) -> None:
        """Waits for the next events, and handles them."""
        child, connection = self._child, self._connection
        readers: list[socket.socket | _Output] = [self._listener]
        writers = [child.socket] if child and child.outbox else []
        timeout = _TICK_SECONDS if self._queue else 5 * _TICK_SECONDS
        if child and self._session.unacknowledged_bytes < _BACKLOG_BYTES_MAX:
            readers += [child.socket, *(output for output in child.outputs if output.is_open)]
        if connection:
            readers.append(connection)
            if self._session.outbox and self._is_coalescing(time.monotonic()):
                timeout = _COALESCE_SECONDS
            elif self._session.outbox:
                writers.append(connection)
        readable = select.select(readers, writers, [], timeout)[0]
        if child and not {child.socket, *child.outputs}.isdisjoint(readable):
            self._read_child(child)
        if connection in readable:
            self._read_pool()
        if self._listener in readable:
            self._disconnect()
            self._connection = self._listener.accept()[0]
            self._connection.setblocking(False)
            self._session.reconnect(self._hello)

    def _is_coalescing(self, now: float) -> bool:
        return bool(self._queue) and now - self._written_at < _COALESCE_SECONDS

    def _write(self, now: float) -> None:
        if self._child:
            # A dead runner shows at the next read.
            _flush(self._child.outbox, self._child.socket)
        if self._connection and self._session.outbox and not self._is_coalescing(now):
            self._written_at = now
            if not _flush(self._session.outbox, self._connection):
                self._disconnect()

    def _disconnect(self) -> None:
        if self._connection:
            self._connection.close()
            self._connection = None
            self._disconnected_at = time.monotonic()

    def _read_pool(self) -> None:
        data = self._connection and _receive(self._connection)
        if data == b"":
            self._disconnect()
        for message in self._session.receive(data) if data else ():
            if message.kind == protocol.STOP:
                self._is_stopped = True
            elif message.kind == protocol.RECALL:
                self._release()
            elif message.kind == protocol.CHUNK:
                if self._child:
                    self._child.outbox.add(protocol.encode(message))
            elif message.kind == protocol.ABORT:
                if message.fields[0] == self._running and self._aborted_at is None:
                    self._aborted_at = time.monotonic()
                    self._interrupt(self._aborted_at)
            elif self._left_at is not None:
                continue  # LEAVING has told the pool that these calls do not start.
            elif message.kind == protocol.SETUP:
                self._setup = message
                self._fork()
            else:
                number, levels, code = message.fields
                self._code = code or self._code
                self._queue.append((message._replace(fields=(number, levels, self._code)), time.monotonic()))
                self._start_next()

    def _fork(self) -> _Child:
        assert self._setup
        self._child = _Child([it for it in (self._listener, self._connection) if it])
        self._child.outbox.add(protocol.encode(self._setup))
        self._is_initializing = True
        return self._child

    def _start_next(self) -> None:
        if self._running is not None or not self._queue:
            return
        now = time.monotonic()
        if self._first_call_at is None:
            self._first_call_at = now
        elif now - self._first_call_at > self._limits.turn and self._is_wanted():
            self._leave(now)
            return
        call, _ = self._queue.popleft()
        self._running, levels, code = call.fields
        self._aborted_at = None
        child = self._child or self._fork()
        fields = (self._running, levels, None if code is child.code else code)
        child.code = code
        child.calls += 1
        child.outbox.add(protocol.encode(call._replace(fields=fields)))

    def _read_child(self, child: _Child) -> None:
        data = _receive(child.socket)
        # The runner flushes its prints before it reports an outcome, so they are in the pipes by now.
        self._forward_prints(child)
        if data == b"":
            self._report_crash(child)
        for message, _, _ in child.decoder.feed(data) if data else ():
            self._session.send(message)
            if message.kind in (protocol.RETURNED, protocol.RAISED):
                self._running = None
                self._active_at = time.monotonic()
                if self._setup and child.calls == self._setup.fields[0].calls_max:
                    self._end_child(child)
                self._start_next()
                if self._child is not child:
                    return
            elif message.kind in (protocol.READY, protocol.BROKEN):
                self._is_initializing = False
                self._active_at = time.monotonic()

    def _forward_prints(self, child: _Child) -> None:
        for output in select.select(child.outputs, [], [], 0)[0]:
            if text := output.read():
                self._session.send(Message(protocol.PRINTED, (output.name, text)))

    def _end_child(self, child: _Child) -> int:
        child.socket.close()
        deadline = time.monotonic() + self._limits.exit
        while not child.has_exited() and time.monotonic() < deadline:
            self._forward_prints(child)
            time.sleep(0.005)
        self._has_cut_exit |= not child.has_exited()
        code = child.end()
        self._forward_prints(child)
        child.close()
        self._child = None
        return code

    def _report_crash(self, child: _Child) -> None:
        code = self._end_child(child)
        if self._is_busy:
            call = None if self._is_initializing else self._running
            self._session.send(Message(protocol.CRASHED, (call, code, child.outputs[1].tail)))
        if self._is_initializing:
            self._leave(time.monotonic())
        self._running = None
        self._is_initializing = False
        self._active_at = time.monotonic()
        self._start_next()

    def _tick(self, now: float) -> None:
        limits = self._limits
        if self._child and self._child.has_exited() and not select.select([self._child.socket], [], [], 0)[0]:
            # A process that the runner has forked keeps its socket open.
            self._report_crash(self._child)
        self._interrupt(now)
        if self._queue and now - self._queue[0][1] > limits.queued:
            self._release()
        if not self._connection and now - self._disconnected_at > limits.lease:
            self._is_stopped = True
        elif self._left_at is not None:
            self._is_stopped |= now - self._left_at > (limits.lease if self._is_wanted() else limits.farewell)
        elif not self._is_busy and now - self._active_at > (limits.turn / 2 if self._is_wanted() else limits.idle):
            self._leave(now)

    def _interrupt(self, now: float) -> None:
        """Asks an aborted call to end, which keeps the runner warm. One that does not react is killed."""
        if self._child and self._running is not None and self._aborted_at is not None:
            if self._is_initializing:
                self._aborted_at = now
            else:
                is_late = now - self._aborted_at > self._limits.abort
                self._child.send_signal(signal.SIGKILL if is_late else _runner.ABORT_SIGNAL)

    def _is_wanted(self) -> bool:
        return self._wanted is not None and os.access(self._wanted, os.F_OK)

    def _release(self) -> None:
        if self._queue:
            self._session.send(Message(protocol.RELEASED, ([call.fields[0] for call, _ in self._queue],)))
            self._queue.clear()

    def _leave(self, now: float) -> None:
        self._left_at = now
        self._queue.clear()
        self._session.send(Message(protocol.LEAVING))


class _Child:
    """A forked runner, with a socket for messages and pipes for its stdout and stderr."""

    def __init__(self, inherited: list[socket.socket]) -> None:
        self.socket, theirs = socket.socketpair()
        pipes = {1: os.pipe(), 2: os.pipe()}
        self._pid = os.fork()
        if self._pid == 0:
            try:
                for it in (self.socket, *inherited):
                    it.close()
                for target, (reader, writer) in pipes.items():
                    os.dup2(writer, target)
                    os.close(reader)
                    os.close(writer)
                _runner.serve(theirs)
            except BaseException:
                try:
                    traceback.print_exc()
                finally:
                    os._exit(1)
            # This unwinds the copy of the supervisor, which has no child, and so Python ends in its usual way.
            sys.exit(0)
        theirs.close()
        for _, writer in pipes.values():
            os.close(writer)
        self.socket.setblocking(False)
        self.outputs = [_Output("stdout", pipes[1][0]), _Output("stderr", pipes[2][0])]
        self.outbox = Outbox()
        self.decoder = Decoder()
        #: The code of its last call, and the number of its calls.
        self.code: object = None
        self.calls = 0
        self._exit_code: int | None = None

    def has_exited(self) -> bool:
        if self._exit_code is None:
            pid, status = os.waitpid(self._pid, os.WNOHANG)
            self._exit_code = os.waitstatus_to_exitcode(status) if pid else None
        return self._exit_code is not None

    def send_signal(self, number: int) -> None:
        if not self.has_exited():
            os.kill(self._pid, number)

    def end(self) -> int:
        """Kills the runner unless it has exited. Returns its exit code, or the negative number of the signal."""
        if self._exit_code is None:
            os.kill(self._pid, signal.SIGKILL)
            self._exit_code = os.waitstatus_to_exitcode(os.waitpid(self._pid, 0)[1])
        return self._exit_code

    def close(self) -> None:
        for output in self.outputs:
            os.close(output.fileno())


class _Output:
    """The reading end of the runner's stdout or stderr."""

    def __init__(self, name: str, descriptor: int) -> None:
        self.name = name
        self.tail = ""
        self.is_open = True
        self._descriptor = descriptor
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")

    def fileno(self) -> int:
        return self._descriptor

    def read(self) -> str:
        """Empties the pipe, which holds less than one read takes."""
        data = os.read(self._descriptor, _READ_BYTES)
        self.is_open = bool(data)
        text = self._decoder.decode(data)
        self.tail = (self.tail + text)[-_TAIL_CHARACTERS:]
        return text


def _receive(source: socket.socket) -> bytes | None:
    """Returns None if nothing has arrived, and no bytes if the connection has ended."""
    try:
        return source.recv(_READ_BYTES)
    except BlockingIOError:
        return None
    except OSError:
        return b""


def _flush(outbox: Outbox, target: socket.socket) -> bool:
    """Writes as much as the socket takes without blocking. Returns False if the connection has ended."""
    while outbox:
        data = memoryview(outbox.take())
        try:
            outbox.put_back(data[target.send(data) :])
        except BlockingIOError:
            outbox.put_back(data)
            break
        except OSError:
            return False
    return True
