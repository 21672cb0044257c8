"""Takes the large buffers out of a pickle, so that they travel apart from it.

In a call, each large buffer is replaced by its hash. The caller keeps the content in a `BufferStore`, and a worker
that lacks it in its machine's `BufferCache` asks for it. The buffers of a result are used only once, so they follow
each other in chunks, straight from the memory of one object into that of the other.
"""

from __future__ import annotations

import collections
import io
import mmap
import os
import pickle
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple, Union

from ._buffer_store import CHUNK, Buffer, BufferStore, Reference

Content = Union[bytes, bytearray, mmap.mmap]

#: From this many bytes on, a buffer travels apart from its pickle.
LARGE = 1 << 20

#: Begins the lists of a large pickle's pieces and buffers. No pickle begins with this byte.
_OUTLINE = b"\0"

#: The buffers of all pools of this process.
store = BufferStore()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=store.after_fork)


class Split:
    """The file and the buffer callback of a pickler. Its large parts are views of the pickled objects."""

    def __init__(self) -> None:
        self._pieces: list[memoryview] = []
        self._rest = bytearray()
        self._buffers: list[memoryview] = []

    def write(self, data: bytes | bytearray | pickle.PickleBuffer) -> None:
        """A pickler hands over the content of a large `bytes`, `bytearray` or `str` in a write of its own."""
        view = data.raw() if isinstance(data, pickle.PickleBuffer) else memoryview(data)
        if len(view) < LARGE:
            self._rest += view
        else:
            self._pieces += (memoryview(self._rest), view)
            self._rest = bytearray()

    def stays_in_band(self, buffer: pickle.PickleBuffer) -> bool:
        view = buffer.raw()
        if len(view) >= LARGE:
            self._buffers.append(view)
        return len(view) < LARGE

    def small(self) -> bytes | None:
        """Returns the whole pickle, unless it is large."""
        return None if self._pieces or self._buffers or len(self._rest) >= LARGE else bytes(self._rest)

    def by_reference(self) -> bytes:
        """Returns a small form of the pickle as it is now, which `unpickler` reads in a worker.

        Equal content gives equal bytes. Keep this very object for as long as a worker may load it.

        Raises:
            OSError: A temporary file cannot be written.
        """
        if (whole := self.small()) is not None:
            return whole
        kept: list[Buffer] = []

        def refer(view: memoryview) -> Reference:
            kept.append(store.keep(view))
            return kept[-1].reference

        stream = [bytes(piece) if len(piece) < LARGE else refer(piece) for piece in self._stream()]
        pickled = _Pickled(_OUTLINE + pickle.dumps((stream, [refer(view) for view in self._buffers]), 5))
        pickled.buffers = kept
        return pickled

    def chunks(self) -> Iterator[tuple[Place, memoryview]]:
        """Yields everything for an `Assembly`. Part 0 is the pickle, and its buffers follow."""
        for part, views in enumerate([self._stream(), *([view] for view in self._buffers)]):
            size, offset = sum(map(len, views)), 0
            for view in views:
                for start in range(0, len(view), CHUNK):
                    yield Place(part, size, offset + start), view[start : start + CHUNK]
                offset += len(view)

    def _stream(self) -> list[memoryview]:
        return [*self._pieces, memoryview(self._rest)]


class Place(NamedTuple):
    """Where a chunk belongs: the number and the size of a part, and the offset in it."""

    part: int
    size: int
    offset: int


class Assembly:
    """Collects the chunks of one large result after another. The arrays of a result keep the memory of its parts."""

    def __init__(self) -> None:
        self._parts: list[bytearray] = []

    def add(self, place: Place, chunk: bytes | memoryview) -> None:
        """The first chunk of a result drops what a crashed call has left."""
        if place.offset == 0:
            self._parts[place.part :] = [bytearray(place.size)]
        self._parts[place.part][place.offset : place.offset + len(chunk)] = chunk

    def take(self) -> list[bytearray]:
        """Returns the pickle, followed by its buffers."""
        parts, self._parts = self._parts, []
        return parts


def references(pickled: bytes) -> list[Reference]:
    """The large buffers that a pickle refers to."""
    return [buffer.reference for buffer in pickled.buffers] if isinstance(pickled, _Pickled) else []


class _Pickled(bytes):
    """A pickle that keeps the buffers alive which it refers to."""

    buffers: list[Buffer]

    def __reduce__(self) -> tuple[Any, ...]:
        return bytes, (bytes(self),)


def _copy_from_store(reference: Reference) -> Content:
    buffer = store.find(reference.digest)
    if buffer is None:
        raise pickle.UnpicklingError("This process does not have the large buffers of the pickle.")
    return bytearray().join(map(buffer.chunk, range(0, reference.size, CHUNK)))


#: Gives a private, writable copy of a buffer. A worker puts `BufferCache.map` here.
resolve: Callable[[Reference], Content] = _copy_from_store


def unpickler(*pickles: bytes) -> pickle.Unpickler:
    """Returns an unpickler that reads what `Split.by_reference` has returned, one after the other."""
    if not any(it.startswith(_OUTLINE) for it in pickles):
        return pickle.Unpickler(io.BytesIO(b"".join(pickles)))
    pieces: list[Content] = []
    views: list[memoryview] = []
    for it in pickles:
        stream, buffers = pickle.loads(it[1:]) if it.startswith(_OUTLINE) else ([it], [])
        pieces += (piece if isinstance(piece, bytes) else resolve(piece) for piece in stream)
        # joblib would take an array whose base is a mapping for a `numpy.memmap`.
        views += (memoryview(resolve(buffer)) for buffer in buffers)
    return pickle.Unpickler(io.BufferedReader(_Joined(pieces)), buffers=views)


class _Joined(io.RawIOBase):
    """Reads pieces one after another, without joining them in memory."""

    def __init__(self, pieces: Iterable[Content]) -> None:
        self._pieces = collections.deque(memoryview(piece) for piece in pieces if len(piece))

    def readable(self) -> bool:
        return True

    def readinto(self, target: Any) -> int:
        if not self._pieces:
            return 0
        piece = self._pieces.popleft()
        count = min(len(piece), len(target))
        target[:count] = piece[:count]
        if count < len(piece):
            self._pieces.appendleft(piece[count:])
        return count
