"""Decides which code a call runs.

1. Modules are files. A worker imports them from its copy of the project.
2. The functions and globals of a script or a notebook travel with each call, by cloudpickle. A worker unpickles them
   anew for each call, so no call sees what another one has changed in them.
3. Globals and class attributes that the initializer has assigned or changed in place override those that a call brings.

A call is two pickles that share their memo: one of the function, and one of its arguments. So an object that is both a
global and an argument stays one object, and yet `map` pickles and sends its function only once.
"""

from __future__ import annotations

import builtins
import dis
import os
import pickle
import sys
import types
from collections.abc import Callable, Collection, Mapping
from typing import Any, NamedTuple

from . import _buffers
from ._pickling import MAIN, CallPickler, class_keys, fingerprint


class Layout(NamedTuple):
    """Where the caller stands and imports from. All paths but those in `places` are the caller's."""

    #: Pairs of an absolute path at the caller and a path from where the worker starts. The first match counts.
    places: tuple[tuple[str, str], ...] = ()
    #: The entries of `sys.path` that are not installed libraries.
    path: tuple[str, ...] = ()
    #: A module that parses `sys.argv` at import would otherwise silently take its defaults.
    argv: tuple[str, ...] = ()
    directory: str = ""

    def place(self, path: str) -> str | None:
        """Returns the path from where a worker starts, or None if a worker does not have that path."""
        for there, here in self.places:
            there = there.rstrip("/")
            if (path + "/").startswith(there + "/"):
                return here + path[len(there) :]
        return None


class Code(NamedTuple):
    """The part of a call that a worker gets only if it differs from that of the previous call."""

    function: bytes
    layout: Layout


class Function:
    """In the caller: a function as it is now, with the globals that it uses.

    Raises:
        Exception: Whatever pickle raises.
    """

    def __init__(self, function: object, layout: Layout) -> None:
        self._pickler = CallPickler()
        try:
            self.code = Code(self._pickler.dumps(function), layout)
        except (TypeError, pickle.PicklingError) as error:
            if name := _unpicklable_global(function):
                advice = "Create it in the call, in an initializer or in a module."
                message = f"The call uses the global {name}, which cannot be pickled: {error}. {advice}"
                raise type(error)(message) from None
            raise

    def pickle_arguments(self, args: tuple[Any, ...], kwargs: dict[str, Any]) -> bytes:
        """Returns a pickle that `Loader.load` can read after that of the function."""
        pickler = CallPickler(after=self._pickler)
        pickler.dump((args, kwargs))
        # cloudpickle gives all functions of one module a new dictionary for their globals.
        return pickler.dumps(list(pickler.globals_ref.values()))


def _unpicklable_global(function: object) -> str | None:
    namespace = getattr(function, "__globals__", {})
    for name in getattr(getattr(function, "__code__", None), "co_names", ()):
        try:
            CallPickler().dump(namespace.get(name))
        except Exception:
            return str(name)
    return None


class _Snapshot:
    """Tells which values of a namespace have been assigned or changed in place since now."""

    def __init__(self, namespace: Mapping[str, object]) -> None:
        self._namespace = namespace
        self._old = {name: (it, fingerprint(it)) for name, it in dict(namespace).items()}

    def changes(self, assigned: Collection[str] = ()) -> dict[str, object]:
        new = dict(self._namespace)
        same = {name for name, (it, old) in self._old.items() if new.get(name) is it and fingerprint(it) == old}
        return {name: it for name, it in new.items() if name in assigned or name not in same}


class Loader:
    """In a worker: unpickles calls, and puts the process where their caller stood. One for a process."""

    def __init__(self, path: list[str]) -> None:
        """The path has the folders with modules from outside the project, relative to where the worker starts."""
        self._start = os.getcwd()
        self._outside = [os.path.join(self._start, it) for it in path]
        self._code = Code(b"", Layout())
        self._directory = self._start
        self._python_path = os.environ.get("PYTHONPATH")
        #: What the initializer has changed, by the name of the module and by the class.
        self._assigned: dict[str, dict[str, object]] = {}
        self._attributes: dict[type, dict[str, object]] = {}
        # Without a file, the processes that a call spawns do not run the worker's script again.
        self._script = sys.modules[MAIN]
        sys.modules[MAIN] = types.ModuleType(MAIN)
        # C code that imports, as that of numpy does, looks for this name in the globals of its caller.
        vars(sys.modules[MAIN])["__builtins__"] = builtins

    def initialize(self, code: Code, arguments: bytes) -> None:
        """Runs the initializer, which may be None, and keeps what it changes."""
        initializer, _, _, namespaces = self._load(code, arguments)
        modules = {it.get("__name__", ""): _Snapshot(it) for it in namespaces}
        classes = {it: _Snapshot(vars(it)) for it in class_keys}
        if initializer is not None:
            initializer()
        # A comparison alone would miss `rate = 1` where the script's own value is 1 too.
        function = getattr(initializer, "func", initializer)
        steps = dis.get_instructions(function) if isinstance(function, types.FunctionType) else ()
        stored = {it.argval for it in steps if it.opname == "STORE_GLOBAL"}
        self._assigned = {name: it.changes(stored) for name, it in modules.items()}
        self._attributes = {cls: it.changes() for cls, it in classes.items()}

    def load(self, code: Code | None, arguments: bytes) -> tuple[Callable[..., Any], tuple[Any, ...], dict[str, Any]]:
        """Returns a new copy of a call. Without code, it has that of the previous one."""
        function, args, kwargs, namespaces = self._load(code, arguments)
        for namespace in namespaces:
            namespace.update(self._assigned.get(namespace.get("__name__", ""), {}))
        # cloudpickle reuses a class that it knows, and sets its attributes anew.
        for cls, attributes in self._attributes.items():
            for name, value in attributes.items():
                setattr(cls, name, value)
        return function, args, kwargs

    def _load(self, code: Code | None, arguments: bytes) -> tuple[Any, Any, Any, list[dict[str, Any]]]:
        if code:
            previous, self._code = self._code, code
            if code.layout != previous.layout:
                self._arrange(code.layout)
        try:
            os.chdir(self._directory)
        except FileNotFoundError:
            os.makedirs(self._directory)
            os.chdir(self._directory)
        unpickler = _buffers.unpickler(self._code.function, arguments)
        function, (args, kwargs), namespaces = unpickler.load(), unpickler.load(), unpickler.load()
        for namespace in namespaces:
            if isinstance(file := namespace.get("__file__"), str):
                namespace["__file__"] = self._locate(file) or file
        return function, args, kwargs, namespaces

    def _arrange(self, layout: Layout) -> None:
        self._directory = self._locate(layout.directory) or self._start
        sys.argv[:] = layout.argv
        folders = list(dict.fromkeys([*filter(None, map(self._locate, layout.path)), *self._outside]))
        sys.path[1:] = [*folders, *(it for it in sys.path[1:] if it not in folders)]
        # The processes that a call starts need the same modules. The first entry has cloudpickle.
        os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [sys.path[0], *folders, self._python_path]))

    def _locate(self, path: str) -> str | None:
        place = self._code.layout.place(path)
        return None if place is None else os.path.normpath(os.path.join(self._start, place))
