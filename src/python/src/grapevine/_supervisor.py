"""Serves the tasks of the given modules as HTTP endpoints on loopback. `grapevine work` starts this module.

After the import and after each reload, it prints one line of JSON with its port, its secret, the tasks and
their version. An empty line on stdin requests a reload. The line `restart` means that the peer has stopped,
so the reload is allowed to change the tasks. At EOF on stdin, the supervisor stops all its slots and exits,
so that none of them is left without a peer.

The protocol is the HTTP endpoint contract in docs/reference/work-types.md, except that files are passed as
paths. A short job gets its result in the first response. A longer job gets a 202, and each poll then returns
either the result or the latest log output.
"""

import argparse
import asyncio
import contextlib
import dataclasses
import functools
import json
import os
import re
import secrets
import shutil
import sys
from http import HTTPStatus
from pathlib import Path

from grapevine._forms import JSON, PIPED, Body
from grapevine._messages import KILL_SECONDS, Call, Cause, Failure, Program
from grapevine._output import report
from grapevine._paths import read_payload
from grapevine._pool import (
    ImportFailed,
    Pool,
    Pools,
    Run,
    TasksChanged,
    in_background,
    path_of,
)

POLL_SECONDS = 0.5
EXIT_OF_BROKEN_TASKS = 3  # Tells the worker that another interpreter would not help.
HEAD_SECONDS = 30
MAX_TRACE_LENGTH = 50_000
WORKSPACE = re.compile(r"/tmp/grapevine-job-\d+/")  # Appears in the path of every attempt's folder.

# The HTTP status and extra JSON members by which the peer distinguishes the causes of failure.
ANSWERS: dict[Cause, tuple[int, dict[str, bool]]] = {
    Cause.ERROR: (500, {}),
    Cause.BAD_INPUT: (422, {}),
    Cause.MISMATCH: (422, {"mismatch": True}),
    Cause.BAD_RESULT: (500, {"retry": False}),
    Cause.NOT_STARTED: (503, {"started": False}),
}


