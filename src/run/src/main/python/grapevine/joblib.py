"""Importing this module adds the backend "grapevine" to joblib. Its options are those of `Executor`.

>>> import grapevine.joblib
>>> with joblib.parallel_config("grapevine", memory="4G"):
...     GridSearchCV(model, grid, n_jobs=-1).fit(x, y)
>>> joblib.Parallel(backend="grapevine", gpu=1)(joblib.delayed(train)(rate) for rate in rates)

It needs joblib 1.3 or later, and 1.5 for options that are given to `Parallel` itself.
"""

from __future__ import annotations

import hashlib
import inspect
import os
import sysconfig
import threading
import time
import warnings
from collections import OrderedDict
from collections.abc import Callable
from concurrent.futures import BrokenExecutor, Future
from typing import Any

import cloudpickle
from joblib.parallel import (
    AutoBatchingMixin,
    FallbackToBackend,
    ParallelBackendBase,
    SequentialBackend,
    ThreadingBackend,
    get_active_backend,
    register_parallel_backend,
)

from ._environment import IN_CALL_VARIABLE
from ._executor import Executor
from ._peer import Peer

__all__ = ["GrapevineBackend"]

#: What `Parallel` passes to every backend. These options concern local processes and their shared memory.
_JOBLIB_OPTIONS = frozenset({"context", "max_nbytes", "mmap_mode", "prefer", "require", "temp_folder", "verbose"})
_KEPT_EXECUTORS_MAX = 4
#: For how long the number of lent processors is cached. scikit-learn asks for it several times in one fit.
_PROCESSORS_SECONDS = 5


class GrapevineBackend(AutoBatchingMixin, ParallelBackendBase):  # type: ignore[misc]
    """Runs the tasks of joblib on an `Executor`, which later calls with the same options use again.

    `n_jobs` limits the tasks at once: -1 means as many as the machines have room for, and 1 runs them in this process.
    If it is unset, the tasks of `Parallel(backend="grapevine")` use all machines. Under `parallel_config` they stay in
    this process, because libraries leave it unset where the work is not worth sending.

    joblib joins short tasks into batches of 0.2 to 2 seconds. A `Parallel` inside a task uses threads on that worker.

    Args:
        nesting_level: Set by joblib.
        inner_max_num_threads: The size of the thread pools of OpenMP and BLAS in each worker.
        options: The arguments of `Executor`. Those of `Parallel` replace those of `parallel_config`.

    Raises:
        TypeError: `Executor` has no such option.
    """

    supports_retrieve_callback = True
    supports_inner_max_num_threads = True

    def __init__(
        self, nesting_level: int | None = None, inner_max_num_threads: int | None = None, **options: Any
    ) -> None:
        super().__init__(nesting_level=nesting_level, inner_max_num_threads=inner_max_num_threads)
        self._config_options = _checked(options)
        self._options = self._config_options
        self._workers: _TaskGroup | None = None
        # Only `Parallel(backend="grapevine")` passes a nesting level; `parallel_config` assigns it afterwards.
        if nesting_level is not None:
            self.default_n_jobs = -1
            outer, _ = get_active_backend()
            if isinstance(outer, GrapevineBackend):
                self._options = self._config_options = {**outer._config_options, **options}
                self.inner_max_num_threads: int | None = inner_max_num_threads or outer.inner_max_num_threads

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        """Estimates the tasks that run at once. Libraries split their data into this many parts."""
        if n_jobs == 0:
            raise ValueError("n_jobs == 0 in Parallel has no meaning")
        if n_jobs is None or n_jobs > 0:
            return n_jobs or 1
        slots: int = _shared.lent_processors() // self._options.get("cpus", 1) + 1 + n_jobs
        # With 1, joblib would run the tasks in this process.
        return max(2, min(slots, self._options.get("max_workers") or slots))

    def configure(self, n_jobs: int = 1, parallel: Any = None, **options: Any) -> int:
        """Finds the executor for the options of this `Parallel`.

        Raises:
            GrapevineError: The peer is not running, or the key lacks the right `run`.
        """
        own = _checked({name: value for name, value in options.items() if name not in _JOBLIB_OPTIONS})
        self._options = {**self._config_options, **own}
        if n_jobs == 1 or self._options.get("local"):
            if own and not self._options.get("local"):
                warnings.warn(f"With n_jobs=1 the tasks run in this process, without {', '.join(own)}.", stacklevel=4)
            if self._options.get("local") and (initializer := self._options.get("initializer")):
                initializer(*self._options.get("initargs", ()))
            raise FallbackToBackend(SequentialBackend(nesting_level=self.nesting_level))
        if IN_CALL_VARIABLE in os.environ:
            raise FallbackToBackend(ThreadingBackend(nesting_level=self.nesting_level))
        effective = self.effective_n_jobs(n_jobs)
        self.parallel = parallel
        self._workers = _TaskGroup(self._executor_options(None if n_jobs == -1 else effective))
        return effective

    def _executor_options(self, limit: int | None) -> dict[str, Any]:
        options = dict(self._options)
        options["max_workers"] = min(filter(None, [limit, options.get("max_workers")]), default=None)
        if self.inner_max_num_threads:
            threads = dict.fromkeys(self.MAX_NUM_THREADS_VARS, str(self.inner_max_num_threads))
            options["env"] = {**threads, **(options.get("env") or {})}
        return options

    def submit(self, func: Callable[[], Any], callback: Callable[[Future[Any]], object] | None = None) -> Future[Any]:
        """Queues a batch of tasks."""
        assert self._workers, "joblib configures a backend before it submits to it"
        future = self._workers.submit(func)
        if callback:
            future.add_done_callback(callback)
        return future

    #: The name before joblib 1.5.
    apply_async = submit

    def retrieve_result_callback(self, future: Future[Any]) -> Any:
        """Returns the results of a finished batch, or raises its error."""
        return future.result()

    def abort_everything(self, ensure_ready: bool = True) -> None:
        """Cancels the remaining tasks after an error, a timeout or Ctrl+C."""
        aborted = self._workers
        if aborted:
            self._workers = _TaskGroup(aborted.options) if ensure_ready else aborted
            aborted.abort()

    def terminate(self) -> None:
        """Ends one use of the backend. The executor stays, and its workers give their slots back when they are idle."""
        self._workers = None
        self._options = self._config_options
        self.reset_batch_stats()


