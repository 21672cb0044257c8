"""Finds the files that this process and its programs are writing."""

import contextlib
import os
import stat
import sys
from collections.abc import Collection, Iterator
from pathlib import Path


def being_written(files: Collection[Path]) -> Iterator[Path]:
    """Yields those files that this process or its programs have open for writing. It works only on Linux."""
    if not files or sys.platform != "linux":
        return
    by_inode = {_inode(it): it for it in files if it.exists()}
    for pid in _programs():
        for descriptor in Path(f"/proc/{pid}/fd").glob("*"):
            with contextlib.suppress(OSError):  # The descriptor has been closed.
                # The permissions of the link itself show the mode in which the file was opened.
                if descriptor.lstat().st_mode & stat.S_IWUSR and (file := by_inode.get(_inode(descriptor))):
                    yield file


def _inode(path: Path) -> tuple[int, int]:
    status = path.stat()
    return status.st_dev, status.st_ino


def _programs() -> set[int]:
    """Returns the processes of this session (see setsid(2)), and of those that descendants have started."""
    processes, sessions = list(_processes()), {os.getsid(0)}
    while True:
        members = {pid for pid, _, session in processes if session in sessions}
        if not (new := {session for _, parent, session in processes if parent in members} - sessions):
            return members
        sessions |= new


def _processes() -> Iterator[tuple[int, int, int]]:
    """Yields the id, parent and session of each process. The format of their status is proc_pid_stat(5)."""
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):  # The process has exited.
            fields = (folder / "stat").read_bytes().rpartition(b")")[2].split()
            yield int(folder.name), int(fields[1]), int(fields[3])
