"""Decides which worker gets which call, and when workers start and stop. It knows no thread, clock or socket.

The pool reports events by the methods of `Scheduler`, then calls `plan` and carries out the actions.

Pipelining. A round trip costs more than a short call, so a worker may hold several calls. Its window starts at one and
grows by one with each short call, as in TCP's slow start, up to about 50 ms of work. If a call turns out to be long,
the worker releases those behind it, and its window is one again.

Lanes. A call that failed for a missing module must avoid that machine. The queue has a lane for each set of avoided
machines. Usually there is only the lane of the empty set.

Reservations. Sending a large buffer to a second machine can take longer than the first one needs for all calls. So a
new buffer is reserved for the first machine that gets it, and its calls wait for that machine until the pool calls
`spread`. This is delay scheduling (Zaharia and others, EuroSys 2010).
"""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import dataclass
from typing import Generic, Literal, TypeVar

#: Most jobs that wait for a slot. Further ones follow as these get one, so the pool grows to the room that there is.
WAITING_MAX = 4

_WINDOW_SECONDS = 0.05
_WINDOW_MAX = 256
_PIPELINED_BYTES_MAX = 1 << 16
_KINDS_MAX = 100
_SPREAD_MAX = 1000

#: Rough costs of starting a worker, and of a pipelined call.
_START_SECONDS = 0.5
_OVERHEAD_SECONDS = 0.0001


class Task:
    """What the scheduler knows of a call.

    Args:
        kind: Equal for calls of the same function, which profit from the same warm worker.
        size: The bytes that travel with the call.
        buffers: The digests of those of its buffers that take long to send.
    """

    def __init__(self, kind: Hashable, size: int, buffers: Collection[str] = ()) -> None:
        self.kind = kind
        self.size = size
        self.buffers = buffers
        #: The machines that cannot run it.
        self.avoided: frozenset[str] = frozenset()

    def claim(self) -> bool:
        """Called just before the task is assigned. False drops it, because it was cancelled."""
        return True


T = TypeVar("T", bound=Task)


class Worker(Generic[T]):
    """What the scheduler knows of a worker. It waits for a slot, starts on a machine, and is then ready."""

    def __init__(self, avoided: frozenset[str]) -> None:
        #: The machines on which it must not start.
        self.avoided = avoided
        self.machine: str | None = None
        self.is_ready = False
        #: The assigned tasks. The first one is running.
        self.tasks: OrderedDict[T, None] = OrderedDict()
        self.window = 1
        self.mean_seconds = 0.0
        self.kinds: set[Hashable] = set()
        self.last_used = 0

    def serves(self, lane: frozenset[str]) -> bool:
        return lane <= self.avoided if self.machine is None else self.machine not in lane


@dataclass
class Action(Generic[T]):
    """Start or stop a worker, or send it tasks."""

    verb: Literal["start", "stop", "send"]
    worker: Worker[T]
    tasks: Sequence[T] = ()


