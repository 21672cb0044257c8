"""The supervisor's view of the processes that run tasks. All code here runs on one event loop."""

import asyncio
import codecs
import contextlib
import hashlib
import json
import os
import pickle
import re
import signal
import socket
import sys
import time
from collections.abc import Coroutine
from typing import Any

from grapevine._forms import Body
from grapevine._messages import (
    KILL_SECONDS,
    LENGTH,
    Call,
    Cause,
    Description,
    Failure,
    Program,
    Progress,
    Ready,
    frame,
)
from grapevine._output import report, stderr
from grapevine._programs import Programs

MAX_LOG_LENGTH = 64 * 1024
MAX_LINE_LENGTH = 16 * 1024
CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0a-\x1f\x7f-\x9f]")
MAX_IMPORT_BACKOFF_SECONDS = 60
IMPORTING = "a new Python process is importing the tasks"

# Moves the project folder to the end of sys.path, so that its modules cannot shadow Grapevine's imports.
_START = (
    "import os, sys; sys.path.sort(key=lambda it: os.path.abspath(it) == os.getcwd());"
    " from grapevine._slot import main; main()"
)

# Nothing is ever written to this pipe. Slots read EOF from it when the supervisor exits for any reason.
LIFELINE, _ = os.pipe()

_background: set[asyncio.Task[Any]] = set()


def in_background(coroutine: Coroutine[Any, Any, Any]) -> None:
    """Starts a task and keeps a reference to it, since the event loop has only a weak one."""
    task = asyncio.create_task(coroutine)
    _background.add(task)
    task.add_done_callback(_background.discard)


class ImportFailed(Exception):
    """A slot failed to start. Its traceback has already been written to stderr."""


class TasksChanged(ImportFailed):
    """The import succeeded, but the tasks differ from those registered with the peer."""


class Run:
    """One attempt of a job, with the log output and progress that the peer has not fetched yet."""

    def __init__(self, call: Call, slot: Slot) -> None:
        self.call, self.slot = call, slot
        self.log = ""
        self.progress: Progress | None = None
        self.outcome: asyncio.Future[Body | Failure] = asyncio.get_running_loop().create_future()
        self.is_cancelled = False
        self._unfinished_line = ""

    def add_output(self, text: str) -> None:
        """Appends to the job's log, and copies each complete line to the worker's output."""
        self.log = (self.log + text)[-MAX_LOG_LENGTH:]
        *lines, self._unfinished_line = (self._unfinished_line + text).split("\n")
        self._report(lines)
        if len(self._unfinished_line) > MAX_LINE_LENGTH:
            self.end_line()

    def end_line(self) -> None:
        if self._unfinished_line:
            self._report([self._unfinished_line])
            self._unfinished_line = ""

    def _report(self, lines: list[str]) -> None:
        # A carriage return or an escape sequence from a payload could forge a line of another job.
        report(*(f"{self.call.task} {self.call.job} | {CONTROL_CHARACTER.sub(' ', it)}" for it in lines))

    def cancel(self) -> None:
        """Interrupts the function, and kills its process if that has not exited five seconds later."""
        if not self.is_cancelled and not self.outcome.done():
            self.is_cancelled, self.slot.is_usable = True, False
            self.slot.interrupt()


