"""The clients' I/O layer, in an asyncio and a blocking variant. It contains no client logic."""

import asyncio
import contextlib
import ipaddress
import math
import os
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import Any, ClassVar, cast

import httpx

from grapevine._forms import Body
from grapevine._results import PARALLEL_POLLS, SharedPolls

_PARALLEL_CALLS = 4
_LIMITS = httpx.Limits(max_connections=None, max_keepalive_connections=64)


def complete[T](call: Awaitable[T]) -> T:
    """Runs a coroutine that never suspends."""
    try:
        call.__await__().send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise AssertionError("A blocking call tried to await the event loop.")


class _AsyncPool(httpx.AsyncClient):
    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        self.polls = asyncio.Semaphore(PARALLEL_POLLS)
        self.shared_polls = SharedPolls()


class Transport:
    """Sends requests with asyncio.

    Each process and each event loop has its own connection pool. Forked processes that shared a connection
    would read each other's responses.
    """

    stand_in: ClassVar[Callable[[httpx.Request, Body], httpx.Response] | None] = None
    """Handles all requests in place of a peer while `testing.inline` is active."""

    poll_seconds = 1
    """The length of a long poll. A short one soon leaves its turn to the next waiting job."""

    def __init__(self, url: str) -> None:
        self._is_local = _is_loopback(httpx.URL(url).host)
        self._pools: dict[tuple[int, Any], Any] = {}

    def _pool[T](self, loop: Any, client: Callable[..., T], direct: Callable[..., Any]) -> T:
        owner = os.getpid(), loop
        if owner not in self._pools:
            for other in list(self._pools):
                if other[0] != owner[0] or (other[1] and other[1].is_closed()):
                    self._pools.pop(other, None)
            # An explicit transport makes httpx ignore proxy variables, so no proxy sees a local peer's key.
            transport = direct(limits=_LIMITS) if self._is_local else None
            self._pools.setdefault(owner, client(limits=_LIMITS, transport=transport))
        pool: T = self._pools[owner]
        return pool

    async def send(self, body: Body | None, **request: Any) -> httpx.Response:
        """Returns a streaming response. The caller reads it with `chunks` and must `release` it."""
        pool = self._async_pool()
        return await pool.send(httpx.Request(content=body and self._read(body), **request), stream=True)

    def _async_pool(self) -> _AsyncPool:
        return self._pool(asyncio.get_running_loop(), _AsyncPool, httpx.AsyncHTTPTransport)

    @contextlib.asynccontextmanager
    async def turn_to_poll(self, deadline: float) -> AsyncIterator[None]:
        """Waits until few enough long polls are open, but not beyond the deadline (`time.monotonic`)."""
        polls = self._async_pool().polls
        seconds = None if deadline == math.inf else deadline - time.monotonic()
        async with contextlib.AsyncExitStack() as turn:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(seconds):
                    await turn.enter_async_context(polls)
            yield

    def waiting(self) -> contextlib.AbstractContextManager[SharedPolls | None]:
        """Marks a wait for a job, and gives it the polls that it can share with other waits."""
        return self._async_pool().shared_polls.counting()

    async def _read(self, body: Body) -> AsyncIterator[bytes]:
        chunks = iter(body)
        while (chunk := await self.compute(next, chunks, None)) is not None:
            yield chunk

    async def read(self, response: httpx.Response) -> None:
        await response.aread()

    def chunks(self, response: httpx.Response) -> AsyncIterator[bytes]:
        return response.aiter_bytes()

    async def release(self, response: httpx.Response) -> None:
        await response.aclose()

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def compute[T](self, function: Callable[..., T], *args: Any) -> T:
        """Calls a function that may block on file I/O, without blocking the event loop."""
        return await asyncio.to_thread(function, *args)

    async def each[T](self, function: Callable[[T], Awaitable[None]], items: Iterable[T]) -> None:
        """Calls the function on each item with limited concurrency. All calls have ended when this raises."""
        remaining = iter(items)

        async def work() -> None:
            for item in remaining:
                await function(item)

        workers = [asyncio.create_task(work()) for _ in range(_PARALLEL_CALLS)]
        try:
            await asyncio.gather(*workers)
        finally:
            for worker in workers:
                worker.cancel()
            await asyncio.wait(workers)

    async def close(self) -> None:
        if pool := self._pools.pop((os.getpid(), asyncio.get_running_loop()), None):
            await pool.aclose()


class BlockingTransport(Transport):
    """Blocks its thread and never suspends, so a coroutine that uses only this needs no event loop."""

    poll_seconds = 20

    @contextlib.asynccontextmanager
    async def turn_to_poll(self, deadline: float) -> AsyncIterator[None]:
        """Does not wait, since the caller's threads limit the polls."""
        yield

    def waiting(self) -> contextlib.AbstractContextManager[SharedPolls | None]:
        return contextlib.nullcontext()

    async def send(self, body: Body | None, **request: Any) -> httpx.Response:
        pool = self._pool(None, httpx.Client, httpx.HTTPTransport)
        return pool.send(httpx.Request(content=body, **request), stream=True)

    async def read(self, response: httpx.Response) -> None:
        response.read()

    async def chunks(self, response: httpx.Response) -> AsyncIterator[bytes]:
        for chunk in response.iter_bytes():
            yield chunk

    async def release(self, response: httpx.Response) -> None:
        response.close()

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    async def compute[T](self, function: Callable[..., T], *args: Any) -> T:
        return function(*args)

    async def each[T](self, function: Callable[[T], Awaitable[None]], items: Iterable[T]) -> None:
        with ThreadPoolExecutor(_PARALLEL_CALLS) as threads:
            list(threads.map(lambda item: complete(function(item)), items))

    async def close(self) -> None:
        if pool := self._pools.pop((os.getpid(), None), None):
            pool.close()


def _is_loopback(host: str) -> bool:
    with contextlib.suppress(ValueError):
        address = ipaddress.ip_address(host)
        return address.is_loopback or address.is_unspecified
    return host.rstrip(".").rpartition(".")[2] == "localhost"
