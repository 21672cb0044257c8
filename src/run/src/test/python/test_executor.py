"""The executor against real peers. RunCommandIT starts them, and names one in GRAPEVINE_ACCESS_KEYFILE.

The machine `box` lends, perhaps only one slot.
"""

from __future__ import annotations

import atexit
import collections
import concurrent.futures
import contextlib
import gc
import importlib.util
import io
import itertools
import logging
import os
import pickle
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import warnings
from collections.abc import Callable
from concurrent.futures import BrokenExecutor, CancelledError
from pathlib import Path
from typing import Any
from unittest import mock

from grapevine import Executor, GrapevineError
from grapevine._peer import Peer

PATIENCE = 120

#: The sandbox of the peer may not read a virtual environment.
PYTHON = os.path.realpath(sys.executable)


def setUpModule() -> None:
    folder = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(folder.cleanup)
    unittest.addModuleCleanup(os.chdir, os.getcwd())
    os.chdir(folder.name)
    sys.path.append(folder.name)
    Path("shapes").mkdir()
    Path("shapes/__init__.py").write_text("import grapevine\ndef area(side): return side * side")
    for name in ("data.txt", "private.py"):
        Path(name).write_text("# content")
    Path(".grapevineignore").write_text("[p]riv*.py")


def executor(**options: Any) -> Executor:
    return Executor(1, **{"python": [PYTHON], **options})


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def divide(number: float) -> float:
    return 1 / number


