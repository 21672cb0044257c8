"""In a worker: keeps the user's modules and the globals of `__main__` as the caller had them at `submit`.

Only what the caller has changed is replaced. So whatever calls leave in a module or in a global stays for later calls.
"""

from __future__ import annotations

import builtins
import contextlib
import functools
import importlib
import importlib.util
import linecache
import os
import pickle
import sys
import types
import warnings
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from typing import Any, NamedTuple

from ._peer import GrapevineError
from ._pickling import MAIN

_ABSENT = object()


class Module(NamedTuple):
    """One of the user's modules. The paths are the caller's."""

    #: None for a namespace package.
    file: str | None
    #: None unless it is a package.
    folders: tuple[str, ...] | None
    #: The caller's reloads reset the globals here too, even if the source is the same.
    reloads: int
    #: None if the patches are the whole module.
    source: bytes | None
    #: A pickled dictionary of values by their places, as `_patches` finds them, or nothing.
    patches: bytes = b""
    #: Why the module cannot be reproduced. It fails only the calls that import it.
    problem: str = ""
    #: The names of the environment variables that the source reads at import, and that the caller has.
    variables: tuple[str, ...] = ()


class Global(NamedTuple):
    """One global of `__main__`, or several that share an object."""

    #: A pickled dictionary of values by name. It is empty if the caller has deleted the global.
    data: bytes
    #: Hashes of the functions and classes that it contains by name. When they change, it is loaded again.
    versions: tuple[int, ...] = ()


class Layout(NamedTuple):
    """Where the caller's folders are in the workspace, and how it was started."""

    #: Pairs of an absolute path at the caller and a path from where the worker starts. The first match counts.
    places: tuple[tuple[str, str], ...] = ()
    #: The entries of the caller's `sys.path` that are not installed libraries.
    path: tuple[str, ...] = ()
    #: The caller's `sys.argv`. A module that parses it at import would otherwise silently take its defaults.
    argv: tuple[str, ...] = ()


class Update(NamedTuple):
    """The function of a call, and what else differs from the previous call that was sent to this worker."""

    function: bytes
    #: The globals that the call needs, in the order in which they are loaded.
    names: tuple[str, ...]
    layout: Layout
    #: None stands for a module that the caller no longer has.
    modules: dict[str, Module | None]
    globals: dict[str, Global]

    def after(self, earlier: Update | None) -> Update:
        """Returns one update that has the effect of both."""
        if earlier is None:
            return self
        return self._replace(modules={**earlier.modules, **self.modules}, globals={**earlier.globals, **self.globals})


class Backlog:
    """In the supervisor: the updates that the runner lacks, because their calls were released or because it is new."""

    def __init__(self) -> None:
        self._all: Update | None = None
        self._unsent: Update | None = None

    def add(self, update: Update | None) -> None:
        if update:
            self._all, self._unsent = update.after(self._all), update.after(self._unsent)

    def take(self) -> Update | None:
        update, self._unsent = self._unsent, None
        return update

    def rewind(self) -> None:
        self._unsent = self._all


