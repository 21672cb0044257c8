"""Pickles calls and results with cloudpickle, and with a few additions.

A class that was sent by value returns as a key. So a result is an instance of the caller's own class, and the
worker's copy never overwrites that class.
"""

from __future__ import annotations

import contextlib
import copy
import copyreg
import dis
import functools
import hashlib
import importlib
import io
import linecache
import marshal
import pickle
import random
import sys
import types
import weakref
from collections.abc import Callable, Iterator
from typing import Any, cast

import cloudpickle

from ._buffers import Split

MAIN = "__main__"

_CACHED_FUNCTION = type(functools.lru_cache(abs))
_DISPATCHER_CODE = cast(types.FunctionType, functools.singledispatch(abs)).__code__

#: In the caller: the classes that went by value. They are kept, since a result can name them at any time.
_sent_classes: dict[int, type] = {}

#: In a worker: the keys of those classes.
class_keys: weakref.WeakKeyDictionary[type, int] = weakref.WeakKeyDictionary()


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
    """As `try_dumps`, with the repr of each argument and None for each attribute that cannot be pickled."""
    with contextlib.suppress(Exception):
        return try_dumps(error) or dumps(_stripped(error))
    return b""


def _stripped(error: BaseException) -> Any:
    cls, arguments, fields = _exception_parts(error)
    if any(it.__name__ == "BaseExceptionGroup" for it in cls.__mro__):
        group: Any = error
        arguments = (group.message, [it if try_dumps(it) else _stripped(it) for it in group.exceptions])
    stripped = _make_exception(cls, tuple(it if try_dumps(it) else repr(it) for it in arguments), fields)
    _fill_exception(stripped, {name: it if try_dumps(it) else None for name, it in vars(error).items()})
    return stripped


def fingerprint(value: object) -> bytes:
    """Differs after a change in place. It is empty if the value cannot be pickled."""
    digest = hashlib.sha256()
    file = types.SimpleNamespace(write=lambda data: digest.update(pickle.PickleBuffer(data).raw()))
    with contextlib.suppress(Exception):
        _StatePickler(file, 5).dump(value)
        return digest.digest()
    return b""


class _StatePickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def persistent_id(self, value: object) -> int | None:
        """Classes and modules are not looked into."""
        return id(value) if isinstance(value, (type, types.ModuleType)) else None

    def reducer_override(self, value: Any) -> Any:
        """The state of a function is its attributes, without the globals that it uses."""
        is_function = isinstance(value, (types.FunctionType, _CACHED_FUNCTION)) and not _is_importable(value)
        return (int, (id(value),), vars(value)) if is_function else NotImplemented


def split(value: object) -> Split:
    """In a worker: pickles a result, and leaves its large buffers where they are."""
    parts = Split()
    _ResultPickler(parts, 5, parts.stays_in_band).dump(value)
    return parts


class _ResultPickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    def reducer_override(self, value: Any) -> Any:
        if isinstance(value, type) and value in class_keys:
            return _sent_class, (class_keys[value],)
        if isinstance(value, types.CodeType):
            # cloudpickle drops the name of the file.
            return marshal.loads, (marshal.dumps(value),)
        if issubclass(type(value), BaseException) and not _restores_itself(value):
            return _make_exception, _exception_parts(value), vars(value), None, None, _fill_exception
        return super().reducer_override(value)


class CallPickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """Pickles values in the caller.

    Args:
        after: A pickler that has finished. The new one refers to the objects that it has pickled, so one unpickler
            must read both.
    """

    def __init__(self, after: CallPickler | None = None) -> None:
        self._parts = Split()
        super().__init__(self._parts, 5, self._parts.stays_in_band)
        if after:
            self.memo: Any = after.memo
            self.globals_ref.update(after.globals_ref)

    def dumps(self, value: object) -> bytes:
        """Adds a last value, and returns all as `Split.by_reference` does."""
        self.dump(value)
        return self._parts.by_reference()

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        # With copies of a global generator, all workers would draw the same numbers.
        if kind is random.Random and value is vars(random)["_inst"]:
            return _find, ("random", "_inst")
        if kind.__name__ == "RandomState" and value is getattr(sys.modules.get("numpy.random.mtrand"), "_rand", None):
            return _find, ("numpy.random.mtrand", "_rand")
        if kind is types.CodeType:
            return _load_code, _pack_code(value, value.co_filename)
        if issubclass(kind, types.ModuleType) and value is sys.modules.get(name := value.__name__):
            # cloudpickle knows no subclasses, by which libraries import their members lazily.
            return importlib.import_module, (name,)
        if kind is functools.cached_property:
            # Before Python 3.12 it holds a lock.
            return kind, (value.func,), {"attrname": value.attrname}
        if kind is _CACHED_FUNCTION and not _is_importable(value):
            return _make_cached, (value.__wrapped__, value.cache_parameters())
        if kind is types.FunctionType and value.__code__ is _DISPATCHER_CODE and not _is_importable(value):
            # Its closure holds weak references.
            return functools.singledispatch, (value.__wrapped__,), dict(value.registry), None, None, _fill_dispatcher
        reduced = super().reducer_override(value)
        if not issubclass(kind, type) or reduced is NotImplemented or len(reduced) == 2:
            return reduced
        _sent_classes[id(value)] = value
        make, arguments, *rest = reduced
        return (_make_class, (id(value), make, arguments), *rest)


def by_name(function: Callable[..., object]) -> Callable[..., object]:
    """Returns a stand-in that calls a module's function by its name. Other callables are returned as they are.

    After a reload, the old function would travel by value, and would assign the globals of a copy of its module.
    """
    if _is_importable(function):
        return functools.partial(_call_by_name, function.__module__, function.__qualname__)
    return function


def _call_by_name(module: str, qualified_name: str, *args: object) -> object:
    return cast("Callable[..., object]", _find(module, qualified_name))(*args)


def _is_importable(function: Any) -> bool:
    """Whether a worker finds a function by its names. After a reload they lead to its successor."""
    try:
        is_loaded = function.__module__ != MAIN and function.__module__ in sys.modules
        return is_loaded and _find(function.__module__, function.__qualname__) is function
    except (AttributeError, TypeError):
        return False


def _codes_in(code: types.CodeType) -> Iterator[types.CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from _codes_in(constant)


@functools.lru_cache(maxsize=4096)
def _pack_code(code: types.CodeType, file: str) -> tuple[bytes, int, tuple[str, ...]]:
    """Adds the source lines for tracebacks, since a script or a notebook's cell may not exist there."""
    last = max(line or 0 for inner in _codes_in(code) for _, line in [(0, 0), *dis.findlinestarts(inner)])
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


def _fill_dispatcher(dispatcher: Any, registry: dict[type, object]) -> None:
    for cls, implementation in registry.items():
        dispatcher.register(cls, implementation)


def _make_cached(function: Callable[..., object], parameters: dict[str, Any]) -> object:
    return functools.lru_cache(**parameters)(function)


def _make_class(key: int, make: Callable[..., type], arguments: tuple[object, ...]) -> type:
    cls = make(*arguments)
    class_keys[cls] = key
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


def _find(module: str, qualified_name: str) -> object:
    return functools.reduce(getattr, qualified_name.split("."), importlib.import_module(module))
