"""A call runs the code that its caller has. No peer is needed.

Each scenario is the script of a caller, in a process of its own. Its `there` makes a call in a living worker, which is
another process in an empty folder. Its `same` asserts that this worker and a new one both return what the call
returns here.
"""

from __future__ import annotations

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
from grapevine._mirror import Mirror
from grapevine._pickling import dumps
mirror = Mirror()
while sys.stdin.buffer.peek(1):
    update, arguments = pickle.load(sys.stdin.buffer)
    try:
        answer = dumps((mirror.load_function(update)(*pickle.loads(arguments)), None))
    except Exception:
        answer = dumps((None, traceback.format_exc()))
    sys.stdout.buffer.write(answer)
    sys.stdout.buffer.flush()
"""

CALLER = """
import atexit, os, pickle, subprocess, sys
from grapevine._code import Code, Replica

class Files:
    places = ((os.getcwd(), "."),)
    def is_withheld(self, file): return file.endswith("private.py")
    def warn_of_changes(self, modules): pass

class Worker:
    def __init__(self):
        command = [sys.executable, "-B", "-c", os.environ["WORKER"]]
        self.process = subprocess.Popen(command, cwd="../empty", stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.replica = Replica()
        atexit.register(self.process.communicate)

    def run(self, captured):
        self.update = self.replica.update(captured[0])
        pickle.dump((self.update, captured[1]), self.process.stdin)
        self.process.stdin.flush()
        value, trace = pickle.load(self.process.stdout)
        return trace or value

code, worker = Code(Files()), Worker()
def capture(function, *arguments): return code.capture(function, arguments)
def there(function, *arguments): return worker.run(capture(function, *arguments))
def equal(got, wanted): assert got == wanted, f"{got} is not {wanted}"
def same(function, *arguments):
    new = Worker()
    captured = capture(function, *arguments)
    equal([worker.run(captured), new.run(captured)], [function(*arguments)] * 2)
"""

PRELUDE = """
import os, pathlib, sys
from importlib import reload
def write(name, text):
    pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
    pathlib.Path(name).write_text(text)
    sys.path_importer_cache.clear()
"""


class OtherSystemsTest(unittest.TestCase):
    def run_python(self, script: str) -> str:
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))}
        return subprocess.check_output([sys.executable, "-B", "-c", script], env=environment, text=True).strip()

    def test_client_imports_nothing_that_windows_lacks(self) -> None:
        self.run_python(
            "import os, signal, socket, sys, subprocess, concurrent.futures, tempfile, uuid, cloudpickle\n"
            "sys.modules.update(fcntl=None, resource=None, pwd=None, termios=None)\n"
            "for it in (os, signal, socket):\n"
            "    for name in ('fork', 'register_at_fork', 'pread', 'SIGKILL', 'SIGUSR2', 'AF_UNIX'):\n"
            "        vars(it).pop(name, None)\n"
            "from grapevine import Executor"
        )

    def test_paths_of_a_caller_on_windows_lead_into_the_workspace(self) -> None:
        script = (
            "import os\n"
            "from grapevine._mirror import Layout, Mirror, Update\n"
            "mirror = Mirror()\n"
            r"mirror._note(Update(b'', (), Layout(((r'C:\shop', '.'),)), {}, {}))"
            "\n"
            r"print(os.path.relpath(mirror._relocate(r'C:\shop\api\main.py')))"
        )
        self.assertEqual(self.run_python(script), os.path.join("api", "main.py"))


class CodeTest(unittest.TestCase):
    def check(self, scenario: str, before_grapevine: str = "") -> None:
        with tempfile.TemporaryDirectory() as temporary:
            top = Path(temporary).resolve()
            for name in ("empty", "project"):
                (top / name).mkdir()
            parts = [PRELUDE, before_grapevine, "from caller import capture, equal, same, there, worker", scenario]
            (top / "project/script.py").write_text("\n".join(map(textwrap.dedent, parts)))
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

    def test_module_is_as_it_was_loaded_and_a_queued_call_keeps_its_version(self) -> None:
        self.check("""
            write("m.py", "N = int('1')\\ndef f(): return N, 'old'")
            import m
            from m import f
            write("m.py", "N = int('22')\\ndef f(): return N, 'new'")
            queued = capture(m.f)
            same(m.f)
            reload(m)
            same(lambda: (m.f(), f()))
            equal(worker.run(queued), (1, "old"))
            equal(there(m.f), (22, "new"))
        """)

    def test_global_that_was_taken_from_a_module_again_after_its_reload_is_the_new_one(self) -> None:
        self.check("""
            write("m.py", "")
            import m
            for number in (1, 22):
                write("m.py", f"def f(): return {number}\\nclass C:\\n  def get(self): return {number}")
                reload(m)
                f, instance = m.f, m.C()
                equal(there(lambda: (f(), instance.get())), (number, number))
        """)

    def test_module_whose_reload_raised_here_is_as_that_has_left_it(self) -> None:
        self.check("""
            import contextlib
            write("m.py", "A = abs(1)\\nB = abs(1)\\ndef f(): return A, B")
            import m
            same(m.f)
            write("m.py", "A = abs(2)\\n1 / 0\\nB = abs(2)\\ndef f(): return None")
            with contextlib.suppress(ZeroDivisionError):
                reload(m)
            same(m.f)
            write("m.py", "def f(): return 3")
            reload(m)
            same(m.f)
        """)

    def test_reload_that_raises_in_a_worker_fails_only_the_calls_that_use_the_module(self) -> None:
        self.check("""
            write("m/__init__.py", "N = 1\\ndef f(): return N")
            write("m/part.py", "")
            write("user.py", "import m\\ndef g(): return m.f()")
            write("taker.py", "from m import f\\ndef count():\\n  global n\\n  n = globals().get('n', 0) + 1\\n"
                              "  return n")
            import m, taker, user
            calls = [m.f, lambda: m.f(), user.g, lambda: taker.f()]
            equal([there(it) for it in (*calls, taker.count)], [1] * 5)
            write("data", "22")
            write("m/__init__.py", "from . import part\\nN = int(open('data').read())\\ndef f(): return N")
            reload(m)
            calls[0] = m.f
            for call in calls:
                equal(there(abs, -1), 1)
                assert "FileNotFoundError" in str(there(call))
            write("../empty/data", "22")
            equal([there(it) for it in (*reversed(calls), taker.count)], [22, 22, 22, 22, 2])
        """)

    def test_module_that_reads_a_variable_at_import_warns_if_only_the_caller_has_it(self) -> None:
        self.check("""
            os.environ.update(SHOP_RATE="2", SHOP_SEED="2", SHOP_FAST="1", SHOP_PASSED="1", SHOP_LATER="1")
            write("m.py", "import os\\nfrom os import getenv\\nRATE = os.environ.get('SHOP_RATE', '1')\\n"
                          "class C: seed = getenv('SHOP_SEED')\\nFAST = 'SHOP_FAST' in os.environ\\n"
                          "OTHERS = getenv('SHOP_PASSED'), getenv('SHOP_UNSET')\\ndef f(): getenv('SHOP_LATER')")
            import m, warnings
            def load():
                os.environ["SHOP_PASSED"] = "1"
                with warnings.catch_warnings(record=True) as shown:
                    warnings.simplefilter("always")
                    import m
                return [str(it.message).partition(" at import")[0] for it in shown]
            equal(there(load), ["The module m reads SHOP_FAST, SHOP_RATE, SHOP_SEED"])
        """)

    def test_module_that_was_edited_before_the_import_of_grapevine_comes_from_memory(self) -> None:
        before = """
            write("m.py", "import contextlib, math\\nN = abs(1)\\nclass C:\\n  def get(self): return N\\n"
                          "def f(): return C()\\n@contextlib.contextmanager\\ndef decorated(): yield")
            write("locked.py", "import threading\\nLOCK = threading.Lock()\\ndef f(): return 1")
            import locked, m
            write("m.py", "N = abs(2)\\ndef f(): return None")
            write("locked.py", "def f(): return 2")
        """
        scenario = """
            same(lambda: (m.f().get(), m.math.pi))
            equal(type(there(m.f)), m.C)
            assert "importlib.reload(locked)" in there(locked.f)
        """
        self.check(scenario, before)

    def test_module_keeps_what_it_took_from_another_one_before_that_was_reloaded(self) -> None:
        self.check("""
            write("base.py", "RATE = 1\\ndef f(): return 1\\nclass A:\\n  def get(self): return 1")
            write("m.py", "import base\\nfrom base import f, RATE\\nX = base.f()\\nclass B(base.A): pass\\n"
                          "def all(): return f(), RATE, X, B().get(), base.f()")
            import base, m
            same(m.all)
            write("base.py", "RATE = 2\\ndef f(): return 2\\nclass A:\\n  def get(self): return 2")
            reload(base)
            same(m.all)
            reload(m)
            equal(there(m.all), (2, 2, 2, 2, 2))
        """)

    def test_module_that_only_the_function_imports_is_its_current_file(self) -> None:
        self.check("""
            sys.path.append("src")
            write("src/space/pack/__init__.py", "def get():\\n  from . import leaf\\n  return leaf.N")
            def call():
                import space.pack
                return space.pack.get()
            for number in (1, 22):
                write("src/space/pack/leaf.py", f"N = {number}")
                equal(there(call), number)
            write("private.py", "")
            import private
            assert "ModuleNotFoundError" in there(lambda: private)
        """)

    def test_monkeypatches_go_along_and_leave_the_state_of_the_module_alone(self) -> None:
        self.check("""
            write("m.py", "RATE = 1\\nn = 0\\ndef f(): return 1\\nclass C:\\n  def get(self): return 1\\n"
                          "def all(): return RATE, f(), C().get()\\ndef count():\\n  global n\\n  n += 1\\n  return n")
            import m
            equal(there(m.count), 1)
            original, m.f, m.RATE, m.C.get = m.f, lambda: FACTOR, 3, lambda self: 4
            FACTOR = 2
            same(m.all)
            m.f = original
            equal(there(m.all), (3, 1, 4))
            m.f.__code__ = (lambda: 5).__code__  # As autoreload does.
            same(m.all)
            write("other.py", "")
            import other
            equal(there(m.count), 2)
        """)

    def test_wrapper_and_changed_setting_go_along_and_the_state_of_a_class_does_not(self) -> None:
        self.check("""
            import functools
            write("m.py", "CONFIG = {'rate': 1}\\ndef f(): return CONFIG['rate']\\ndef g(): return f()\\n"
                          "class C:\\n  ready = False\\n  def load(): C.ready = True")
            import m
            equal(there(m.g), 1)
            m.CONFIG["rate"] = 2
            equal(there(m.g), 2)
            m.f = functools.wraps(m.f)(lambda inner=m.f: -inner())
            m.C.load()
            equal(there(lambda: (m.g(), m.C.ready)), (-2, False))
        """)

    def test_setting_goes_along_whatever_the_type_of_its_new_value(self) -> None:
        self.check("""
            import fractions, threading
            write("m.py", "RATE = 1 / 10\\nSEED = None\\nOUT = 'a'\\nCONFIG = {'rate': 1}\\nLOCK = None\\n"
                          "def all(): return RATE, SEED, OUT, CONFIG")
            import m
            m.LOCK = threading.Lock()
            for number in (1, 2):
                m.RATE = m.SEED = fractions.Fraction(number, 3)
                m.OUT = pathlib.Path(str(number))
                equal(there(m.all), m.all())
                m.CONFIG["rate"] = m.RATE
                equal(there(m.all), m.all())
        """)

    def test_default_that_autoreload_has_replaced_goes_along(self) -> None:
        self.check("""
            write("m.py", "def f(a, b=1, *, c=2, seen=[]): return b, c")
            import m
            equal(there(m.f, 0), (1, 2))
            m.f.__code__, m.f.__defaults__ = m.f.__code__.replace(), (3,)
            equal(there(m.f, 0), (3, 2))
        """)

    def test_module_that_was_kept_over_a_new_import_is_the_old_one(self) -> None:
        self.check("""
            write("m.py", "N = abs(1)\\ndef f(): return N")
            write("user.py", "import m\\ndef g(): return m.f()")
            import m as old, user
            equal(there(user.g), 1)
            del sys.modules["m"]
            write("m.py", "N = abs(22)\\ndef f(): return N")
            import m
            same(lambda: (m.f(), old.f(), user.g()))
        """)

    def test_global_is_not_out_of_date_after_its_deletion_or_in_a_lookup_by_name(self) -> None:
        self.check("""
            X = 1
            equal(there(lambda: X), 1)
            X = 2
            equal(there(lambda: globals()["X"]), 2)
            del X
            assert "NameError" in str(there(lambda: X))
            X = 2
            equal(there(lambda: X), 2)
        """)

    def test_modules_are_changed_after_a_reload_and_not_after_an_import(self) -> None:
        self.check("""
            from caller import code
            write("m.py", "def f(): pass")
            write("other.py", "")
            import m
            snapshot, _ = capture(m.f)
            import other
            equal(code.has_changed_modules(snapshot), False)
            reload(m)
            equal(code.has_changed_modules(snapshot), True)
        """)

    def test_module_that_a_worker_took_from_its_workspace_is_replaced(self) -> None:
        self.check("""
            write("../empty/m.py", "N = 1")
            equal(there(lambda: __import__("m").N), 1)
            write("m.py", "N = 2")
            import m
            equal(there(lambda: m.N), 2)
        """)

    def test_globals_of_the_script_stay_until_the_caller_changes_them(self) -> None:
        self.check("""
            import functools, xml.dom.minidom
            MODEL, STATE, CONFIG = None, {}, {"rate": 1}
            @functools.lru_cache
            def load(): return os.urandom(8)
            def initialize():
                global MODEL
                MODEL = STATE["model"] = load()
                return MODEL
            def use(): return MODEL, STATE["model"], load(), CONFIG["rate"]
            model = there(initialize)
            equal(there(use), (model, model, model, 1))
            there(use)
            equal(worker.update, None)
            CONFIG["rate"] = 2
            equal(there(use), (model, model, model, 2))
            equal(list(worker.update.globals), ["CONFIG"])
            equal(there(lambda: xml.dom.minidom.__name__), "xml.dom.minidom")
        """)

    def test_globals_that_share_an_object_or_contain_a_function_stay_consistent(self) -> None:
        self.check("""
            weights = [0]
            optimizer = {"weights": weights}
            equal(there(lambda: weights), [0])
            equal(there(lambda: optimizer["weights"] is weights), True)
            for number in (1, 2):
                exec(f"def f(): return {number}")
                table = {"f": f}
                equal(there(lambda: table["f"]()), number)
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
            write("m.py", "pass")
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
