"""Collects the outcomes of many jobs in one request.

`Siblings` serves a caller that awaits one job after another, and `SharedPolls` serves coroutines that await
jobs at the same time. Both return the state of a finished job. They return None if the job is missing or the
deadline is too near, and the caller then polls the job alone, which also tells it why.
"""

import asyncio
import contextlib
import copy
import json
import math
import time
from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from grapevine._errors import GrapevineError
from grapevine._forms import JSON, Body

if TYPE_CHECKING:
    from grapevine._async_client import AsyncJob

type State = dict[str, Any]

IDS_PER_CALL = 1000
# A peer accepts only some hundreds of connections from all its clients.
PARALLEL_POLLS = 64
MAX_PREFETCHED_BYTES = 8 << 20
# A poll costs the peer time for each id, and returns as soon as one job ends. A pause lets more of them end.
_PAUSE_PER_UNFINISHED_JOB = 0.00025


@dataclass
class Page:
    ended: dict[int, State | None]
    """The states of the finished jobs by their index in the request, with None for a missing job."""
    size: int
    has_more: bool
    pause: float
    """The seconds to wait before the other jobs are polled again."""


def id_list(jobs: Sequence[AsyncJob[Any]]) -> Body:
    return Body(JSON, [json.dumps({"ids": [job._latest for job in jobs]}).encode()])


async def fetch(jobs: Sequence[AsyncJob[Any]], wait: int = 0, deadline: float = math.inf) -> Page:
    """Polls up to `IDS_PER_CALL` jobs of one client, and waits up to `wait` seconds for the first to end."""
    ids, headers = [job._latest for job in jobs], {"Prefer": f"wait={wait}"}
    response = await jobs[0]._client._send(
        "POST", "jobs/results", id_list(jobs), deadline=deadline, wait=wait, headers=headers
    )
    answer = response.json()
    states = {it["id"]: _plain(it["result"]) if "result" in it else it.get("job") for it in answer["items"]}
    ended, seen = {}, set()
    for index, id in enumerate(ids):
        if id in states:
            # A job can be listed twice, and one caller must not see another's changes to the result.
            ended[index] = copy.deepcopy(states[id]) if id in seen else states[id]
            seen.add(id)
    pause = max(0 if ended else 0.05, _PAUSE_PER_UNFINISHED_JOB * (len(ids) - len(ended)))
    return Page(ended, len(response.content), answer["more"], 0 if answer["more"] else pause)


def _plain(value: Any) -> State:
    """Returns what the clients read of the state of a job that has succeeded with plain JSON."""
    return {"status": "SUCCEEDED", "result": {"mediaType": JSON, "json": value, "isPlain": True}}


@dataclass
class _Prefetched:
    state: State | None
    size: float


class Siblings:
    """The jobs of one `submit_many` or `map`. A wait for one of them also fetches its finished neighbours.

    The jobs form blocks of one request each, so the caller may read them in any direction. Threads may share
    this object, because it changes its dicts only in single steps, and a race at worst repeats a fetch.
    """

    def __init__(self) -> None:
        self.is_polling = False
        self._count = 0
        self._unread: dict[int, dict[AsyncJob[Any], None]] = {}
        self._prefetched: dict[AsyncJob[Any], _Prefetched] = {}
        self._next_poll = 0.0

    def extend(self, jobs: Sequence[AsyncJob[Any]]) -> None:
        for job in jobs:
            job._siblings, job._block = self, self._count // IDS_PER_CALL
            self._unread.setdefault(job._block, {})[job] = None
            self._count += 1

    def take(self, job: AsyncJob[Any]) -> State | None:
        """Returns the job's state if its success is prefetched. The job is not prefetched again."""
        if (block := self._unread.get(job._block)) is not None:
            block.pop(job, None)
            if not block:
                self._unread.pop(job._block, None)
        found = self._prefetched.pop(job, None)
        # A failure may be out of date, since someone may have retried the job.
        return found.state if found and found.state and found.state["status"] == "SUCCEEDED" else None

    async def wait(self, job: AsyncJob[Any], deadline: float) -> State | None:
        self.is_polling = True
        try:
            while self._next_poll < deadline:
                await job._io.sleep(max(0, self._next_poll - time.monotonic()))
                prefetched, jobs = self._prefetched.copy(), [job]
                if sum(it.size for it in prefetched.values()) < MAX_PREFETCHED_BYTES:
                    jobs += (it for it in list(self._unread.get(job._block, ())) if it not in prefetched)
                wait = int(max(0, min(job._io.poll_seconds, deadline - time.monotonic())))
                page, now = await fetch(jobs, wait, deadline), time.monotonic()
                self._next_poll = now + page.pause
                for index, state in page.ended.items():
                    if jobs[index] in self._unread.get(job._block, ()):
                        self._prefetched[jobs[index]] = _Prefetched(state, page.size / len(page.ended))
                if 0 in page.ended:
                    return page.ended[0]
                if not wait:
                    break
            return None
        finally:
            self.is_polling = False


class SharedPolls:
    """Combines the concurrent waits of one client on one event loop.

    A new wait starts a new poller while there are few, so that it need not wait for a long poll to return.
    Each poller takes all queued waits that fit into its request, such as those of one `asyncio.gather`.
    """

    def __init__(self) -> None:
        self.open_waits = 0
        """The number of waits, whether they share a poll or not."""
        self._sharing = 0
        self._queue: deque[tuple[AsyncJob[Any], asyncio.Future[State | None]]] = deque()
        self._pollers: set[asyncio.Task[None]] = set()
        self._is_starting = False

    @contextlib.contextmanager
    def counting(self) -> Iterator[SharedPolls]:
        self.open_waits += 1
        try:
            yield self
        finally:
            self.open_waits -= 1

    async def wait(self, job: AsyncJob[Any], deadline: float) -> State | None:
        end: asyncio.Future[State | None] = asyncio.get_running_loop().create_future()
        self._queue.append((job, end))
        self._sharing += 1
        self._start_poller()
        try:
            async with asyncio.timeout(None if deadline == math.inf else deadline - time.monotonic()):
                return await end
        except TimeoutError:
            return None
        except GrapevineError:
            if deadline == math.inf or job._client._timeout is not None:
                raise
            return None  # The timeout of this wait extends the retries.
        finally:
            self._sharing -= 1
            if not self._sharing:
                while self._pollers:
                    self._pollers.pop().cancel()
                self._queue.clear()
                self._is_starting = False

    def _start_poller(self) -> None:
        if self._queue and not self._is_starting and len(self._pollers) < PARALLEL_POLLS:
            self._is_starting = True
            self._pollers.add(asyncio.create_task(self._poll()))

    async def _poll(self) -> None:
        self._is_starting = False
        while self._queue:
            waits = [self._queue.popleft() for _ in range(min(len(self._queue), IDS_PER_CALL))]
            self._start_poller()
            if not (jobs := [job for job, end in waits if not end.done()]):
                continue
            ends = [end for _, end in waits if not end.done()]
            try:
                async with jobs[0]._io.turn_to_poll(math.inf):
                    page = await fetch(jobs, jobs[0]._io.poll_seconds)
            except Exception as error:
                for end in ends:
                    if not end.done():
                        end.set_exception(error)
                continue
            for index, state in page.ended.items():
                if not ends[index].done():
                    ends[index].set_result(state)
            await asyncio.sleep(page.pause)
            self._queue.extend(it for it in waits if not it[1].done())
        self._pollers.discard(asyncio.current_task())
