"""A small process that cancels the jobs of a pool when the pool's process dies, as a killed notebook does.

A worker cannot tell a dead client from a gap in the network, so by itself it would hold its slot for the whole lease.
The watchdog can: it reads the ids of the jobs from a pipe, and the system closes that pipe when the client dies.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import threading
import weakref

from ._peer import GrapevineError, Peer

#: It imports the package only if jobs are left. A line with an id adds that job, and the same line again removes it.
_PROGRAM = """
import sys
jobs = set()
for line in sys.stdin:
    jobs ^= {line.strip()}
if jobs:
    import os
    if hasattr(os, "fork") and os.fork():
        os._exit(0)
    sys.path[:0] = sys.argv[1:]
    from grapevine._watchdog import cancel
    cancel(jobs)
"""


class Watchdog:
    """Starts its process with the first job. If that is impossible, only the lease ends the workers. Thread-safe."""

    def __init__(self, peer: Peer) -> None:
        self._lock = threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None
        self._variables = {**os.environ, **peer.variables()}
        _watchdogs.add(self)

    def watch(self, job_id: str) -> None:
        self._toggle(job_id)

    def forget(self, job_id: str) -> None:
        self._toggle(job_id)

    def close(self) -> None:
        """Ends the process. It goes on in the background if jobs are left, as when the peer is restarting."""
        self._close_pipe()
        if self._process:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(5)

    def _close_pipe(self) -> None:
        if self._process and self._process.stdin:
            self._process.stdin.close()

    def _toggle(self, job_id: str) -> None:
        with self._lock, contextlib.suppress(OSError, ValueError):
            if not self._process and sys.executable and not getattr(sys, "frozen", False):
                package = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
                self._process = subprocess.Popen(
                    [sys.executable, "-I", "-S", "-B", "-c", _PROGRAM, package, *filter(os.path.isabs, sys.path)],
                    bufsize=0,
                    stdin=subprocess.PIPE,
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                    env=self._variables,
                    # Jupyter kills the whole process group of a kernel.
                    start_new_session=True,
                    creationflags=getattr(subprocess, "DETACHED_PROCESS", 0),
                )
            if self._process and self._process.stdin:
                self._process.stdin.write(job_id.encode() + b"\n")


def cancel(job_ids: set[str]) -> None:
    """Runs in the watchdog's process."""
    peer = Peer()
    for job_id in job_ids:
        with contextlib.suppress(GrapevineError):
            peer.request("POST", f"jobs/{job_id}/cancel?signal=NONE")


def _close_pipes_after_fork() -> None:
    """A forked child would keep the pipes open after the death of its parent."""
    for watchdog in list(_watchdogs):
        watchdog._close_pipe()


_watchdogs: weakref.WeakSet[Watchdog] = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_pipes_after_fork)
