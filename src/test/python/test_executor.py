"""The package against real peers. RunCommandIT starts them, and names one in GRAPEVINE_ACCESS_KEYFILE."""

import concurrent.futures
import contextlib
import importlib.util
import io
import os
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from grapevine import Executor, GrapevineError
from grapevine._files import Project
from grapevine._peer import Peer

PATIENCE = 120


def setUpModule():
    folder = tempfile.TemporaryDirectory()
    unittest.addModuleCleanup(folder.cleanup)
    os.chdir(folder.name)
    sys.path.append(folder.name)
    Path("shapes").mkdir()
    Path("shapes/__init__.py").write_text("import grapevine\ndef area(side): return side * side")
    for name in ("data.txt", "private.txt", "private.py"):
        Path(name).write_text("# content")
    Path(".grapevineignore").write_text("[p]riv*.py")


def executor(max_workers=2, **options):
    # The sandbox of the peer may not read a virtual environment.
    return Executor(max_workers, **{"python": [os.path.realpath(sys.executable)], **options})


def wait_until(condition):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


def divide(number):
    return 1 / number


class ExecutorTest(unittest.TestCase):
    def test_many_small_calls_share_runs_and_keep_their_order(self):
        with executor() as pool:
            results = list(pool.map(lambda n: (n * n, os.getpid()), range(1000), timeout=PATIENCE))
        self.assertEqual([square for square, _ in results], [n * n for n in range(1000)])
        self.assertLess(len({process for _, process in results}), 50)

    def test_call_has_own_modules_named_files_and_variables_and_nothing_else(self):
        def look(large):
            import shapes

            return shapes.area(3), os.environ["MODE"], sorted(os.listdir()), large

        large = os.urandom(5 << 20)
        with executor(files=["data.txt"], env={"MODE": "fast"}, memory="1G") as pool:
            area, mode, names, returned = pool.submit(look, large).result(PATIENCE)
        self.assertEqual((area, mode, names), (9, "fast", [".grapevine", "data.txt", "shapes"]))
        self.assertTrue(returned == large)

    def test_named_folder_goes_without_its_secrets_and_the_targets_of_its_symlinks(self):
        with tempfile.TemporaryDirectory() as outside:
            folder = Path(outside, "input")
            (folder / ".aws").mkdir(parents=True)
            for name in ("a.csv", ".env.local", ".aws/config", "../notes"):
                (folder / name).write_text("content")
            (folder / "out").symlink_to("../notes")
            (folder / "settings").symlink_to(".env.local")
            with self.assertWarnsRegex(UserWarning, "is a symlink"):
                files = Project(Peer(), [folder]).files
            self.assertRaisesRegex(GrapevineError, "secret", Project, Peer(), [folder / ".aws"])
        self.assertEqual([name for name in files if name.startswith("input")], ["input/a.csv"])

    def test_each_failure_stays_with_its_call(self):
        def act(what):
            return os._exit(9) if what == "exit" else __import__(what).__name__ if what else divide(0)

        with executor(1) as pool:
            calls = ["os", "", "no_such_module", threading.Lock(), "re", "exit", "io"]
            first, raised, missing, unpicklable, before, crashed, after = [pool.submit(act, it) for it in calls]
        self.assertEqual([it.result() for it in (first, before, after)], ["os", "re", "io"])
        self.assertIsInstance(raised.exception(), ZeroDivisionError)
        self.assertRegex(str(raised.exception().__cause__), r"(?s)^on box.*in divide\s+return 1 / number")
        self.assertIn("box lacks this module", str(missing.exception().__cause__))
        self.assertIsInstance(unpicklable.exception(), TypeError)
        self.assertIn("exit code 9 on box", str(crashed.exception()))

    def test_prints_arrive_before_the_result(self):
        with contextlib.redirect_stdout(io.StringIO()) as out, contextlib.redirect_stderr(io.StringIO()) as errors:
            with executor() as pool:
                pool.submit(lambda: (print("größe"), print("warning", file=sys.stderr))).result(PATIENCE)
                self.assertEqual(out.getvalue(), "größe\n")
        self.assertIn("warning\n", errors.getvalue())

    def test_exception_in_the_block_ends_a_call_that_prints_live(self):
        with contextlib.redirect_stdout(io.StringIO()) as out, self.assertRaises(concurrent.futures.TimeoutError):
            with executor(1) as pool:
                running = pool.submit(lambda: (print("begun"), time.sleep(3600)))
                queued = pool.submit(print, "never")
                wait_until(lambda: out.getvalue() == "begun\n")
                self.assertEqual((running.cancel(), queued.cancel()), (False, True))
                running.result(timeout=0)
        self.assertRaises(concurrent.futures.CancelledError, running.result, 0)
        self.assertRaises(RuntimeError, pool.submit, print)
        wait_until(lambda: not Peer().json("GET", "jobs?label=from%3Dpython&status=RUNNING")["items"])

    def test_calls_fail_with_the_remedy_if_no_machine_has_the_python(self):
        with executor(1, python="python2.1") as pool:
            futures = [pool.submit(abs, number) for number in range(3)]
            futures[0].cancel()
        self.assertTrue(futures[0].cancelled())
        self.assertRaisesRegex(GrapevineError, "box has no program python2.1.*same version", futures[2].result)

    def test_another_version_of_python_is_named(self):
        disguise = "import runpy, sys; sys.version_info = (3, 1); runpy.run_path(sys.argv[1], run_name='__main__')"
        with contextlib.redirect_stderr(io.StringIO()):
            with executor(python=[os.path.realpath(sys.executable), "-c", disguise]) as pool:
                future = pool.submit(abs, 1)
        self.assertRaisesRegex(GrapevineError, "has Python 3.1, and the calls need 3", future.result)

    def test_local_call_runs_in_this_thread(self):
        with Executor(local=True, gpu=8) as pool:
            self.assertEqual(pool.submit(threading.get_ident).result(), threading.get_ident())
            self.assertIsInstance(pool.submit(divide, 0).exception(), ZeroDivisionError)

    @unittest.skipUnless(importlib.util.find_spec("joblib"), "needs joblib")
    def test_joblib_runs_its_tasks_elsewhere(self):
        import joblib

        import grapevine.joblib  # noqa: F401

        python = [os.path.realpath(sys.executable)]
        with joblib.parallel_config("grapevine", n_jobs=2, python=python, files=[Path(joblib.__file__).parent]):
            results = joblib.Parallel()(joblib.delayed(lambda n: (n, os.getpid()))(n) for n in range(100))
            self.assertRaises(ZeroDivisionError, joblib.Parallel(), [joblib.delayed(divide)(0)])
        self.assertEqual([n for n, _ in results], list(range(100)))
        self.assertNotIn(os.getpid(), [process for _, process in results])


if __name__ == "__main__":
    unittest.main()
