"""The messages between a pool and its workers, and their delivery over connections that may break.

A frame is a header, the pickled kind and fields of a message, and its body. Each side numbers its messages and keeps
them until the other side acknowledges them. After a reconnection it sends them again, and the receiver drops those
that it already has. So a restarted peer neither loses a call nor repeats it.

This module does no I/O. Both sides run the same copy of it, so the format needs no version.
"""

from __future__ import annotations

import collections
import pickle
import struct
from collections.abc import Sequence
from typing import Any, NamedTuple

# From the pool to the worker.
SETUP = "setup"  #: (`Setup`, pickled log levels).
CALL = "call"  #: (call id, pickled log levels, code or None if it is unchanged), and the pickled arguments.
RECALL = "recall"  #: Asks for the calls that have not started.
CHUNK = "chunk"  #: (digest, offset), and that chunk of a large buffer. It answers NEED.
ABORT = "abort"  #: (call id,). Interrupts that call if it is running.
STOP = "stop"  #: Ends the worker.

# From the worker to the pool.
HELLO = "hello"  #: (id of the process,). It opens each connection, and has no number.
READY = "ready"  #: (note about the environment or no text,). The initializer has returned.
BROKEN = "broken"  #: (traceback, remedy if a module is missing), and the pickled exception of the initializer.
NEED = "need"  #: (digest, offset). Asks for a chunk of a large buffer that the machine lacks.
PART = "part"  #: (place,), and a chunk of the large value that the next RETURNED lacks.
RETURNED = "returned"  #: (call id, seconds), and the pickled value unless it is large.
RAISED = "raised"  #: (call id, traceback, remedy if a module is missing), and the pickled exception.
CRASHED = "crashed"  #: (call id or None in the initializer, exit code or negative signal, end of stderr).
RELEASED = "released"  #: (call ids,). The worker will not start these calls.
LEAVING = "leaving"  #: The worker starts no further call, and waits for STOP.
PRINTED = "printed"  #: ("stdout" or "stderr", text).
LOGGED = "logged"  #: (attributes of the log record,).
WARNED = "warned"  #: (text, file name, line number, module name), and the pickled category.

OUTPUT = (PRINTED, LOGGED, WARNED)

# In both directions.
ACK = "ack"  #: Only carries the acknowledgement in its header, and has no number.

#: A worker ends after this long without a connection. The pool tries to reconnect for as long.
LEASE_SECONDS = 120

#: The number of the message (0 for none), the last number received, and the sizes of the fields and of the body.
_HEADER = struct.Struct(">QQQQ")
_ACK_BYTES = 1 << 20
_COPIED_BYTES_MAX = 1 << 16


class Message(NamedTuple):
    """One of the kinds above, with its fields and body."""

    kind: str
    fields: tuple[Any, ...] = ()
    body: bytes = b""
    #: In the pool, the assembled parts of a large value. They are not encoded.
    parts: Sequence[bytearray] = ()


class Setup(NamedTuple):
    """What a worker does before its first call."""

    #: The `Code` of the initializer, and the pickle that follows it.
    code: Any
    arguments: bytes
    #: The top-level modules that the caller has imported.
    imported: frozenset[str] = frozenset()
    #: After this many calls the worker starts a new Python.
    calls_max: int | None = None


def encode(message: Message, number: int = 0, acknowledged: int = 0) -> list[bytes]:
    """Returns a frame in pieces, so that a large body is not copied."""
    fields = pickle.dumps((message.kind, message.fields), 4)
    head = _HEADER.pack(number, acknowledged, len(fields), len(message.body)) + fields
    return [head, message.body] if len(message.body) > _COPIED_BYTES_MAX else [head + message.body]


class Decoder:
    """Cuts a stream of bytes into frames."""

    def __init__(self) -> None:
        self._buffer = bytearray()

    def feed(self, data: bytes | memoryview) -> list[tuple[Message, int, int]]:
        """Returns the messages that are complete now, each with its number and its acknowledgement."""
        self._buffer += data
        frames = []
        start = 0
        with memoryview(self._buffer) as view:
            while len(view) - start >= _HEADER.size:
                number, acknowledged, fields_size, body_size = _HEADER.unpack_from(view, start)
                body = start + _HEADER.size + fields_size
                if body + body_size > len(view):
                    break
                kind, fields = pickle.loads(view[start + _HEADER.size : body])
                start = body + body_size
                frames.append((Message(kind, fields, bytes(view[body:start])), number, acknowledged))
        del self._buffer[:start]
        return frames


class Outbox:
    """Bytes that wait for a socket. Small pieces are joined, so that many messages take one write."""

    def __init__(self) -> None:
        self._pieces: collections.deque[bytes | memoryview] = collections.deque()

    def __bool__(self) -> bool:
        return bool(self._pieces)

    def add(self, pieces: list[bytes]) -> None:
        self._pieces.extend(pieces)

    def take(self) -> bytes | memoryview:
        """Removes and returns the bytes of the next write. The outbox must not be empty."""
        taken = [self._pieces.popleft()]
        size = len(taken[0])
        while self._pieces and (size := size + len(self._pieces[0])) <= _COPIED_BYTES_MAX:
            taken.append(self._pieces.popleft())
        return taken[0] if len(taken) == 1 else b"".join(taken)

    def put_back(self, rest: memoryview) -> None:
        """Returns what a write has left over."""
        if rest:
            self._pieces.appendleft(rest)


class Session:
    """One side of an ordered, exactly-once stream of messages that outlives its connections. Not thread-safe."""

    def __init__(self) -> None:
        #: What the current connection has to write.
        self.outbox = Outbox()
        self.unacknowledged_bytes = 0
        self._unacknowledged: collections.deque[list[bytes]] = collections.deque()
        self._decoder = Decoder()
        self._sent = self._received = self._bytes_since_ack = 0

    def reconnect(self, greeting: Message | None = None) -> None:
        """Forgets the partial frames of the previous connection, and queues again what was not acknowledged."""
        self._decoder = Decoder()
        self.outbox = Outbox()
        self.outbox.add(encode(greeting or Message(ACK), 0, self._received))
        for frame in self._unacknowledged:
            self.outbox.add(frame)

    def send(self, message: Message) -> None:
        self._sent += 1
        frame = encode(message, self._sent, self._received)
        self._bytes_since_ack = 0
        self._unacknowledged.append(frame)
        self.unacknowledged_bytes += sum(map(len, frame))
        self.outbox.add(frame)

    def receive(self, data: bytes | memoryview) -> list[Message]:
        """Returns the new messages. After each megabyte without an answer it queues an acknowledgement."""
        messages = []
        self._bytes_since_ack += len(data)
        frames = self._decoder.feed(data)
        for message, number, acknowledged in frames:
            while self._unacknowledged and self._sent - len(self._unacknowledged) < acknowledged:
                self.unacknowledged_bytes -= sum(map(len, self._unacknowledged.popleft()))
            if number > self._received:
                self._received = number
                messages.append(message)
            elif message.kind == HELLO:
                messages.append(message)
        if frames and self._bytes_since_ack > _ACK_BYTES:
            self._bytes_since_ack = 0
            self.outbox.add(encode(Message(ACK), 0, self._received))
        return messages
