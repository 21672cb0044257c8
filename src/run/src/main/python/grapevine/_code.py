"""In the caller: captures the code that a call must run, and tells each worker only what it lacks.

At `submit`, `Code.capture` pickles the call and returns a `Snapshot`: the user's modules (see `_modules`), and those
globals of `__main__` that the call can reach. Snapshots share all that is unchanged. When the call goes to a worker,
that worker's `Replica` turns the snapshot into an update for its `_mirror.Mirror`, which is usually empty.
"""

from __future__ import annotations

import os
import pickle
import sys
import threading
import types
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple, Protocol

from ._mirror import Global, Layout, Module, Update
from ._modules import Modules
from ._pickling import MAIN, CallPickler, is_definition, is_importable
from ._sources import is_installed

_IMMUTABLE = (type(None), bool, int, float, complex, str, bytes, types.ModuleType)
_DYNAMIC_LOOKUPS = ("eval", "exec", "globals")


class Files(Protocol):
    """What this module needs of a `Project`."""

    places: tuple[tuple[str, str], ...]

    def is_withheld(self, file: str) -> bool: ...

    def warn_of_changes(self, modules: Iterable[Module]) -> None: ...


class Snapshot(NamedTuple):
    """A pickled function, and the code that it and the arguments of its call need. It never changes."""

    function: bytes
    layout: Layout
    modules: dict[str, Module]
    #: In the order in which a worker must load them.
    globals: dict[str, Global]


class _Pickled(NamedTuple):
    """One global on its own."""

    data: bytes
    needs: dict[str, None]
    named: list[str]
    references: dict[tuple[str, bool], None]
    imports: set[str]
    #: The order of loading: 0 for simple data, 1 for a function or class, and 2 for data that contains those.
    rank: int
    #: The mutable objects in it, by their ids.
    objects: dict[int, object]


#: Stands for a global that workers have got, and that the caller has deleted since.
_DELETED = _Pickled(pickle.dumps({}), {}, [], {}, set(), 0, {})