class WarmWorkerTest(unittest.TestCase):
    """These tests share one worker."""

    pool: Executor

    @classmethod
    def setUpClass(cls) -> None:
        cls.pool = executor(on="box", initializer=os.putenv, initargs=("GREETING", "hello"))
        cls.addClassCleanup(cls.pool.terminate_workers)

    def test_large_buffer_is_as_it_was_at_submit_and_private_to_its_call(self) -> None:
        def change(view: Any, index: int) -> pickle.PickleBuffer:
            view[index] = 255
            return pickle.PickleBuffer(view)

        data = bytearray(range(250)) * 40_000
        expected = [data[:index] + b"\xff" + data[index + 1 :] for index in range(3)]
        futures: list[Any] = [self.pool.submit(change, pickle.PickleBuffer(data), index) for index in range(3)]
        data[9] = 0

        self.assertTrue([future.result(PATIENCE) for future in futures] == expected)

    def test_many_calls_share_a_process_and_keep_their_order(self) -> None:
        results = list(self.pool.map(lambda n: (n * n, os.getpid()), range(1000), timeout=PATIENCE))
        self.assertEqual([square for square, _ in results], [n * n for n in range(1000)])
        # The worker may yield to another job, so the number is not exact.
        self.assertLess(len({process for _, process in results}), 10)

    def test_initializer_has_run_before_the_call(self) -> None:
        self.assertEqual(self.pool.submit(subprocess.getoutput, "echo $GREETING").result(PATIENCE), "hello")

    def test_executor_inside_a_call_is_refused(self) -> None:
        future = self.pool.submit(lambda: Executor())
        self.assertRaisesRegex(GrapevineError, "inside a call is not supported", future.result, PATIENCE)

    def test_arguments_are_pickled_at_submit(self) -> None:
        items = [1]
        future = self.pool.submit(len, items)
        items.append(2)
        self.assertEqual(future.result(PATIENCE), 1)

    def test_each_failure_stays_with_its_call(self) -> None:
        def act(what: Any) -> object:
            return os._exit(9) if what == "exit" else __import__(what).__name__ if what else divide(0)

        calls = ["os", "", "no_such_module", threading.Lock(), "re", "exit", "io"]
        first, raised, missing, unpicklable, before, crashed, after = [self.pool.submit(act, it) for it in calls]
        self.assertEqual([it.result(PATIENCE) for it in (first, before, after)], ["os", "re", "io"])
        with self.assertRaises(ZeroDivisionError) as caught:
            raised.result(PATIENCE)
        self.assertRegex(str(caught.exception.__cause__), r"(?s)^on box.*in divide\s+return 1 / number")
        with self.assertRaises(ModuleNotFoundError) as lacking:
            missing.result(PATIENCE)
        last = lacking.exception.__notes__[-1] if sys.version_info >= (3, 11) else str(lacking.exception.__cause__)
        self.assertIn("box lacks this module", last)
        self.assertRaises(TypeError, unpicklable.result, PATIENCE)
        self.assertRaisesRegex(GrapevineError, "exit code 9 on box", crashed.result, PATIENCE)

    def test_exception_keeps_its_type_although_pickle_cannot_restore_it(self) -> None:
        class RefusedError(Exception):
            def __init__(self, status: int, reason: str) -> None:
                super().__init__(f"{status} {reason}")
                self.status = status

        class AbsentError(OSError):
            def __init__(self, status: int, file: str) -> None:
                super().__init__(status, "absent", file)

        class ReadOnlyError(Exception):
            def __setattr__(self, name: str, value: object) -> None:
                raise AttributeError(name)

        class EmptyError(Exception):
            def __len__(self) -> int:
                return 0

        def fail(kind: type[Exception], has_lock: bool) -> None:
            error = kind(404, "gone")
            vars(error).update({"lock": threading.Lock()} if has_lock else {})
            raise error

        for has_lock in (False, True):
            error: Any = self.pool.submit(fail, RefusedError, has_lock).exception(PATIENCE)
            attributes = {"status": 404, "lock": None} if has_lock else {"status": 404}
            self.assertEqual((type(error), str(error), vars(error)), (RefusedError, "404 gone", attributes))
        error = self.pool.submit(fail, AbsentError, True).exception(PATIENCE)
        self.assertEqual((type(error), error.errno, error.filename), (AbsentError, 404, "gone"))
        self.assertIsInstance(self.pool.submit(fail, ReadOnlyError, False).exception(PATIENCE), ReadOnlyError)
        self.assertRaises(EmptyError, self.pool.submit(fail, EmptyError, False).result, PATIENCE)

    def test_prints_log_records_and_warnings_arrive_before_the_result(self) -> None:
        def talk() -> None:
            print("größe")
            print("trouble", file=sys.stderr)
            logging.getLogger("model").info("epoch %d", 3)
            logging.getLogger("model").debug("too fine")
            warnings.warn("careful", FutureWarning, stacklevel=1)

        with contextlib.redirect_stdout(io.StringIO()) as out, contextlib.redirect_stderr(io.StringIO()) as errors:
            with self.assertLogs("model", "INFO") as logs, warnings.catch_warnings(record=True) as warned:
                warnings.simplefilter("always")
                self.pool.submit(talk).result(PATIENCE)
        self.assertEqual((out.getvalue(), logs.output), ("größe\n", ["INFO:model:epoch 3"]))
        self.assertIn("trouble\n", errors.getvalue())
        self.assertIn((FutureWarning, "careful"), [(it.category, str(it.message)) for it in warned])

    def test_warning_that_the_caller_treats_as_an_error_fails_the_call(self) -> None:
        with warnings.catch_warnings():
            warnings.simplefilter("error", FutureWarning)
            future = self.pool.submit(lambda: warnings.warn("careful", FutureWarning, stacklevel=1))
            self.assertRaises(FutureWarning, future.result, PATIENCE)

    def test_call_runs_exactly_if_its_cancellation_fails(self) -> None:
        list(self.pool.map(abs, range(200), timeout=PATIENCE))
        with contextlib.redirect_stdout(io.StringIO()) as out:
            futures = [self.pool.submit(print, number) for number in range(300)]
            expected = [str(number) for number, it in enumerate(futures) if number % 2 or not it.cancel()]
            self.assertFalse(concurrent.futures.wait(futures, PATIENCE).not_done)
            self.pool.submit(abs, 1).result(PATIENCE)
        self.assertCountEqual(out.getvalue().split(), expected)

    def test_abort_interrupts_a_running_call_and_keeps_its_process(self) -> None:
        def linger() -> None:
            try:
                print(os.getpid())
                time.sleep(3600)
            finally:
                print("unwound")

        with contextlib.redirect_stdout(io.StringIO()) as out:
            future = self.pool.submit(linger)
            wait_until(lambda: out.getvalue().endswith("\n"))
            self.pool.abort(future)
            self.assertRaises(CancelledError, future.result, PATIENCE)
        self.assertEqual(out.getvalue().split(), [str(self.pool.submit(os.getpid).result(PATIENCE)), "unwound"])

    def test_map_with_chunks_and_a_buffer_reads_only_what_it_needs(self) -> None:
        numbers = itertools.count()
        results = self.pool.map(pow, numbers, itertools.repeat(2), chunksize=3, buffersize=2, timeout=PATIENCE)
        self.assertEqual((list(itertools.islice(results, 4)), next(numbers)), ([0, 1, 4, 9], 12))


