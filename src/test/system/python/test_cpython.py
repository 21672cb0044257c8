"""CPython's tests of process pools, with our executor in the place of `ProcessPoolExecutor`."""

import functools
import multiprocessing
import os
import sys
import unittest
from typing import Any

import pytest
from sitecustomize import GrapevineExecutor

if sys.version_info[:2] != (3, 11):
    pytest.skip("Other versions of Python have other tests than the page lists.", allow_module_level=True)
theirs = pytest.importorskip("test.test_concurrent_futures", reason="needs Debian's libpython3.11-testsuite")

# Without a variable, their helper starts Python in isolated mode, which would ignore sitecustomize.py.
theirs.assert_python_ok = functools.partial(theirs.assert_python_ok, PYTHONPATH=os.environ["PYTHONPATH"])

#: The workers that must be up before a test begins. These tests expect a call to start at once.
WARM_WORKERS = {
    "test_cancel_futures": 1,
    "test_first_completed": 1,
    "test_first_exception": 2,
    "test_first_exception_some_already_complete": 1,
    "test_map_timeout": 1,
    "test_timeout": 1,
}

#: Imports the functions that the tests call. As a function of this module, it would make each worker import pytest.
WARM_UP = f"__import__('{theirs.__name__}') and __import__('time').sleep(0.2) or __import__('os').getpid()"


class OurPool(theirs.ExecutorMixin, unittest.TestCase):  # type: ignore[misc, name-defined]
    executor_type = GrapevineExecutor

    def get_context(self) -> Any:
        return multiprocessing.get_context("spawn")

    def setUp(self) -> None:
        super().setUp()
        needed = WARM_WORKERS.get(self._testMethodName, 0)
        workers: set[int] = set()
        while len(workers) < needed:
            workers = set(self.executor.map(eval, [WARM_UP] * needed))


for name, tests in {
    "Initializer": theirs.InitializerMixin,
    "FailingInitializer": theirs.FailingInitializerMixin,
    "Shutdown": theirs.ProcessPoolShutdownTest,
    "Wait": theirs.WaitTests,
    "AsCompleted": theirs.AsCompletedTests,
    "Executor": theirs.ProcessPoolExecutorTest,
    "Deadlock": theirs.ExecutorDeadlockTest,
}.items():
    globals()[name] = type(name, (tests, OurPool), {})
