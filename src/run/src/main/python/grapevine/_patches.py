"""Finds the names in which a loaded module differs from a fresh import of its source.

Monkeypatching and IPython's autoreload cause such differences. So does a reload of another module, since
`from other import f` keeps the old `f`. Values that the source computes are not compared: `DEVICE = best_device()`
should be computed on each machine, and a model that a function has cached in a global should stay where it is.
"""

from __future__ import annotations

import ast
import collections
import contextlib
import enum
import importlib.util
import inspect
import numbers
import sys
import types
from collections.abc import Callable, Hashable, Iterator
from pathlib import PurePath
from typing import Any

from ._pickling import MAIN, codes_in, imported_by, is_definition, is_importable, is_superseded, names_in

#: A global of a module, or a member of one of its classes: ("RATE",) or ("Model", "fit").
Place = tuple[str, ...]

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_CONSTANT_EXPRESSIONS = (ast.Constant, ast.BinOp, ast.UnaryOp, ast.Tuple, ast.List, ast.Dict)
_ABSENT = object()


class Source:
    """What the source of a module says about its names.

    Raises:
        SyntaxError, ValueError: The text is not Python.
    """

    def __init__(self, text: bytes, file: str, package: str | None) -> None:
        tree = ast.parse(text, file)
        code = compile(tree, file, "exec", dont_inherit=True)
        self.text = text
        self.imports = imported_by(code, package)
        #: The environment variables that it reads at import, and whose absence raises no error.
        self.environment = {name for node in _run_at_import(tree) if (name := _optional_variable(node))}
        self._file = file
        self._package = package
        self._codes = set(codes_in(code))
        self._bindings = collections.Counter(names_in(code, "STORE_NAME", "STORE_GLOBAL"))
        self._variables = {name for node in ast.walk(tree) if isinstance(node, ast.Global) for name in node.names}
        stores = (it for it in ast.walk(tree) if isinstance(it, ast.Attribute) and isinstance(it.ctx, ast.Store))
        self._class_variables = {it.attr for it in stores if getattr(it.value, "id", "") != "self"}
        self._classes: set[Place] = set()
        #: Whether each function is decorated.
        self._functions: dict[Place, bool] = {}
        self._defaults: dict[Place, dict[str, object]] = {}
        self._literals: dict[Place, object] = {}
        self._imported: dict[str, tuple[str, str]] = {}
        self._has_star = False
        #: The names that each global is computed from at import.
        self._inputs: dict[str, set[str]] = {}
        self._read(tree.body, ())

    def _read(self, statements: list[ast.stmt], scope: Place) -> None:
        for node in statements:
            names = []
            if isinstance(node, _FUNCTIONS):
                names = [node.name]
                self._functions[(*scope, node.name)] = bool(node.decorator_list)
                self._defaults[(*scope, node.name)] = _constant_defaults(node.args)
            elif isinstance(node, ast.ClassDef) and not scope:
                names = [node.name]
                self._classes.add((node.name,))
                self._read(node.body, (node.name,))
            elif isinstance(node, (ast.Assign, ast.AnnAssign)) and node.value:
                targets = node.targets if isinstance(node, ast.Assign) else [node.target]
                names = [it.id for it in targets if isinstance(it, ast.Name)]
                with contextlib.suppress(ValueError, TypeError, ArithmeticError):
                    self._literals.update(dict.fromkeys([(*scope, it) for it in names], _constant(node.value)))
            elif isinstance(node, ast.ImportFrom) and not scope:
                with contextlib.suppress(ImportError):
                    origin = importlib.util.resolve_name("." * node.level + (node.module or ""), self._package)
                    self._imported.update({it.asname or it.name: (origin, it.name) for it in node.names})
                self._has_star |= node.names[0].name == "*"
            if not scope:
                inputs = {it.id for it in _run_at_import(node) if isinstance(it, ast.Name)}
                self._inputs.update(dict.fromkeys(names, inputs))

    def defines(self, name: str) -> bool:
        return name in self._bindings

    def made(self, module: types.ModuleType) -> bool:
        """Whether all functions that the module has from this file are the ones in this text."""
        functions = (_unwrap(value) for _, value in members(module))
        return not any(it and it.__code__.co_filename == self._file and self._lacks(it) for it in functions)

    def _lacks(self, function: types.FunctionType) -> bool:
        return function.__code__ not in self._codes

    def differences(self, module: types.ModuleType, was_replaced: Callable[[str], bool]) -> set[Place]:
        """Returns the places that an import would fill differently.

        Args:
            was_replaced: Tells whether the module of that name was reloaded with changes after this one was loaded.
        """
        namespace = vars(module)
        places = {place for place, value in members(module) if self._differs(place, value, namespace)}
        outdated = {name for name, value in namespace.items() if was_replaced(_home(value))}
        places.update((name,) for name in outdated if is_superseded(namespace[name]))
        outdated.update(name for name, (origin, _) in self._imported.items() if was_replaced(origin))
        imported = (name for name in outdated & self._imported.keys() & namespace.keys() if self._bindings[name] == 1)
        places.update((name,) for name in imported if is_definition(namespace[name]))
        for name, inputs in self._inputs.items():
            if inputs & outdated and name in namespace and name not in self._variables:
                outdated.add(name)
                places.add((name,))
        return places

    def settings(self, module: types.ModuleType) -> list[object]:
        """The containers that `differences` compares with their literals. They can change in place."""
        found = (value for place, value in members(module) if place in self._literals and self._is_setting(place))
        return [it for it in found if isinstance(it, (dict, list, set)) and _is_plain(it)]

    def _is_setting(self, place: Place) -> bool:
        """An empty container is a cache or a registry, and a name that the source assigns again is its own state."""
        is_state = place[0] in self._variables or (len(place) > 1 and place[1] in self._class_variables)
        return not is_state and self._literals[place] not in ({}, [], set())

    def _differs(self, place: Place, value: Any, namespace: dict[str, Any]) -> bool:
        name = place[0]
        if name in self._variables or (name.startswith("__") and name not in self._bindings):
            return False
        function = _unwrap(value)
        if any(
            type(it) is types.FunctionType and it.__globals__ is vars(sys.modules[MAIN]) for it in (value, function)
        ):
            return True
        if function and function.__globals__ is namespace and self._lacks(function):
            # The others are generated, such as the methods of a dataclass.
            return function.__code__.co_filename == self._file or place in self._functions
        if name not in self._bindings:
            if self._has_star:
                return is_definition(value) and not is_importable(value)
            is_submodule = _home(value) == f"{namespace['__name__']}.{name}" and type(value) is types.ModuleType
            return not is_submodule and (is_definition(value) or type(value) is types.ModuleType or _is_plain(value))
        if self._bindings[name] > 1:
            return False
        if self._functions.get(place) is False:
            plain = value.__func__ if type(value) in (staticmethod, classmethod) else value
            return (
                plain is not function
                or not function
                or function.__code__.co_name != place[-1]
                or function.__globals__ is not namespace
                or _has_other_defaults(function, self._defaults[place])
            )
        if place in self._functions or place in self._classes:
            return is_definition(value) and _home(value) != namespace["__name__"] and is_importable(value)
        if place in self._literals:
            # A metaclass, such as that of enums, or `__slots__` replaces the literals of a class by objects of its own.
            is_generated = len(place) > 1 and not _is_plain(value)
            return self._is_setting(place) and not is_generated and _replaces(value, self._literals[place])
        if name in self._imported and len(place) == 1:
            origin, original = self._imported[name]
            current = getattr(sys.modules.get(origin), "__dict__", {}).get(original, _ABSENT)
            is_lazy = current is _ABSENT and is_importable(value)
            return value is not current and not is_lazy and (is_definition(value) or _is_plain(value))
        return len(place) == 1 and is_definition(value) and _home(value) == MAIN


