"""Finds the user's own modules among the imported ones, and notices when they or their files change."""

from __future__ import annotations

import functools
import os
import struct
import sys
import threading
import types
from importlib.machinery import ModuleSpec
from pathlib import Path
from typing import NamedTuple, Optional

#: Changes when a file is written or replaced, and is None if the file is gone.
Stamp = Optional[tuple[int, int, int]]

#: These go along with each pool, wherever they are installed.
_OWN_PACKAGES = ("grapevine", "cloudpickle")


class Imported(NamedTuple):
    """One of the user's modules, from one import or reload to the next."""

    spec: ModuleSpec
    file: str
    #: That of the file from which it was loaded, or None if the file had changed before this process noticed it.
    stamp: Stamp


_lock = threading.Lock()
_imported: dict[str, Imported] = {}
_count = 0


def imported() -> dict[str, Imported]:
    """Returns the user's modules that have files, by their names. It is the same dictionary until one is loaded."""
    global _imported, _count
    with _lock:
        if len(sys.modules) != _count or any(_spec(name) is not it.spec for name, it in _imported.items()):
            _count = len(sys.modules)
            found = {}
            for name in list(sys.modules):
                spec, known = _spec(name), _imported.get(name)
                if known and known.spec is spec:
                    found[name] = known
                elif spec and spec.name == name and spec.origin and _is_users(spec):
                    at_import = None if _has_other_bytecode(spec) else stamp(spec.origin)
                    found[name] = Imported(spec, os.path.realpath(spec.origin), at_import)
            _imported = found
        return _imported


def _spec(name: str) -> ModuleSpec | None:
    # Any other access to an attribute would load a module that importlib.util.LazyLoader has put off.
    module = sys.modules.get(name)
    spec = vars(module).get("__spec__") if type(module) is types.ModuleType and name != "__main__" else None
    return spec if isinstance(spec, ModuleSpec) else None


def _is_users(spec: ModuleSpec) -> bool:
    is_own = spec.name.partition(".")[0] in _OWN_PACKAGES
    return spec.has_location and not is_own and not is_installed(str(top_level(spec).parent))


def top_level(spec: ModuleSpec) -> Path:
    """The file of a module that is in no package, or else the folder of its outermost package."""
    place = Path(spec.origin or "")
    levels = spec.name.count(".") + (spec.submodule_search_locations is not None)
    return [place, *place.parents][min(levels, len(place.parents))]


def _has_other_bytecode(spec: ModuleSpec) -> bool:
    """Whether the bytecode that the import has cached was made from another source, by its header (PEP 552)."""
    try:
        stat = os.stat(spec.origin or "")
        with open(spec.cached or "", "rb") as cached:
            flags, seconds, size = struct.unpack("<4xIII", cached.read(16))
    except (OSError, struct.error):
        return False
    return bool(flags == 0 and (seconds, size) != (int(stat.st_mtime) & 0xFFFFFFFF, stat.st_size & 0xFFFFFFFF))


@functools.lru_cache(maxsize=1024)
def is_installed(folder: str) -> bool:
    """Whether a folder has the standard library or installed packages, also those of `pip install --target`."""
    path = Path(folder).absolute()
    if {"site-packages", "dist-packages"} & set(path.parts) or path.is_relative_to(Path(os.__file__).parent):
        return True
    try:
        return path.suffix == ".zip" or (path != Path.cwd() and any(path.glob("*.dist-info/RECORD")))
    except OSError:
        return False


def is_notebook() -> bool:
    """Whether this process is IPython, a kernel of Jupyter, or Python's own prompt."""
    get_shell = getattr(sys.modules.get("IPython"), "get_ipython", lambda: None)
    return get_shell() is not None or hasattr(sys, "ps1")


def stamp(file: str | int) -> Stamp:
    """Returns the stamp of a path or of a file descriptor."""
    try:
        stat = os.stat(file)
    except OSError:
        return None
    return stat.st_mtime_ns, stat.st_size, stat.st_ino