class Exchange:
    """One request on its own connection. The only client is the peer, which always sends Content-Length."""

    def __init__(self, head: bytes, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        first, *lines = head.decode("latin-1").strip().split("\r\n")
        self.method, self.path, _ = first.split(" ")
        self.headers = {name.lower(): value.strip() for name, value in (line.split(":", 1) for line in lines)}
        self.reader, self.writer = reader, writer
        self.pool: Pool | None = None

    async def read(self) -> bytes:
        return await self.reader.readexactly(int(self.headers.get("content-length", 0)))

    def fail(self, failure: Failure, log: str = "") -> None:
        status, members = ANSWERS[failure.cause]
        self.answer(
            status,
            {
                "error": failure.error[:2000],
                "trace": failure.trace[-MAX_TRACE_LENGTH:],
                "log": log,
                **members,
            },
        )

    def answer(self, status: int, body: object = None, location: str = "") -> None:
        content = json.dumps(body).encode()
        self.writer.write(self._head(status, Body(JSON, [content]).headers(), location) + content)

    async def deliver(self, result: Body) -> None:
        self.writer.write(self._head(200, result.headers()))
        for chunk in result:
            self.writer.write(chunk)
            await self.writer.drain()
            await asyncio.sleep(0)  # drain() does not yield to other tasks while the peer keeps up.

    def _head(self, status: int, headers: dict[str, str], location: str = "") -> bytes:
        pool = self.pool
        return (
            f"HTTP/1.1 {status} {HTTPStatus(status).phrase}\r\nConnection: close\r\n"
            + (f"Location: {location}\r\n" if location else "")
            + (f"Grapevine-Slots: {pool.usable()}\r\n" if pool and pool.usable() < len(pool.slots) else "")
            + "".join(f"{name}: {value}\r\n" for name, value in headers.items())
            + "\r\n"
        ).encode()


class Endpoints:
    def __init__(self, pools: Pools, watches: bool) -> None:
        self.pools, self.watches = pools, watches
        self.port = 0
        self.secret = secrets.token_urlsafe(32)
        self.runs: dict[str, Run] = {}

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        timeout = asyncio.get_running_loop().call_later(HEAD_SECONDS, writer.close)
        try:
            exchange = Exchange(await reader.readuntil(b"\r\n\r\n"), reader, writer)
            timeout.cancel()
            await self.route(exchange)
        except EOFError, ConnectionError, ValueError, asyncio.LimitOverrunError, asyncio.CancelledError:
            pass  # A health probe, an unknown client, or a request that the peer abandoned.
        finally:
            writer.close()

    async def route(self, exchange: Exchange) -> None:
        shown = exchange.headers.get("authorization", "")
        if not secrets.compare_digest(shown.encode(), f"Bearer {self.secret}".encode()):
            exchange.answer(401)
        elif pool := self.pools.by_path.get(exchange.path):
            exchange.pool = pool
            if exchange.method == "POST":
                await self.begin(pool, exchange)
            else:
                exchange.answer(200, {"error": pool.obstacle})
        elif run := self.runs.get(exchange.path):
            exchange.pool = self.pools.by_path[path_of(self.pools.tasks[run.call.task])]
            await (self.interrupt if exchange.method == "DELETE" else self.poll)(run, exchange)
        else:
            exchange.answer(404)

    async def begin(self, pool: Pool, exchange: Exchange) -> None:
        task, job, attempt = (exchange.headers[f"grapevine-{it}"] for it in ("task", "job", "attempt"))
        folder, payload = read_payload(await exchange.read())
        payload.media_type += PIPED if "grapevine-piped" in exchange.headers else ""
        trace = exchange.headers.get("traceparent", "")
        if run := pool.start(Call(task, job, int(attempt), folder, payload, trace)):
            self.runs[location_of(run)] = run
            await self.poll(run, exchange)
        else:
            exchange.fail(Failure(pool.obstacle, cause=Cause.NOT_STARTED))

    async def poll(self, run: Run, exchange: Exchange) -> None:
        """Responds with the outcome if it is ready soon, and otherwise with the latest log and progress."""
        await asyncio.wait([run.outcome], timeout=POLL_SECONDS)
        if exchange.reader.at_eof() or exchange.reader.exception():
            # The peer closes the connection when it abandons the job, but may still request the traceback.
            run.cancel()
            asyncio.get_running_loop().call_later(KILL_SECONDS, self.forget, run)
            return
        outcome = run.outcome.result() if run.outcome.done() else None
        log, run.log = run.log, ""
        if outcome is None or (log and isinstance(outcome, Body)):
            # A result response cannot carry the log, so the last lines are sent first, in a redirect.
            progress = dataclasses.asdict(run.progress) if run.progress else {}
            return exchange.answer(303 if outcome else 202, {**progress, "log": log}, location_of(run))
        try:
            if isinstance(outcome, Failure):
                exchange.fail(outcome, log)
            else:
                await exchange.deliver(outcome)
        finally:
            self.forget(run)

    async def interrupt(self, run: Run, exchange: Exchange) -> None:
        """Cancels a run and responds with its traceback, or with a stack dump in the log if it hangs."""
        self.forget(run)
        await asyncio.wait([run.outcome], timeout=1)
        if not run.outcome.done():
            run.slot.dump_stacks()
            await asyncio.wait([run.outcome], timeout=0.3)
        outcome = run.outcome.result() if run.outcome.done() else None
        trace = outcome.trace[-MAX_TRACE_LENGTH:] if isinstance(outcome, Failure) else ""
        exchange.answer(200, {"trace": trace, "log": run.log})

    def forget(self, run: Run) -> None:
        if self.runs.pop(location_of(run), None):
            run.cancel()
            if run.is_cancelled:
                # The peer deletes the folder now, but the task may write into it for five more seconds.
                delete = functools.partial(shutil.rmtree, run.call.folder, ignore_errors=True)
                run.outcome.add_done_callback(lambda _: in_background(asyncio.to_thread(delete)))


def location_of(run: Run) -> str:
    return f"/runs/{run.call.folder.name}"


async def work(endpoints: Endpoints) -> None:
    changed = asyncio.Event()
    if endpoints.watches:  # A file may change during the first import too.
        in_background(watch(endpoints.pools.program.modules, changed))
    await endpoints.pools.load()
    server = await asyncio.start_server(endpoints.serve, "127.0.0.1", 0, backlog=1024)
    endpoints.port = server.sockets[0].getsockname()[1]
    notify_peer(endpoints)
    while await changed.wait():
        changed.clear()
        await reload(endpoints)


def notify_peer(endpoints: Endpoints, **extra: object) -> None:
    pools = endpoints.pools
    tasks = [{**dataclasses.asdict(task), "path": path_of(task)} for task in pools.tasks.values()]
    state = {"port": endpoints.port, "secret": endpoints.secret, "tasks": tasks, "version": pools.version()}
    print(json.dumps(state | extra), flush=True)


async def watch(modules: list[str], changed: asyncio.Event) -> None:
    """Sets the event when a Python file changes under the current folder or a listed file's folder."""
    import watchfiles  # Imported lazily, since only --reload needs it.

    folders = {Path.cwd(), *(Path(it).absolute().parent for it in modules if it.endswith(".py"))}
    environments = [sys.prefix + os.sep] if Path.cwd() in Path(sys.prefix).parents else []
    is_code = watchfiles.PythonFilter(ignore_paths=environments)

    def wanted(change: watchfiles.Change, path: str) -> bool:
        return not WORKSPACE.search(path) and is_code(change, path)

    for polls in None, True:  # Fall back to polling if the system runs out of file watches.
        try:
            async for _ in watchfiles.awatch(
                *folders, watch_filter=wanted, force_polling=polls, ignore_permission_denied=True
            ):
                changed.set()
        except OSError as error:
            report(f"The files cannot be {'polled' if polls else 'watched, so polling is used'}: {error}")


async def reload(endpoints: Endpoints, is_restart: bool = False) -> None:
    pools, step = endpoints.pools, "START" if is_restart else None
    try:
        await pools.load(may_change=is_restart)
        notify_peer(endpoints, step=step)
        report(f"Reloaded {', '.join(pools.program.modules)}. Running jobs finish with the old code.")
    except (ImportFailed, OSError) as failure:
        if isinstance(failure, TasksChanged) and endpoints.watches:
            notify_peer(endpoints, step="STOP")
            report("The tasks have changed, so the worker restarts once its running jobs have finished.")
        else:
            notify_peer(endpoints, step=step, failure=str(failure))
            report(f"{failure} The old code keeps running.")


async def supervise(endpoints: Endpoints) -> None:
    working = asyncio.create_task(work(endpoints))

    def read_command() -> None:
        if command := os.read(sys.stdin.fileno(), 1024):
            in_background(reload(endpoints, b"restart" in command))
        else:
            asyncio.get_running_loop().remove_reader(sys.stdin)
            working.cancel()

    asyncio.get_running_loop().add_reader(sys.stdin, read_command)
    with contextlib.suppress(asyncio.CancelledError):
        await working
    for run in endpoints.runs.values():
        run.cancel()
    await endpoints.pools.stop()


def activate_environment() -> None:
    """Lets tasks find the programs of this interpreter's virtual environment, as `activate` would."""
    if sys.prefix != sys.base_prefix:
        os.environ["VIRTUAL_ENV"] = sys.prefix
        os.environ["PATH"] = os.pathsep.join([os.path.dirname(sys.executable), *os.get_exec_path()])


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("modules", nargs="+")
    parser.add_argument("--only", action="append", default=[])
    parser.add_argument("--concurrency", type=int, default=1)
    parser.add_argument("--max-jobs", type=int, default=0)
    parser.add_argument("--reload", action="store_true")
    given = parser.parse_args()
    os.setsid()  # Only the peer should receive terminal signals, so that running jobs can finish.
    activate_environment()
    pools = Pools(Program(given.modules, given.only, {}), given.concurrency, given.max_jobs)
    endpoints = Endpoints(pools, given.reload)
    try:
        asyncio.run(supervise(endpoints))
    except ImportFailed as failure:
        report(str(failure))
        sys.exit(1 if "ModuleNotFoundError" in str(failure) else EXIT_OF_BROKEN_TASKS)


if __name__ == "__main__":
    main()
