"""The temporary folders of running jobs.

A supervisor locks each of its folders. If it is killed, the next one finds them unlocked and deletes them.
"""

import contextlib
import fcntl
import os
import shutil
import tempfile
from pathlib import Path

PREFIX = "grapevine-job-"
_locks: dict[Path, int] = {}


def create() -> Path:
    folder = Path(tempfile.mkdtemp(prefix=PREFIX))
    lock = os.open(folder, os.O_RDONLY)
    with contextlib.suppress(OSError):  # Some file systems have no locks.
        fcntl.flock(lock, fcntl.LOCK_SH)
    if not folder.exists():  # A starting supervisor has found it before it was locked.
        os.close(lock)
        return create()
    _locks[folder] = lock
    return folder


def delete(folder: Path) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    os.close(_locks.pop(folder))


def delete_own() -> None:
    for folder in list(_locks):
        delete(folder)


def delete_abandoned() -> None:
    with contextlib.suppress(OSError):  # On a full disk, Python finds no temporary folder.
        for folder in Path(tempfile.gettempdir()).glob(f"{PREFIX}*"):
            _delete_unless_locked(folder)


def _delete_unless_locked(folder: Path) -> None:
    with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
        lock = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
        stack.callback(os.close, lock)
        if os.fstat(lock).st_uid == os.geteuid():
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            shutil.rmtree(folder)
