"""The pool's end of one worker: its job from submission to end, and the connection to its process."""

from __future__ import annotations

import contextlib
import enum
import threading
import time
import uuid
from collections.abc import Callable, Collection, Iterable
from typing import NamedTuple, TypeVar, Union

from . import _protocol as protocol
from ._channel import Channel
from ._peer import GrapevineError, PeerError
from ._protocol import Message, Session
from ._run import Launcher, Run
from ._transfers import PoolTransfers

_T = TypeVar("_T")

#: How long a worker that was told to stop may take to exit.
_STOP_SECONDS = 5

#: How long the files of a worker may take to arrive: after it has exited, and after it was killed.
_RESULT_SECONDS = 3600
_KILLED_RESULT_SECONDS = 10


class Placed(NamedTuple):
    """A machine has started the job."""

    machine_id: str
    machine: str


class Waiting(NamedTuple):
    """The job has no machine yet."""

    reason: str


class Cause(enum.Enum):
    """Why a worker has ended."""

    #: The pool has stopped it.
    STOPPED = enum.auto()
    #: No machine takes its job, or the peer is gone.
    REFUSED = enum.auto()
    #: Its process ended before it answered.
    UNFIT = enum.auto()
    #: A person has cancelled its job.
    CANCELLED = enum.auto()
    #: Its process was killed.
    KILLED = enum.auto()
    #: Its machine is out of reach, or its lease has expired.
    LOST = enum.auto()


class Ended(NamedTuple):
    """The last event of each worker."""

    cause: Cause
    error: BaseException | None = None
    #: Why files that it may have written are not here; empty if all are.
    loss: str = ""


Event = Union[Placed, Waiting, Ended, list[Message]]


class _Stopped(Exception):
    """Unwinds the worker's thread when the pool has stopped it."""