class ExecutorTest(unittest.TestCase):
    def test_call_has_the_project_and_the_variables(self) -> None:
        def look(large: bytes) -> Any:
            shapes = importlib.import_module("shapes")
            return shapes.area(3), os.environ["MODE"], os.listdir(), large

        large = os.urandom(5 << 20)
        with executor(env={"MODE": "fast"}, memory="1G") as pool:
            area, mode, names, returned = pool.submit(look, large).result(PATIENCE)
        self.assertEqual((area, mode, "data.txt" in names, "private.py" in names), (9, "fast", True, False))
        self.assertTrue(returned == large)

    def test_project_reports_a_changed_data_file_and_keeps_its_secrets(self) -> None:
        with tempfile.TemporaryDirectory() as outside:
            folder = Path(outside, "input")
            (folder / ".aws").mkdir(parents=True)
            for name in ("a.csv", ".env", ".aws/config"):
                (folder / name).write_text("old")
            self.assertRaisesRegex(GrapevineError, "folder of secrets", executor, files=[folder / ".aws"])
            with executor(files=[folder]) as pool:
                self.assertEqual(pool.submit(os.listdir, "input").result(PATIENCE), ["a.csv"])
                (folder / "a.csv").write_text("newer")
                with warnings.catch_warnings(record=True) as shown:
                    warnings.simplefilter("always")
                    wait_until(lambda: pool.submit(int) and any("a.csv" in str(it.message) for it in shown))
                self.assertEqual(pool.submit(Path("input/a.csv").read_text).result(PATIENCE), "old")
                pool.restart()
                self.assertEqual(pool.submit(Path("input/a.csv").read_text).result(PATIENCE), "newer")

    def test_home_directory_stays_here_and_a_named_file_goes(self) -> None:
        with mock.patch.dict(os.environ, HOME=os.getcwd()), executor(files=["data.txt"]) as pool:
            self.assertCountEqual(pool.submit(os.listdir).result(PATIENCE), [".grapevine", "data.txt"])

    def test_worker_gets_the_code_again_after_a_crash(self) -> None:
        with executor() as pool:
            self.assertIsInstance(pool.submit(lambda: os._exit(int(divide(1)))).exception(PATIENCE), GrapevineError)
            self.assertEqual(pool.submit(divide, 2).result(PATIENCE), 0.5)

    def test_exception_in_the_block_ends_a_call_that_prints_live(self) -> None:
        def hold() -> None:
            print("begun")
            time.sleep(3600)

        with contextlib.redirect_stdout(io.StringIO()) as out, self.assertRaises(concurrent.futures.TimeoutError):
            with executor() as pool:
                list(pool.map(abs, range(200), timeout=PATIENCE))
                running = pool.submit(hold)
                behind = pool.submit(print, "never")
                wait_until(lambda: out.getvalue() == "begun\n")
                self.assertFalse(running.cancel())
                wait_until(behind.cancel)
                running.result(timeout=0)
        self.assertRaises(CancelledError, running.result, 0)
        self.assertRaises(RuntimeError, pool.submit, print)
        wait_until(lambda: not Peer().json("GET", "jobs?label=from%3Dpython&status=RUNNING")["items"])

    def test_callback_can_end_the_executor(self) -> None:
        returned = threading.Event()

        def stop(_: object) -> None:
            pool.terminate_workers()
            pool.shutdown()
            returned.set()

        with executor() as pool:
            first, second = pool.submit(abs, 1), pool.submit(time.sleep, 3600)
            first.add_done_callback(stop)
            self.assertTrue(returned.wait(PATIENCE))
        self.assertRaises(CancelledError, second.result, 0)

    def test_collected_executor_finishes_its_calls_and_ends_its_threads(self) -> None:
        before = set(threading.enumerate())
        future = executor().submit(abs, -1)
        gc.collect()
        self.assertEqual(future.result(PATIENCE), 1)
        wait_until(lambda: set(threading.enumerate()) <= before)

    def test_forked_child_has_its_own_workers_and_the_exit_waits_for_calls(self) -> None:
        script = f"""if True:
            import os, sys, grapevine
            pool = grapevine.Executor(1, python=[{PYTHON!r}])
            if os.fork():
                os.wait()
                pool.submit(print, "parent")
            else:
                pool.submit(print, "child")
        """
        ended = subprocess.run([sys.executable, "-B", "-c", script], capture_output=True, text=True, timeout=PATIENCE)
        self.assertEqual((ended.stdout, ended.returncode), ("child\nparent\n", 0), ended.stderr)

    def test_failing_initializer_breaks_the_executor(self) -> None:
        with self.assertLogs("concurrent.futures"), executor(initializer=divide, initargs=[0]) as pool:
            with self.assertRaises(BrokenExecutor) as caught:
                pool.submit(abs, 1).result(PATIENCE)
            self.assertIsInstance(caught.exception.__cause__, ZeroDivisionError)
            self.assertRaises(BrokenExecutor, pool.submit, abs, 1)

    def test_unknown_machine_is_refused_with_the_names_that_exist(self) -> None:
        self.assertRaisesRegex(GrapevineError, "name attic.*box", executor, on=["box", "attic"])

    def test_calls_fail_with_the_remedy_if_no_machine_has_the_python(self) -> None:
        with executor(python="python2.1", on="box") as pool:
            futures = [pool.submit(abs, number) for number in range(3)]
            futures[0].cancel()
        self.assertTrue(futures[0].cancelled())
        self.assertRaisesRegex(GrapevineError, "box has no program python2.1.*same version", futures[2].result)

    def test_another_version_of_python_is_named(self) -> None:
        disguise = "import runpy, sys; sys.version_info = (3, 1); del sys.argv[0]; "
        disguise += "runpy.run_path(sys.argv[0], run_name='__main__')"
        with contextlib.redirect_stderr(io.StringIO()), executor(python=[PYTHON, "-c", disguise]) as pool:
            future = pool.submit(abs, 1)
        self.assertRaisesRegex(GrapevineError, "has Python 3.1, and the calls need 3", future.result)

    @unittest.skipUnless(importlib.util.find_spec("joblib"), "needs joblib")
    def test_joblib_runs_its_tasks_elsewhere(self) -> None:
        import joblib

        import grapevine.joblib  # noqa: F401

        python = [os.path.realpath(sys.executable)]
        with joblib.parallel_config("grapevine", n_jobs=2, python=python, files=[Path(joblib.__file__).parent]):
            results = joblib.Parallel()(joblib.delayed(lambda n: (n, os.getpid()))(n) for n in range(100))
            self.assertRaises(ZeroDivisionError, joblib.Parallel(), [joblib.delayed(divide)(0)])
        self.assertEqual([n for n, _ in results], list(range(100)))
        self.assertNotIn(os.getpid(), [process for _, process in results])


