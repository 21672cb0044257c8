"""A stand-in for the kernel of a notebook, which PythonPoolIT drives.

Each line of stdin is a cell. Its answer is one line on stdout: the value of an expression, "done" for a statement, or
the name of the exception.
"""

from __future__ import annotations

import functools
import os
import signal
import socket
import sys
import time
import traceback
from concurrent.futures import Future

import grapevine

# The sandbox of the peer may not read a virtual environment.
Executor = functools.partial(grapevine.Executor, python=[os.path.realpath(sys.executable)])


def ask(port: int) -> str:
    """Connects to the test, and returns the line that it sends. The line "die" kills the whole worker."""
    with socket.create_connection(("127.0.0.1", port)) as connection:
        line = connection.makefile().readline().strip()
    if line == "die":
        os.kill(os.getppid(), signal.SIGKILL)
        os.kill(os.getpid(), signal.SIGKILL)
    return line


def ask_in_block(port: int) -> str:
    with Executor(1) as pool:
        return pool.submit(ask, port).result()


def keep_busy(pool: grapevine.Executor) -> list[Future[None]]:
    """Keeps more calls queued than the machine has slots, for ever. Returns the list of their futures that are done."""
    done: list[Future[None]] = []

    def submit(previous: Future[None] | None = None) -> None:
        if previous:
            done.append(previous)
        if not (previous and (previous.cancelled() or previous.exception())):
            pool.submit(time.sleep, 0.05).add_done_callback(submit)

    for _ in range(20):
        submit()
    return done


def run(cell: str) -> object:
    try:
        code = compile(cell, "<cell>", "eval")
    except SyntaxError:
        exec(cell, globals())
        return "done"
    return eval(code, globals())


if __name__ == "__main__":
    # A build in the background of a shell passes SIGINT on as ignored.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    for cell in sys.stdin:
        try:
            answer = run(cell)
        except BaseException as error:
            traceback.print_exc()
            answer = type(error).__name__
        print(answer, flush=True)