def members(module: types.ModuleType) -> Iterator[tuple[Place, Any]]:
    """Yields the globals of a module, and the members of its own classes."""
    for name, value in list(vars(module).items()):
        yield (name,), value
        if issubclass(type(value), type) and value.__module__ == module.__name__ and value.__qualname__ == name:
            yield from (((name, member), it) for member, it in list(vars(value).items()))


def functions_in(module: types.ModuleType) -> list[types.FunctionType]:
    """The functions whose code autoreload can replace in place."""
    return [function for _, value in members(module) if (function := _unwrap(value))]


def _unwrap(value: Any) -> types.FunctionType | None:
    """The function inside decorators. It runs no code of the value, which may be a proxy or a mock."""
    for _ in range(20):
        if type(value) in (staticmethod, classmethod):
            value = value.__func__
        elif type(value) is property:
            value = value.fget
        elif callable(value) and (inner := inspect.getattr_static(value, "__wrapped__", None)) is not None:
            value = inner
        else:
            break
    return value if type(value) is types.FunctionType else None


def _home(value: Any) -> str:
    if type(value) is types.ModuleType:
        return getattr(value, "__name__", "")
    return str(getattr(value, "__module__", "")) if is_definition(value) else ""


def _constant(node: ast.expr) -> object:
    """Evaluates a literal, or arithmetic on literals such as `2 ** 10`. Raises `ValueError` for anything else."""
    parts = [it for it in ast.walk(node) if isinstance(it, ast.expr)]
    if not all(isinstance(it, _CONSTANT_EXPRESSIONS) for it in parts):
        return ast.literal_eval(node)
    return eval(compile(ast.Expression(node), "<constant>", "eval"), {})


