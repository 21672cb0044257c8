"""The two ends of a job's channel: a WebSocket at the client, and a Unix socket at the command."""

from __future__ import annotations

import contextlib
import json
import os
import socket
import struct
import sys
import threading
from typing import Union

Bytes = Union[bytes, bytearray, memoryview]

# The opcodes of RFC 6455, and the bit that marks the last frame of a message.
_CONTINUATION, _TEXT, _BINARY, _CLOSE, _PING, _PONG = 0x0, 0x1, 0x2, 0x8, 0x9, 0xA
_FINAL = 0x80
_MASKED = 0x80

_MESSAGE_MAX = 64 << 10
_MESSAGES_PER_WRITE = 4

# Masking keeps the scripts of a web page from choosing the bytes that a proxy sees. This client
# sends only what its own program wrote, and a key of zeros saves a pass over every byte.
_MASK = bytes(4)


class Channel:
    """A duplex byte stream to a running job, which behaves like a connected socket.

    One thread may receive while others send. No call has a timeout; `close` wakes them all.
    """

    def __init__(self, connection: socket.socket, attempt: int) -> None:
        """Takes over a connection on which the handshake of a WebSocket is complete."""
        connection.settimeout(None)
        self.attempt = attempt
        """The number of the job's attempt that this channel leads to."""
        self._socket = connection
        self._sending = threading.Lock()
        self._unread = 0
        self._is_message_empty = True
        self._has_ended = False

    def sendall(self, data: Bytes) -> None:
        """Sends contiguous bytes, and waits while the job does not read.

        Raises:
            OSError: The channel is broken or closed.
        """
        view = memoryview(data).cast("B")
        step = _MESSAGE_MAX * _MESSAGES_PER_WRITE
        with self._sending:
            for start in range(0, len(view), step):
                parts: list[Bytes] = []
                for offset in range(start, min(start + step, len(view)), _MESSAGE_MAX):
                    message = view[offset : offset + _MESSAGE_MAX]
                    parts += (_header(_BINARY, len(message)), message)
                self._socket.sendall(b"".join(parts))

    def recv_into(self, buffer: bytearray | memoryview) -> int:
        """Waits for bytes, and returns how many it has stored; 0 if the job has ended its direction.

        Raises:
            OSError: The channel is broken or closed. The text has the reason that the peer gave.
        """
        view = memoryview(buffer).cast("B")
        while not self._unread and not self._has_ended:
            self._begin_frame()
        if self._has_ended or not view:
            return 0
        count = self._socket.recv_into(view, min(len(view), self._unread))
        if not count:
            raise _lost()
        self._unread -= count
        return count

    def _begin_frame(self) -> None:
        first, length = self._read(2)
        if length >= 126:
            length = int.from_bytes(self._read(2 if length == 126 else 8), "big")
        opcode = first & 0x0F
        if opcode in (_BINARY, _CONTINUATION):
            self._is_message_empty = not length and (opcode == _BINARY or self._is_message_empty)
            self._has_ended = self._is_message_empty and bool(first & _FINAL)
            self._unread = length
        elif opcode == _CLOSE or length > _MESSAGE_MAX:
            raise _lost()
        elif opcode == _TEXT:
            raise _reported(self._read(length))
        else:
            self._answer(opcode, self._read(length))

    def _answer(self, opcode: int, body: bytes) -> None:
        # A sender may be waiting for this thread to read, and its own bytes show that we live.
        if opcode == _PING and self._sending.acquire(blocking=False):
            try:
                self._socket.sendall(_header(_PONG, len(body)) + body)
            finally:
                self._sending.release()

    def _read(self, count: int) -> bytes:
        data = b""
        while len(data) < count:
            piece = self._socket.recv(count - len(data))
            if not piece:
                raise _lost()
            data += piece
        return data

    def close(self) -> None:
        """Ends both directions at once. It may be repeated, and called from any thread."""
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        self._socket.close()


def _header(opcode: int, length: int) -> bytes:
    if length < 126:
        return struct.pack("!BB4s", _FINAL | opcode, _MASKED | length, _MASK)
    if length < 1 << 16:
        return struct.pack("!BBH4s", _FINAL | opcode, _MASKED | 126, length, _MASK)
    return struct.pack("!BBQ4s", _FINAL | opcode, _MASKED | 127, length, _MASK)


def _lost() -> ConnectionError:
    return ConnectionResetError("The peer has closed the channel.")


def _reported(message: bytes) -> ConnectionError:
    try:
        return ConnectionResetError(str(json.loads(message)["detail"]))
    except (ValueError, KeyError, TypeError):
        return _lost()


def listen() -> socket.socket:
    """Listens for the channel `socket`, in a command whose payload has `"socket": true`.

    Each channel arrives as one connection. A channel that breaks looks like one that ends.
    The variable GRAPEVINE_SOCKET is removed, so that no child process takes the socket over.

    Raises:
        KeyError: The variable is not set.
    """
    path, name = os.path.split(os.environ.pop("GRAPEVINE_SOCKET"))
    folder = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(name, dir_fd=folder)
        # An address has at most 107 bytes. Linux has a short path to each open folder; on macOS the peer gives one.
        short = f"/proc/self/fd/{folder}" if sys.platform == "linux" else path
        return socket.create_server(f"{short}/{name}", family=socket.AF_UNIX)
    finally:
        os.close(folder)
