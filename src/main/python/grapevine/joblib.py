"""Importing this module adds the backend "grapevine" to joblib. Its options are those of `Executor`.

>>> import grapevine.joblib
>>> with joblib.parallel_config("grapevine", memory="4G"):
...     search.fit(x, y)
"""

from joblib import ParallelBackendBase, register_parallel_backend

from ._executor import Executor


class Backend(ParallelBackendBase):
    """Gives each task of joblib to an `Executor`, which joins short ones by itself."""

    default_n_jobs = -1
    supports_retrieve_callback = True

    def __init__(self, nesting_level=None, inner_max_num_threads=None, **options):
        super().__init__(nesting_level=nesting_level)
        self._options = options
        self._executor = None

    def effective_n_jobs(self, n_jobs):
        """joblib queues two tasks for each of these, and the executor can only join tasks that are queued."""
        return n_jobs if n_jobs and n_jobs > 0 else 256

    def configure(self, n_jobs=1, parallel=None, **_):
        self.parallel = parallel
        self._max_workers = n_jobs if n_jobs and n_jobs > 0 else None
        return self.effective_n_jobs(n_jobs)

    def submit(self, func, callback=None):
        if self._executor is None:
            self._executor = Executor(**{"max_workers": self._max_workers, **self._options})
        future = self._executor.submit(func)
        if callback:
            future.add_done_callback(callback)
        return future

    #: The name before joblib 1.5.
    apply_async = submit

    def retrieve_result_callback(self, future):
        return future.result()

    def terminate(self):
        executor, self._executor = self._executor, None
        if executor:
            executor.terminate_workers()

    def abort_everything(self, ensure_ready=True):
        self.terminate()


register_parallel_backend("grapevine", Backend)