class ProjectTest(unittest.TestCase):
    """Each test has a project of its own, with the module `rates`."""

    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        sys.path.append(folder.name)
        self.addCleanup(sys.path.remove, folder.name)
        self.edit(1)
        self.rates = importlib.import_module("rates")
        self.addCleanup(sys.modules.pop, "rates")
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        self.errors = stack.enter_context(contextlib.redirect_stderr(io.StringIO()))
        self.warned = stack.enter_context(warnings.catch_warnings(record=True))
        warnings.simplefilter("always", UserWarning)
        # The pool then looks for changed files at each submit.
        stack.enter_context(mock.patch("grapevine._project._WATCH_SHARE", float("inf")))

    def edit(self, rate: int) -> None:
        Path("rates.py").write_text(f"def rate(): return {rate}")

    def rate(self, pool: Executor) -> object:
        return pool.submit(self.rates.rate).result(PATIENCE)

    def warnings(self) -> list[str]:
        return [str(it.message).partition(". ")[0] for it in self.warned if it.category is UserWarning]

    def test_edited_module_gets_one_warning_and_runs_after_restart(self) -> None:
        with executor() as pool:
            self.edit(22)
            self.assertEqual([self.rate(pool), self.rate(pool)], [1, 1])
            pool.restart()
            self.assertEqual([self.rate(pool), self.rate(pool)], [22, 22])
        expected = ["Changed since the pool took the project: rates.py", "Changed since you imported it: rates.py"]
        self.assertEqual(self.warnings(), expected)
        self.assertRaises(RuntimeError, pool.restart)

    def test_warning_names_a_log_a_hidden_file_a_link_and_a_named_file(self) -> None:
        for name in ("a.log", ".env"):
            Path(name).touch()
        os.symlink("rates.py", "link")
        with executor(files=[".env"]) as pool:
            for name in ("a.log", ".env", ".hidden", ".env.local"):
                Path(name).write_text("new")
            os.remove("link")
            os.symlink("a.log", "link")
            pool.map(abs, [])
        self.assertEqual(self.warnings(), ["Changed since the pool took the project: .env, .hidden, a.log, link"])

    def test_module_that_a_notebook_imports_later_replaces_no_worker(self) -> None:
        del sys.modules["rates"]
        with mock.patch.object(sys, "ps1", ">>> ", create=True), executor() as pool:
            pool.map(importlib.import_module("rates").rate, [])
        self.assertEqual((self.errors.getvalue(), self.warnings()), ("", []))

    def test_worker_has_the_hash_seed_of_its_caller(self) -> None:
        with mock.patch.dict(os.environ, PYTHONHASHSEED="0"), executor() as pool:
            self.assertEqual(pool.submit(lambda: sys.flags.hash_randomization).result(PATIENCE), 0)

    def test_worker_runs_its_exit_handlers_and_flushes_its_files(self) -> None:
        def prepare() -> None:
            globals().update(rows=Path("rows").open("w"), cycle=lambda: None)
            atexit.register(logging.warning, "farewell")

        with executor(initializer=prepare) as pool:
            pool.submit(lambda: globals()["rows"].write("row")).result(PATIENCE)
        self.assertEqual(Path("rows").read_text(), "row")
        self.assertIn("farewell", self.errors.getvalue())

    def test_files_follow_a_renamed_folder(self) -> None:
        old = Path("trial").absolute()
        old.mkdir()
        os.chdir(old)
        Path(".grapevineignore").touch()
        with executor() as pool:
            pool.submit(Path("model").touch).result(PATIENCE)
            moved = old.rename(old.with_name("moved"))
            old.mkdir()
        self.assertEqual(((moved / "model").exists(), os.listdir(old)), (True, []))

    def test_lost_files_fail_the_shutdown_or_else_the_program(self) -> None:
        script = f"""if True:
            import grapevine
            pool = grapevine.Executor(1, python=[{PYTHON!r}])
            pool.submit(abs, 1).result()
            label = pool._pool._launcher._labels["pool"]
            pool._peer.command(["cancel", label], ".")
        """
        for end, text in (("pool.shutdown()", "GrapevineError: Files"), ("", "the exit code is 1")):
            command = [sys.executable, "-B", "-c", f"{script}\n{end}"]
            ended = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
            self.assertEqual((ended.returncode, text in ended.stderr), (1, True), ended.stderr)

    def test_reload_in_a_script_replaces_the_workers_once(self) -> None:
        with executor() as pool:
            self.assertEqual(self.rate(pool), 1)
            self.edit(22)
            importlib.reload(self.rates)
            self.assertEqual([self.rate(pool), self.rate(pool)], [22, 22])
        self.assertEqual((self.errors.getvalue().count("rates was reloaded"), self.warnings()), (1, []))

    def test_initializer_of_a_reloaded_module_is_the_new_one(self) -> None:
        source = "def load():\n  global loaded\n  loaded = {}\ndef rate(): return loaded"
        Path("rates.py").write_text(source.format(1))
        with executor(initializer=importlib.reload(self.rates).load) as pool:
            Path("rates.py").write_text(source.format(22))
            importlib.reload(self.rates)
            self.assertEqual(self.rate(pool), 22)

    def test_edit_in_a_notebook_replaces_the_workers_only_when_no_call_is_open(self) -> None:
        with mock.patch.object(sys, "ps1", ">>> ", create=True), executor() as pool:
            held = pool.submit(time.sleep, 3600)
            self.edit(22)
            behind = pool.submit(self.rates.rate)
            pool.abort(held)
            self.assertEqual(behind.result(PATIENCE), 1)
            concurrent.futures.wait([held], PATIENCE)
            self.assertEqual(self.rate(pool), 22)
        self.assertEqual(self.errors.getvalue().count("rates.py has changed"), 1)

    def test_restart_waits_for_the_calls_and_their_files(self) -> None:
        with executor() as pool:
            pool.submit(Path("result.txt").write_text, "written")
            pool.restart()
            self.assertEqual(Path("result.txt").read_text(), "written")
            self.assertEqual(pool.submit(Path("result.txt").read_text).result(PATIENCE), "written")

    def test_max_tasks_per_child_replaces_the_process_and_keeps_its_files(self) -> None:
        with executor(max_tasks_per_child=2) as pool:
            results = pool.map(lambda name: Path(name).write_text("") or os.getpid(), "abcde", timeout=PATIENCE)
            self.assertEqual(max(collections.Counter(results).values()), 2)
        self.assertCountEqual(os.listdir(), [*"abcde", "rates.py"])

    def test_files_come_back_from_a_worker_that_is_terminated(self) -> None:
        with executor() as pool:
            pool.submit(Path("checkpoint").write_text, "saved").result(PATIENCE)
            wait_until(pool.submit(time.sleep, 3600).running)
            pool.terminate_workers()
        self.assertEqual(Path("checkpoint").read_text(), "saved")

    def test_file_that_several_workers_write_is_named_and_not_merged(self) -> None:
        with executor() as pool:
            assert pool._pool
            for text in ("first", "second"):
                pool.submit(Path("journal").write_text, text).result(PATIENCE)
                pool._pool.dismiss_workers()
        self.assertRegex(self.errors.getvalue(), "written by several workers and not merged.*: journal")
        self.assertCountEqual([it.read_text() for it in Path().glob("py-*/*/journal")], ["first", "second"])

    def test_file_that_the_caller_has_changed_meanwhile_stays_and_is_named(self) -> None:
        Path("notes").write_text("old")
        with executor() as pool:
            pool.submit(Path("notes").write_text, "theirs").result(PATIENCE)
            Path("notes").write_text("mine")
        self.assertEqual(Path("notes").read_text(), "mine")
        self.assertIn("notes", self.errors.getvalue())


class LocalTest(unittest.TestCase):
    def test_call_runs_in_this_thread_after_the_initializer(self) -> None:
        seen: list[int] = []
        with Executor(local=True, gpu=8, initializer=seen.append, initargs=[1]) as pool:
            self.assertEqual(pool.submit(threading.get_ident).result(), threading.get_ident())
            self.assertIsInstance(pool.submit(divide, 0).exception(), ZeroDivisionError)
        self.assertEqual(seen, [1])

    def test_progress_without_tqdm_is_one_line(self) -> None:
        with mock.patch.dict(sys.modules, {"tqdm.auto": None}), contextlib.redirect_stderr(io.StringIO()) as errors:
            list(Executor(local=True).map(abs, range(5), chunksize=2, progress=True))
        self.assertEqual(errors.getvalue(), "grapevine: 5 of 5 calls done\n")


if __name__ == "__main__":
    unittest.main()
