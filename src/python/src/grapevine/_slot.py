"""A slot's process, which imports the tasks once and then runs jobs one at a time.

It takes two file descriptors as arguments: a socket to the supervisor, and a pipe that closes when the
supervisor exits. Its stdout and stderr are redirected to another pipe, so the job's log also captures the
output of native code and subprocesses. At EOF on the socket, the slot exits like any Python program.
"""

import asyncio
import atexit
import contextlib
import faulthandler
import inspect
import json
import multiprocessing.context
import os
import pickle
import select
import signal
import socket
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any

from grapevine._exiting import finish_files, prepare_exit
from grapevine._forms import Body
from grapevine._loading import load
from grapevine._messages import KILL_SECONDS, LENGTH, Call, Description, Failure, Progress, Ready, frame
from grapevine._options import as_members
from grapevine._paths import add_suffixes, link_open_files, write_result
from grapevine._programs import Programs
from grapevine._running import SLOT_PID, failure_of, hooks, job, run, trace_of
from grapevine._tasks import Task, declared

PROGRESS_SECONDS = 0.25


class Slot:
    def __init__(self, connection: socket.socket, lifeline: int) -> None:
        self.connection, self.lifeline = connection, lifeline
        self.pid = os.getpid()
        self.sending = threading.Lock()
        self.messages = connection.makefile("rb")
        self.is_running = False
        self.has_ended = threading.Event()
        # All jobs share one loop, so that async clients can be reused across jobs.
        self.loop = asyncio.new_event_loop()

    def serve(self) -> None:
        program = self.receive()
        tasks = {task.name: describe(task) for task in load(program)}
        hooks.append(self.ending_forks)
        signal.signal(signal.SIGINT, self.interrupt)
        faulthandler.register(signal.SIGQUIT)
        self.send(Ready(tasks, program))
        project = os.getcwd()
        while call := self.receive():
            asyncio.set_event_loop(self.loop)  # An earlier job may have unset it with `asyncio.run`.
            outcome = self.perform(call)
            # The task may have changed into its job's folder, which is about to be deleted.
            with contextlib.suppress(OSError):
                os.chdir(project)
            self.send(outcome)

    def receive(self) -> Any:
        head = self.messages.read(LENGTH.size)
        return head and pickle.loads(self.messages.read(LENGTH.unpack(head)[0]))

    def perform(self, call: Call) -> Body | Failure:
        try:
            try:
                self.is_running = True
                add_suffixes(call.payload, call.folder)
                outcome = run(declared[call.task]._signature(), call, self.finish)
                link_open_files(call.folder)
                return outcome if isinstance(outcome, Failure) else write_result(outcome, call.folder)
            finally:
                self.is_running = False
        except BaseException as error:
            return failure_of(error)

    @contextlib.contextmanager
    def ending_forks(self) -> Iterator[None]:
        try:
            yield
        finally:
            if os.getpid() != self.pid:
                end_fork(sys.exc_info()[1])

    def finish(self, awaitable: Any) -> Any:
        future = asyncio.ensure_future(awaitable, loop=self.loop)
        try:
            return self.loop.run_until_complete(future)
        except SystemExit:
            future.cancel()  # Another asyncio task has exited. This one must not resume during the next job.
            raise
        except KeyboardInterrupt:
            if not future.cancel():
                raise
        # Let the cancelled coroutine clean up. Its CancelledError shows where it was suspended.
        return self.loop.run_until_complete(future)

    def interrupt(self, *_: object) -> None:
        if self.is_running:
            raise KeyboardInterrupt

    def send(self, outcome: object) -> None:
        self.send_progress()
        with self.sending:
            self.connection.sendall(frame(outcome))

    def send_progress(self) -> None:
        with self.sending:
            latest, job._progress = job._progress, None
            if latest:
                self.connection.sendall(frame(Progress(*latest)))

    def watch(self) -> None:
        """Sends progress until the slot ends. If the supervisor has died, stops the slot in its place."""
        while not self.has_ended.wait(PROGRESS_SECONDS) and not self.is_orphan():
            with contextlib.suppress(OSError):
                self.send_progress()
        if self.is_orphan():
            programs = Programs(self.pid)
            if self.is_running:
                programs.include_descendants()
                os.killpg(0, signal.SIGINT)
            has_ended = self.has_ended.wait(KILL_SECONDS)
            programs.kill()
            if not has_ended:
                os.killpg(0, signal.SIGKILL)

    def is_orphan(self) -> bool:
        return bool(select.select([self.lifeline], [], [], 0)[0])


def describe(task: Task[..., Any, Any]) -> Description:
    summary = " ".join((inspect.getdoc(task.function) or "A Python task.").split("\n\n")[0].split())
    signature = task._signature()
    for error in signature.schema_errors():
        _report_no_schema(task, error)
    payload, result = _as_json(task, signature.schema), _as_json(task, signature.result_schema)
    options = {name: it for name, it in task._options.items() if it is not None}
    defaults = as_members(
        {it: options.pop(it, None) for it in ("attempt_timeout", "max_attempts", "backoff", "delivery")}
    )
    return Description(
        task.name, summary, payload, result, task.concurrency or 0, task.keep_slot, defaults, sorted(options)
    )


def _as_json(task: Task[..., Any, Any], schema: Callable[[], object]) -> str:
    """Returns a schema as JSON, or "{}" on failure. Schemas are informational, so the task still runs."""
    try:
        # JSON has no infinity and no NaN, so these become null.
        return json.dumps(json.loads(json.dumps(schema()), parse_constant=lambda _: None))
    except Exception as error:
        _report_no_schema(task, error)
        return "{}"


def _report_no_schema(task: Task[..., Any, Any], error: Exception) -> None:
    reason = str(error).partition("\n")[0]
    print(f"The task {task.name} will run, but one of its types has no schema: {reason}", file=sys.stderr)


def end_fork(error: BaseException | None) -> None:
    """Exits a forked child that returned from the task, so that it does not reply in its parent's place."""
    code = error.code if isinstance(error, SystemExit) else error and trace_of(error)
    if code is None or isinstance(code, int):
        os._exit(code or 0)
    print(code, file=sys.stderr)
    os._exit(1)


def main() -> None:
    connection, lifeline = int(sys.argv[1]), int(sys.argv[2])
    sys.argv = ["grapevine"]
    os.set_inheritable(connection, False)
    slot = Slot(socket.socket(fileno=connection), lifeline)
    asyncio.set_event_loop(slot.loop)
    os.environ[SLOT_PID] = str(slot.pid)
    # A fork server would give each pool the environment variables of the first job that used it. Unlike
    # set_start_method, changing the default still lets an application choose its own method.
    multiprocessing.context._default_context._default_context = multiprocessing.get_context("spawn")  # type: ignore[attr-defined]
    atexit.register(finish_files)  # The first handler runs last.
    (watcher := threading.Thread(target=slot.watch, daemon=True)).start()
    try:
        slot.serve()
    except BaseException as error:
        sys.stderr.write(trace_of(error))
        # All peers can see this failure, so omit the exception message, which may contain a secret.
        name = f" for {error.name}" if isinstance(error, ImportError) and error.name else ""
        if isinstance(error, SyntaxError) and error.filename:
            name = f" in {os.path.basename(error.filename)}, line {error.lineno}"
        with contextlib.suppress(OSError):
            slot.send(Failure(f"It raised {type(error).__name__}{name}."))
        sys.exit(1)
    finally:
        slot.has_ended.set()
        watcher.join()  # Its frame would keep the tasks' modules alive, and so their files open.
        prepare_exit()
