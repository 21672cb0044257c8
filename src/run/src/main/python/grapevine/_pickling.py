"""Pickles calls and results, so that functions have the same globals there as here.

cloudpickle gives each function that it sends by value a private copy of its globals. An initializer could then not
leave a model for later calls. Here such a function is attached to the namespace of its module instead, which lives as
long as the worker. The pickler only notes which globals of `__main__` the function needs; `_code` sends them.

A class that was sent by value returns as a key. So a result is an instance of the caller's own class, and the
worker's copy never overwrites that class.
"""

from __future__ import annotations

import contextlib
import copy
import copyreg
import dis
import functools
import importlib
import io
import linecache
import marshal
import sys
import types
import weakref
from collections.abc import Callable, Container, Iterator
from typing import Any, cast

import cloudpickle

from ._buffers import Split

MAIN = "__main__"

_CACHED_FUNCTION = type(functools.lru_cache(abs))
_IMPORT_MACHINERY = ("__builtins__", "__loader__", "__spec__")
_DISPATCHER_CODE = cast(types.FunctionType, functools.singledispatch(abs)).__code__
_ATTRIBUTES = (
    "__name__",
    "__qualname__",
    "__module__",
    "__doc__",
    "__defaults__",
    "__kwdefaults__",
    "__annotations__",
    "__dict__",
)

#: In the caller: the classes that went by value. They are kept, since a result can name them at any time.
_sent_classes: dict[int, type] = {}

#: In a worker: the keys of those classes.
_class_keys: weakref.WeakKeyDictionary[type, int] = weakref.WeakKeyDictionary()


def dumps(value: object) -> bytes:
    """In a worker: pickles a value with all of its buffers. `pickle.loads` reads it in the caller."""
    stream = io.BytesIO()
    _ResultPickler(stream, 5).dump(value)
    return stream.getvalue()


def try_dumps(value: object) -> bytes:
    """As `dumps`, but returns no bytes if the value cannot be pickled."""
    try:
        return dumps(value)
    except Exception:
        return b""


def dumps_error(error: BaseException) -> bytes:
    """As `try_dumps`, with None for each attribute that cannot be pickled."""
    if whole := try_dumps(error):
        return whole
    with contextlib.suppress(Exception):
        stripped = _make_exception(*_exception_parts(error))
        _fill_exception(stripped, {name: it if try_dumps(it) else None for name, it in vars(error).items()})
        return dumps(stripped)
    return b""


def split(value: object) -> Split:
    """In a worker: pickles a result, and leaves its large buffers where they are."""
    parts = Split()
    _ResultPickler(parts, 5, parts.stays_in_band).dump(value)
    return parts


class _ResultPickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, type) and value in _class_keys:
            return _sent_class, (_class_keys[value],)
        if isinstance(value, types.CodeType):
            # cloudpickle drops the name of the file.
            return marshal.loads, (marshal.dumps(value),)
        if type(value) is types.FunctionType and value.__globals__ is vars(sys.modules[MAIN]):
            return _reduce_function(value, MAIN)
        if issubclass(type(value), BaseException) and not _restores_itself(value):
            return _make_exception, _exception_parts(value), vars(value), None, None, _fill_exception
        return super().reducer_override(value)


class CallPickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """Pickles one value in the caller.

    Args:
        modules: The names of the modules whose state the workers mirror.
        is_missing: Tells whether a function or a class must go by value although it can be imported here.
        names_globals: Whether a function or class that is a global of `__main__` is pickled as its name. Such
            a global is itself pickled without this, since two of them can refer to each other.
    """

    def __init__(
        self,
        modules: Container[str],
        *,
        is_missing: Callable[[Any], bool] | None = None,
        names_globals: bool = False,
    ) -> None:
        self._parts = Split()
        super().__init__(self._parts, 5, self._parts.stays_in_band)
        self._modules = modules
        self._is_missing = is_missing
        self._names_globals = names_globals
        #: The globals of `__main__` that the value needs.
        self.needs: dict[str, None] = {}
        #: Those of them that it contains by name.
        self.named: list[str] = []
        #: The mirrored modules whose functions (True) or classes (False) it contains by name.
        self.references: dict[tuple[str, bool], None] = {}
        #: The modules that its functions import when they run.
        self.imports: set[str] = set()

    def dumps(self, value: object) -> bytes:
        """Returns a pickle as `Split.by_reference` does."""
        self.dump(value)
        return self._parts.by_reference()

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if kind is types.CodeType:
            return _load_code, _pack_code(value, value.co_filename)
        if kind is types.ModuleType and value.__name__ in self._modules and is_superseded(value):
            state = {name: it for name, it in vars(value).items() if name not in _IMPORT_MACHINERY}
            return types.ModuleType, (value.__name__,), state
        if kind is not types.ModuleType and _is_module(value) and sys.modules.get(name := value.__name__) is value:
            # cloudpickle knows no subclasses, by which libraries import their members lazily.
            return _module, (name,)
        if kind is functools.cached_property:
            # Before Python 3.12 it holds a lock.
            return kind, (value.func,), {"attrname": value.attrname}
        if not is_definition(value):
            return NotImplemented
        if getattr(value, "__module__", None) == __name__:
            return NotImplemented
        is_named = is_importable(value)
        is_missing = self._is_missing is not None and self._is_missing(value)
        if is_named and value.__module__ != MAIN and not is_missing:
            if value.__module__ not in self._modules:
                return super().reducer_override(value)
            self.references[value.__module__, not isinstance(value, type)] = None
            return NotImplemented
        if is_named and self._names_globals:
            self.named.append(value.__qualname__.partition(".")[0])
            self.needs[self.named[-1]] = None
            return _find, (MAIN, value.__qualname__)
        if kind is types.FunctionType and value.__code__ is _DISPATCHER_CODE:
            # Its closure holds weak references.
            return functools.singledispatch, (value.__wrapped__,), dict(value.registry), None, None, _fill_dispatcher
        if kind is types.FunctionType:
            return self._reduce_function(value, is_named and is_missing)
        if kind is _CACHED_FUNCTION:
            return _make_cached, (value.__wrapped__, value.cache_parameters())
        return self._reduce_class(value, is_named and is_missing)

    def _reduce_function(self, function: types.FunctionType, is_forced: bool) -> Any:
        home = function.__globals__.get("__name__", "")
        self.imports.update(imported_by(function.__code__, function.__globals__.get("__package__")))
        is_mirrored = home == MAIN or home in self._modules
        if not is_mirrored or getattr(sys.modules.get(home), "__dict__", None) is not function.__globals__:
            return self._reduce_as_usual(function, is_forced)
        if home == MAIN:
            self.needs.update(_global_names(function.__code__))
        return _reduce_function(function, home)

    def _reduce_as_usual(self, value: Any, is_forced: bool) -> Any:
        with _by_value(sys.modules[value.__module__]) if is_forced else contextlib.nullcontext():
            return super().reducer_override(value)

    def _reduce_class(self, cls: type, is_forced: bool) -> Any:
        reduced = self._reduce_as_usual(cls, is_forced)
        if reduced is NotImplemented or len(reduced) == 2:
            return reduced
        _sent_classes[id(cls)] = cls
        make, arguments, *rest = reduced
        return (_make_class, (id(cls), make, arguments), *rest)


@contextlib.contextmanager
def _by_value(module: types.ModuleType) -> Iterator[None]:
    if module.__name__ in cloudpickle.list_registry_pickle_by_value():
        yield
        return
    cloudpickle.register_pickle_by_value(module)
    try:
        yield
    finally:
        cloudpickle.unregister_pickle_by_value(module)


def is_definition(value: object) -> bool:
    """Whether a value is a function or a class, which pickle sends by name if it can."""
    kind = type(value)
    return kind is types.FunctionType or kind is _CACHED_FUNCTION or issubclass(kind, type)


