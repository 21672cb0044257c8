"""Finds the processes that a slot's jobs have started, to kill them or to see which files they write.

A slot leads a session (see setsid(2)). Its programs stay in that session even if they make a process group of
their own, as GNU `timeout` does. Without /proc, only the slot's process group can be found.
"""

import contextlib
import os
import signal
import stat
import sys
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import NamedTuple


class _Process(NamedTuple):
    pid: int
    parent: int
    session: int
    start_time: int


class Programs:
    def __init__(self, slot: int) -> None:
        self._slot = slot
        self._other_sessions: dict[int, int] = {}  # The start time of one member, by session id.
        self._includes_descendants = False

    def include_descendants(self) -> None:
        """Adds the sessions that descendants have made. Call it before an interrupt, which orphans them."""
        self._includes_descendants, processes = True, list(_processes())
        while True:
            members = self._members(processes)
            outside = [it for it in processes if it.parent in members and it.pid not in members]
            new = {it.session: it.start_time for it in outside if it.session not in self._other_sessions}
            if not new:
                return
            self._other_sessions |= new

    def kill(self) -> None:
        """Kills the slot and its programs. If the slot itself calls this, it survives."""
        if self._includes_descendants:
            self.include_descendants()
        if os.getpid() != self._slot:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(self._slot, signal.SIGKILL)
        killed = {os.getpid()}
        while left := self.pids() - killed:  # A program may have forked meanwhile.
            for pid in left:
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.kill(pid, signal.SIGKILL)
            killed |= left

    def pids(self) -> set[int]:
        return self._members(list(_processes()))

    def _members(self, processes: list[_Process]) -> set[int]:
        # A session's leader is its oldest member. A younger one has reused the id of a session that ended.
        reused = {
            it.pid for it in processes if it.start_time > self._other_sessions.get(it.pid, it.start_time)
        }
        sessions = {self._slot, *(self._other_sessions.keys() - reused)}
        return {it.pid for it in processes if it.session in sessions}


def being_written(files: Collection[Path]) -> Iterator[Path]:
    """Yields those files that this process or its programs have open for writing. It works only on Linux."""
    if not files or sys.platform != "linux":
        return
    by_inode = {_inode(it): it for it in files if it.exists()}
    programs = Programs(os.getsid(0))
    programs.include_descendants()
    for pid in programs.pids():
        for descriptor in Path(f"/proc/{pid}/fd").glob("*"):
            with contextlib.suppress(OSError):  # The descriptor has been closed.
                # The permissions of the link itself show the mode in which the file was opened.
                if descriptor.lstat().st_mode & stat.S_IWUSR and (file := by_inode.get(_inode(descriptor))):
                    yield file


def _inode(path: Path) -> tuple[int, int]:
    status = path.stat()
    return status.st_dev, status.st_ino


def _processes() -> Iterator[_Process]:
    """Lists this machine's processes. The format of their status is proc_pid_stat(5)."""
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):  # The process has exited.
            fields = (folder / "stat").read_bytes().rpartition(b")")[2].split()
            yield _Process(int(folder.name), int(fields[1]), int(fields[3]), int(fields[19]))
