"""The three rules for which code a call runs, as `_code` states them. No peer is needed.

Each scenario is the script of a caller, in a process of its own. Its `there` makes a call in a living worker, which is
another process in a copy of the project. The copy is made at the first call. Its `same` asserts that this worker and a
new one both return what the call returns here.
"""

from __future__ import annotations

import importlib.util
import os
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

import cloudpickle

import grapevine

WORKER = """
import pickle, sys, traceback
from grapevine._code import Loader
from grapevine._pickling import dumps, dumps_error
loader = Loader([])
loader.initialize(*pickle.load(sys.stdin.buffer))
while sys.stdin.buffer.peek(1):
    try:
        function, args, kwargs = loader.load(*pickle.load(sys.stdin.buffer))
        answer = dumps((function(*args, **kwargs), None, None))
    except Exception as error:
        answer = dumps((None, traceback.format_exc(), dumps_error(error)))
    sys.stdout.buffer.write(answer)
    sys.stdout.buffer.flush()
"""

CALLER = """
import atexit, os, pickle, shutil, subprocess, sys, tempfile
from grapevine._code import Function, Layout

ROOT = os.getcwd()

def capture(function, *arguments):
    layout = Layout(((ROOT, "."),), (ROOT,), tuple(sys.argv), os.getcwd())
    pickled = Function(function, layout)
    return pickled.code, pickled.pickle_arguments(arguments, {})

class Worker:
    def __init__(self, initializer=None):
        self.setup, self.process = capture(initializer), None

    def run(self, captured):
        if not self.process:
            copy = shutil.copytree(ROOT, tempfile.mkdtemp(dir=os.path.dirname(ROOT)), dirs_exist_ok=True)
            command = [sys.executable, "-B", "-c", os.environ["WORKER"]]
            self.process = subprocess.Popen(command, cwd=copy, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            atexit.register(self.process.communicate)
            pickle.dump(self.setup, self.process.stdin)
        pickle.dump(captured, self.process.stdin)
        self.process.stdin.flush()
        value, trace, error = pickle.load(self.process.stdout)
        self.error = error and pickle.loads(error)
        return trace or value

    def call(self, function, *arguments): return self.run(capture(function, *arguments))

worker = Worker()
there = worker.call
def equal(got, wanted): assert got == wanted, f"{got} is not {wanted}"
def same(function, *arguments):
    captured = capture(function, *arguments)
    equal([worker.run(captured), Worker().run(captured)], [function(*arguments)] * 2)
"""

PRELUDE = """
import os, pathlib, sys
from caller import Worker, equal, same, there, worker
def write(name, text):
    pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
    pathlib.Path(name).write_text(text)
    sys.path_importer_cache.clear()
"""


class OtherSystemsTest(unittest.TestCase):
    def run_python(self, script: str) -> str:
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))}
        return subprocess.check_output([sys.executable, "-B", "-c", script], env=environment, text=True).strip()


