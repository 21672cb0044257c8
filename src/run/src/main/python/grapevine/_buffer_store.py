"""The caller's copies of large buffers, which keep the content that a buffer had at `submit`."""

from __future__ import annotations

import collections
import contextlib
import hashlib
import os
import tempfile
import threading
import weakref
from collections.abc import Iterator
from typing import NamedTuple

#: The most bytes of a buffer that one message carries.
CHUNK = 1 << 20

_MEMORY_MAX = 1 << 30
_RECENT_MAX = 256 << 20
_SPOOL_MAX = 1 << 30
_SAMPLES = 256
_COMPARED_MAX = 16


class Reference(NamedTuple):
    """Names a buffer by its SHA-256 in hexadecimal digits."""

    digest: str
    size: int


class Buffer:
    """The content that a large buffer had when it was pickled. Safe for several threads."""

    def __init__(self, content: bytes | _Extent) -> None:
        self._content = content
        digest = hashlib.sha256()
        for offset in range(0, len(content), CHUNK):
            digest.update(self.chunk(offset))
        self.reference = Reference(digest.hexdigest(), len(content))

    @property
    def memory(self) -> int:
        """How many bytes it keeps in memory."""
        return len(self._content) if isinstance(self._content, bytes) else 0

    def chunk(self, offset: int) -> bytes | memoryview:
        """Returns `CHUNK` bytes, or fewer at the end."""
        content = self._content
        return memoryview(content)[offset : offset + CHUNK] if isinstance(content, bytes) else content.read(offset)

    def matches(self, view: memoryview) -> bool:
        """Compares with a view of the same size. `startswith` is many times faster than `==` on views."""
        content = self._content
        if isinstance(content, bytes):
            return view.obj is content or content.startswith(view)
        return all(content.read(at).startswith(view[at : at + CHUNK]) for at in range(0, len(view), CHUNK))


class _Compared(threading.local):
    """The objects whose content is known to be that of a buffer. It is None where objects may change."""

    owners: dict[Buffer, object] | None = None


class BufferStore:
    """Keeps one copy of each large buffer that was submitted. Safe for several threads.

    A copy lives while something refers to it. The most recent 256 MiB, and always the last one, stay longer, so that
    a buffer that is submitted again is only compared. Copies beyond 1 GiB go into temporary files.
    """

    def __init__(self, memory_max: int = _MEMORY_MAX, recent_max: int = _RECENT_MAX) -> None:
        self._memory_max = memory_max
        self._recent_max = recent_max
        self._lock = threading.Lock()
        self._by_digest: weakref.WeakValueDictionary[str, Buffer] = weakref.WeakValueDictionary()
        self._by_sample: weakref.WeakValueDictionary[tuple[int, bytes], Buffer] = weakref.WeakValueDictionary()
        self._recent: collections.OrderedDict[Buffer, None] = collections.OrderedDict()
        self._spool: weakref.ref[_Spool] | None = None
        self._compared = _Compared()

    def find(self, digest: str) -> Buffer | None:
        """Returns None if nothing refers to that buffer any more. It never waits for `keep`."""
        return self._by_digest.get(digest)

    def after_fork(self) -> None:
        """Leaves the lock and the end of the temporary file to the parent."""
        self._lock = threading.Lock()
        self._spool = None

    def forget_recent(self) -> None:
        """Frees the buffers that no call needs."""
        with self._lock:
            self._recent.clear()

    @contextlib.contextmanager
    def at_one_moment(self) -> Iterator[None]:
        """Within it this thread changes no object, so one that it keeps repeatedly is read only once."""
        self._compared.owners = {}
        try:
            yield
        finally:
            self._compared.owners = None

    def keep(self, view: memoryview) -> Buffer:
        """Returns the present content of contiguous bytes.

        Raises:
            OSError: A temporary file cannot be written.
        """
        # An odd step reaches every byte of an array's items, and not only their constant ones.
        sample = len(view), bytes(view[:: len(view) // _SAMPLES | 1])
        owners = self._compared.owners
        if owners is None or view.obj is None or memoryview(view.obj).nbytes != len(view):
            owners = {}
        with self._lock:
            buffer = self._by_sample.get(sample)
            if buffer is None or not (owners.get(buffer) is view.obj or buffer.matches(view)):
                buffer = Buffer(self._copy(view))
                buffer = self._by_digest.setdefault(buffer.reference.digest, buffer)
                self._by_sample[sample] = buffer
            if len(owners) >= _COMPARED_MAX:
                owners.clear()
            owners[buffer] = view.obj
            self._remember(buffer)
            return buffer

    def _remember(self, buffer: Buffer) -> None:
        self._recent[buffer] = None
        self._recent.move_to_end(buffer)
        size = sum(one.reference.size for one in self._recent)
        while size > self._recent_max and len(self._recent) > 1:
            size -= self._recent.popitem(last=False)[0].reference.size

    def _copy(self, view: memoryview) -> bytes | _Extent:
        if sum(one.memory for one in self._by_digest.values()) + len(view) <= self._memory_max:
            owner = view.obj
            return owner if type(owner) is bytes and len(owner) == len(view) else bytes(view)
        spool = self._spool() if self._spool else None
        if spool is None or spool.size >= _SPOOL_MAX:
            spool = _Spool()
            self._spool = weakref.ref(spool)
        return _Extent(spool, spool.append(view), len(view))


class _Spool:
    """A temporary file without a name, which goes with its last extent or with the process."""

    def __init__(self) -> None:
        self.size = 0
        self._lock = threading.Lock()
        self._file = tempfile.TemporaryFile(prefix="grapevine-")  # noqa: SIM115
        weakref.finalize(self, self._file.close).atexit = False

    def append(self, view: memoryview) -> int:
        with self._lock:
            offset = self._file.seek(self.size)
            self._file.write(view)
            self._file.flush()
            self.size += len(view)
            return offset

    def read(self, offset: int, size: int) -> bytes:
        if hasattr(os, "pread"):  # A forked process shares the position in the file.
            return os.pread(self._file.fileno(), size, offset)
        with self._lock:
            self._file.seek(offset)
            return self._file.read(size)


class _Extent:
    """The part of a spool that has one buffer."""

    def __init__(self, spool: _Spool, offset: int, size: int) -> None:
        self._spool = spool
        self._offset = offset
        self._size = size

    def __len__(self) -> int:
        return self._size

    def read(self, start: int) -> bytes:
        """Returns the chunk that begins at `start`."""
        return self._spool.read(self._offset + start, min(CHUNK, self._size - start))
