"""The large buffers of a requester on a worker's machine, as files named by their hash."""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import mmap
import os
import shutil
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import BinaryIO, Union

from ._buffer_store import Reference

#: Asks the pool for a buffer, and gives its content piece by piece.
Fetch = Callable[[Reference], Iterable[Union[bytes, memoryview]]]

_SIZE_MAX = 4 << 30
_UNUSED_SECONDS_MAX = 24 * 3600
_BYTES_BETWEEN_TRIMS = 64 << 20
_CHECKED_MAX = 4096
_STALL_SECONDS_MAX = 60


class BufferCache:
    """Shares buffers between the workers of one machine. For one thread.

    The first worker that needs a buffer fetches it, while the others wait for its lock. A file is
    checked against its hash before a process first uses it. The files that were used longest ago
    go when all have more than 4 GiB or a quarter of the free disk, and each goes after a day
    without use.
    """

    def __init__(self, fetch: Fetch, folder: Path | None = None, size_max: int = _SIZE_MAX) -> None:
        """The usual folder lies in the home that all runs of the requester have on this machine."""
        self._fetch = fetch
        self._folder = folder or Path.home() / ".cache/grapevine/buffers"
        self._size_max = size_max
        self._checked: dict[Reference, tuple[int, int]] = {}
        self._bytes_until_trim = 0

    def map(self, reference: Reference) -> mmap.mmap:
        """Returns a copy-on-write mapping of a buffer: writing to it changes no other mapping.

        Raises:
            OSError: The buffer cannot be stored, or has not arrived intact. An error of `fetch` passes too.
        """
        content = self._find(reference)
        if content is not None:
            return content
        self._folder.mkdir(0o700, parents=True, exist_ok=True)
        with _locked_draft(self._folder / f"{reference.digest}.part") as draft:
            content = self._find(reference)
            return self._store(reference, draft) if content is None else content

    def _find(self, reference: Reference) -> mmap.mmap | None:
        try:
            file = open(self._folder / reference.digest, "rb", buffering=0)  # noqa: SIM115
        except FileNotFoundError:
            return None
        with file:
            status = os.fstat(file.fileno())
            if status.st_size != reference.size:
                return None
            content = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY)
            is_checked = self._checked.get(reference) == (status.st_ino, status.st_mtime_ns)
            if not is_checked and hashlib.sha256(content).hexdigest() != reference.digest:
                return None
            self._note_use(reference, file.fileno(), status)
            return content

    def _store(self, reference: Reference, draft: BinaryIO) -> mmap.mmap:
        self._bytes_until_trim -= reference.size
        if self._bytes_until_trim < 0:
            self.trim(reference.size)
        digest = hashlib.sha256()
        for piece in self._fetch(reference):
            digest.update(piece)
            draft.write(piece)
        draft.flush()
        if digest.hexdigest() != reference.digest:
            raise OSError("A large argument has changed on its way to the worker.")
        os.replace(draft.name, self._folder / reference.digest)
        self._note_use(reference, draft.fileno(), os.fstat(draft.fileno()))
        return mmap.mmap(draft.fileno(), 0, access=mmap.ACCESS_COPY)

    def _note_use(self, reference: Reference, file: int, status: os.stat_result) -> None:
        os.utime(file, ns=(time.time_ns(), status.st_mtime_ns))
        if len(self._checked) >= _CHECKED_MAX:
            self._checked.clear()
        self._checked[reference] = status.st_ino, status.st_mtime_ns

    def trim(self, needed: int = 0) -> None:
        """Removes what is old, and makes room for so many bytes. Calls keep what they have mapped."""
        self._bytes_until_trim = _BYTES_BETWEEN_TRIMS
        files = sorted(self._files(), key=lambda file: file[1].st_atime)
        if not files:
            return
        size = sum(status.st_size for _, status in files)
        limit = min(self._size_max, (shutil.disk_usage(self._folder).free + size) // 4)
        for path, status in files:
            is_stale = time.time() - status.st_atime > _UNUSED_SECONDS_MAX
            if (is_stale or size + needed > limit) and _remove_unless_locked(path):
                size -= status.st_size

    def _files(self) -> Iterator[tuple[Path, os.stat_result]]:
        for path in self._folder.glob("*"):
            with contextlib.suppress(FileNotFoundError):
                yield path, path.stat()


@contextlib.contextmanager
def _locked_draft(path: Path) -> Iterator[BinaryIO]:
    """Gives an empty file that no other process has, and removes it unless it was renamed."""
    while True:
        with open(path, "a+b") as draft:
            if not _await_lock(draft):
                path = path.with_suffix(f".{os.urandom(8).hex()}.part")
                continue
            try:
                if _has_name(draft, path):
                    draft.truncate(0)
                    yield draft
                    return
            finally:
                if _has_name(draft, path):
                    path.unlink()
                # A mapping keeps the file open, and would keep the lock too.
                fcntl.flock(draft, fcntl.LOCK_UN)


def _await_lock(draft: BinaryIO) -> bool:
    """Gives up when the holder writes no more. Its pool may be suspended, while that of this worker is not."""
    size, grown_at = 0, time.monotonic()
    while True:
        with contextlib.suppress(BlockingIOError):
            fcntl.flock(draft, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return True
        if (now := os.fstat(draft.fileno()).st_size) != size:
            size, grown_at = now, time.monotonic()
        if (waited := time.monotonic() - grown_at) >= _STALL_SECONDS_MAX:
            return False
        time.sleep(max(0.004, waited / 50))


def _remove_unless_locked(path: Path) -> bool:
    with contextlib.suppress(FileNotFoundError, BlockingIOError), open(path, "rb") as file:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        if _has_name(file, path):
            path.unlink()
            return True
    return False


def _has_name(file: BinaryIO, path: Path) -> bool:
    try:
        return os.path.samestat(os.fstat(file.fileno()), path.stat())
    except FileNotFoundError:
        return False
