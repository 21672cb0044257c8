"""The files of distributions that were installed from a wheel file or a folder."""

from __future__ import annotations

import importlib.util
import os
import re
from collections.abc import Iterator
from pathlib import Path

from ._distributions import Distribution

#: These lie beside the modules of a project, and are not installed with them.
_TOOLING = {"setup.py", "conftest.py", "noxfile.py", "tests", "test", "docs"}


def files_of(distribution: Distribution) -> Iterator[tuple[str, Path]]:
    """Yields its files with the paths that they would have in site-packages after an ordinary installation."""
    site = distribution.info.parent
    is_editable = _is_editable(distribution)
    for path in distribution.paths:
        is_metadata = path.startswith(distribution.info.name + "/")
        if (is_metadata or not is_editable) and not path.endswith("/direct_url.json") and (site / path).is_file():
            yield path, site / path
    if is_editable:
        for name, source in _editable_modules(distribution).items():
            if _is_in_project(name, source):
                continue
            for file in _walk(source) if source.is_dir() else [source]:
                yield Path(name, file.relative_to(source)).as_posix(), file


def editable_here(distribution: Distribution) -> list[Path]:
    """Its packages and modules that go along with the project, whose rules may leave some of their files out."""
    sources = _editable_modules(distribution) if _is_editable(distribution) else {}
    return [source.resolve() for name, source in sources.items() if _is_in_project(name, source)]


def _is_editable(distribution: Distribution) -> bool:
    return bool(re.search(r'"editable":\s*true', distribution.read("direct_url.json")))


def _is_in_project(name: str, source: Path) -> bool:
    return source.name == name and source.resolve().parent.is_relative_to(Path.cwd())


def _editable_modules(distribution: Distribution) -> dict[str, Path]:
    """Returns the top-level packages and module files by the names that they would have in site-packages.

    A build backend either names their folder in a `.pth` file, or installs an import hook (PEP 660).
    """
    site = distribution.info.parent
    names = {*distribution.read("top_level.txt").split(), distribution.name.replace("-", "_")}
    files = [site / path for path in distribution.paths if path.endswith(".pth") and (site / path).is_file()]
    lines = [line for file in files for line in file.read_text("utf-8", "replace").splitlines() if line.strip()]
    found = {}
    for folder in filter(os.path.isdir, (site / line.strip() for line in lines)):
        for entry in folder.iterdir():
            is_module = entry.suffix in (".py", ".so") or os.path.exists(entry / "__init__.py") or folder.name == "src"
            if entry.name in names or (is_module and entry.name not in _TOOLING and _is_importable(entry)):
                found[entry.name] = entry
    for name in filter(str.isidentifier, () if found else names):
        try:
            spec = importlib.util.find_spec(name)
        except (ImportError, ValueError):
            continue
        if spec and spec.origin and spec.has_location:
            source = Path(spec.origin)
            found.update({name: source.parent} if spec.submodule_search_locations else {source.name: source})
        elif spec:
            found.update((name, Path(it)) for it in spec.submodule_search_locations or () if os.path.isdir(it))
    return found


def _is_importable(entry: Path) -> bool:
    if entry.is_dir():
        return entry.name.isidentifier() and entry.name != "__pycache__"
    return entry.suffix in (".py", ".so")


def _walk(package: Path) -> Iterator[Path]:
    """Yields the code and the data of a package, without hidden files and symlinks that lead out of it."""
    real = package.resolve()
    for parent, folders, names in os.walk(package):
        folders[:] = [name for name in folders if not name.startswith(".") and name != "__pycache__"]
        for file in (Path(parent, name) for name in names if not name.startswith(".")):
            if file.is_file() and (not file.is_symlink() or file.resolve().is_relative_to(real)):
                yield file
