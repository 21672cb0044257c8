"""The progress display of `Executor.map`."""

from __future__ import annotations

import importlib
import sys
import threading
import time
from concurrent.futures import Future
from typing import Any


class Progress:
    """Counts finished calls on stderr: as a bar of tqdm if that is installed, else as one plain line. Thread-safe.

    Args:
        total: The number of calls, if it is known.
    """

    def __init__(self, total: int | None) -> None:
        self._lock = threading.RLock()
        self._total = total
        self._submitted = self._done = 0
        self._shown_at = 0.0
        self._is_closed = False
        try:
            self._bar = importlib.import_module("tqdm.auto").tqdm(total=total, unit="call")
        except ImportError:
            self._bar = None

    def track(self, future: Future[Any], count: int) -> None:
        """Counts a future as that many calls when it is done."""
        self._submitted += count
        future.add_done_callback(lambda it: self._advance(0 if it.cancelled() else count))

    def complete(self) -> None:
        """Counts all futures as done. Their results can be read before their callbacks have run."""
        with self._lock:
            self._advance(self._submitted - self._done)
            self.close()

    def _advance(self, count: int) -> None:
        with self._lock:
            if self._is_closed:
                return
            self._done += count
            if self._bar is not None:
                self._bar.update(count)
            elif time.monotonic() - self._shown_at > 0.2 and _can_redraw():
                self._shown_at = time.monotonic()
                print("\r" + self._line(), end="", file=sys.stderr, flush=True)
            if self._done == self._total:
                self.close()

    def close(self) -> None:
        with self._lock:
            if self._is_closed:
                return
            self._is_closed = True
            if self._bar is not None:
                self._bar.close()
            else:
                print(("\r" if self._shown_at else "") + self._line(), file=sys.stderr, flush=True)

    def _line(self) -> str:
        total = "" if self._total is None else f" of {self._total}"
        return f"grapevine: {self._done}{total} calls done"


def _can_redraw() -> bool:
    return "ipykernel" in sys.modules or (sys.stderr is not None and sys.stderr.isatty())