class CodeTest(unittest.TestCase):
    def check(self, scenario: str) -> None:
        with tempfile.TemporaryDirectory() as temporary:
            top = Path(temporary).resolve()
            (top / "project").mkdir()
            (top / "project/script.py").write_text(PRELUDE + textwrap.dedent(scenario))
            (top / "site-packages").mkdir()
            (top / "site-packages/caller.py").write_text(CALLER)
            path = [
                top / "site-packages",
                *(Path(str(it.__file__)).resolve().parents[1] for it in (grapevine, cloudpickle)),
            ]
            variables = {**os.environ, "WORKER": WORKER, "PYTHONPATH": os.pathsep.join(map(str, path))}
            command = [sys.executable, "-B", "script.py"]
            ended = subprocess.run(
                command, cwd=top / "project", env=variables, capture_output=True, text=True, timeout=300
            )
        self.assertEqual(ended.returncode, 0, ended.stderr)

    def test_function_of_the_script_calls_c_code_that_imports(self) -> None:
        self.check("""
            import time
            def year(): return time.strptime("2020", "%Y").tm_year
            same(year)
        """)

    def test_module_is_its_file_whatever_the_caller_has_changed_in_memory(self) -> None:
        self.check("""
            write("m.py", "RATE = 1\\ndef f(): return RATE")
            import m
            m.RATE = 2
            equal([there(m.f), there(lambda: m.RATE)], [1, 1])
        """)

    def test_state_of_a_module_stays_in_its_worker(self) -> None:
        self.check("""
            write("m.py", "import itertools\\nnumbers = itertools.count()")
            import m
            equal([there(lambda: next(m.numbers)) for _ in range(3)], [0, 1, 2])
        """)

    def test_globals_of_the_script_are_new_in_each_call(self) -> None:
        self.check("""
            seen, count = [], 0
            def note():
                global count
                count += 1
                seen.append(count)
                return seen
            equal([there(note), there(note)], [[1], [1]])
            count = 5
            equal(there(note), [6])
        """)

    def test_object_that_is_a_global_and_an_argument_stays_one_object(self) -> None:
        self.check("""
            UNSET, TABLE = object(), bytearray(9)
            same(lambda a, b, c=UNSET: (a is UNSET, b is TABLE, c is UNSET), UNSET, TABLE)
        """)

    def test_globals_that_the_initializer_has_assigned_override_those_of_a_call(self) -> None:
        self.check("""
            model, rate = None, 1
            def load():
                global model, device
                model, device = [rate], "gpu"
            class User:
                def use(self):
                    model.append(rate)
                    return model, device
            worker = Worker(load)
            rate = 2
            equal(worker.call(lambda: User().use()), ([1, 2], "gpu"))
            equal(worker.call(lambda user: user.use(), User()), ([1, 2, 2], "gpu"))
        """)

    def test_global_that_the_initializer_has_assigned_its_old_value_overrides_too(self) -> None:
        self.check("""
            rate = 1
            def load():
                global rate
                rate = rate * 1
            worker = Worker(load)
            rate = 2
            equal(worker.call(lambda: rate), 1)
        """)

    def test_what_the_initializer_has_changed_in_place_stays(self) -> None:
        self.check("""
            import threading
            class Box:
                rate, names, other = 1, [], 1
            table, items, box, guards, read = {"a": [1]}, [], Box(), [], [1]
            def fill(): table["a"][0] = 2
            def load():
                fill()
                items.extend(read)
                guards.append(threading.Lock())
                box.size, Box.rate = 3, 4
                Box.names.append(5)
            def look(): return table, items, len(guards), box.size, Box.rate, Box.names, Box.other, read
            worker = Worker(load)
            for n in (6, 7):
                Box.other = read[0] = n
                equal(worker.call(look), ({"a": [2]}, [1], 1, 3, 4, [5], n, [n]))
        """)

    @unittest.skipIf(sys.version_info < (3, 11), "needs exception groups")
    def test_exception_group_keeps_its_type_although_a_member_cannot_be_pickled(self) -> None:
        self.check("""
            import threading
            def fail(): raise ExceptionGroup("all", [KeyError(1), ExceptionGroup("in", [ValueError(threading.Lock())])])
            there(fail)
            equal(type(worker.error), ExceptionGroup)
            first, inner = worker.error.exceptions
            equal([type(first), type(inner.exceptions[0])], [KeyError, ValueError])
        """)

    def test_cached_function_of_the_script_travels_with_an_empty_cache(self) -> None:
        self.check("""
            import functools
            @functools.cache
            def scaled(n): return n * rate
            rate = 1
            equal([scaled(1), there(scaled, 1)], [1, 1])
            rate = 2
            equal(there(scaled, 1), 2)
        """)

    def test_global_that_cannot_be_pickled_is_named(self) -> None:
        self.check("""
            import threading, unittest
            guard = threading.Lock()
            unittest.TestCase().assertRaisesRegex(TypeError, "the global guard", there, lambda: guard.locked())
        """)

    def test_global_random_generator_is_that_of_the_worker(self) -> None:
        self.check("""
            from random import Random, gauss, random
            for draw in (lambda: random(), lambda: gauss(0, 1)):
                equal(len({there(draw), there(draw), Worker().call(draw), draw()}), 4)
            own = Random(1)
            same(lambda: own.random())
        """)

    @unittest.skipUnless(importlib.util.find_spec("numpy"), "needs numpy")
    def test_global_random_generator_of_numpy_is_that_of_the_worker(self) -> None:
        self.check("""
            from numpy.random import rand
            def draw(): return rand()
            equal(len({there(draw), there(draw), Worker().call(draw), draw()}), 4)
        """)

    def test_call_starts_where_its_caller_stood_whatever_an_earlier_call_did(self) -> None:
        self.check("""
            write("data", "top")
            write("feb/data", "feb")
            read = pathlib.Path("data").read_text
            there(os.chdir, "feb")
            equal(there(read), "top")
            os.chdir("feb")
            equal(there(read), "feb")
        """)

    def test_process_that_a_call_starts_finds_the_modules_from_any_directory(self) -> None:
        self.check("""
            import subprocess
            write("m.py", "print('found')")
            equal(there(lambda: subprocess.check_output([sys.executable, "-Bc", "import m"], cwd="/")), b"found\\n")
        """)

    def test_exception_keeps_its_type_although_an_argument_cannot_be_pickled(self) -> None:
        self.check("""
            import threading
            def fail(): raise ValueError("cannot use", threading.Lock())
            there(fail)
            equal((type(worker.error), worker.error.args[0]), (ValueError, "cannot use"))
            assert "lock object" in worker.error.args[1]
        """)

    def test_result_is_an_instance_of_the_callers_class_which_stays_as_it_is(self) -> None:
        self.check("""
            import dataclasses, enum
            class Color(enum.Enum):
                RED = 1
            @dataclasses.dataclass
            class Point:
                x: object
                def moved(self): return Point((self.x, Color.RED))
            method = Point.moved
            equal(there(Point.moved, Point(1)), Point((1, Color.RED)))
            equal(Point.moved, method)
            equal(there(lambda: lambda: Point(2))(), Point(2))
        """)

    def test_traceback_has_the_lines_that_ran(self) -> None:
        self.check("""
            write("m.py", "def f(): return 1 / 0")
            import m
            def call():
                return m.f() + 1
            trace = there(call)
            assert "return m.f() + 1" in trace and "return 1 / 0" in trace, trace
        """)

    def test_module_of_a_library_may_have_a_class_of_its_own(self) -> None:
        self.check("""
            write("../site-packages/library/__init__.py", "")
            write("../site-packages/library/lazy.py", "import sys, types\\nclass Lazy(types.ModuleType): N = 1\\n"
                                                      "sys.modules[__name__].__class__ = Lazy")
            import library.lazy
            same(lambda: library.lazy.N)
            from library import lazy
            same(lambda: lazy.N)
        """)

    def test_exception_with_its_own_constructor_keeps_its_type_text_and_attributes(self) -> None:
        self.check("""
            import json, subprocess
            class Refused(Exception):
                def __init__(self, code, *, reason="none"):
                    super().__init__(f"code {code}")
                    self.reason = reason
            class Absent(OSError):
                def __init__(self, file): super().__init__(2, "absent", file)
            class Frozen(Exception):
                def __init__(self, code): vars(self)["code"] = code
                def __setattr__(self, name, value): raise AttributeError(name)
            class Garbled(json.JSONDecodeError):
                def __init__(self): super().__init__("bad", "{", 1)
            for make in (
                lambda: Frozen(3),
                lambda: Garbled(),
                lambda: Refused(3, reason="busy"),
                lambda: Absent("x.csv"),
                lambda: subprocess.CalledProcessError(returncode=1, cmd="make"),
                lambda: json.JSONDecodeError("bad", "{", 1),
            ):
                equal(*[(type(it), str(it), vars(it)) for it in (there(make), make())])
        """)

    def test_module_that_parses_the_command_line_at_import_sees_that_of_the_caller(self) -> None:
        self.check("""
            write("m.py", "import argparse\\nparser = argparse.ArgumentParser()\\nparser.add_argument('--rate')\\n"
                          "options = parser.parse_args()\\ndef rate(): return options.rate")
            sys.argv += ["--rate", "2"]
            import m
            same(m.rate)
        """)

    def test_script_may_use_cached_property_and_singledispatch(self) -> None:
        self.check("""
            import functools
            class Box:
                @functools.cached_property
                def items(self): return [1, "a"]
            @functools.singledispatch
            def show(value): return "other"
            @show.register
            def _(value: int): return "int"
            @show.register
            def _(value: Box): return [*map(show, value.items)]
            same(show, Box())
            same(lambda: show(Box()))
        """)


if __name__ == "__main__":
    unittest.main()