def is_importable(value: Any) -> bool:
    """Whether the names of a function or class still lead to it. After a reload they lead to its successor."""
    try:
        return functools.reduce(getattr, value.__qualname__.split("."), sys.modules[value.__module__]) is value
    except (AttributeError, KeyError, TypeError):
        return False


def is_superseded(value: object) -> bool:
    """Whether a value is a module whose name now leads to another one, as after `del sys.modules[name]`."""
    return type(value) is types.ModuleType and sys.modules.get(value.__name__) is not value


def codes_in(code: types.CodeType) -> Iterator[types.CodeType]:
    """Yields a code object and all that are nested in it."""
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from codes_in(constant)


def names_in(code: types.CodeType, *operations: str) -> Iterator[str]:
    """Yields the operands of these bytecode instructions, without those of nested code."""
    return (it.argval for it in dis.get_instructions(code) if it.opname in operations)


@functools.lru_cache(maxsize=4096)
def _global_names(code: types.CodeType) -> dict[str, None]:
    operations = ("LOAD_GLOBAL", "STORE_GLOBAL", "DELETE_GLOBAL", "LOAD_NAME")
    names = [name for inner in codes_in(code) for name in names_in(inner, *operations)]
    # A relative import reads this global without an instruction.
    return dict.fromkeys([*names, "__package__"] if imported_by(code, None) else names)


@functools.lru_cache(maxsize=4096)
def imported_by(code: types.CodeType, package: str | None) -> frozenset[str]:
    """The modules that the code may import. For `from a.b import c` these are `a`, `a.b` and `a.b.c`."""
    names: set[str] = set()
    for inner in codes_in(code):
        level: Any = 0
        members: Any = None
        for it in dis.get_instructions(inner):
            if it.opname in ("LOAD_CONST", "LOAD_SMALL_INT"):
                level, members = members, it.argval
            elif it.opname == "IMPORT_NAME":
                base = (package or "").rsplit(".", level - 1)[0] if level else ""
                parts = f"{base}.{it.argval}".strip(".").split(".")
                names.update(".".join(parts[: end + 1]) for end in range(len(parts)))
                names.update(".".join([*parts, member]) for member in members or () if member != "*")
    return frozenset(filter(None, names))


@functools.lru_cache(maxsize=4096)
def _pack_code(code: types.CodeType, file: str) -> tuple[bytes, int, tuple[str, ...]]:
    """Adds the source lines for tracebacks, since a script or a notebook's cell may not exist there."""
    last = max(line or 0 for inner in codes_in(code) for _, line in [(0, 0), *dis.findlinestarts(inner)])
    return marshal.dumps(code), code.co_firstlineno, tuple(linecache.getlines(file)[code.co_firstlineno - 1 : last])


@functools.lru_cache(maxsize=4096)
def _load_code(marshalled: bytes, first: int, lines: tuple[str, ...]) -> types.CodeType:
    code: types.CodeType = marshal.loads(marshalled)
    entry: Any = linecache.cache.get(code.co_filename, ())
    known = list(entry[2]) if len(entry) == 4 else []
    known += ["\n"] * (first - 1 - len(known))
    known[first - 1 : first - 1 + len(lines)] = lines
    linecache.cache[code.co_filename] = (0, None, known, code.co_filename)
    return code


def _reduce_function(function: types.FunctionType, home: str) -> Any:
    """The state follows the function, because a closure can contain its own function."""
    cells = {}
    for index, cell in enumerate(function.__closure__ or ()):
        with contextlib.suppress(ValueError):  # The cell is empty.
            cells[index] = cell.cell_contents
    code = function.__code__
    reachable = [*cells.values(), *map(function.__globals__.get, _global_names(code))]
    submodules = [it for value in reachable if _is_module(value) for it in _submodules(value, code)]
    state = [getattr(function, name) for name in _ATTRIBUTES], cells, submodules
    return _make_function, (code, home), state, None, None, _fill_function


