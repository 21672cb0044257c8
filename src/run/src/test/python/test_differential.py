"""Small scripts give the same result under loky and under Grapevine, or Grapevine prints a line that explains why not.

loky is the process pool of joblib. It also sends the functions of a script by cloudpickle, so it is the reference for
which code a call runs. The peers are those of test_executor.py.

Each script runs twice, in a folder of its own. `pool` has one worker, `there` makes a call in it, and `show` prints
the result of a call or the type of its exception. The output and the files afterwards are compared.
"""

from __future__ import annotations

import importlib.util
import os
import subprocess
import sys
import tempfile
import textwrap
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

PRELUDE = """
import importlib, os, pathlib, sys

def write(name, text):
    pathlib.Path(name).write_text(text)
    importlib.invalidate_caches()

def start(**options):
    global pool
    if sys.argv[1] == "loky":
        from joblib.externals.loky import ProcessPoolExecutor
        pool = ProcessPoolExecutor(1, **options)
    else:
        from grapevine import Executor
        # The sandbox of the peer may not read a virtual environment.
        pool = Executor(1, python=[os.path.realpath(sys.executable)], **options)

def there(function, *arguments):
    return pool.submit(function, *arguments).result()

def show(function, *arguments):
    future = pool.submit(function, *arguments)
    print(type(future.exception()).__name__ if future.exception() else future.result())
"""

FILES = {
    "config.py": "RATE = 1\ncalls = 0\ndef rate(): return RATE\n"
    "def count():\n  global calls\n  calls += 1\n  return calls\n",
    "data.txt": "top",
    "feb/data.txt": "feb",
    "src/shapes/__init__.py": "def area(side): return side * side",
}


class Case(NamedTuple):
    """A script. One that does not call `start` gets a pool before its first line."""

    script: str
    #: A pattern for the line with which Grapevine explains a difference. Without one, it must print nothing.
    explanation: str | None = None
    #: For a script that needs the same worker for all calls. A worker yields its slot when other pools wait for one.
    runs_alone: bool = False