class Scheduler(Generic[T]):
    """The queue and the workers of one pool."""

    def __init__(self, max_workers: int) -> None:
        self._max_workers = max_workers
        self._lanes: dict[frozenset[str], OrderedDict[T, None]] = {}
        self.workers: list[Worker[T]] = []
        #: The machines on which a worker could not start.
        self._unfit: frozenset[str] = frozenset()
        #: The lanes for which no further worker can be had.
        self._exhausted: set[frozenset[str]] = set()
        self._uses = 0
        #: For each reserved buffer, the only machine that gets its tasks.
        self.reserved: dict[str, str | None] = {}
        self._spread: set[str] = set()

    @property
    def has_work(self) -> bool:
        return any(self._lanes.values()) or any(worker.tasks for worker in self.workers)

    @property
    def has_ready_worker(self) -> bool:
        return any(worker.is_ready for worker in self.workers)

    def submit(self, task: T) -> None:
        self._lanes.setdefault(task.avoided, OrderedDict())[task] = None

    def withdraw(self, task: T) -> None:
        """Removes a task from the queue, if it is there."""
        self._lanes.get(task.avoided, OrderedDict()).pop(task, None)

    def spread(self, buffer: str) -> None:
        """Ends the reservation of a buffer, so that its tasks go to all machines."""
        del self.reserved[buffer]
        if len(self._spread) >= _SPREAD_MAX:
            self._spread.clear()
        self._spread.add(buffer)

    def placed(self, worker: Worker[T], machine: str) -> None:
        worker.machine = machine

    def ready(self, worker: Worker[T]) -> None:
        worker.is_ready = True

    def finished(self, worker: Worker[T], task: T, seconds: float | None) -> None:
        """Records the end of a task. Without a duration, as after an exception, the window stays as it is."""
        del worker.tasks[task]
        if len(worker.kinds) >= _KINDS_MAX:
            worker.kinds.clear()
        worker.kinds.add(task.kind)
        self._uses += 1
        worker.last_used = self._uses
        if seconds is not None:
            # A moving average, since a busy machine delays single tasks. The cap makes it forget a slow import soon.
            worker.mean_seconds += (min(seconds, _WINDOW_SECONDS) - worker.mean_seconds) / 8
            fitting = int(_WINDOW_SECONDS / (worker.mean_seconds + _OVERHEAD_SECONDS))
            worker.window = 1 if seconds > _WINDOW_SECONDS / 2 else max(1, min(worker.window + 1, fitting, _WINDOW_MAX))

    def unsuited(self, worker: Worker[T], task: T) -> None:
        """Queues a task again, for any machine but that of this worker."""
        del worker.tasks[task]
        task.avoided |= {worker.machine or ""}
        self.submit(task)

    def released(self, worker: Worker[T], tasks: Collection[T]) -> None:
        """Puts tasks that a worker has given back at the front of the queue."""
        worker.window = 1
        for task in reversed(list(tasks)):
            del worker.tasks[task]
            self.submit(task)
            self._lanes[task.avoided].move_to_end(task, last=False)

    def ended(self, worker: Worker[T]) -> None:
        """Forgets a worker, and queues its tasks again."""
        self.released(worker, worker.tasks)
        self.workers.remove(worker)
        if worker.machine is not None:
            self._exhausted.clear()

    def unfit(self, worker: Worker[T]) -> None:
        """Forgets a worker that failed to start, and starts no further one on its machine."""
        self._unfit |= {worker.machine or ""}
        self.ended(worker)

    def refused(self, worker: Worker[T]) -> list[T]:
        """Forgets a worker that no machine will take. Removes and returns the tasks that are hopeless now."""
        self.workers.remove(worker)
        hopeless: list[T] = []
        for lane in [lane for lane in self._lanes if worker.avoided <= lane | self._unfit]:
            if any(other.machine is not None and other.serves(lane) for other in self.workers):
                self._exhausted.add(lane)
            else:
                hopeless += self._lanes.pop(lane)
        return hopeless

    def plan(self) -> list[Action[T]]:
        """Assigns what can be assigned, and returns what the pool has to do."""
        actions = [self._stop(it) for it in self._idle()[:1] if self._is_replacing and it is not self.workers[-1]]
        sent: dict[Worker[T], list[T]] = {}
        # Tasks with fewer machines to choose from go first.
        lanes = sorted(self._lanes, key=len, reverse=True)
        if not self._is_replacing:
            for lane in lanes:
                self._assign_to_idle(lane, sent)
            for lane in lanes:
                self._pipeline(lane, sent)
        for lane in lanes:
            if not self._lanes[lane]:
                del self._lanes[lane]
                self._exhausted.discard(lane)
        actions += [Action("send", worker, tasks) for worker, tasks in sent.items()]
        actions += self._resize([lane for lane in lanes if lane in self._lanes])
        if not self.workers:
            # The user may repair a machine before the next call.
            self._unfit = frozenset()
        return actions

    @property
    def _is_replacing(self) -> bool:
        """Whether a replacement has a machine. Nothing is assigned until another worker is idle and makes room."""
        return len(self.workers) > self._max_workers and self.workers[-1].machine is not None

    def _idle(self) -> list[Worker[T]]:
        return [it for it in self.workers if it.is_ready and not it.tasks]

    def _assign_to_idle(self, lane: frozenset[str], sent: dict[Worker[T], list[T]]) -> None:
        tasks = self._lanes[lane]
        while tasks:
            task = next(iter(tasks))
            idle = [it for it in self._idle() if it.serves(lane) and not self._is_reserved_elsewhere(task, it)]
            if not idle:
                return
            self._assign(tasks, max(idle, key=lambda it: (task.kind in it.kinds, it.last_used)), sent)

    def _is_reserved_elsewhere(self, task: T, worker: Worker[T]) -> bool:
        return any(self.reserved.get(buffer, worker.machine) != worker.machine for buffer in task.buffers)

    def _pipeline(self, lane: frozenset[str], sent: dict[Worker[T], list[T]]) -> None:
        """Deals tasks out in turn, so that a small burst is spread evenly."""
        tasks = self._lanes[lane]
        workers = [it for it in self.workers if it.is_ready and it.serves(lane)]
        while workers := [it for it in workers if len(it.tasks) < it.window]:
            for worker in workers:
                if not tasks or next(iter(tasks)).size > _PIPELINED_BYTES_MAX:
                    return
                self._assign(tasks, worker, sent)

    def _assign(self, tasks: OrderedDict[T, None], worker: Worker[T], sent: dict[Worker[T], list[T]]) -> None:
        task, _ = tasks.popitem(last=False)
        if task.claim():
            worker.tasks[task] = None
            self.reserved.update((buffer, worker.machine) for buffer in task.buffers if buffer not in self._spread)
            sent.setdefault(worker, []).append(task)

    def _resize(self, lanes: list[frozenset[str]]) -> Iterable[Action[T]]:
        """Keeps one worker on its way for each queued task, within the limits."""
        needed = {worker for lane in lanes for worker in self._coming(lane)[: len(self._lanes[lane])]}
        for worker in [it for it in self.workers if it.machine is None and it not in needed]:
            yield self._stop(worker)
        for lane in lanes:
            # A worker that is idle in spite of the queue waits for a reservation to end, as a new one would.
            if lane in self._exhausted or (self.reserved and any(it.serves(lane) for it in self._idle())):
                continue
            coming = self._coming(lane)
            waiting = sum(worker.machine is None for worker in coming)
            room = self._max_workers - len(self.workers)
            if room == 0 and self._idle() and not any(it.serves(lane) for it in self.workers):
                room = 1  # A replacement. The warm worker stays until it is certain that another machine exists.
            shortage = len(self._lanes[lane]) - len(coming) - self._throughput(lane)
            for _ in range(min(shortage, WAITING_MAX - waiting, room)):
                self.workers.append(Worker(lane | self._unfit))
                yield Action("start", self.workers[-1])

    def _throughput(self, lane: frozenset[str]) -> int:
        """Returns how many tasks the pipelines finish before a new worker could be ready.

        If a task is longer than expected, its worker releases the others, and no longer counts here.
        """
        pipelines = [it for it in self.workers if len(it.tasks) > 1 and it.serves(lane)]
        return sum(int(_START_SECONDS / (it.mean_seconds + _OVERHEAD_SECONDS)) for it in pipelines)

    def _coming(self, lane: frozenset[str]) -> list[Worker[T]]:
        """Returns the workers that will serve a lane once they are ready, those with a machine first."""
        coming = [it for it in self.workers if not it.is_ready and it.serves(lane)]
        return sorted(coming, key=lambda it: it.machine is None)

    def _stop(self, worker: Worker[T]) -> Action[T]:
        self.workers.remove(worker)
        return Action("stop", worker)
