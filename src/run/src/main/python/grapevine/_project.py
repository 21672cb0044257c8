"""The files that the workers of a pool get, and those that they bring back.

The peer has the one implementation of the rules of `grapevine run`, so it scans and merges the files itself; see
UploadCommand.java and PoolLanding.java.
"""

from __future__ import annotations

import itertools
import os
import sys
import threading
import time
import uuid
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

import cloudpickle

from . import _modules
from ._code import Layout
from ._environment import LIBRARY, MODULES, OWN, PACKAGES, Environment
from ._modules import stamp
from ._peer import GrapevineError, Peer
from ._staging import stage

_PACKAGES_MAX = 16

#: Jupyter and editors write these on their own.
_UNWATCHED = (".ipynb", ".ipynb_checkpoints", ".swp")

#: Looking for changed files may take this share of the time of a caller that submits without a pause.
_WATCH_SHARE = 0.05
#: The unused share of this many seconds is saved up, so that each of a few submits in a row gets its look.
_WATCH_SAVED_SECONDS = 10


class Upload(NamedTuple):
    """The project at one moment. The workers that start from it are like the items of one sweep."""

    #: The members of a job's payload that bring the files along and start Python.
    payload: dict[str, Any]
    #: The arguments of the command `--land` that are the same for all its workers.
    landing: list[str]
    numbers: Iterator[int]


