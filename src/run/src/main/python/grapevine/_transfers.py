"""The messages that carry large buffers between a pool and a worker.

A worker asks for each chunk of an argument, and has a few requests under way. So the pool keeps no state of a
transfer, and neither side holds more than those chunks. A worker sends the chunks of a result without being asked.
"""

from __future__ import annotations

import collections
import time
from collections.abc import Callable, Iterator

from . import _buffers
from . import _protocol as protocol
from ._buffer_store import CHUNK, Reference
from ._protocol import Message

#: With a round trip of 50 ms, this many chunks under way let 160 MiB a second pass.
_WINDOW = 8


class PoolTransfers:
    """The pool's end, for the thread that reads from one worker."""

    def __init__(self, send: Callable[[list[Message]], object]) -> None:
        self._send = send
        self._assembly = _buffers.Assembly()
        #: When the worker last asked for a chunk, by `time.monotonic`.
        self.asked_at = 0.0

    def handle(self, messages: list[Message]) -> list[Message]:
        """Returns the messages that belong to no transfer. A large value is in the `parts` of its RETURNED."""
        others = []
        for message in messages:
            if message.kind == protocol.NEED:
                self.asked_at = time.monotonic()
                digest, offset = message.fields
                buffer = _buffers.store.find(digest)
                self._send([Message(protocol.CHUNK, message.fields, bytes(buffer.chunk(offset)) if buffer else b"")])
            elif message.kind == protocol.PART:
                self._assembly.add(message.fields[0], message.body)
            elif message.kind == protocol.RETURNED and not message.body:
                others.append(message._replace(parts=self._assembly.take()))
            else:
                others.append(message)
        return others


class WorkerTransfers:
    """The worker's end, for the thread that makes the calls."""

    def __init__(self, received: Iterator[Message], send: Callable[[Message], object]) -> None:
        self._received = received
        self._send = send
        self._deferred: collections.deque[Message] = collections.deque()

    def other_messages(self) -> Iterator[Message]:
        """Yields all but the chunks, which a failed or crashed call can leave behind."""
        while message := self._deferred.popleft() if self._deferred else next(self._received, None):
            if message.kind != protocol.CHUNK:
                yield message

    def fetch(self, reference: Reference) -> Iterator[bytes]:
        """Yields the chunks of a buffer.

        Raises:
            ConnectionError: The pool has gone, or no longer has the buffer.
        """
        wanted = [(reference.digest, offset) for offset in range(0, reference.size, CHUNK)]
        for fields in wanted[:_WINDOW]:
            self._send(Message(protocol.NEED, fields))
        for index, fields in enumerate(wanted):
            chunk = self._await_chunk(fields)
            if index + _WINDOW < len(wanted):
                self._send(Message(protocol.NEED, wanted[index + _WINDOW]))
            yield chunk

    def _await_chunk(self, fields: tuple[str, int]) -> bytes:
        for message in self._received:
            if message.kind != protocol.CHUNK:
                self._deferred.append(message)
            elif message.fields == fields:
                if not message.body:
                    break
                return message.body
        raise ConnectionError("The pool has not sent a large buffer of the call.")


def send_value(value: _buffers.Split, send: Callable[[Message], object]) -> bytes:
    """Returns the body for RETURNED: a small pickle, or no bytes after it has sent the parts of a large one."""
    if (whole := value.small()) is not None:
        return whole
    for place, chunk in value.chunks():
        send(Message(protocol.PART, (place,), bytes(chunk)))
    return b""
