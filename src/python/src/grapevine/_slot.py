"""A slot's process, which imports the tasks once and then runs their jobs.

`grapevine work` starts it with the path of a socket, and docs/develop/slots.md describes the messages. Its
stdout and stderr are a pipe to the worker, so a job's log also has the output of native code and
subprocesses. At EOF on the socket, the slot exits like any Python program.
"""

import asyncio
import atexit
import contextlib
import faulthandler
import hashlib
import inspect
import json
import multiprocessing.context
import os
import pickle
import signal
import sys
import threading
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

from grapevine._batches import hidden, run_batch
from grapevine._exiting import finish_files, prepare_exit
from grapevine._forms import Body
from grapevine._leftovers import Leftovers
from grapevine._loading import load, with_own_connections
from grapevine._messages import Call, Connection, Failure, Message, Program
from grapevine._options import as_members
from grapevine._running import SLOT_PID, failure_of, hooks, job, run, trace_of
from grapevine._sharing import SharedSlot, report_to_own_job, route_output
from grapevine._tasks import Task, declared
from grapevine._transport import complete
from grapevine._values import add_suffixes, read_job, write_outcome

PROGRESS_SECONDS = 0.25
LINGERING: Message = {"is": "lingering"}, b""


class Slot:
    def __init__(self, connection: Connection, settings: dict[str, Any]) -> None:
        self.connection = connection
        self.marker, self.max_body = settings["marker"].encode(), settings["maxBody"]
        self.output = os.dup(1)  # A task may redirect its stdout.
        self.pid = os.getpid()
        self.is_running = False
        self.has_ended = threading.Event()
        # All jobs share one loop, so that async clients can be reused across jobs.
        self.loop = asyncio.new_event_loop()
        self.loop.set_exception_handler(report_to_own_job)
        self.leftovers = Leftovers(self.loop)

    def load(self, program: Program) -> None:
        tasks = [describe(task) for task in load(program)]
        hooks.append(self.ending_forks)
        signal.signal(signal.SIGINT, self.interrupt)
        faulthandler.register(signal.SIGQUIT, 2)
        self.answer(({"is": "ready", "tasks": tasks, "version": version_of(program)}, pickle.dumps(program)))

    def serve(self) -> None:
        project = os.getcwd()
        while calls := self.receive_call():
            asyncio.set_event_loop(self.loop)  # An earlier job may have unset it with `asyncio.run`.
            if declared[calls[0].task].jobs_per_slot > 1:
                return SharedSlot(self.connection, self.loop, self.answer_shared).serve(calls[0])
            outcomes = self.perform(calls)
            # The task may have changed into its job's folder, which is about to be deleted.
            with contextlib.suppress(OSError):
                os.chdir(project)
            endings = [it for each in zip(calls, outcomes, strict=True) for it in self.ending(*each)]
            self.answer(*([LINGERING] if self.leftovers.exist() else []), *endings)

    def receive_call(self) -> list[Call]:
        calls = []
        while message := self.connection.receive():
            if message[0]["is"] == "cancel":
                continue  # The SIGINT that came with it has interrupted its call.
            calls.append(read_job(*message))
            if not message[0]["more"]:
                return calls
        return []

    def perform(self, calls: list[Call]) -> list[Body | Failure]:
        task = declared[calls[0].task]
        try:
            try:
                self.is_running = True
                for call in calls:
                    add_suffixes(call)
                if task.max_batch_size:
                    return complete(run_batch(task._signature(), calls, self.finish))
                return [complete(run(task._signature(), calls[0], self.finish))]
            finally:
                self.is_running = False
        except BaseException as error:
            return [hidden(failure_of(error), calls)] * len(calls)

    @contextlib.contextmanager
    def ending_forks(self) -> Iterator[None]:
        try:
            yield
        finally:
            if os.getpid() != self.pid:
                end_fork(sys.exc_info()[1])

    async def finish(self, awaitable: Awaitable[Any]) -> Any:
        future = asyncio.ensure_future(with_own_connections(awaitable), loop=self.loop)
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

    def ending(self, call: Call, outcome: Body | Failure) -> list[Message]:
        return [*progress_of(call), write_outcome(call, outcome, self.max_body)]

    def answer(self, *messages: Message) -> None:
        """Marks the end of the output that belongs to these messages, and sends them."""
        with contextlib.suppress(BrokenPipeError):
            os.write(self.output, self.marker)
        self.connection.send(*messages)

    def answer_shared(self, call: Call, outcome: Body | Failure) -> None:
        self.connection.send(*self.ending(call, outcome))

    def send_progress(self) -> None:
        while not self.has_ended.wait(PROGRESS_SECONDS):
            if messages := [it for call in list(job._calls) for it in progress_of(call)]:
                self.connection.send(*messages)