def _constant_defaults(parameters: ast.arguments) -> dict[str, object]:
    """The defaults that are immutable constants, by the names of their parameters."""
    positional = zip(reversed([*parameters.posonlyargs, *parameters.args]), reversed(parameters.defaults))
    found: dict[str, object] = {}
    for parameter, default in [*positional, *zip(parameters.kwonlyargs, parameters.kw_defaults)]:
        with contextlib.suppress(ValueError, TypeError, ArithmeticError):
            if default and isinstance(value := _constant(default), Hashable):
                found[parameter.arg] = value
    return found


def _has_other_defaults(function: types.FunctionType, constants: dict[str, object]) -> bool:
    """Defaults are no part of the code, and autoreload replaces them in place too."""
    names = function.__code__.co_varnames[: function.__code__.co_argcount]
    defaults = dict(zip(reversed(names), reversed(function.__defaults__ or ())), **(function.__kwdefaults__ or {}))
    return any(_replaces(defaults.get(name, it), it) for name, it in constants.items())


def _replaces(value: Any, literal: object) -> bool:
    """Whether a setting has another value than in the source.

    An object in the place of None, or inside a container, is taken for state, such as a connection or a registry.
    """
    if _is_plain(value):
        return type(value) is not type(literal) or repr(value) != repr(literal)
    if literal is None:
        return issubclass(type(value), (PurePath, enum.Enum))
    return type(value) is not type(literal)


def _is_plain(value: Any, depth: int = 8) -> bool:
    """Whether a value consists of literals and numbers of any type, such as those of numpy."""
    if type(value) in (tuple, list, set, frozenset, dict):
        items = value.items() if type(value) is dict else value
        return depth > 0 and all(_is_plain(it, depth - 1) for it in items)
    numpy_scalar = getattr(sys.modules.get("numpy"), "generic", ())
    is_number = issubclass(type(value), (numbers.Number, numpy_scalar)) and not issubclass(type(value), enum.Enum)
    return value is None or is_number or type(value) in (str, bytes)


def _run_at_import(node: ast.AST) -> Iterator[ast.AST]:
    """Like `ast.walk`, without the bodies of functions."""
    yield node
    if isinstance(node, _FUNCTIONS):
        for child in [*node.decorator_list, *node.args.defaults, *filter(None, node.args.kw_defaults)]:
            yield from _run_at_import(child)
    elif not isinstance(node, ast.Lambda):
        for inner in ast.iter_child_nodes(node):
            yield from _run_at_import(inner)


def _optional_variable(node: ast.AST) -> str | None:
    """The name in `os.getenv("NAME")`, `os.environ.get("NAME")` or `"NAME" in os.environ`."""
    if isinstance(node, ast.Call) and node.args:
        name, source = node.args[0], node.func
    elif isinstance(node, ast.Compare):
        name, source = node.left, node.comparators[0]
    else:
        return None
    if isinstance(name, ast.Constant) and isinstance(name.value, str):
        if ast.unparse(source).removeprefix("os.") in ("getenv", "environ.get", "environ"):
            return name.value
    return None