def _is_module(value: object) -> bool:
    """Unlike `isinstance`, this does not wake a proxy."""
    return issubclass(type(value), types.ModuleType)


def _submodules(module: Any, code: types.CodeType) -> Iterator[types.ModuleType]:
    """After `import xml.dom`, the global is `xml`. A worker that imports only that would lack `xml.dom`."""
    for name in (name for inner in codes_in(code) for name in inner.co_names):
        member: Any = vars(module).get(name)
        if _is_module(member) and member.__name__ == f"{module.__name__}.{name}":
            yield member
            yield from _submodules(member, code)


def _make_function(code: types.CodeType, home: str) -> types.FunctionType:
    closure = tuple(types.CellType() for _ in code.co_freevars)
    return types.FunctionType(code, vars(_module(home)), closure=closure)


def _fill_function(function: Any, state: tuple[list[object], dict[int, object], object]) -> None:
    for name, value in zip(_ATTRIBUTES, state[0]):
        setattr(function, name, value)
    for index, value in state[1].items():
        function.__closure__[index].cell_contents = value


def _fill_dispatcher(dispatcher: Any, registry: dict[type, object]) -> None:
    for cls, implementation in registry.items():
        dispatcher.register(cls, implementation)


def _make_cached(function: Callable[..., object], parameters: dict[str, Any]) -> object:
    return functools.lru_cache(**parameters)(function)


def _make_class(key: int, make: Callable[..., type], arguments: tuple[object, ...]) -> type:
    cls = make(*arguments)
    _class_keys[cls] = key
    return cls


def _restores_itself(error: BaseException) -> bool:
    """Whether pickle's usual way, a call of the class, gives an equal exception.

    It does not if the class has an `__init__` in Python and no other say in how it is pickled: that `__init__` would
    get the arguments of its base class, which fails or garbles the text. For other classes, a copy shows it.
    """
    cls = type(error)
    methods = ("__init__", "__new__", "__reduce__", "__reduce_ex__")
    own = [name for name in methods if isinstance(getattr(cls, name), types.FunctionType)]
    has_slots = any(vars(it).get("__slots__") for it in cls.__mro__)
    if own == ["__init__"] and not has_slots and cls not in copyreg.dispatch_table:
        return False
    try:
        copy.copy(error)
    except Exception:
        return False
    return True


def _exception_parts(error: BaseException) -> tuple[type[BaseException], tuple[object, ...], dict[str, object]]:
    """The class, the arguments of the built-in constructor, and built-in fields such as an ImportError's name."""
    base: Any = next(it for it in type(error).__mro__ if it.__module__ == "builtins" and "__reduce__" in vars(it))
    _, arguments, *state = base.__reduce__(error)
    return type(error), arguments, {name: it for name, it in dict(*state).items() if name not in vars(error)}


def _make_exception(cls: type[BaseException], arguments: tuple[object, ...], fields: dict[str, object]) -> Any:
    """Runs only the built-in constructor. The attributes follow as the state, since they can contain the exception."""
    error = cls.__new__(cls, *arguments)
    constructors = (vars(it).get("__init__") for it in cls.__mro__)
    # That of UnicodeError and a few others refuses arguments that the class itself has never passed on.
    with contextlib.suppress(TypeError):
        next(it for it in constructors if isinstance(it, types.WrapperDescriptorType))(error, *arguments)
    for name, value in fields.items():
        BaseException.__setattr__(error, name, value)
    return error


def _fill_exception(error: BaseException, attributes: dict[str, object]) -> None:
    """Unlike pickle, this works for a frozen class too."""
    vars(error).update(attributes)


def _sent_class(key: int) -> type:
    return _sent_classes[key]


def _module(name: str) -> types.ModuleType:
    return sys.modules.get(name) or importlib.import_module(name)


def _find(module: str, qualified_name: str) -> object:
    return functools.reduce(getattr, qualified_name.split("."), _module(module))