class _TaskGroup:
    """The unfinished batches of one `Parallel`, on an executor that other groups may use at the same time."""

    def __init__(self, options: dict[str, Any]) -> None:
        self.options = options
        self._executor = _shared.executor(options)
        self._unfinished: set[Future[Any]] = set()
        self._is_aborted = False

    def submit(self, batch: Callable[[], Any]) -> Future[Any]:
        """Reports every error through the future: joblib also submits from callbacks, where an error would be lost."""
        try:
            future = self._executor.submit(_run_batch, batch)
        except Exception as error:
            future = Future()
            future.set_exception(error)
        self._unfinished.add(future)
        future.add_done_callback(self._finish)
        if self._is_aborted:
            self._executor.abort(future)
        return future

    def _finish(self, future: Future[Any]) -> None:
        self._unfinished.discard(future)
        if not future.cancelled() and isinstance(future.exception(), BrokenExecutor):
            _shared.forget(self._executor)

    def abort(self) -> None:
        self._is_aborted = True
        for future in self._unfinished.copy():
            self._executor.abort(future)


class _Shared:
    """What all backends of one process share. Safe for several threads."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._executors: OrderedDict[bytes, Executor] = OrderedDict()
        self._processors = 0
        self._processors_expire = 0.0

    def executor(self, options: dict[str, Any]) -> Executor:
        """Returns the kept executor for these options, with the project as it is now, or else a new one."""
        key = _identity(options)
        with self._lock:
            if kept := self._executors.get(key):
                kept._restart_if(kept._project.newer_file)
            else:
                self._executors[key] = Executor(**options)
            self._executors.move_to_end(key)
            if len(self._executors) > _KEPT_EXECUTORS_MAX:
                # A `Parallel` may still use it, so it is left to shut down when its last reference is gone.
                self._executors.popitem(last=False)
            return self._executors[key]

    def forget(self, executor: Executor) -> None:
        with self._lock:
            self._executors = OrderedDict(item for item in self._executors.items() if item[1] is not executor)

    def lent_processors(self) -> int:
        """The processors of the machines that run commands. Some of them may be busy, or lent to others only."""
        if time.monotonic() >= self._processors_expire:
            machines = Peer().json("GET", "workers", patience=0)["items"]
            counts = [it["attributes"].get("cpus", "") for it in machines if "run" in it["workTypes"]]
            self._processors = sum(int(count) if count.isdecimal() else 1 for count in counts)
            self._processors_expire = time.monotonic() + _PROCESSORS_SECONDS
        return self._processors


def _identity(options: dict[str, Any]) -> bytes:
    """A digest of all that a worker gets only when it starts.

    The options are pickled so that an edited initializer counts as another one. The date of site-packages changes when
    a library is installed, as happens between two cells of a notebook.
    """
    libraries = sysconfig.get_path("purelib")
    installed = os.stat(libraries).st_mtime_ns if os.path.isdir(libraries) else None
    return hashlib.sha256(cloudpickle.dumps((sorted(options.items()), os.getcwd(), installed))).digest()


def _checked(options: dict[str, Any]) -> dict[str, Any]:
    known = inspect.signature(Executor).parameters
    for name in options:
        if name not in known:
            raise TypeError(f"The backend grapevine has no option {name}. Its options are {', '.join(known)}.")
    return options


def _run_batch(batch: Callable[[], Any]) -> Any:
    """Runs in a worker. Unpickling this function imports this module, so nested calls find the backend there."""
    return batch()


def _reset_after_fork() -> None:
    """The threads of the parent's executors do not exist in a child."""
    global _shared
    _shared = _Shared()


_shared = _Shared()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_reset_after_fork)
register_parallel_backend("grapevine", GrapevineBackend)
