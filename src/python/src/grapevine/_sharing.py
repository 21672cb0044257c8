"""Runs the jobs of a task with `jobs_per_slot` side by side, as coroutines on one event loop."""

import asyncio
import contextlib
import contextvars
import gc
import io
import sys
import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from grapevine._loading import with_own_connections
from grapevine._messages import Call, Connection, Failure, Message
from grapevine._running import failure_of, job, run
from grapevine._tasks import declared
from grapevine._values import add_suffixes, read_job

MAX_LOG_PIECE = 1 << 20
NO_JOB = 0
# Threads start on demand. The usual few would be taken by a few jobs, or by threads that outlive their jobs.
MAX_THREADS = 10_000

_collecting: set[int] = set()
"""The thread that collects garbage. What finalizers write there may be about any job."""


def _note_collection(phase: str, _: object) -> None:
    (_collecting.add if phase == "start" else _collecting.discard)(threading.get_ident())


def _report_to_no_job(loop: asyncio.AbstractEventLoop, about: dict[str, Any]) -> None:
    contextvars.Context().run(loop.default_exception_handler, about)


def report_to_own_job(loop: asyncio.AbstractEventLoop, about: dict[str, Any]) -> None:
    """An error that nobody has read is reported when its future is dropped, which a later job may do."""
    future = about.get("future")
    if future is None or (
        isinstance(future, asyncio.Task) and future.get_context().get(job._own) in job._calls
    ):
        return loop.default_exception_handler(about)
    is_collecting = threading.get_ident() in _collecting
    _note_collection("start", None)
    try:
        loop.default_exception_handler(about)
    finally:
        _note_collection("start" if is_collecting else "stop", None)


class _JobOutput(io.FileIO):
    """Sends what a job in a shared process writes to that job's log. All else goes to the descriptor."""

    def __init__(self, descriptor: int, connection: Connection) -> None:
        super().__init__(descriptor, "w", closefd=False)
        self._connection = connection

    def write(self, data: Any) -> int:
        if threading.get_ident() in _collecting and job._call:
            id = NO_JOB  # The descriptor may lead to the running job's log.
        elif job._is_shared and (call := job._call):
            id = call.id
        else:
            return super().write(data)
        text = bytes(data).decode(errors="replace")
        for start in range(0, len(text), MAX_LOG_PIECE):
            self._connection.send(({"is": "log", "id": id, "text": text[start : start + MAX_LOG_PIECE]}, b""))
        return memoryview(data).nbytes


def route_output(connection: Connection) -> None:
    """Replaces stdout and stderr. It must precede the import, at which log handlers remember them."""
    gc.callbacks.append(_note_collection)
    sys.stdout, sys.stderr = (
        io.TextIOWrapper(_JobOutput(it, connection), "utf-8", "backslashreplace", write_through=True)
        for it in (1, 2)
    )


class SharedSlot:
    def __init__(
        self, connection: Connection, loop: asyncio.AbstractEventLoop, answer: Callable[[Call, Any], None]
    ) -> None:
        self._connection, self._loop, self._answer = connection, loop, answer
        self._tasks: dict[int, asyncio.Task[Any]] = {}
        self._is_stopped = False

    def serve(self, first: Call) -> None:
        """Runs jobs until the worker stops this slot."""
        job._is_shared = True
        if self._loop.get_exception_handler() in (None, report_to_own_job):
            self._loop.set_exception_handler(_report_to_no_job)
        self._loop.set_default_executor(ThreadPoolExecutor(MAX_THREADS))
        self._start(first)
        (reader := threading.Thread(target=self._read, daemon=True)).start()
        while self._tasks or not self._is_stopped:
            # A coroutine that raises one of these also ends the loop, but its exception has been recorded.
            with contextlib.suppress(SystemExit, KeyboardInterrupt):
                self._loop.run_forever()
        reader.join()

    def _read(self) -> None:
        while message := self._connection.receive():
            if message[0]["is"] == "cancel" and self._occupant() == message[0]["id"]:
                self._acknowledge(message[0]["id"])  # The job itself may be blocking the loop.
            self._loop.call_soon_threadsafe(self._handle, message)
        self._loop.call_soon_threadsafe(self._stop)

    def _occupant(self) -> int | None:
        """Returns the id of the job whose code the loop is running right now."""
        task = asyncio.current_task(self._loop)
        return call.id if task and (call := task.get_context().get(job._own)) else None

    def _handle(self, message: Message) -> None:
        if message[0]["is"] == "job":
            self._start(read_job(*message))
        elif task := self._tasks.get(message[0]["id"]):
            self._acknowledge(message[0]["id"])
            task.cancel()

    def _acknowledge(self, id: int) -> None:
        self._connection.send(({"is": "cancelling", "id": id}, b""))

    def _start(self, call: Call) -> None:
        self._tasks[call.id] = task = self._loop.create_task(_perform(call))
        task.add_done_callback(lambda _: self._end(call))

    def _end(self, call: Call) -> None:
        task = self._tasks.pop(call.id)
        self._answer(call, Failure("The job was cancelled.") if task.cancelled() else task.result())
        if self._is_stopped and not self._tasks:
            self._loop.stop()

    def _stop(self) -> None:
        self._is_stopped = True
        for task in self._tasks.values():
            task.cancel()
        self._loop.stop()


async def _perform(call: Call) -> Any:
    try:
        add_suffixes(call)
        return await run(declared[call.task]._signature(), call, with_own_connections)
    except BaseException as error:  # A CancelledError shows where the coroutine was suspended.
        return failure_of(error)
