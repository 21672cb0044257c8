"""Makes the pool known to the tests, and to the programs that they start. `check` puts this folder on PYTHONPATH."""

import concurrent.futures
import os
import sys
from typing import Any

import grapevine

#: The lending peer is on this machine and has no sandbox, so its workers can use this virtual environment.
PYTHON = [sys.executable]


class GrapevineExecutor(grapevine.Executor):
    """Takes the arguments with which CPython's tests create a process pool."""

    def __init__(self, max_workers: int | None = None, mp_context: object = None, **options: Any) -> None:
        super().__init__(max_workers, python=PYTHON, **options)

    @property
    def _broken(self) -> bool:
        """Their tests poll this private attribute of the standard executors."""
        return bool(self._pool and self._pool._broken)


# The programs of CPython's tests import the executor from there by its name.
vars(concurrent.futures)["GrapevineExecutor"] = GrapevineExecutor

if os.environ.get("SUITE") == "joblib":
    import joblib

    import grapevine.joblib

    class GrapevineBackend(grapevine.joblib.GrapevineBackend):
        """Leaves slots for the other suite, which runs at the same time."""

        def __init__(self, **options: Any) -> None:
            super().__init__(python=PYTHON, max_workers=4, **options)

    joblib.register_parallel_backend("grapevine", GrapevineBackend)
