"""The Python and the libraries with which a worker starts."""

from __future__ import annotations

import shlex
import sys
from collections.abc import Sequence
from pathlib import Path


class Environment:
    """Says how a machine starts Python for this caller.

    Args:
        python: The command that starts Python there, as words or as a line for `shlex.split`.
        image: The image of the container in which the command runs.
    """

    def __init__(self, python: str | Sequence[str] | None = None, image: str | None = None) -> None:
        python = python or ("python3" if image else "python{}.{}".format(*sys.version_info))
        self._python = shlex.split(python) if isinstance(python, str) else list(python)

    def command(self, script_and_arguments: Sequence[str]) -> list[str]:
        """Returns the command that runs a script in this environment, from the root of the workspace."""
        return [*self._python, *script_and_arguments]

    def files(self) -> dict[str, bytes | Path]:
        """Returns the files that the command needs, by their paths from the root of the workspace."""
        return {}