class Code:
    """The caller's code as one pool sees it. Safe for several threads."""

    def __init__(self, files: Files) -> None:
        self._files = files
        self._lock = threading.RLock()
        self._modules = Modules(files.is_withheld)
        self._path: list[str] | None = None
        self._layout = Layout()
        self._latest: dict[str, Global] = {}
        #: The globals that cannot change in place, each with its value and its code.
        self._constants: dict[str, tuple[object, object, _Pickled]] = {}

    def capture(self, function: object, arguments: object, earlier: Snapshot | None = None) -> tuple[Snapshot, bytes]:
        """Returns the snapshot and the pickled arguments. Mutable globals are pickled for each call, like arguments.

        Args:
            earlier: The snapshot of the previous item of a `map`, which is used again if it is enough.

        Raises:
            Exception: Whatever pickle raises, also for a global that the function uses.
        """
        with self._lock:
            if self._modules.refresh():
                self._constants.clear()
            second = self._pickler()
            pickled_arguments = second.dumps(arguments)
            if earlier and earlier.modules is self._modules.current and not second.imports:
                if second.needs.keys() <= earlier.globals.keys():
                    return earlier, pickled_arguments
            first = self._pickler()
            pickled_function = first.dumps(function)
            pickled = self._pickle_globals([*first.needs, *second.needs, *self._modules.needs])
            self._modules.include(first.imports.union(second.imports, *(it.imports for it in pickled.values())))
            snapshot = Snapshot(pickled_function, self._current_layout(), self._modules.current, self._group(pickled))
            self._files.warn_of_changes(snapshot.modules.values())
            return snapshot, pickled_arguments

    def module_files(self) -> set[str | None]:
        """The files of the modules that travel with calls, so that their copies in the workspace do not matter."""
        with self._lock:
            self._modules.refresh()
            self._constants.clear()
            return {module.file for module in self._modules.current.values()}

    def has_changed_modules(self, snapshot: Snapshot) -> bool:
        """Whether a module of that snapshot was reloaded or patched since."""
        with self._lock:
            if self._modules.refresh():
                self._constants.clear()
            return any(self._modules.current.get(name) != it for name, it in snapshot.modules.items())

    def _pickler(self, names_globals: bool = True) -> CallPickler:
        return CallPickler(self._modules.current, names_globals=names_globals)

    def _current_layout(self) -> Layout:
        argv = tuple(map(str, sys.argv))
        if sys.path != self._path or self._layout.places is not self._files.places or self._layout.argv != argv:
            self._path = list(sys.path)
            folders = (os.path.realpath(entry) for entry in self._path)
            self._layout = Layout(self._files.places, tuple(it for it in folders if not is_installed(it)), argv)
        return self._layout

    def _pickle_globals(self, names: list[str]) -> dict[str, _Pickled]:
        """Pickles these globals, and those that they need in turn. The other names are builtins, or a worker's own."""
        namespace = vars(sys.modules[MAIN])
        pickled = {}
        for name in names:
            if name in namespace and name not in pickled and name != "__builtins__":
                pickled[name] = self._pickle_global(name, namespace[name])
                names.extend(pickled[name].needs)
            elif name in self._latest and name not in pickled:
                pickled[name] = _DELETED
            if name in _DYNAMIC_LOOKUPS:
                # The call may read any global, so none that a worker already has may be out of date.
                names.extend(it for it in self._latest if it not in _DYNAMIC_LOOKUPS)
        return pickled

    def _pickle_global(self, name: str, value: Any) -> _Pickled:
        is_plain_function = type(value) is types.FunctionType and not (
            value.__closure__ or value.__defaults__ or value.__kwdefaults__ or value.__dict__
        )
        code = value.__code__ if is_plain_function else None
        known = self._constants.get(name)
        if known and known[0] is value and known[1] is code:
            return known[2]
        is_named = is_definition(value) and value.__qualname__ == name and is_importable(value)
        pickler = self._pickler(names_globals=not is_named)
        try:
            data = pickler.dumps({name: value})
        except (TypeError, pickle.PicklingError) as error:
            advice = "Create it in the call, or in an initializer."
            raise type(error)(f"The call uses the global {name}, which cannot be pickled: {error}. {advice}") from None
        is_constant = is_plain_function or type(value) in _IMMUTABLE
        memo = {} if is_named or is_constant else pickler.memo.copy()
        objects = {key: it for key, (_, it) in memo.items() if _is_mutable(it)}
        rank = 1 if is_named else 2 if pickler.needs else 0
        pickled = _Pickled(data, pickler.needs, pickler.named, pickler.references, pickler.imports, rank, objects)
        if is_constant:
            self._constants[name] = value, code, pickled
        return pickled

    def _group(self, pickled: dict[str, _Pickled]) -> dict[str, Global]:
        """Globals that share an object are pickled together, so that an optimizer still changes its model."""
        namespace = vars(sys.modules[MAIN])
        found = {}
        groups = _sharing({name: it.objects for name, it in pickled.items() if it.objects})
        for name in sorted(pickled, key=lambda it: max(pickled[member].rank for member in groups.get(it, [it]))):
            names = groups.get(name, [name])
            if name not in found:
                data = self._pickler().dumps({it: namespace[it] for it in names}) if names[1:] else pickled[name].data
                new = Global(data, tuple(it for member in names for it in self._versions(pickled[member], pickled)))
                same = self._latest.get(name)
                found.update(dict.fromkeys(names, same if same is not None and same == new else new))
        self._latest.update(found)
        return found

    def _versions(self, own: _Pickled, pickled: dict[str, _Pickled]) -> Iterator[int]:
        """A name has the same pickle after a reload, although a worker must look it up again."""
        for name in own.named:
            yield hash(pickled[name].data)
        for name, is_function in own.references:
            if module := self._modules.current.get(name):
                # A patch replaces a function, but changes a class in place.
                yield hash((module.reloads, module.source, module.patches if is_function else b""))


def _is_mutable(value: object) -> bool:
    """Guesses by the hash: only immutable types define their own."""
    is_code = is_definition(value) or isinstance(value, (types.ModuleType, types.BuiltinFunctionType))
    return not is_code and type(value).__hash__ in (None, object.__hash__)


def _sharing(objects: dict[str, dict[int, object]]) -> dict[str, list[str]]:
    """Returns for each name the sorted names of its connected component."""
    components: list[tuple[list[str], set[int]]] = []
    for name, own in objects.items():
        names, ids = [name], set(own)
        for other in [it for it in components if not ids.isdisjoint(it[1])]:
            components.remove(other)
            names += other[0]
            ids |= other[1]
        components.append((sorted(names), ids))
    return {name: names for names, _ in components for name in names}


class Replica:
    """What one worker has been told. Not thread-safe."""

    def __init__(self) -> None:
        self._latest: Snapshot | None = None
        self._globals: dict[str, Global] = {}

    def update(self, snapshot: Snapshot) -> Update | None:
        """Returns what the worker must get with the call, or None if the previous call had the same snapshot."""
        if snapshot == self._latest:
            return None
        known = self._latest.modules if self._latest else {}
        modules: dict[str, Module | None] = {}
        if snapshot.modules is not known:
            modules.update((name, None) for name in known if name not in snapshot.modules)
            modules.update((name, it) for name, it in snapshot.modules.items() if known.get(name) != it)
        changed = {name: it for name, it in snapshot.globals.items() if self._globals.get(name) != it}
        self._latest = snapshot
        self._globals.update(changed)
        return Update(snapshot.function, tuple(snapshot.globals), snapshot.layout, modules, changed)
