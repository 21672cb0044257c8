"""The joblib backend, with threads in the place of workers. src/test/system/python runs it against real peers."""

from __future__ import annotations

import importlib.util
import inspect
import multiprocessing
import os
import threading
import unittest
from collections.abc import Callable
from concurrent.futures import BrokenExecutor, Future, ThreadPoolExecutor
from typing import Any
from unittest import mock

from grapevine import Executor
from grapevine._environment import IN_CALL_VARIABLE

if not importlib.util.find_spec("joblib"):
    raise unittest.SkipTest("needs joblib")

from joblib import Parallel, delayed, effective_n_jobs, parallel_config

import grapevine.joblib

PATIENCE = 60
MACHINES = [
    {"workTypes": ["run"], "attributes": {"cpus": "8"}},
    {"workTypes": ["run"], "attributes": {"cpus": "4"}},
    {"workTypes": ["echo"], "attributes": {"cpus": "64"}},
]


class FakeExecutor:
    """Runs the batches in a thread, and records what the backend asks for."""

    def __init__(self, options: dict[str, Any]) -> None:
        self.options = options
        self.threads = ThreadPoolExecutor(1, "worker")
        self.futures: list[Future[Any]] = []
        self.aborted: list[Future[Any]] = []
        self.error: Exception | None = None
        self._project = mock.Mock(**{"newer_file.return_value": None})
        self.restarts = 0

    def _restart_if(self, find_reason: Callable[[], str | None]) -> None:
        self.restarts += bool(find_reason())

    def submit(self, _: object, batch: Callable[[], Any]) -> Future[Any]:
        if self.error:
            raise self.error
        self.futures.append(self.threads.submit(batch))
        return self.futures[-1]

    def abort(self, future: Future[Any]) -> None:
        self.aborted.append(future)
        future.cancel()


def thread_names(parallel: Any) -> set[str]:
    return set(parallel(delayed(lambda: threading.current_thread().name)() for _ in range(3)))


