"""Finds the user's peer like the command line: the one in the working directory, or the last one started.

A running peer locks its address file, and writes a token next to it that is valid only until the peer stops.
The access key is never read, so a program that takes over a stopped peer's port learns nothing useful.
"""

import os
import stat
import sys
from pathlib import Path

from grapevine._errors import GrapevineError

LOCKED_BYTE = 4096  # Must match the peer's AddressFile class.


class NotRunning(GrapevineError):
    """The local peer has stopped, or is still starting."""


def find() -> tuple[str, str] | None:
    """Returns the peer's URL and token, or None if this user has no peer. Raises `NotRunning`."""
    try:
        if sys.platform == "win32" or not (data := _data_folder()):
            return None
        if not _is_locked(data / "address"):
            raise NotRunning(f"The peer in {data} is not running. Start it, or set GRAPEVINE_URL.")
        return _read_trusted(data / "address").rstrip("/"), _read_trusted(data / "address.token")
    except OSError as error:
        raise GrapevineError(f"The local peer cannot be used: {error}. Set GRAPEVINE_URL.") from error


def _data_folder() -> Path | None:
    key = Path(os.environ.get("GRAPEVINE_ACCESS_KEYFILE") or "data/access.key").absolute()
    if os.path.exists(key) or os.path.exists("data/peer.key"):
        return key.parent
    state = os.environ.get("XDG_STATE_HOME") or os.path.expanduser("~/.local/state")
    last = Path(state, "grapevine/last-peer")
    folder = Path(_read_trusted(last)).parent if os.path.exists(last) else None
    return folder if folder and folder.exists() else None


def _is_locked(file: Path) -> bool:
    import fcntl  # Not available on Windows.

    if not file.is_file():
        return False
    with file.open("rb") as opened:
        try:
            fcntl.lockf(opened, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, LOCKED_BYTE)
        except BlockingIOError, PermissionError:
            return True
    return False


def _read_trusted(file: Path) -> str:
    """Reads a file unless another user could have written it, to redirect jobs and the token elsewhere."""
    with open(os.open(file, os.O_RDONLY | os.O_NOFOLLOW), encoding="utf-8") as opened:
        found = os.fstat(opened.fileno())
        if found.st_uid not in (os.geteuid(), 0) or found.st_mode & (stat.S_IWGRP | stat.S_IWOTH):
            raise PermissionError(f"another user may have written {file}")
        return opened.read()