class RemoteWorker:
    """One thread submits the job, connects and reads; a second one writes. No public method waits for the network.

    Args:
        avoided: The peer ids of machines that must not get the job.
        delay: The seconds until it submits the job. A stop before that costs nothing.
        report: Gets the events, on the reading thread.
    """

    def __init__(
        self, launcher: Launcher, avoided: Collection[str], delay: float, report: Callable[[Event], None]
    ) -> None:
        self._launcher = launcher
        self._report = report
        self._changed = threading.Condition()
        self._session = Session()
        self.transfers = PoolTransfers(self.send)
        self._channel: Channel | None = None
        self._opening: Run | None = None
        self._process_id: bytes | None = None
        self._attempt = 0
        self._stopped = threading.Event()
        self._is_killed = False
        #: The name of its machine, once the pool has got the outcome of a call from there.
        self.finished_on = ""
        threading.Thread(target=self._live, args=(avoided, delay), name="grapevine-worker", daemon=True).start()

    def send(self, messages: Iterable[Message]) -> None:
        """Queues messages. They arrive once and in order, or the worker ends."""
        with self._changed:
            for message in messages:
                self._session.send(message)
            self._changed.notify_all()

    def stop(self, *, at_once: bool = False) -> None:
        """Lets the worker exit, so that its job succeeds, or cancels the job at once."""
        with self._changed:
            self._stopped.set()
            self._is_killed |= at_once
            if self._channel and (at_once or not self._process_id):
                self._process_id = None
                self._channel.close()
            else:
                self.send([Message(protocol.STOP)])
            if self._opening:
                # The peer waits for the process to listen, as while an environment is built. This ends that wait.
                threading.Thread(target=self._opening.cancel, name="grapevine-cancel", daemon=True).start()

    def _live(self, avoided: Collection[str], delay: float) -> None:
        run = None
        try:
            self._pause(delay)
            key = uuid.uuid4().hex
            run = self._retry(lambda: self._launcher.submit(avoided, key))
            ended = self._serve(run)
        except _Stopped:
            ended = Ended(Cause.STOPPED)
        except Exception as error:
            ended = Ended(Cause.LOST if self._process_id else Cause.REFUSED, error)
        try:
            if run:
                ended = ended._replace(loss=self._close(run, ended.cause))
        finally:
            self._report(ended)

    def _close(self, run: Run, cause: Cause) -> str:
        """Ends the job, and brings back the files that its calls have written. Returns `Ended.loss`."""
        if cause is Cause.STOPPED and self._attempt and run.is_open and run.cancel("KILL"):
            self._await_end(run, lambda: _KILLED_RESULT_SECONDS)
        run.close()
        try:
            lines = self._launcher.project.land(run.upload, run.id) if run.has_files else []
        except GrapevineError as failed:
            return str(failed)
        if lines:
            self._report([Message(protocol.PRINTED, ("stderr", f"grapevine: {it}\n")) for it in lines])
        if not run.has_result_of(self._attempt):
            return "Their worker was lost or cancelled."
        return str(run.failure()) if cause is Cause.STOPPED and run.was_killed and not self._is_killed else ""

    def _serve(self, run: Run) -> Ended:
        """Connects to the process, and reconnects until it has ended."""
        began = time.monotonic()
        placed = None
        while True:
            if run.machine_id and not self._process_id and placed != run.machine_id:
                placed = run.machine_id
                self._report(Placed(placed, run.machine))
            if run.is_cancelled:
                return Ended(Cause.CANCELLED, run.failure())
            if not run.is_open:
                started = Cause.UNFIT if placed else Cause.REFUSED
                killed = Cause.KILLED if run.was_killed else Cause.LOST
                return Ended(killed if self._process_id else started, run.failure())
            if self._process_id and (run.has_abandoned(self._attempt) or _age(began) > protocol.LEASE_SECONDS):
                return Ended(Cause.LOST)
            if run.is_running and self._converse(run):
                if self._stopped.is_set():
                    self._await_end(run, lambda: 0 if self._is_killed else _RESULT_SECONDS)
                began = time.monotonic()
            elif not self._process_id:
                self._describe_start(run, _age(began))
            self._pause(min(max(_age(began) / 10, 0.02), 1))
            self._retry(run.refresh)

    def _describe_start(self, run: Run, seconds: float) -> None:
        if run.is_running:
            if seconds > 2 and (text := run.read_errors()):
                # The launcher does not know the name of its machine.
                text = text.replace("grapevine: ", f"grapevine: {run.machine}: ", 1)
                self._report([Message(protocol.PRINTED, ("stderr", text))])
        elif reason := self._retry(run.explain):
            self._report(Waiting(reason))

    def _converse(self, run: Run) -> bool:
        """Exchanges messages until the connection ends. Returns whether the worker has answered on it."""
        channel = self._open(run)
        if not channel:
            return False
        with self._changed:
            self._session.reconnect()
            self._channel = channel
        has_answered = False
        buffer = memoryview(bytearray(1 << 18))
        try:
            if self._stopped.is_set() and not self._process_id:
                raise _Stopped
            while count := _receive(channel, buffer):
                with self._changed:
                    messages = self._session.receive(buffer[:count])
                    if self._session.outbox:
                        self._changed.notify_all()
                if messages and not has_answered:
                    has_answered = True
                    self._greet(channel, messages.pop(0))
                if messages := self.transfers.handle(messages):
                    self._report(messages)
        finally:
            with self._changed:
                self._channel = None
                self._changed.notify_all()
            channel.close()
        return has_answered

    def _open(self, run: Run) -> Channel | None:
        with self._changed:
            self._pause(0)
            self._opening = run
        try:
            return self._launcher.peer.open_channel(run.id, "socket")
        except PeerError as refused:
            if refused.is_temporary or refused.status == 409:
                return None
            raise
        finally:
            with self._changed:
                self._opening = None

    def _greet(self, channel: Channel, hello: Message) -> None:
        """Nothing is written before the process is known, since a job that was moved has a new one."""
        if self._process_id not in (None, hello.fields[0]):
            raise GrapevineError("The worker's job has started again.")
        self._process_id, self._attempt = hello.fields[0], channel.attempt
        threading.Thread(target=self._write, args=(channel,), name="grapevine-writer", daemon=True).start()

    def _write(self, channel: Channel) -> None:
        with contextlib.suppress(OSError):
            while True:
                with self._changed:
                    has_work = self._changed.wait_for(
                        lambda: self._channel is not channel or self._session.outbox,
                        _STOP_SECONDS if self._stopped.is_set() else None,
                    )
                    if self._channel is not channel or not has_work:
                        break
                    data = self._session.outbox.take()
                channel.sendall(data)
        channel.close()

    def _await_end(self, run: Run, seconds: Callable[[], float]) -> None:
        """Gives the job of a worker that has exited the time to deliver its result, and to free its slot."""
        began = time.monotonic()
        with contextlib.suppress(PeerError):
            while run.is_open and not run.has_abandoned(self._attempt) and _age(began) < seconds():
                time.sleep(min(max(_age(began) / 4, 0.02), 0.5))
                run.refresh()

    def _retry(self, request: Callable[[], _T]) -> _T:
        """Repeats a request while the peer restarts, for as long as a worker waits for its pool."""
        began = time.monotonic()
        while True:
            try:
                return request()
            except PeerError as failed:
                if not failed.is_temporary or _age(began) > protocol.LEASE_SECONDS:
                    raise
            self._pause(0.5)

    def _pause(self, seconds: float) -> None:
        if self._stopped.wait(seconds):
            raise _Stopped


def _receive(channel: Channel, buffer: memoryview) -> int:
    try:
        return channel.recv_into(buffer)
    except OSError:
        return 0


def _age(moment: float) -> float:
    return time.monotonic() - moment