class BackendTest(unittest.TestCase):
    def setUp(self) -> None:
        self.executors: list[FakeExecutor] = []

        def create(**options: Any) -> FakeExecutor:
            self.executors.append(FakeExecutor(options))
            self.addCleanup(self.executors[-1].threads.shutdown)
            return self.executors[-1]

        vars(create)["__signature__"] = inspect.signature(Executor)
        peer = mock.Mock(**{"return_value.json.return_value": {"items": MACHINES}})
        patch = mock.patch.multiple(grapevine.joblib, Executor=create, Peer=peer, _shared=grapevine.joblib._Shared())
        patch.start()
        self.addCleanup(patch.stop)

    def test_options_of_parallel_reach_the_executor(self) -> None:
        self.assertEqual(thread_names(Parallel(backend="grapevine", gpu=1, env={"A": "b"})), {"worker_0"})
        self.assertEqual(self.executors[0].options, {"gpu": 1, "env": {"A": "b"}, "max_workers": None})

    def test_options_of_parallel_replace_those_of_the_config_for_one_call(self) -> None:
        with parallel_config("grapevine", gpu=1, memory="1G"):
            thread_names(Parallel(3, gpu=2))
            thread_names(Parallel(3))
            thread_names(Parallel(3, backend="grapevine", gpu=3))
        expected = [{"gpu": gpu, "memory": "1G", "max_workers": 3} for gpu in (2, 1, 3)]
        self.assertEqual([it.options for it in self.executors], expected)

    def test_unknown_option_is_refused(self) -> None:
        self.assertRaisesRegex(TypeError, "no option gpus.*gpu", parallel_config, "grapevine", gpus=1)
        self.assertRaisesRegex(TypeError, "no option gpus", thread_names, Parallel(backend="grapevine", gpus=1))

    def test_limit_of_inner_threads_becomes_variables(self) -> None:
        with parallel_config("grapevine", inner_max_num_threads=2, env={"MKL_NUM_THREADS": "5"}):
            thread_names(Parallel(2))
        variables = self.executors[0].options["env"]
        self.assertEqual((variables["OMP_NUM_THREADS"], variables["MKL_NUM_THREADS"]), ("2", "5"))

    def test_code_that_left_n_jobs_unset_stays_here(self) -> None:
        with parallel_config("grapevine", gpu=1):
            self.assertEqual(thread_names(Parallel()), {threading.current_thread().name})
            self.assertEqual(effective_n_jobs(None), 1)
        self.assertEqual(self.executors, [])

    def test_one_job_stays_here_and_warns_of_its_options(self) -> None:
        with self.assertWarnsRegex(UserWarning, "without gpu"):
            self.assertEqual(thread_names(Parallel(1, backend="grapevine", gpu=1)), {threading.current_thread().name})

    def test_local_option_runs_the_initializer_and_the_tasks_here(self) -> None:
        seen: list[int] = []
        parallel = Parallel(backend="grapevine", local=True, initializer=seen.append, initargs=[1])
        self.assertEqual((thread_names(parallel), seen), ({threading.current_thread().name}, [1]))

    def test_negative_n_jobs_counts_from_the_lent_processors(self) -> None:
        for options, expected in [({}, [12, 11]), ({"cpus": 4}, [3, 2]), ({"cpus": 12}, [2, 2])]:
            with parallel_config("grapevine", **options):
                self.assertEqual([effective_n_jobs(-1), effective_n_jobs(-2)], expected)

    def test_executor_serves_later_calls_with_equal_options(self) -> None:
        for value in "aaba":
            thread_names(Parallel(backend="grapevine", env={"A": value}))
        self.assertEqual([it.options["env"]["A"] for it in self.executors], ["a", "b"])

    def test_changed_file_restarts_the_executor(self) -> None:
        thread_names(Parallel(backend="grapevine"))
        self.executors[0]._project.newer_file.return_value = "data.csv has changed"
        thread_names(Parallel(backend="grapevine"))
        self.assertEqual([it.restarts for it in self.executors], [1])

    def test_edited_initializer_gets_a_new_executor(self) -> None:
        for initializer in (lambda: 1, lambda: 2):
            thread_names(Parallel(backend="grapevine", initializer=initializer))
        self.assertEqual(len(self.executors), 2)

    def test_broken_executor_fails_one_call_and_is_replaced(self) -> None:
        thread_names(Parallel(backend="grapevine"))
        self.executors[0].error = BrokenExecutor()
        self.assertRaises(BrokenExecutor, thread_names, Parallel(backend="grapevine"))
        self.assertEqual(thread_names(Parallel(backend="grapevine")), {"worker_0"})

    def test_error_of_a_submit_in_a_callback_reaches_the_caller(self) -> None:
        def break_executor() -> None:
            self.executors[0].error = ValueError("cannot travel")

        parallel = Parallel(2, backend="grapevine", pre_dispatch=1, batch_size=1, timeout=PATIENCE)
        self.assertRaisesRegex(ValueError, "cannot travel", parallel, [delayed(break_executor)()] * 9)

    def test_timeout_aborts_the_tasks_of_its_own_call_and_keeps_the_executor(self) -> None:
        release = threading.Event()
        other = Parallel(2, backend="grapevine", return_as="generator")([delayed(release.wait)(PATIENCE)])
        with self.assertRaises(multiprocessing.TimeoutError):
            Parallel(2, backend="grapevine", timeout=0)([delayed(abs)(1)] * 3)
        release.set()
        self.assertEqual(list(other), [True])
        (executor,) = self.executors
        self.assertEqual(set(executor.aborted), set(executor.futures[1:]))
        self.assertEqual(thread_names(Parallel(2, backend="grapevine")), {"worker_0"})

    def test_backend_inside_a_worker_uses_threads(self) -> None:
        with mock.patch.dict(os.environ, {IN_CALL_VARIABLE: "1"}):
            names = thread_names(Parallel(2, backend="grapevine"))
        self.assertNotIn(threading.current_thread().name, names)
        self.assertEqual(self.executors, [])

    def test_tiny_tasks_are_joined_into_batches(self) -> None:
        with Parallel(2, backend="grapevine") as parallel:
            parallel._backend.batch_completed(1, 0.001)
            self.assertEqual(parallel(delayed(abs)(-n) for n in range(8)), list(range(8)))
        self.assertLess(len(self.executors[0].futures), 8)
