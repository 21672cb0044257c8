"""Describes the user's modules as the caller has them, so that a worker can make the same ones.

- A loaded module is the source from which it was loaded, with patches for the names that have changed since.
- If that source is lost, because the file was edited before this package was imported, the whole module is a patch.
  So it is after a reload that has raised.
- A module that is not loaded, but that some function imports when it runs, is its file as it is now.
"""

from __future__ import annotations

import contextlib
import copy
import functools
import itertools
import operator
import os
import sys
import types
import warnings
from collections.abc import Callable, Container, Iterable
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from typing import Any

from . import _patches, _sources
from ._mirror import Module
from ._patches import Place, Source
from ._pickling import MAIN, CallPickler

_SET_BY_IMPORT = {"__builtins__", "__cached__", "__file__", "__loader__", "__name__", "__path__", "__spec__"}

_code_of = operator.attrgetter("__code__")


class Modules:
    """Follows the user's modules. Not thread-safe.

    Args:
        is_withheld: Tells whether the rules for files keep a file on this machine.
    """

    def __init__(self, is_withheld: Callable[[str], bool]) -> None:
        #: By name. A change replaces the dictionary, and only the entries that differ.
        self.current: dict[str, Module] = {}
        #: The globals of `__main__` that patches need.
        self.needs: dict[str, None] = {}
        self._is_withheld = is_withheld
        self._loaded: dict[str, _Loaded] = {}
        self._others: dict[str, object] = {}
        self._stamps: dict[str, object] = {}
        self._wanted: set[str] = set()
        self._absent: set[str] = set()
        self._count = 0

    def refresh(self) -> bool:
        """Returns whether it had to look again. Otherwise it costs a comparison for each name in the modules."""
        if (
            len(sys.modules) == self._count
            and all(it.is_untouched() for it in self._loaded.values())
            and all(stamp(file) == known for file, known in self._stamps.items())
        ):
            return False
        self._scan()
        return True

    def include(self, imports: set[str]) -> None:
        """Adds the modules that a call may import."""
        if not imports <= self._wanted or any(_sources.locate(name, None) for name in imports & self._absent):
            self._wanted |= imports
            self._scan()

    def _scan(self) -> None:
        self._count = len(sys.modules)
        self._find_loaded()
        found = {name: it.describe(self._loaded) for name, it in self._loaded.items()}
        self.needs = {name: None for it in self._loaded.values() for name in it.needs}
        self._stamps, self._absent = {}, set()
        seen: set[str] = set()
        wanted = self._wanted.union(*(it.imports for it in self._loaded.values()))
        while wanted := wanted - seen:
            seen |= wanted
            # The order puts a package before its modules.
            wanted = {it for name in sorted(wanted) if name not in sys.modules for it in self._read(name, found)}
        if found != self.current:
            self.current = {
                name: self.current[name] if self.current.get(name) == it else it for name, it in found.items()
            }

    def _find_loaded(self) -> None:
        before, self._loaded = self._loaded, {}
        for name, module in list(sys.modules.items()):
            if self._others.get(name) is module or name == MAIN:
                continue
            # Any other access to an attribute would load a module that importlib.util.LazyLoader has put off.
            is_module = type(module) is types.ModuleType
            spec = vars(module).get("__spec__") if is_module else None
            if name in before and before[name].spec is spec:
                self._loaded[name] = before[name]
            elif spec and spec.name == name and self._may_send(spec):
                self._loaded[name] = _Loaded(module, spec, before[name].reloads + 1 if name in before else 0)
            elif is_module:
                self._others[name] = module

    def _may_send(self, spec: ModuleSpec) -> bool:
        return _sources.is_users(spec) and not (spec.origin and self._is_withheld(spec.origin))

    def _read(self, name: str, found: dict[str, Module]) -> Iterable[str]:
        """Adds a module that is not loaded, if it is the user's, and returns what that imports."""
        package = name.rpartition(".")[0]
        if package and not (package in found and found[package].folders):
            return ()
        spec = _sources.locate(name, found[package].folders if package else None)
        if not spec and not package:
            self._absent.add(name)
        if not spec or not self._may_send(spec):
            return ()
        text = b""
        if spec.origin:
            self._stamps[spec.origin] = stamp(spec.origin)
            try:
                text = Path(spec.origin).read_bytes()
            except OSError:
                return ()
        source = _parse(text, spec.origin, spec.parent)
        found[name] = Module(spec.origin, _folders(spec), 0, text, variables=_variables(source))
        return source.imports if source else ()


