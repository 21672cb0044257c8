"""Finds the source from which each of the user's modules was loaded.

Python does not keep that source, and the file may have been edited since. So this module watches imports from the
moment at which it is itself imported. For earlier imports it can only look for evidence that the file is unchanged.
"""

from __future__ import annotations

import contextlib
import functools
import importlib.util
import itertools
import os
import struct
import sys
import threading
import time
import types
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, SourceFileLoader
from pathlib import Path
from typing import NamedTuple

#: These go along as files, since a worker needs them before it can receive anything.
_OWN_PACKAGES = ("grapevine", "cloudpickle")


class Load(NamedTuple):
    """One import or reload of a module. The times are serial numbers, and 0 is before the watch began."""

    spec: ModuleSpec
    source: bytes
    time: int
    #: When a load last had another source than the one before it.
    changed: int
    #: False if it is a reload that has raised. The module then has parts of two sources.
    is_complete: bool = True


class _ImportWatch:
    """A finder that lets the other finders decide, and keeps the source of the user's modules that they find."""

    def __init__(self) -> None:
        self.loads: dict[str, Load] = {}
        self._clock = itertools.count(1)
        self._searches: set[tuple[int, str]] = set()

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: types.ModuleType | None = None
    ) -> ModuleSpec | None:
        spec = self.search(name, path, target)
        if spec and spec.origin and is_users(spec):
            with contextlib.suppress(OSError):
                source, now, before = Path(spec.origin).read_bytes(), next(self._clock), self.loads.get(name)
                is_same = before.source == source if before else target is None
                changed = now if not is_same else before.changed if before else 0
                self.loads[name] = Load(spec, source, now, changed)
                if target is not None and type(spec.loader) is SourceFileLoader:
                    vars(spec.loader)["exec_module"] = functools.partial(self._reload, spec.loader)
        return spec

    def _reload(self, loader: SourceFileLoader, module: types.ModuleType) -> None:
        """Stands in for the loader's `exec_module` once, since a module keeps no trace of a reload that has raised."""
        del vars(loader)["exec_module"]
        try:
            loader.exec_module(module)
        except BaseException:
            self.loads[loader.name] = self.loads[loader.name]._replace(is_complete=False)
            raise

    def search(self, name: str, path: Sequence[str] | None, target: types.ModuleType | None) -> ModuleSpec | None:
        """Asks all finders. This one answers None while it asks, also to another finder that delegates."""
        search = (threading.get_ident(), name)
        if search in self._searches:
            return None
        self._searches.add(search)
        try:
            finders = [it for it in sys.meta_path if it is not self and hasattr(it, "find_spec")]
            return next(filter(None, (it.find_spec(name, path, target) for it in finders)), None)
        finally:
            self._searches.discard(search)


_watch = _ImportWatch()
sys.meta_path.insert(0, _watch)


def recorded(spec: ModuleSpec) -> Load | None:
    """The load that made a module with this spec, if it happened after the import of this package."""
    load = _watch.loads.get(spec.name)
    return load if load and load.spec is spec else None


def changed_since(name: str, when: int) -> bool:
    """Whether a module was loaded from another source after that time."""
    return name in _watch.loads and _watch.loads[name].changed > when


def seems_unedited(spec: ModuleSpec) -> bool:
    """Whether the file is older than this process, or is the one from which the cached bytecode was made."""
    try:
        stat = os.stat(spec.origin or "")
        if max(stat.st_mtime, stat.st_ctime) < _process_start():
            return True
        with open(spec.cached or "", "rb") as cached:
            # The header of PEP 552.
            stamp = struct.pack("<III", 0, int(stat.st_mtime) & 0xFFFFFFFF, stat.st_size & 0xFFFFFFFF)
            return cached.read(16) == importlib.util.MAGIC_NUMBER + stamp
    except OSError:
        return False


_latest_start = time.time() - time.process_time()


def _process_start() -> float:
    """In seconds since 1970. It is rounded up to a clock tick, in which Python cannot have imported anything."""
    if sys.platform == "linux":
        with contextlib.suppress(OSError):
            ticks = int(Path("/proc/self/stat").read_bytes().rpartition(b")")[2].split()[19]) + 1
            return time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")
    return _latest_start


def locate(name: str, folders: Sequence[str] | None) -> ModuleSpec | None:
    """Finds a module without importing it or its package. The folders are those of the package, if it has one."""
    if folders is None:
        return _watch.search(name, None, None)
    places = [os.path.join(folder, name.rpartition(".")[2]) for folder in folders]
    for file in (file for place in places for file in (os.path.join(place, "__init__.py"), place + ".py")):
        if os.path.isfile(file):
            return importlib.util.spec_from_file_location(name, file)
    namespace = ModuleSpec(name, None)
    namespace.submodule_search_locations = list(filter(os.path.isdir, places))
    return namespace if namespace.submodule_search_locations else None


def is_users(spec: ModuleSpec) -> bool:
    """Whether a module is Python source or a namespace package, and not part of an installed library."""
    if spec.name.partition(".")[0] in _OWN_PACKAGES:
        return False
    if spec.origin is None:
        try:
            places = list(spec.submodule_search_locations or ())
        except KeyError:
            return False  # The package around it is not imported.
    elif spec.origin.endswith(".py"):
        places = [os.path.dirname(spec.origin) if spec.submodule_search_locations else spec.origin]
    else:
        return False
    depth = spec.name.count(".") + 1
    return bool(places) and not any(is_installed(place.rsplit(os.sep, depth)[0]) for place in places)


@functools.lru_cache(maxsize=1024)
def is_installed(folder: str) -> bool:
    """Whether a folder has the standard library or installed packages, also those of `pip install --target`."""
    path = Path(folder).absolute()
    if {"site-packages", "dist-packages"} & set(path.parts) or path.is_relative_to(Path(os.__file__).parent):
        return True
    try:
        return path != Path.cwd() and any(path.glob("*.dist-info/RECORD"))
    except OSError:
        return False
