"""The files that the workers of a pool get."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from . import _files
from ._peer import Peer

#: The folder with this package and the files of the environment, relative to where a worker starts.
OWN = ".grapevine"

#: The folder that a worker puts first on `sys.path`, to import this package and cloudpickle.
LIBRARY = OWN + "/lib"


class Project:
    """Uploads the caller's files.

    Args:
        files: Further paths that the user has named.
        own: Files below `OWN`, by their paths from where a worker starts.
    """

    def __init__(
        self, peer: Peer, files: Iterable[str | os.PathLike[str]], own: Mapping[str, bytes | Path] | None = None
    ) -> None:
        self._peer = peer
        found = _files.Project(peer, files)
        #: The folders that modules are imported from, each with its path from where a worker starts.
        self.roots = found.roots
        self._files = {**found.files, **(own or {})}
        self.upload()

    def upload(self) -> None:
        """Uploads the files again. The peer refuses a job with status 422 if no job has named them for an hour."""
        self._payload = {"files": _files.upload(self._peer, self._files)}

    def payload(self) -> dict[str, Any]:
        """Returns the fields of a job's payload that bring the files along."""
        return self._payload
