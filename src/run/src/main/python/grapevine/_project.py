"""The files that the workers of a pool get: the project by the rules of `grapevine run`, and this package.

The peer has the one implementation of those rules, so it scans the files itself; see UploadCommand.java.
"""

from __future__ import annotations

import itertools
import os
import sys
import time
import types
import warnings
from collections.abc import Container, Iterable, Mapping
from importlib.machinery import ModuleSpec
from pathlib import Path
from typing import Any

import cloudpickle

from ._mirror import Module
from ._modules import stamp
from ._peer import GrapevineError, Peer
from ._sources import is_users
from ._staging import stage

#: The folder with this package and the files of the environment, relative to where a worker starts.
OWN = ".grapevine"

#: The folder that a worker puts first on `sys.path`, to import this package and cloudpickle.
LIBRARY = OWN + "/lib"

#: The folder for the user's packages from outside the project, which may have data files or compiled modules.
_PACKAGES = ".grapevine-packages"
_PACKAGES_MAX = 16

#: These change all the time, and calls do not read them.
_UNWATCHED = (".ipynb", ".log", ".out", ".err", ".swp")

#: Looking for changed files may take this share of the time of a caller that submits without a pause.
_WATCH_SHARE = 0.05


class Project:
    """Uploads the project around the current directory.

    Args:
        files: Further paths, as for `--with`. Naming the current directory confirms a project of any size.
        own: Files below `OWN`, by their paths from where a worker starts.

    Raises:
        FileNotFoundError: A named path does not exist.
        GrapevineError: The rules refuse a named path, or the upload failed.
    """

    def __init__(
        self, peer: Peer, files: Iterable[str | os.PathLike[str]], own: Mapping[str, bytes | Path] | None = None
    ) -> None:
        self._peer = peer
        self._here = Path.cwd()
        self._named = [
            Path(os.path.abspath(it)) for it in ([files] if isinstance(files, (str, os.PathLike)) else files)
        ]
        for path in self._named:
            if not path.exists():
                raise FileNotFoundError(f"files names {path}, which does not exist. Check the path.")
        self._own: dict[str, bytes | Path] = {OWN + "/.gitignore": b"*\n", **(own or {})}
        for package in (Path(__file__).parent, Path(cloudpickle.__file__).parent):
            self._own.update((f"{LIBRARY}/{package.name}/{file.name}", file) for file in package.glob("*.py"))
        #: Pairs of a folder here and its path from where a worker starts.
        self.places: tuple[tuple[str, str], ...] = ((str(self._here), "."),)
        self._payload: dict[str, Any] = {}
        self._left_out: set[Path] = set()
        self._stamps: dict[str, object] = {}
        self._folders: dict[str, set[str]] = {}
        self._has_warned = False
        self._next_look = 0.0
        self.upload()

    def payload(self) -> dict[str, Any]:
        """Returns the fields of a job's payload that bring the files along."""
        return self._payload

    def upload(self) -> None:
        """Uploads the files again. The peer refuses a job with status 422 if no job has named them for an hour."""
        packages = _packages_outside(self._here)
        words = ["--upload", *(f"--with={path}" for path in self._named)]
        own = stage(self._own) / OWN
        if any(self._here.is_relative_to(path) for path in self._named):
            words.append("--yes")
        words += [f"{OWN}={own}", *(f"{place}={folder}" for folder, place in packages.items())]
        try:
            answer = self._peer.command(words, self._here)
        except GrapevineError as failed:
            raise GrapevineError("The files were not sent: " + str(failed).replace("--with ", "")) from None
        self._payload = answer["payload"]
        root = Path(self._payload["path"])
        self.places = (*packages.items(), (str(root), Path(os.path.relpath(root, self._here)).as_posix()))
        self._left_out = {root / path for path in answer["leftOut"]}
        # On Windows, the command's paths have both kinds of separator.
        self._watch(file for file in map(os.path.normpath, answer["files"]) if not file.startswith(str(own)))
        self._folders = {it: _names(it) for it in answer["folders"] if not it.startswith(str(own))}
        if answer["omitted"] and not self._named:
            reason = f"The files of {root} stay here, since {answer['omitted']}. Your modules go along."
            warnings.warn(f"{reason} Name the data that calls need: Executor(files=[…])", stacklevel=4)

    def _watch(self, files: Iterable[str]) -> None:
        """After a second upload the first stamps still count, since some workers may have those files."""
        script = os.path.abspath(getattr(sys.modules["__main__"], "__file__", None) or "")
        stamps = {it: stamp(it) for it in files if it != script and not it.endswith(_UNWATCHED)}
        outputs = {stamp(descriptor) for descriptor in (1, 2)}
        self._stamps = {**{file: it for file, it in stamps.items() if it and it not in outputs}, **self._stamps}

    def is_withheld(self, file: str) -> bool:
        """Whether the rules have left out a file or a folder around it, and the user has not named it."""
        paths = [Path(file), *Path(file).parents]
        return not self._left_out.isdisjoint(paths) and not any(
            named in paths and self._left_out.isdisjoint(paths[: paths.index(named)]) for named in self._named
        )

    def has_changed(self, module_files: Container[str | None]) -> bool:
        """Whether a file was changed, added or removed since the upload, other than those of these modules."""
        changed = (file for file, known in self._stamps.copy().items() if stamp(file) != known)
        added = (os.path.join(it, name) for it, known in self._folders.items() for name in _names(it) - known)
        return self._has_warned or any(file not in module_files for file in itertools.chain(changed, added))

    def warn_of_changes(self, modules: Iterable[Module]) -> None:
        """Warns once of each file that has changed since the upload. In a burst of calls it looks now and then."""
        began = time.monotonic()
        if began < self._next_look:
            return
        changed = [file for file, known in self._stamps.items() if stamp(file) != known]
        self._next_look = began + (time.monotonic() - began) / _WATCH_SHARE
        for file in changed:
            del self._stamps[file]
        if changed and (stale := sorted(set(changed) - {it.file for it in modules})):
            self._has_warned = True
            names = ", ".join(os.path.relpath(it, self._here) for it in stale[:5]) + (", …" if stale[5:] else "")
            advice = "Calls still see the old content. For the new one, make a new executor."
            warnings.warn(f"Changed since the executor was made: {names}. {advice}", stacklevel=5)


def _names(folder: str) -> set[str]:
    """The entries of a folder, without those that Python, editors and notebooks add on their own."""
    try:
        return {
            it for it in os.listdir(folder) if not it.startswith((".", "__pycache__")) and not it.endswith(_UNWATCHED)
        }
    except OSError:
        return set()


def _packages_outside(here: Path) -> dict[str, str]:
    """The folders of the user's imported packages that are not below the current directory, with their places."""
    packages = {}
    for name, module in list(sys.modules.items()):
        spec = vars(module).get("__spec__") if "." not in name and type(module) is types.ModuleType else None
        if isinstance(spec, ModuleSpec) and spec.origin and spec.submodule_search_locations and is_users(spec):
            folder = Path(spec.origin).parent
            if not folder.resolve().is_relative_to(here) and not here.is_relative_to(folder.resolve()):
                packages[str(folder)] = f"{_PACKAGES}/{name}"
    return dict(sorted(packages.items())[:_PACKAGES_MAX])