CASES = {
    "global_that_is_made_anew": Case("""
        class Model: steps = 0
        def train():
            model.steps += 10
            return model.steps
        for _ in range(3):
            model = Model()
            show(train)
    """),
    "global_that_a_call_changes": Case("""
        weights = [300]
        def halve():
            weights[0] /= 2
            return weights
        show(halve), show(halve), print(weights)
    """),
    "global_that_the_items_of_a_map_change": Case("""
        seen = []
        print(list(pool.map(lambda it: seen.append(it) or len(seen), range(4))))
    """),
    "global_that_the_caller_changes_and_deletes": Case("""
        for rate in (1, 2):
            show(lambda: rate)
        del rate
        show(lambda: rate)
    """),
    "helper_that_is_defined_again": Case("""
        def outer(): return helper()
        def helper(): return "old"
        show(outer)
        def helper(): return "new"
        show(outer)
    """),
    "marker_that_is_a_global_a_default_and_an_argument": Case("""
        UNSET = object()
        def is_unset(limit=UNSET): return limit is UNSET
        show(is_unset), show(is_unset, UNSET), show(is_unset, 1)
    """),
    "function_as_an_argument_shares_its_globals": Case("""
        count = 0
        def bump():
            global count
            count += 1
        show(lambda step: (step(), step(), count), bump)
    """),
    "registry_of_subclasses": Case("""
        READERS = {}
        class Reader:
            def __init_subclass__(cls): READERS[cls.__name__] = cls
        class Csv(Reader): pass
        show(lambda: list(READERS)), show(lambda: list(READERS))
    """),
    "registry_of_a_decorator": Case("""
        STEPS = []
        for number in (1, 2):
            STEPS.append(lambda number=number: number)
            show(lambda: [it() for it in STEPS])
    """),
    "attribute_of_a_class_that_both_sides_change": Case("""
        class Settings: depth = 1
        def deepen():
            Settings.depth += 1
            return Settings.depth
        show(deepen), show(deepen)
        Settings.depth = 10
        show(deepen)
    """),
    "class_that_is_defined_again": Case("""
        for word in ("old", "new"):
            class Model:
                def name(self, word=word): return word
            show(Model().name)
    """),
    "dataclass_and_enum_in_a_result": Case("""
        import dataclasses, enum
        class Color(enum.Enum): RED = 1
        @dataclasses.dataclass
        class Point: color: Color
        print(there(lambda: Point(Color.RED)) == Point(Color.RED))
    """),
    "closures_that_share_a_variable": Case("""
        def counter():
            count = 0
            def bump():
                nonlocal count
                count += 1
            return lambda: (bump(), count)
        call = counter()
        show(call), show(call)
    """),
    "large_global_that_a_call_changes": Case("""
        table = bytearray(3 << 20)
        def mark():
            table[0] += 1
            return table[0]
        show(mark), show(mark)
    """),
    "exception_of_the_script": Case("""
        class Refused(Exception): pass
        def fail(): raise Refused("busy", 3)
        try:
            there(fail)
        except Refused as error:
            print(error.args)
    """),
    "exit_in_a_call": Case("show(sys.exit, 3), show(abs, -1)"),
    "setting_of_a_module_that_is_changed_in_memory": Case("""
        import config
        config.RATE = 2
        show(config.rate), show(lambda: config.RATE)
    """),
    "state_of_a_module": Case(
        """
        import config
        show(config.count), show(config.count), print(config.calls)
        """,
        runs_alone=True,
    ),
    "module_that_the_initializer_changes": Case("""
        import config
        start(initializer=setattr, initargs=(config.rate, "unit", "km"))
        show(lambda: config.rate.unit)
    """),
    "folder_that_is_added_to_the_path": Case("""
        sys.path.append(os.path.abspath("src"))
        start()
        show(lambda: __import__("shapes").area(3))
    """),
    "file_beside_the_script": Case("show(lambda: pathlib.Path(__file__).with_name('data.txt').read_text())"),
    "command_line": Case("""
        sys.argv.append("--fast")
        start()
        show(lambda: sys.argv[2:])
    """),
    "subprocess_that_imports_a_module": Case("""
        import subprocess
        command = ["-B", "-c", "import cloudpickle, config; print(config.RATE)"]
        show(lambda: subprocess.check_output([sys.executable, *command]))
    """),
    "directory_of_the_caller": Case("""
        os.chdir("feb")
        start()
        show(pathlib.Path("data.txt").read_text)
    """),
    "files_that_calls_write": Case("""
        os.mkdir("out")
        start()
        for name in ("out/a", "out/b", "data.txt"):
            show(pathlib.Path(name).write_text, "written")
    """),
    "file_that_a_call_deletes": Case("show(os.remove, 'data.txt')", "not deleted here.*data.txt"),
    "data_file_that_changes": Case(
        """
        write("data.txt", "newer")
        show(pathlib.Path("data.txt").read_text)
        """,
        r"Changed since the pool took the project: data.txt.*restart\(\)",
    ),
    "module_that_is_new": Case(
        """
        write("late.py", "N = 1")
        show(lambda: __import__("late").N)
        """,
        "Changed since the pool took the project: late.py",
    ),
    "module_that_is_reloaded": Case(
        """
        import config
        start()
        show(config.rate)
        write("config.py", "def rate(): return 22")
        show(importlib.reload(config).rate)
        """,
        "config was reloaded, so new workers",
    ),
    "module_that_a_notebook_edits": Case(
        """
        import config
        sys.ps1 = ">>> "
        start()
        show(config.rate)
        write("config.py", "def rate(): return 22")
        show(config.rate)
        """,
        "config.py has changed, so new workers",
    ),
}


class Outcome(NamedTuple):
    code: int
    output: str
    files: dict[str, str]


def run(script: str, library: str) -> tuple[Outcome, str]:
    """Returns what the script has done, and its stderr."""
    script = textwrap.dedent(script)
    script = f"{PRELUDE}\n{'' if 'start(' in script else 'start()'}\n{script}\npool.shutdown()\n"
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        for name, text in {**FILES, "script.py": script}.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        command = [sys.executable, "script.py", library]
        variables = {**os.environ, "PYTHONDONTWRITEBYTECODE": "1"}
        ended = subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True, timeout=240)
        files = {str(it.relative_to(folder)): it.read_text() for it in folder.rglob("*") if it.is_file()}
    return Outcome(ended.returncode, ended.stdout, files), ended.stderr


@unittest.skipUnless(importlib.util.find_spec("joblib"), "needs joblib")
class DifferentialTest(unittest.TestCase):
    maxDiff = None

    def test_script_does_the_same_as_under_loky_or_gets_an_explanation(self) -> None:
        runs = {}
        for alone in (False, True):
            with ThreadPoolExecutor(1 if alone else 3) as threads:
                for name, case in CASES.items():
                    if case.runs_alone == alone:
                        runs[name] = [threads.submit(run, case.script, it) for it in ("loky", "grapevine")]
        for name, case in CASES.items():
            with self.subTest(name):
                (expected, errors), (outcome, said) = (it.result() for it in runs[name])
                self.assertEqual((expected.code, outcome.code), (0, 0), errors + said)
                if case.explanation:
                    self.assertRegex(said, case.explanation)
                else:
                    self.assertEqual(outcome, expected, said)
                    # A busy machine makes calls wait, which is no difference.
                    self.assertEqual([it for it in said.splitlines() if "the calls wait" not in it], [])


if __name__ == "__main__":
    unittest.main()