class _Loaded:
    """A module from one load to the next."""

    def __init__(self, module: types.ModuleType, spec: ModuleSpec, reloads: int) -> None:
        self.spec = spec
        self.reloads = reloads
        self.needs: dict[str, None] = {}
        self.imports: set[str] = set()
        self._module = module
        self._patched: set[Place] = set()
        self._description: Module | None = None
        self._views: list[Iterable[object]] = []
        self._values: list[object] = []
        self._functions: list[types.FunctionType] = []
        self._settings: list[object] = []
        self._copies: list[object] = []
        #: Another loader, such as that of pytest, rewrites the code, which then cannot be compared with its source.
        self._is_comparable = type(spec.loader) is SourceFileLoader
        load = _sources.recorded(spec)
        self._time = load.time if load else 0
        text = load.source if load else b""
        if spec.origin and not load:
            with contextlib.suppress(OSError):
                text = Path(spec.origin).read_bytes()
        self._is_complete = not load or load.is_complete
        self._source = _parse(text, spec.origin, spec.parent) if self._is_complete else None
        if self._source and not load and self._is_comparable and not self._source.made(module):
            self._source = None
        self._variables = _variables(self._source)
        self._is_certain = bool(load) or not self._is_comparable or _sources.seems_unedited(spec)

    def is_untouched(self) -> bool:
        """Whether no name was bound anew, no function got other code, and no setting has changed in place."""
        try:
            if self._settings != self._copies:
                return False
        except Exception:
            return False  # An array was put into a setting.
        values = self._look()
        return (
            len(values) == len(self._values)
            and all(map(operator.is_, values, self._values))
            and sys.modules.get(self.spec.name) is self._module
        )

    def _look(self) -> list[object]:
        return [*itertools.chain.from_iterable(self._views), *map(_code_of, self._functions)]

    def describe(self, modules: Container[str]) -> Module:
        description = self._description
        if description is None or description.source is not None or not self.is_untouched():
            description = self._description = self._describe(modules)
            owners = {place[0] for place, _ in _patches.members(self._module) if len(place) > 1}
            namespace = vars(self._module)
            self._views = [namespace.values(), *(vars(namespace[name]).values() for name in owners)]
            self._functions = _patches.functions_in(self._module)
            self._values = self._look()
            self._settings = self._source.settings(self._module) if self._source else []
            self._copies = copy.deepcopy(self._settings)
        return description

    def _describe(self, modules: Container[str]) -> Module:
        blank = Module(self.spec.origin, _folders(self.spec), self.reloads, None)
        name = self.spec.name
        if not (self._source and self._is_certain):
            places: set[Place] = {(it,) for it in vars(self._module) if it not in _SET_BY_IMPORT}
            try:
                return blank._replace(patches=self._pickle(places, modules, None))
            except Exception as error:
                cause = f"{self.spec.origin} was saved after {name} was imported, and the module cannot be pickled"
                remedy = f"Call importlib.reload({name}), or import grapevine first."
                if not self._is_complete:
                    cause = f"The last reload of {name} has failed, and the module cannot be pickled"
                    remedy = "Correct the module, and reload it."
                if not self._source:
                    return blank._replace(problem=f"{cause}: {error}. {remedy}")
                warnings.warn(f"{cause}. Calls use the file, whose functions are the same. {remedy}", stacklevel=2)
                self._is_certain = True
        if self._is_comparable:
            # A name that was restored stays a patch, since a worker may have imported the patched value.
            was_replaced = functools.partial(_sources.changed_since, when=self._time)
            self._patched |= self._source.differences(self._module, was_replaced)
        try:
            patches = self._pickle(self._patched, modules, self._source)
            return blank._replace(source=self._source.text, patches=patches, variables=self._variables)
        except Exception as error:
            names = ", ".join(sorted(".".join(place) for place in self._patched))
            self._patched = set()
            return blank._replace(
                problem=f"The module {name} differs from its source in {names}, which cannot be pickled: {error}. "
                f"Call importlib.reload({name})."
            )

    def _pickle(self, places: set[Place], modules: Container[str], source: Source | None) -> bytes:
        def is_missing(value: Any) -> bool:
            if value.__module__ != self.spec.name:
                return False
            name = value.__qualname__.partition(".")[0]
            return not (source and isinstance(value, type) and source.defines(name)) or (name,) in places

        patches = {place: value for place, value in _patches.members(self._module) if place in places}
        pickler = CallPickler(modules, is_missing=is_missing)
        data = pickler.dumps(patches) if patches else b""
        self.needs = pickler.needs
        self.imports = pickler.imports.union(source.imports if source else ())
        return data


@functools.lru_cache(maxsize=4096)
def _parse(text: bytes, file: str | None, package: str | None) -> Source | None:
    try:
        return Source(text, file or "", package)
    except (SyntaxError, ValueError):
        return None


def _variables(source: Source | None) -> tuple[str, ...]:
    """Their values stay here, since they are often secrets. A worker that lacks one warns of it."""
    return tuple(sorted(it for it in source.environment if it in os.environ)) if source else ()


def _folders(spec: ModuleSpec) -> tuple[str, ...] | None:
    folders = getattr(sys.modules.get(spec.name), "__path__", spec.submodule_search_locations)
    return None if spec.submodule_search_locations is None else tuple(map(os.path.abspath, folders or ()))


def stamp(file: str | int) -> tuple[int, int, int] | None:
    """Changes when a file is written or replaced, and is None if it is gone."""
    try:
        stat = os.stat(file)
    except OSError:
        return None
    return stat.st_mtime_ns, stat.st_size, stat.st_ino