def progress_of(call: Call) -> list[Message]:
    latest, call.progress = call.progress, None
    return (
        [({"is": "progress", "id": call.id, "percent": latest[0], "message": latest[1]}, b"")]
        if latest
        else []
    )


def version_of(program: Program) -> str:
    """Returns a hash of the project's source code, which is the same on every machine with that code."""
    sources = sorted((name, it.replace(b"\r\n", b"\n")) for name, it in program.sources.items())
    return hashlib.sha256(repr(sources).encode()).hexdigest()[:12]


def describe(task: Task[..., Any, Any]) -> dict[str, Any]:
    summary = " ".join((inspect.getdoc(task.function) or "A Python task.").split("\n\n")[0].split())
    signature = task._signature()
    for error in signature.schema_errors():
        _report_no_schema(task, error)
    options = {name: it for name, it in task._options.items() if it is not None}
    defaults = as_members(
        {it: options.pop(it, None) for it in ("attempt_timeout", "max_attempts", "backoff", "delivery")}
    )
    return {
        "name": task.name,
        "description": summary,
        "payloadSchema": _as_json(task, signature.schema),
        "resultSchema": _as_json(task, signature.result_schema),
        "concurrency": task.concurrency or 0,
        "jobsPerSlot": task.jobs_per_slot,
        "maxBatchSize": task.max_batch_size or 0,
        "gpus": task.gpus,
        "keepSlot": bool(task.keep_slot),
        "defaults": defaults,
        "otherOptions": sorted(options),
    }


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


def not_loaded(error: BaseException) -> Message:
    """All peers can see this failure, so it omits the exception's message, which may contain a secret."""
    name = f" for {error.name}" if isinstance(error, ImportError) and error.name else ""
    if isinstance(error, SyntaxError) and error.filename:
        name = f" in {os.path.basename(error.filename)}, line {error.lineno}"
    text, lacks_library = f"It raised {type(error).__name__}{name}.", isinstance(error, ModuleNotFoundError)
    return {"is": "not-loaded", "error": text, "lacksLibrary": lacks_library}, b""


def prepare_process() -> None:
    sys.argv = ["grapevine"]
    os.environ[SLOT_PID] = str(os.getpid())
    os.environ["PYTHONIOENCODING"] = "utf-8:backslashreplace"
    if sys.prefix != sys.base_prefix:  # Let tasks find the programs of their virtual environment.
        os.environ["VIRTUAL_ENV"] = sys.prefix
        os.environ["PATH"] = os.pathsep.join([os.path.dirname(sys.executable), *os.get_exec_path()])
    # A fork server would give each pool the environment variables of the first job that used it. Unlike
    # set_start_method, changing the default still lets an application choose its own method.
    multiprocessing.context._default_context._default_context = multiprocessing.get_context("spawn")  # type: ignore[attr-defined]
    atexit.register(finish_files)  # The first handler runs last.


def main() -> None:
    connection = Connection(sys.argv[1])
    settings, code = connection.receive() or sys.exit()
    if settings["needsGroup"]:
        os.setsid()
    prepare_process()
    route_output(connection)
    slot = Slot(connection, settings)
    asyncio.set_event_loop(slot.loop)
    (reporter := threading.Thread(target=slot.send_progress, daemon=True)).start()
    try:
        try:
            slot.load(pickle.loads(code) if code else Program(settings["modules"], settings["only"], {}))
        except BaseException as error:
            sys.stderr.write(trace_of(error))
            slot.answer(not_loaded(error))
            sys.exit(1)
        slot.serve()
    finally:
        slot.has_ended.set()
        reporter.join()  # Its frame would keep the tasks' modules alive, and so their files open.
        prepare_exit()
