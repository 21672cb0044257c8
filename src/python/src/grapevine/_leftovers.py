"""Finds the work in a slot that could go on during its next job."""

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, cast

OWN_THREADS = 2  # The main one, and the one that reports progress.


class Leftovers:
    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = cast(Any, loop)  # asyncio has no public list of its timers and descriptors.
        self._executor = _CountingExecutor()
        loop.set_default_executor(self._executor)
        self._own_descriptors = len(self._loop._selector.get_map())

    def exist(self) -> bool:
        """The idle threads of the loop's executor do not count, since each lookup of a name leaves one."""
        loop = self._loop
        return bool(
            threading.active_count() > OWN_THREADS + sum(it.is_alive() for it in self._executor._threads)
            or any(not it.done() for it in list(self._executor.unfinished))
            or asyncio.all_tasks(loop)
            or any(not it.cancelled() for it in [*loop._ready, *loop._scheduled])
            or (not loop.is_closed() and len(loop._selector.get_map()) > self._own_descriptors)
        )


class _CountingExecutor(ThreadPoolExecutor):
    def __init__(self) -> None:
        super().__init__(thread_name_prefix="asyncio")
        self.unfinished: set[Future[Any]] = set()

    def submit[**P, T](self, function: Callable[P, T], /, *arguments: P.args, **named: P.kwargs) -> Future[T]:
        self.unfinished.add(future := super().submit(function, *arguments, **named))
        future.add_done_callback(self.unfinished.discard)
        return future