class Slot:
    """A process that runs one job at a time. It leads a session that includes its subprocesses."""

    def __init__(self, number: int) -> None:
        self.number = number
        self.jobs = 0
        self.is_usable = True
        self._run: Run | None = None
        self._decoder = codecs.getincrementaldecoder("utf-8")("replace")

    async def start(self, program: Program) -> None:
        """Starts the process, and waits until it has imported the program."""
        ours, theirs = socket.socketpair()
        self._output, output = os.pipe()
        os.set_blocking(self._output, False)
        self._reader, self._writer = await asyncio.open_connection(sock=ours)
        try:
            self._process = await asyncio.create_subprocess_exec(
                *(sys.executable, "-u", "-X", "faulthandler", "-c", _START),
                *(str(theirs.fileno()), str(LIFELINE)),
                stdin=asyncio.subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                pass_fds=(theirs.fileno(), LIFELINE),
                env={
                    **os.environ,
                    "PYTHONIOENCODING": "utf-8:backslashreplace",
                    "GRAPEVINE_SLOT": str(self.number),
                },
                start_new_session=True,
            )
        except OSError:
            os.close(self._output)
            self._writer.close()
            raise
        finally:
            theirs.close()
            os.close(output)
        self._programs = Programs(self._process.pid)
        self._writer.write(frame(program))
        asyncio.get_running_loop().add_reader(self._output, self._read_output)
        self.ended = asyncio.create_task(self._await_end())
        while isinstance(message := await self._receive(), Progress):
            pass
        if isinstance(message, Failure):
            raise ImportFailed(f"{', '.join(program.modules)} could not be imported. {message.error}")
        self.ready: Ready = message

    async def perform(self, run: Run) -> Body | Failure:
        self._run = run
        self.jobs += 1
        self._writer.write(frame(run.call))
        while isinstance(message := await self._receive(), Progress):
            run.progress = message
        self._run = None
        run.end_line()
        assert isinstance(message, Body | Failure)
        return message

    def dump_stacks(self) -> None:
        """Makes the process dump its thread stacks to the job's log. This works even inside native code."""
        with contextlib.suppress(ProcessLookupError):
            self._process.send_signal(signal.SIGQUIT)

    def interrupt(self) -> None:
        if not self.ended.done():
            self._programs.include_descendants()
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(self._process.pid, signal.SIGINT)
        self.stop()

    def stop(self) -> None:
        """Lets the process exit once it is idle, so that it closes its files. Kills it after five seconds."""
        self.is_usable = False
        with contextlib.suppress(OSError):
            self._writer.write_eof()
        asyncio.get_running_loop().call_later(KILL_SECONDS, self.kill)

    def kill(self) -> None:
        self.is_usable = False
        if not self.ended.done():
            self._programs.kill()

    async def _receive(self) -> Any:
        """Returns the next message after reading any earlier output, or a failure if the process exits."""
        try:
            (length,) = LENGTH.unpack(await self._reader.readexactly(LENGTH.size))
            message = pickle.loads(await self._reader.readexactly(length))
        except EOFError, OSError:
            self.kill()
            return Failure(describe_exit(await self.ended))
        if not self.ended.done():
            self._read_output()
        return message

    async def _await_end(self) -> int:
        try:
            return await self._process.wait()
        finally:
            # This also runs at supervisor shutdown, which cancels all tasks on the event loop.
            self.kill()
            self._read_output()
            asyncio.get_running_loop().remove_reader(self._output)
            os.close(self._output)
            self._writer.transport.abort()
            await self._process.wait()  # asyncio warns if a process outlives its event loop.

    def _read_output(self) -> None:
        try:
            data = os.read(self._output, 1 << 17)
        except BlockingIOError:
            return
        text = self._decoder.decode(data)
        if not data:
            asyncio.get_running_loop().remove_reader(self._output)
        elif self._run:
            self._run.add_output(text)
        else:
            stderr.write(text)


def describe_exit(code: int) -> str:
    if code >= 0:
        return f"The Python process exited with code {code}."
    name = {known.value: known.name for known in signal.Signals}.get(-code, f"signal {-code}")
    hint = " The machine may have run out of memory." if -code == signal.SIGKILL else ""
    return f"The Python process was killed by {name}.{hint}"


class Pool:
    """A set of numbered slots, either shared by all tasks or dedicated to one that sets `concurrency`."""

    def __init__(self, max_jobs: int) -> None:
        self.slots: list[Slot] = []
        self.obstacle = IMPORTING
        self._max_jobs = max_jobs
        # After a reload, a slot number stays busy until the old process has finished its job.
        self._busy: dict[int, Slot] = {}

    def usable(self) -> int:
        return sum(slot.is_usable for slot in self.slots)

    def start(self, call: Call) -> Run | None:
        """Starts a call, or returns None if no slot is free. Queuing it would use up its attempt timeout."""
        slot = next((it for it in self.slots if it.is_usable and it.number not in self._busy), None)
        if slot is None:
            return None
        self._busy[slot.number] = slot
        in_background(self._perform(run := Run(call, slot)))
        return run

    async def _perform(self, run: Run) -> None:
        slot, began = run.slot, time.monotonic()
        outcome = await slot.perform(run)
        # An exception may have left threads, locks or a broken connection behind for the next job.
        has_raised = isinstance(outcome, Failure) and outcome.cause is Cause.ERROR
        is_tainted = run.is_cancelled or (has_raised and not slot.ready.tasks[run.call.task].keep_slot)
        if is_tainted or slot.jobs == self._max_jobs or slot not in self.slots:
            slot.stop()
        del self._busy[slot.number]
        run.outcome.set_result(outcome)
        end = (
            "was interrupted" if run.is_cancelled else "succeeded" if isinstance(outcome, Body) else "failed"
        )
        error = f": {outcome.error[:200]!r}" if isinstance(outcome, Failure) and not run.is_cancelled else ""
        call, seconds = run.call, time.monotonic() - began
        report(f"{call.task} {call.job} attempt {call.attempt} {end} after {seconds:.2f} s{error}")

    def replace_all(self, slots: list[Slot]) -> None:
        for old in self.slots:
            if old not in self._busy.values():
                old.stop()
        self.slots = slots


