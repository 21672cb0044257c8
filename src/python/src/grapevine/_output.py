"""Writes to the worker's stderr without ever blocking the supervisor's event loop.

A log collector that stops reading would otherwise stop all jobs. So a thread does the writing, and text is
dropped while too much of it waits.
"""

import atexit
import contextlib
import os
import select
import threading
import time
from collections import deque

MAX_WAITING_BYTES = 4 << 20
EXIT_SECONDS = 2


class Output:
    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor
        self._waiting: deque[bytes] = deque()
        self._size = 0
        self._dropped_lines = 0
        self._changed = threading.Condition()
        threading.Thread(target=self._write_waiting, daemon=True).start()
        atexit.register(self._flush)

    def write(self, text: str) -> None:
        data = text.encode(errors="backslashreplace")
        with self._changed:
            if self._dropped_lines or self._size > MAX_WAITING_BYTES:
                self._dropped_lines += text.count("\n")
            else:
                self._waiting.append(data)
                self._size += len(data)
            self._changed.notify_all()

    def _write_waiting(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(lambda: self._waiting or self._dropped_lines)
                if not self._waiting:
                    count, self._dropped_lines = self._dropped_lines, 0
                    self.write(
                        stamped(f"{count} lines were dropped, because this output was read too slowly.")
                    )
                data = rest = self._waiting.popleft()
            with contextlib.suppress(OSError):
                while rest:
                    select.select([], [self._descriptor], [])  # The inherited descriptor may be non-blocking.
                    with contextlib.suppress(BlockingIOError):
                        rest = rest[os.write(self._descriptor, rest) :]
            with self._changed:
                self._size -= len(data)
                self._changed.notify_all()

    def _flush(self) -> None:
        with self._changed:
            self._changed.wait_for(lambda: not self._size, EXIT_SECONDS)


def stamped(*lines: str) -> str:
    now = time.strftime("%Y-%m-%d %H:%M:%S")
    return "".join(f"{now} {line}\n" for line in lines)


stderr = Output(2)


def report(*lines: str) -> None:
    stderr.write(stamped(*lines))
