"""Finds and kills the processes that a slot's jobs have started.

A slot leads a session (see setsid(2)). Its programs stay in that session even if they make a process group of
their own, as GNU `timeout` does. Without /proc, only the slot's process group can be found.
"""

import contextlib
import os
import signal
from collections.abc import Iterator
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
        while left := self._members(list(_processes())) - killed:  # A program may have forked meanwhile.
            for pid in left:
                with contextlib.suppress(ProcessLookupError, PermissionError):
                    os.kill(pid, signal.SIGKILL)
            killed |= left

    def _members(self, processes: list[_Process]) -> set[int]:
        # A session's leader is its oldest member. A younger one has reused the id of a session that ended.
        reused = {
            it.pid for it in processes if it.start_time > self._other_sessions.get(it.pid, it.start_time)
        }
        sessions = {self._slot, *(self._other_sessions.keys() - reused)}
        return {it.pid for it in processes if it.session in sessions}


def _processes() -> Iterator[_Process]:
    """Lists this machine's processes. The format of their status is proc_pid_stat(5)."""
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):  # The process has exited.
            fields = (folder / "stat").read_bytes().rpartition(b")")[2].split()
            yield _Process(int(folder.name), int(fields[1]), int(fields[3]), int(fields[19]))