class Mirror:
    """Replaces `__main__` by an empty module, and takes over the import of the user's modules. One for a process."""

    def __init__(self) -> None:
        self._start = os.getcwd()
        self._function = b""
        self._names: tuple[str, ...] = ()
        self._layout = Layout()
        self._modules: dict[str, Module] = {}
        self._globals: dict[str, Global] = {}
        self._bound: dict[str, Global] = {}
        self._loaded: dict[str, _Loader] = {}
        #: Modules that wait for their reload. Other modules refer to them, so the same objects are filled again.
        self._outdated: dict[str, types.ModuleType] = {}
        self._is_current = True
        self._script = sys.modules[MAIN]
        sys.modules[MAIN] = types.ModuleType(MAIN)
        # C code that imports, as that of numpy does, looks for this name in the globals of its caller.
        vars(sys.modules[MAIN])["__builtins__"] = builtins
        sys.meta_path.insert(0, self)

    def load_function(self, update: Update | None) -> Any:
        """Applies the next update, and returns a new copy of the function. What it raises is the error of the call."""
        if update:
            self._note(update)
        self._prepare()
        return pickle.loads(self._function)

    def _note(self, update: Update) -> None:
        self._function, self._names = update.function, update.names
        if update.layout != self._layout:
            self._layout = update.layout
            sys.argv[:] = update.layout.argv
            folders = [*filter(None, map(self._place, update.layout.path)), self._start]
            sys.path[1:1] = [it for it in folders if it not in sys.path]
        for name, module in update.modules.items():
            self._is_current = False
            if module:
                self._modules[name] = module
            else:
                self._modules.pop(name, None)
        self._globals.update(update.globals)

    def _prepare(self) -> None:
        if not self._is_current:
            self._refresh_modules()
        for name in self._names:
            wanted = self._globals[name]
            if self._bound.get(name) != wanted:
                values = pickle.loads(wanted.data)
                if isinstance(values.get("__file__"), str):
                    values["__file__"] = self._relocate(values["__file__"])
                namespace = vars(sys.modules[MAIN])
                namespace.update(values)
                if name not in values:
                    namespace.pop(name, None)
                self._bound.update(dict.fromkeys([name, *values], wanted))

    def _refresh_modules(self) -> None:
        # A module without a loader was imported from the workspace, before the caller described it.
        for name in [*self._loaded, *(it for it in self._modules if it in sys.modules and it not in self._loaded)]:
            loader, wanted = self._loaded.get(name), self._modules.get(name)
            if not (loader and wanted and wanted._replace(patches=b"") == loader.module._replace(patches=b"")):
                self._unload(name)
        has_reloaded = bool(self._outdated)
        for name, module in list(self._outdated.items()):
            if name not in self._modules:
                del self._outdated[name]
            else:
                with contextlib.suppress(Exception, SystemExit):
                    self._catch_up(name, module)
        for name, loader in list(self._loaded.items()):
            # A patch can name a function of a reloaded module.
            if name in sys.modules and (has_reloaded or loader.module != self._modules[name]):
                with contextlib.suppress(Exception, SystemExit):
                    self._catch_up(name, sys.modules[name])
        self._is_current = True

    def _catch_up(self, name: str, module: types.ModuleType) -> None:
        """Reloads or patches a module. If that raises, the module is stale until a later try succeeds."""
        if name in sys.modules and name not in self._loaded:
            return  # Its import is under way.
        if type(module) is _StaleModule:
            module.__class__ = types.ModuleType  # type: ignore[assignment]
        try:
            if name in self._loaded:
                self._loaded[name].patch(module, self._modules[name])
            else:
                importlib.import_module(name)
        except BaseException:
            vars(module)["__catch_up__"] = functools.partial(self._catch_up, name, module)
            module.__class__ = _StaleModule
            raise
        self._outdated.pop(name, None)

    def _unload(self, name: str) -> None:
        if loader := self._loaded.pop(name, None):
            loader.unpatch()
        if module := sys.modules.pop(name, None):
            self._outdated[name] = module
            # Otherwise `from package import module` would not import it.
            package, _, last = name.rpartition(".")
            namespace = getattr(sys.modules.get(package) or self._outdated.get(package), "__dict__", {})
            if namespace.get(last) is module:
                del namespace[last]

    def find_spec(self, name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
        module = self._modules.get(name)
        if module is None:
            return None
        file = module.file and self._relocate(module.file)
        folders = None if module.folders is None else [*map(self._relocate, module.folders)]
        if module.file and not self._place(module.file):
            # An editable distribution from outside the project has its data files in the environment.
            installed = PathFinder.find_spec(name, path)
            wanted = os.path.basename(_with_slashes(module.file))
            if installed and installed.origin and os.path.basename(installed.origin) == wanted:
                file, folders = installed.origin, installed.submodule_search_locations
        loader = _Loader(name, file or "", module, self._outdated.get(name), self._loaded)
        spec = ModuleSpec(name, loader, origin=file)
        spec.has_location = bool(file)
        spec.submodule_search_locations = folders
        return spec

    def _relocate(self, path: str) -> str:
        return self._place(path) or path

    def _place(self, path: str) -> str | None:
        path = _with_slashes(path)
        for there, here in self._layout.places:
            there = _with_slashes(there)
            if (path + "/").startswith(there.rstrip("/") + "/"):
                return os.path.normpath(os.path.join(self._start, here, path[len(there) :].lstrip("/")))
        return None


def _with_slashes(path: str) -> str:
    """Turns an absolute path of a caller on Windows into one that this system can split."""
    return path if path.startswith("/") else path.replace("\\", "/")


class _StaleModule(types.ModuleType):
    """A module whose reload or patch has raised. Globals and other modules still refer to it.

    Each use tries again. So the calls that need the module get the error instead of old code, and the others run.
    """

    def __getattribute__(self, name: str) -> Any:
        if not name.startswith("__"):
            self.__catch_up__()
        return types.ModuleType.__getattribute__(self, name)


class _Loader(SourceFileLoader):
    """Loads a module from the caller's description. Its base class serves the data files of a package."""

    def __init__(
        self, name: str, file: str, module: Module, outdated: types.ModuleType | None, loaded: dict[str, _Loader]
    ) -> None:
        super().__init__(name, file)
        self.module = module
        self._outdated = outdated
        self._loaded = loaded
        self._originals: list[tuple[object, str, object]] = []

    def create_module(self, spec: ModuleSpec) -> types.ModuleType | None:
        if self._outdated:
            vars(self._outdated).update(__loader__=self, __file__=spec.origin)
        return self._outdated

    def get_source(self, fullname: str) -> str:
        return importlib.util.decode_source(self.module.source or b"")

    def exec_module(self, module: types.ModuleType) -> None:
        if self.module.problem:
            raise GrapevineError(self.module.problem)
        if self.module.source:
            # The file in the workspace may be another version.
            linecache.cache[self.path] = (0, None, self.get_source(self.name).splitlines(keepends=True), self.path)
            exec(compile(self.module.source, self.path, "exec", dont_inherit=True), vars(module))
        if lacking := ", ".join(it for it in self.module.variables if it not in os.environ):
            advice = "A worker has your environment variables only if you pass them: Executor(env={…})"
            warnings.warn(f"The module {self.name} reads {lacking} at import. {advice}", stacklevel=1)
        self.patch(module, self.module)
        self._loaded[self.name] = self

    def patch(self, module: types.ModuleType, wanted: Module) -> None:
        patches = pickle.loads(wanted.patches) if wanted.patches else {}
        self.unpatch()
        for (*path, name), value in patches.items():
            owner: Any = functools.reduce(getattr, path, module)
            self._originals.append((owner, name, vars(owner).get(name, _ABSENT)))
            setattr(owner, name, value)
        self.module = wanted

    def unpatch(self) -> None:
        while self._originals:
            owner, name, value = self._originals.pop()
            if value is not _ABSENT:
                setattr(owner, name, value)
            elif name in vars(owner):
                delattr(owner, name)