class Project:
    """The project around the current directory, as a pool last took it.

    Args:
        files: Further paths, as for `--with`. Naming the current directory confirms a project of any size.
        describe: Returns the environment as it is now.

    Raises:
        FileNotFoundError: A named path does not exist.
        GrapevineError: The rules refuse a named path, or the upload failed.
    """

    def __init__(
        self, peer: Peer, files: Iterable[str | os.PathLike[str]], describe: Callable[[], Environment]
    ) -> None:
        self._peer = peer
        self._describe = describe
        self._here = Path.cwd()
        # While the folder is open, no other one can get its inode.
        self._folder = os.open(self._here, os.O_RDONLY)
        weakref.finalize(self, os.close, self._folder).atexit = False
        self._named = [
            Path(os.path.abspath(it)) for it in ([files] if isinstance(files, (str, os.PathLike)) else files)
        ]
        for path in self._named:
            if not path.exists():
                raise FileNotFoundError(f"files names {path}, which does not exist. Check the path.")
        self._is_omitted = False
        self._landing_lock = threading.Lock()
        self._reported: set[str] = set()
        self.take()

    def take(self) -> None:
        """Uploads the project as it is now, and watches for changes from then on."""
        self._modules = _modules.imported()
        answer = self.upload_again()
        if answer["omitted"] and not self._is_omitted:
            self._is_omitted = True
            answer = self.upload_again()
            if not self._named:
                reason = f"The files of {self._root} stay here, since {answer['omitted']}. Your modules go along."
                warnings.warn(f"{reason} Name the data that calls need: Executor(files=[…])", stacklevel=4)
        self._stamps = self._stamps_of(answer)
        self._warned: set[str] = set()
        self._next_look = 0.0
        self._layout = Layout()
        self._path: list[str] = []

    def upload_again(self) -> Any:
        """The peer refuses a job with status 422 if no job has named its files for an hour."""
        environment = self._describe()
        own: dict[str, bytes | Path] = {OWN + "/.gitignore": b"*\n", **environment.files()}
        for package in (Path(__file__).parent, Path(cloudpickle.__file__).parent):
            own.update((f"{LIBRARY}/{package.name}/{file.name}", file) for file in package.glob("*.py"))
        tops = sorted({_modules.top_level(it.spec).resolve() for it in _modules.imported().values()})
        outside = [it for it in tops if self._is_omitted or not it.is_relative_to(self._here)]
        own.update((f"{MODULES}/{it.name}", it) for it in outside if it.is_file())
        folders = [it for it in outside if it.is_dir() and not self._here.is_relative_to(it)][:_PACKAGES_MAX]
        self._staged = str(stage(own) / OWN)
        words = ["--upload", *(f"--with={path}" for path in self._named)]
        if any(self._here.is_relative_to(path) for path in self._named):
            words.append("--yes")
        words += {it.name: f"{PACKAGES}/{it.name}={it}" for it in folders}.values()
        self._scan = [words[0], "--dry-run", *words[1:]]
        try:
            answer = self._peer.command([*words, f"{OWN}={self._staged}"], self._here)
        except GrapevineError as failed:
            raise GrapevineError("The files were not sent: " + str(failed).replace("--with ", "")) from None
        payload = {**answer["payload"], "command": environment.command()}
        self._root = Path(payload["path"])
        # An editable package is found by a hook, which a worker does not have.
        self._parents = [str(it.parent) for it in [*tops, *environment.editable] if it.is_relative_to(self._here)]
        landing = ["py-" + uuid.uuid4().hex[:8], payload.get("files", "-"), str(answer["scannedNanos"])]
        self.upload = Upload(payload, landing, itertools.count())
        return answer

    def layout(self) -> Layout:
        """Where this process stands and imports from now."""
        argv, directory = tuple(map(str, sys.argv)), os.getcwd()
        layout = self._layout
        if sys.path != self._path or layout.argv != argv or layout.directory != directory:
            self._path = list(sys.path)
            folders = [it for it in map(os.path.realpath, self._path) if not _modules.is_installed(it)]
            places = ((str(self._root), Path(os.path.relpath(self._root, self._here)).as_posix()),)
            layout = self._layout = Layout(places, (*folders, *self._parents), argv, directory)
            if layout.place(directory) is None:
                advice = f"Calls start in their copy of {self._here}."
                warnings.warn(f"The current directory is outside the project. {advice}", stacklevel=4)
        return layout

    def newer_module(self) -> str | None:
        """Says why a pool should take the project again: a notebook has edited a module, or a script reloaded one."""
        is_notebook = _modules.is_notebook()
        for name, module in _modules.imported().items():
            known = self._modules.get(name)
            is_reloaded = known is not None and known.spec is not module.spec
            if is_reloaded and not is_notebook:
                return f"{name} was reloaded"
            if is_notebook and self._stamps.get(module.file) != stamp(module.file):
                return f"{self._shown([module.file])} has changed"
        return None

    def newer_file(self) -> str | None:
        """As `newer_module`, and also if any file was changed, added or removed."""
        changed = self._changed_files()
        return f"{self._shown(changed)} has changed" if changed else self.newer_module()

    def _stamps_of(self, scan: Any) -> dict[str, object]:
        """Those of the peer's scan, and those of the modules, which may be outside the project."""
        stamps = {file: tuple(it) for file, it in scan["stamps"].items() if not file.startswith(self._staged)}
        return {**{it.file: stamp(it.file) for it in self._modules.values()}, **stamps}

    def _changed_files(self) -> list[str]:
        """Leaves out the script, whose code travels with each call, and the files to which this process prints."""
        now = self._stamps_of(self._peer.command(self._scan, self._here))
        script = getattr(sys.modules["__main__"], "__file__", None) or ""
        own = {it[2] for it in (stamp(script), stamp(1), stamp(2)) if it}
        changed = {file for file, _ in now.items() ^ self._stamps.items() if not file.endswith(_UNWATCHED)}
        return [file for file in changed if not (it := stamp(file)) or it[2] not in own]

    def warn_of_changes(self) -> None:
        """Warns once of each file in which calls differ from this process. In a burst it looks only now and then."""
        began = time.monotonic()
        if began < self._next_look:
            return
        try:
            changed = set(self._changed_files()) - self._warned
        except GrapevineError as failed:
            changed = set()
            warnings.warn(f"The pool cannot tell whether files have changed. {failed}", stacklevel=4)
        # IPython's autoreload brings a module up to date without an import.
        modules = {} if "IPython.extensions.autoreload" in sys.modules else _modules.imported()
        edited = {it.file for it in modules.values() if it.stamp != stamp(it.file)} - changed - self._warned
        self._warned |= changed | edited
        self._next_look = max(self._next_look, began - _WATCH_SAVED_SECONDS) + (time.monotonic() - began) / _WATCH_SHARE
        if changed:
            advice = "Calls do not see that until you call restart()."
            warnings.warn(f"Changed since the pool took the project: {self._shown(changed)}. {advice}", stacklevel=4)
        if edited:
            advice = "Calls run the code in the file, and this process runs the old code until you reload it."
            warnings.warn(f"Changed since you imported it: {self._shown(edited)}. {advice}", stacklevel=4)

    def _shown(self, files: Iterable[str]) -> str:
        names = sorted(
            str(Path(it).relative_to(self._here)) if Path(it).is_relative_to(self._here) else it for it in files
        )
        return ", ".join(names[:5]) + (", …" if names[5:] else "")

    def _origin(self) -> Path:
        """The folder in which the pool began. After a move it is found if this process still stands in it."""
        for path in (self._here, Path()):
            if path.is_dir() and os.path.samestat(path.stat(), own := os.fstat(self._folder)) and own.st_nlink:
                return path.absolute()
        raise GrapevineError(f"The folder {self._here} was moved or replaced.")

    def land(self, upload: Upload, job: str) -> list[str]:
        """Merges the files that a worker has written. Returns what the user has not been told yet. Thread-safe."""
        with self._landing_lock:
            words = ["--land", *upload.landing, str(next(upload.numbers)), job]
            lines = self._peer.command(words, self._origin())["report"]
            news = [it for it in lines if it not in self._reported]
            self._reported.update(news)
            return news
