"""Imports an application's modules in a slot process, and sets up Django and logging for them."""

import asyncio
import builtins
import contextlib
import importlib
import logging
import os
import sys
import time
from collections.abc import Awaitable, Iterator
from importlib.machinery import FrozenImporter, PathFinder
from pathlib import Path
from typing import Any

from grapevine._messages import Program
from grapevine._running import hooks
from grapevine._sources import PinnedSources
from grapevine._tasks import Task, declared

_OWN = "_project_"  # Prefix for a project module whose name clashes with an already imported module.


def load(program: Program) -> list[Task[..., Any, Any]]:
    """Returns the tasks to serve, and records the imported source code in `program`."""
    began, own_path = time.time(), list(sys.path)
    sys.path.insert(0, os.getcwd())
    names = [_name_of(Path(it)) if it.endswith(".py") else it for it in program.modules]
    clashes = _clashes(sys.path[: -len(own_path)])
    (finder := PinnedSources(names, program, clashes)).install()
    if clashes:
        _redirect_imports(clashes, program.sources)
    if os.environ.get("DJANGO_SETTINGS_MODULE"):
        importlib.import_module("django").setup()
    for name in names:
        importlib.import_module(_own_name(name, clashes))
    if _uses_django():
        hooks.insert(0, _django_connections)
    if not declared:
        raise ImportError(
            f"{', '.join(names)} has no tasks. Mark a function with @task from the grapevine package."
        )
    only = {name.replace("_", "-") for name in program.only}
    if unknown := only - declared.keys():
        raise ImportError(f"There is no task {min(unknown)}. The tasks are {', '.join(declared)}.")
    _set_up_logging()
    finder.end_load(began)
    return [task for task in declared.values() if not only or task.name in only]


def _clashes(folders: list[str]) -> dict[str, str]:
    """Finds project files, such as `email.py`, that have the same name as a module Grapevine imported."""
    return {
        _OWN + name: own.origin
        for name, module in list(sys.modules.items())
        if "." not in name and name not in (*sys.builtin_module_names, "__main__", "grapevine")
        if (own := PathFinder.find_spec(name, folders)) and own.origin
        if own.origin != getattr(module, "__file__", None) and not FrozenImporter.find_spec(name)
    }


def _own_name(name: str, clashes: dict[str, str]) -> str:
    return _OWN + name if _OWN + name.partition(".")[0] in clashes else name


def _redirect_imports(clashes: dict[str, str], sources: dict[str, bytes]) -> None:
    """Resolves the project's imports to its own `email.py`, while libraries still get the standard one."""
    usual = builtins.__import__

    def redirected(
        name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
    ) -> Any:
        is_own = not level and globals and globals.get("__name__") in sources
        return usual(_own_name(name, clashes) if is_own else name, globals, locals, fromlist, level)

    builtins.__import__ = redirected


def _name_of(file: Path) -> str:
    """Returns a file's dotted module name, and adds the parent of its top-level package to `sys.path`."""
    file = Path(os.path.abspath(file))
    root = next(folder for folder in file.parents if not (folder / "__init__.py").exists())
    sys.path.insert(0, str(root))
    name = ".".join(file.relative_to(root).with_suffix("").parts).removesuffix(".__init__")
    if name.partition(".")[0] in sys.modules:
        raise ImportError(f"A module named {name.partition('.')[0]} already exists. Rename {file}.")
    return name


def _uses_django() -> bool:
    return "django.db" in sys.modules and sys.modules["django.conf"].settings.configured


async def with_own_connections[T](work: Awaitable[T]) -> T:
    """Gives a job a thread and connections of its own, as Django does for a request under ASGI.

    On a shared connection, its transaction would swallow the writes of others, and its query block theirs.
    """
    if not _uses_django():
        return await work
    sync = importlib.import_module("asgiref.sync")
    async with sync.ThreadSensitiveContext():
        try:
            return await work
        finally:  # This waits for a running query, so the worker replaces a slot in which one is stuck.
            await asyncio.shield(sync.sync_to_async(sys.modules["django.db"].connections.close_all)())


@contextlib.contextmanager
def _django_connections() -> Iterator[None]:
    """Manages connections for a job as Django does for a request, and also closes dead connections."""
    db = sys.modules["django.db"]
    db.reset_queries()
    db.close_old_connections()
    for connection in db.connections.all():
        if connection.connection is not None and not connection.is_usable():
            connection.close()
        # Django's pool can hand out dead connections. Use the private attribute, because the public one would
        # open a pool even if no task needs it.
        if pool := getattr(connection, "_connection_pools", {}).get(connection.alias):
            getattr(pool, "check", lambda: None)()
    try:
        yield
    finally:
        db.close_old_connections()


def _set_up_logging() -> None:
    """Leaves libraries at WARNING: at INFO some log URLs with tokens, which submitters could then read."""
    packages = [logging.getLogger(task.function.__module__.partition(".")[0]) for task in declared.values()]
    if not any(logger.hasHandlers() for logger in packages):
        logging.basicConfig(format="%(levelname)s %(name)s: %(message)s")
        for logger in packages:
            logger.setLevel(logger.level or logging.INFO)
