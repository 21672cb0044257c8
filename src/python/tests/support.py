"""Starts the processes under test, and waits for them."""

import contextlib
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import httpx

from grapevine import Client
from grapevine._paths import PATHS
from grapevine._pool import _START
from grapevine._transport import complete

TESTS = Path(__file__).parent
PATIENCE = 180  # seconds for anything


class Gate:
    """A port at which tasks wait, with `wait_at` of gate.py. Each connection also shows when they end."""

    def __init__(self, server: socket.socket) -> None:
        server.settimeout(PATIENCE)
        self.server, self.port = server, server.getsockname()[1]

    def accept(self) -> Waiter:
        connection = self.server.accept()[0]
        connection.settimeout(PATIENCE)
        return Waiter(connection)


@dataclass
class Waiter:
    connection: socket.socket

    def release(self) -> None:
        with self.connection:
            self.connection.sendall(b".")

    def await_end(self) -> bytes:
        """Waits until no process has the other end open, and returns what was sent."""
        with self.connection, self.connection.makefile("rb") as stream:
            return stream.read()


class Program:
    """A process whose stdout and stderr a test can wait for."""

    def __init__(self, command: list[str], folder: Path, **variables: str) -> None:
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("GRAPEVINE_")}
        path = os.pathsep.join([str(TESTS), str(TESTS.parent / "src")])
        self.folder = folder
        self.process = subprocess.Popen(
            command,
            cwd=folder,
            env={**inherited, "PYTHONPATH": path, "XDG_STATE_HOME": str(folder), **variables},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.lines: list[str] = []
        self._has_ended = False
        self._changed = threading.Condition()
        self.reading = threading.Event()  # Clear this to stall the reader of the output.
        self.reading.set()
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self) -> None:
        assert self.process.stdout
        while not self._has_ended and self.reading.wait(PATIENCE):
            line = self.process.stdout.readline()
            print(line, end="")
            with self._changed:
                self.lines.append(line)
                self._has_ended = not line
                self._changed.notify_all()

    def expect(self, text: str) -> str:
        """Waits for the first line that has this text."""
        with self._changed:
            self._changed.wait_for(lambda: self._has_ended or text in "".join(self.lines), PATIENCE)
        assert text in "".join(self.lines)
        return next(line for line in self.lines if text in line)

    def await_end(self) -> int:
        """Returns the exit code, once all processes that share the output have ended too."""
        self._reader.join(PATIENCE)
        assert self._has_ended
        return self.process.wait(PATIENCE)


@dataclass
class Answer:
    response: httpx.Response
    log: str

    @property
    def result(self) -> Any:
        assert self.response.status_code == 200, self.response.text
        return self.response.json()

    @property
    def files(self) -> list[Any]:
        """The files of the result, each with a `Path` in place of its URI."""
        assert self.response.headers["Content-Type"] == PATHS, self.response.text
        files = json.loads(self.response.content.splitlines()[0])["files"]
        return [it | {"path": Path(unquote(it["path"].removeprefix("file://")))} for it in files]

    def error(self, status: int = 500) -> str:
        assert self.response.status_code == status, self.response.text
        return str(self.response.json()["error"])


class Supervisor(Program):
    """The supervisor alone. The test takes the part of the peer."""

    def __init__(self, folder: Path, source: str, *arguments: str, **variables: str) -> None:
        self.file = folder / "tasks.py"
        self.file.write_text(source)
        self.http = httpx.Client(timeout=PATIENCE, trust_env=False, verify=False)
        command = [sys.executable, "-c", _START.replace("_slot", "_supervisor"), str(self.file), *arguments]
        super().__init__(command, folder, **variables)

    def connect(self) -> Supervisor:
        ready = json.loads(self.expect('{"port"'))
        self.version = ready["version"]
        self.tasks = {task["name"]: task for task in ready["tasks"]}
        self.http.base_url = f"http://127.0.0.1:{ready['port']}"
        self.http.headers.update(
            {"Authorization": f"Bearer {ready['secret']}", "Grapevine-Job": "job-1", "Grapevine-Attempt": "2"}
        )
        return self

    def await_slots(self, task: str) -> None:
        """Asks as the peer does, until no slot of the task is being replaced."""
        deadline = time.monotonic() + PATIENCE
        while "Grapevine-Slots" in self.http.options(self.tasks[task]["path"]).headers:
            assert time.monotonic() < deadline
            time.sleep(0.02)

    def post(self, task: str, payload: Any = None, media_type: str = "application/json") -> httpx.Response:
        self.await_slots(task)
        return self.post_now(task, payload, media_type)

    def post_now(self, task: str, payload: Any, media_type: str = "application/json") -> httpx.Response:
        self.workspace = Path(tempfile.mkdtemp(prefix="grapevine-job-", dir=self.folder))
        body = payload if isinstance(payload, bytes) else json.dumps(payload).encode()
        head: Any = {"folder": self.workspace.as_uri(), "mediaType": media_type, "files": [], "body": None}
        if len(body) > 1 << 20:
            (file := self.workspace / "input.bin").write_bytes(body)
            head["body"], body = file.as_uri(), b""
        content = json.dumps(head).encode() + b"\n" + body
        headers = {"Content-Type": PATHS, "Grapevine-Task": task}
        return self.http.post(self.tasks[task]["path"], content=content, headers=headers)

    def polls(self, response: httpx.Response) -> Iterator[httpx.Response]:
        for _ in range(2 * PATIENCE):
            yield response
            if response.status_code not in (202, 303):
                return
            response = self.http.get(response.headers["Location"])
        raise TimeoutError("The job does not end.")

    def finish(self, response: httpx.Response) -> Answer:
        polls = list(self.polls(response))
        return Answer(polls[-1], "".join(poll.json()["log"] for poll in polls if poll.status_code != 200))

    def call(self, task: str, payload: Any = None, media_type: str = "application/json") -> Answer:
        return self.finish(self.post(task, payload, media_type))

    def cancel(self, response: httpx.Response) -> str:
        """Returns what the answer says about where the function was."""
        answer = self.http.delete(response.headers["Location"]).raise_for_status().json()
        return f"{answer['trace']}{answer['log']}"

    def reload(self, source: str) -> None:
        self.file.write_text(source)
        print(file=self.process.stdin, flush=True)

    def close(self) -> None:
        assert self.process.stdin
        self.http.close()
        self.process.stdin.close()
        try:
            self.await_end()
        finally:
            self.process.kill()


def connections_of(client: Client) -> httpx.Client:
    return client._calls._io._pool(None, httpx.Client, httpx.HTTPTransport)


def api(client: Client, method: str, path: str, **request: Any) -> httpx.Response:
    """Makes a call for which the client has no method."""
    return complete(client._calls._send(method, path, **request))


@contextlib.contextmanager
def grapevine(folder: Path, *arguments: str, **variables: str) -> Iterator[Program]:
    """Runs a command of target/grapevine.jar, or of the jar that TEST_JAR names."""
    jar = Path(os.environ.get("TEST_JAR", TESTS.parents[2] / "target/grapevine.jar")).absolute()
    java = f"{os.environ['JAVA_HOME']}/bin/java" if "JAVA_HOME" in os.environ else "java"
    command = [java, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-jar", str(jar), *arguments]
    program = Program(command, folder, GRAPEVINE_PYTHON=sys.executable, **variables)
    try:
        yield program
    finally:
        program.process.kill()
        program.await_end()


ON_LOOPBACK = ("--grapevine.network.listen=/ip4/127.0.0.1/tcp/0", "--grapevine.network.mdns=false")