class Pools:
    """All slots of a worker. Replaces each slot that exits, and all slots on a reload."""

    def __init__(self, program: Program, shared_slots: int, max_jobs: int) -> None:
        self.program, self._shared_slots, self._max_jobs = program, shared_slots, max_jobs
        self.tasks: dict[str, Description] = {}
        self.by_path: dict[str, Pool] = {}
        self._loading = asyncio.Lock()
        self._alive: set[Slot] = set()

    def version(self) -> str:
        """Returns a hash of the project's source code, which is the same on every machine with that code."""
        sources = sorted((name, it.replace(b"\r\n", b"\n")) for name, it in self.program.sources.items())
        return hashlib.sha256(repr(sources).encode()).hexdigest()[:12]

    async def load(self, may_change: bool = False) -> None:
        """Imports the modules in new slots, which then receive all new jobs. On failure, nothing changes."""
        async with self._loading:
            # The first import runs alone, so that only one process downloads a model or prints an error.
            first = await self._start(0, Program(self.program.modules, self.program.only, {}), may_change)
            program = first.ready.program
            sizes = {
                path_of(task): task.concurrency or self._shared_slots for task in first.ready.tasks.values()
            }
            numbers = [number for size in sizes.values() for number in range(size)]
            others = await asyncio.gather(
                *(self._start(it, program, may_change) for it in numbers[1:]), return_exceptions=True
            )
            slots = [first, *(other for other in others if isinstance(other, Slot))]
            if errors := [other for other in others if isinstance(other, BaseException)]:
                for slot in slots:
                    slot.stop()
                raise errors[0]
            self.tasks, self.program = first.ready.tasks, program
            for path in self.by_path.keys() - sizes.keys():
                self.by_path.pop(path).replace_all([])
            for path, size in sizes.items():
                pool = self.by_path.setdefault(path, Pool(self._max_jobs))
                pool.replace_all([slots.pop(0) for _ in range(size)])
                for slot in pool.slots:
                    in_background(self._replace_at_end(pool, slot))

    async def stop(self) -> None:
        """Stops all slots, and waits until they have exited."""
        for pool in self.by_path.values():
            pool.slots = []
        for slot in self._alive:
            slot.stop()
        await asyncio.gather(*(slot.ended for slot in self._alive))

    async def _start(self, number: int, program: Program, may_change: bool = False) -> Slot:
        slot = Slot(number)
        await slot.start(program)
        self._alive.add(slot)
        slot.ended.add_done_callback(lambda _: self._alive.discard(slot))
        if self.tasks and not may_change and layout(slot.ready.tasks) != layout(self.tasks):
            slot.stop()
            raise TasksChanged(
                "The tasks' names, parameters or options have changed, which requires a restart."
            )
        return slot

    async def _replace_at_end(self, pool: Pool, old: Slot) -> None:
        """Replaces a slot after it exits, retrying until the import succeeds or a reload happens.

        An import can fail temporarily, for example while a database is unavailable.
        """
        await old.ended
        delay = 1
        while old in pool.slots:
            try:
                new = await self._start(old.number, self.program)
            except (ImportFailed, OSError) as failure:
                pool.obstacle = str(failure).removesuffix(".")
                report(f"{failure} Retrying in {delay} s.")
                await asyncio.sleep(delay)
                delay = min(2 * delay, MAX_IMPORT_BACKOFF_SECONDS)
                continue
            if old in pool.slots:
                pool.slots[old.number], pool.obstacle = new, IMPORTING
                in_background(self._replace_at_end(pool, new))
            else:
                new.stop()


def path_of(task: Description) -> str:
    """Returns the URL path at which the task's pool accepts jobs."""
    return f"/own/{task.name}" if task.concurrency else "/shared"


def layout(tasks: dict[str, Description]) -> dict[str, Any]:
    """Returns the task properties that a reload must not change.

    Parameter defaults are excluded, since they may be computed at import time.
    """

    def without_prose(members: dict[str, Any]) -> dict[str, Any]:
        return {key: it for key, it in members.items() if key not in ("default", "description")}

    return {
        name: (
            it.concurrency,
            it.defaults,
            it.other_options,
            json.loads(it.schema, object_hook=without_prose),
        )
        for name, it in tasks.items()
    }
