"""Builds a virtual environment with uv from the description of the caller's.

No code from the index runs before it is known to be the caller's. So uv installs only wheels, and first into an
environment in which Python never starts, not even to compile bytecode, since that would run the `.pth` files. The
wheels that match their pins are then installed anew, from uv's cache. This module imports only the standard library.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

from ._description import Description, this_platform
from ._distributions import installed

_UV_SECONDS_MAX = 3600
_ERROR_CHARACTERS_MAX = 4000


class BuildError(Exception):
    """uv failed. The message has its error."""


def build(venv: Path, description: Description, lock: int) -> dict[str, str]:
    """Builds the environment for this interpreter, over whatever is there.

    Args:
        venv: The folder of the virtual environment.
        description: What it should have.
        lock: A file descriptor that uv inherits, so that the lock is held for as long as uv may write.

    Returns:
        Why pinned distributions were left out, by their names.

    Raises:
        BuildError: uv failed, or a step took more than an hour.
    """
    uv, pins = _Uv(venv, lock), description["pins"]
    wanted = {name: f"{name}=={pin['version']}" for name, pin in pins.items()}
    uv.create()
    missing = uv.unavailable(list(wanted.values()))
    if len(missing) == len(wanted) > 1:
        missing = set()  # The fault lies with the index, so the next step should fail with uv's explanation.
    refused = {name: f"the index has no wheel of {it} for this machine" for name, it in wanted.items() if it in missing}
    uv.install([it for it in wanted.values() if it not in missing], "--no-deps")
    found = installed(venv.glob("lib/*/site-packages"))
    for name in wanted.keys() - refused.keys():
        if name not in found or not found[name].matches(pins[name]):
            refused[name] = f"{wanted[name]} on the index has other content than yours"
    verified = [it for name, it in wanted.items() if name not in refused]
    uv.create()
    if description["platform"] == this_platform():
        uv.install(verified, "--compile-bytecode", "--no-deps")
    else:
        # A wheel for this platform can need more: torch needs NVIDIA's libraries on Linux, and not on macOS.
        excluded = [
            f"{name}; sys_platform == 'none'" for name in [*refused, *description["refused"], *description["local"]]
        ]
        locked = [f"{name}=={version}" for name, version in description["locked"].items() if name not in pins]
        overrides, constraints = venv / "overrides.txt", venv / "constraints.txt"
        overrides.write_text("\n".join([*verified, *excluded]))
        constraints.write_text("\n".join(locked))
        uv.install(verified, "--compile-bytecode", "--override", overrides.name, "--constraint", constraints.name)
    return refused


class _Uv:
    """Runs uv for one virtual environment, with the machine's configuration and not that of the project."""

    def __init__(self, venv: Path, lock: int) -> None:
        self._venv = venv
        self._lock = lock

    def create(self) -> None:
        shutil.rmtree(self._venv, ignore_errors=True)
        self._venv.mkdir()
        self._run("venv", "--no-project", "--python", os.path.realpath(sys.executable), str(self._venv))

    def install(self, requirements: list[str], *options: str) -> None:
        if requirements:
            self._run("pip", "install", "--python", str(self._venv), "--only-binary=:all:", *options, *requirements)

    def unavailable(self, requirements: list[str]) -> set[str]:
        """Finds the requirements for which the index has no wheel, by bisection: uv names only the first."""
        try:
            self.install(requirements, "--no-deps", "--dry-run")
        except BuildError as failed:
            if "No solution found" not in str(failed):
                raise
            if len(requirements) == 1:
                return set(requirements)
            half = len(requirements) // 2
            return self.unavailable(requirements[:half]) | self.unavailable(requirements[half:])
        return set()

    def _run(self, *arguments: str) -> None:
        try:
            ended = subprocess.run(
                ["uv", "--quiet", "--color=never", *arguments],
                cwd=self._venv,
                # With this variable, uv would start Python among wheels that are not verified yet.
                env={**os.environ, "UV_COMPILE_BYTECODE": "0"},
                stdin=subprocess.DEVNULL,
                capture_output=True,
                check=False,
                pass_fds=[self._lock],
                timeout=_UV_SECONDS_MAX,
            )
        except subprocess.TimeoutExpired:
            raise BuildError("uv did not finish within an hour.") from None
        if ended.returncode != 0:
            error = ended.stderr.decode(errors="replace").strip()[-_ERROR_CHARACTERS_MAX:]
            raise BuildError(f"uv ended with exit code {ended.returncode}:\n{error}")
