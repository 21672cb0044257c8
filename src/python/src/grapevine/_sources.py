"""Keeps all processes of a worker on the code that it has loaded, even if the files change on disk."""

import multiprocessing
import os
import site
import sys
import sysconfig
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import spec_from_file_location
from pathlib import Path
from types import CodeType
from typing import Any

from grapevine._messages import Program


class PinnedSources:
    """An import finder for project code: the packages with the tasks, and all that is not a library.

    The first slot records the source of each module that it imports while it loads. All other processes get
    those sources. A module that a job imports later is read from disk, and refused if it has changed since.
    """

    def __init__(self, names: list[str], program: Program, clashes: dict[str, str]) -> None:
        self.program, self.clashes = program, clashes
        self.packages = {name.partition(".")[0] for name in names}
        libraries = sysconfig.get_path("stdlib"), site.getusersitepackages(), os.path.dirname(__file__)
        self.libraries = tuple(it + os.sep for it in (*libraries, *site.getsitepackages()))
        self.folders: list[Path] = []

    def install(self) -> None:
        sys.meta_path.insert(sys.meta_path.index(PathFinder), self)
        # multiprocessing has no hook for a new process, but unpickles this there before the target.
        multiprocessing.current_process()._config["grapevine"] = self  # type: ignore[attr-defined]

    def end_load(self, began: float) -> None:
        self.program.loaded_at = self.program.loaded_at or began
        self.folders = [Path(os.path.abspath(it)) for it in sys.path]

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        self.install()

    def find_spec(self, name: str, path: Any, target: Any = None) -> ModuleSpec | None:
        file = self.clashes.get(name)
        spec = spec_from_file_location(name, file) if file else PathFinder.find_spec(name, path)
        if not spec or not isinstance(spec.loader, SourceFileLoader):
            return spec
        if not self._is_own(name, spec.loader.path):
            return spec
        source = self._source_of(name, Path(spec.loader.path))

        class Loader(SourceFileLoader):
            def get_code(self, fullname: str) -> CodeType:
                if source is None:
                    # Not an ImportError, which code would take for a missing optional module.
                    raise RuntimeError(
                        f"{self.path} has changed since this worker loaded its code. Reload the worker with"
                        " SIGHUP, or restart it."
                    )
                return self.source_to_code(source, self.path)

        spec.loader = Loader(name, spec.loader.path)
        return spec

    def _is_own(self, name: str, path: str) -> bool:
        if name.partition(".")[0] in self.packages or name in self.program.sources:
            return True
        if path.startswith(self.libraries):
            return False
        if not self.program.loaded_at or name.rpartition(".")[0] in self.program.sources:
            return True
        # Jobs may generate code, such as in their own folder or in ~/.cache. That is no project code.
        parent = Path(path).parent
        return any(
            parent.is_relative_to(it) and all(map(str.isidentifier, parent.relative_to(it).parts))
            for it in self.folders
        )

    def _source_of(self, name: str, file: Path) -> bytes | None:
        """Returns the source as it was at the load, or None if that version is gone."""
        if name not in self.program.sources:
            source = file.read_bytes()
            # Unlike the modification time, the ctime is not preserved by rsync or tar.
            if self.program.loaded_at and file.stat().st_ctime > self.program.loaded_at:
                return None
            self.program.sources[name] = source
        return self.program.sources[name]
