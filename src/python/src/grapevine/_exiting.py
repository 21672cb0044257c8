"""Lets a slot exit like any Python program, even if its jobs have left threads behind."""

import atexit
import contextlib
import faulthandler
import gc
import io
import signal
import sys

KILL_SECONDS = 5  # The worker kills a slot that takes longer.
THREAD_SECONDS = 2
_BUFFERED = io.TextIOWrapper, io.BufferedIOBase


def finish_files() -> None:
    """Flushes all files, and closes the compressed ones.

    The interpreter skips files to which a running thread refers. It may also close the file beneath a
    compressor first, which loses the end of the stream.
    """
    _flush(files := _open_files())
    for file in files:
        if type(file).__module__.partition(".")[0] in ("gzip", "bz2", "lzma", "compression"):
            with contextlib.suppress(Exception):
                file.close()
    _flush(files)


def _open_files() -> list[io.IOBase]:
    # isinstance would evaluate lazy proxies, such as Django's.
    return [it for it in gc.get_objects() if issubclass(type(it), _BUFFERED)]


def _flush(files: list[io.IOBase]) -> None:
    for file in files:
        with contextlib.suppress(Exception):
            if file.writable():
                file.flush()


def prepare_exit() -> None:
    """Limits the time of the interpreter's shutdown, which must follow this call."""
    with contextlib.suppress(OSError, ValueError, RuntimeError):
        faulthandler.dump_traceback_later(KILL_SECONDS, exit=True, file=2)
    _flush(_open_files())  # An atexit handler may hang.
    # Python joins all threads before it runs the atexit handlers. An exception ends only that wait.
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("A thread is still running, so it ends with its slot."))
    signal.alarm(THREAD_SECONDS)
    atexit.register(signal.alarm, 0)
