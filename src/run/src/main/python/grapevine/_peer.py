"""The user's own peer: its HTTP API for jobs and channels, and its socket for what concerns this process."""

from __future__ import annotations

import base64
import collections
import contextlib
import fcntl
import http.client
import io
import json
import os
import socket
import sys
import threading
import time
import urllib.parse
import weakref
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple

from . import _client
from ._channel import Channel

_PATIENCE_SECONDS = 120
_SILENCE_SECONDS = 60
_IDLE_CONNECTIONS_MAX = 8
_LOCKED_BYTE = 4096


class GrapevineError(Exception):
    """Grapevine could not run a call, or could not bring its result back."""

    __module__ = "grapevine"


class PeerError(GrapevineError):
    """The peer refused a request. The status is 0 if it did not answer."""

    def __init__(self, text: str, status: int = 0) -> None:
        super().__init__(text)
        self.status = status

    @property
    def is_temporary(self) -> bool:
        """Whether the same request may succeed later."""
        return self.status in (0, 429, 502, 503, 504)


class Peer:
    """The peer that the command `grapevine` would use. Safe for several threads."""

    def __init__(self) -> None:
        if os.environ.get("GRAPEVINE_URL", "").strip():
            advice = "Unset GRAPEVINE_URL, and start your own, also in a container: grapevine join"
            raise GrapevineError(f"A peer runs calls only for its own user on its own machine. {advice}")
        folders = [Path(it) for it in _client.data_folders()]
        self.data = next(filter(_address, folders), folders[0])
        self._idle: collections.deque[_Connection] = collections.deque()
        weakref.finalize(self, _close_all, self._idle)

    def command(self, arguments: list[str], folder: Path) -> Any:
        """Lets the peer carry out a command in a folder, and returns its last line of JSON.

        At a terminal the command shows its progress, and may ask whether to trust a new machine.

        Raises:
            GrapevineError: The command has failed, or the peer does not answer.
        """
        call = _ShownCall(str(self.data), [*arguments, "--json"], str(folder), _client.user_environment())
        try:
            code = call.run()
        except OSError:
            self._locate()
            raise PeerError("Your peer does not answer. Look at its log: grapevine logs --peer") from None
        lines = call.output[1].splitlines()
        answer = json.loads(lines[-1]) if lines else {"message": call.output[2].decode(errors="replace").strip()}
        if code:
            raise GrapevineError(answer["message"])
        return answer

    def json(
        self,
        method: str,
        path: str,
        value: object = None,
        *,
        key: str | None = None,
        patience: float = _PATIENCE_SECONDS,
    ) -> Any:
        """As `request`, with JSON in both directions."""
        body = None if value is None else json.dumps(value).encode()
        media_type = None if value is None else "application/json"
        return json.loads(self.request(method, path, body, media_type, key, patience))

    def request(
        self,
        method: str,
        path: str,
        body: bytes | None = None,
        media_type: str | None = None,
        key: str | None = None,
        patience: float = _PATIENCE_SECONDS,
    ) -> bytes:
        """Returns the body of the answer. The request may arrive more than once.

        Args:
            path: The part after `/api/v1/`.
            key: The idempotency key.
            patience: For how many seconds to try again while the peer restarts or is overloaded.

        Raises:
            PeerError: The peer refused, or was silent for a minute.
        """
        named = {"Content-Type": media_type, "Idempotency-Key": key}
        headers = {name: value for name, value in named.items() if value}
        deadline = time.monotonic() + patience
        while True:
            try:
                return self._request_once(method, path, body, headers)
            except PeerError as failed:
                if not failed.is_temporary or time.monotonic() >= deadline:
                    raise
            time.sleep(1)

    def open_channel(self, job_id: str, name: str) -> Channel:
        """Opens a channel of a running job. It tries once.

        The peer waits ten seconds for a job to start. For the channel `socket`, the worker then
        waits ten seconds for the command to listen.

        Raises:
            PeerError: There is no channel. If `is_temporary`, try again; the status 409 says that
                the job is over or refuses.
        """
        nonce = base64.b64encode(os.urandom(16)).decode()
        headers = {
            "Connection": "Upgrade",
            "Upgrade": "websocket",
            "Sec-WebSocket-Version": "13",
            "Sec-WebSocket-Key": nonce,
        }
        path = f"jobs/{job_id}/channel?name={urllib.parse.quote(name)}"
        with contextlib.closing(_Connection(self._locate())) as connection:
            connection.http.response_class = _UnbufferedResponse
            response, answer = connection.exchange("GET", path, None, headers)
            if response.status != http.HTTPStatus.SWITCHING_PROTOCOLS:
                raise self._refusal(response.status, answer)
            upgraded, connection.http.sock = connection.http.sock, None
        return Channel(upgraded, int(response.headers.get("Grapevine-Attempt", 0)))

    def _request_once(self, method: str, path: str, body: bytes | None, headers: dict[str, str]) -> bytes:
        connection = self._take_connection()
        try:
            response, answer = connection.exchange(method, path, body, headers)
        except BaseException:
            connection.close()
            raise
        if len(self._idle) < _IDLE_CONNECTIONS_MAX:
            self._idle.append(connection)
        else:
            connection.close()
        if response.status >= 300:
            raise self._refusal(response.status, answer)
        return answer

    def _take_connection(self) -> _Connection:
        endpoint = self._locate()
        while True:
            try:
                connection = self._idle.pop()
            except IndexError:
                return _Connection(endpoint)
            if connection.serves(endpoint):
                return connection
            connection.close()

    def _refusal(self, status: int, answer: bytes) -> PeerError:
        return PeerError(_problem(answer) or f"The peer answers with status {status}.", status)

    def _locate(self) -> _Endpoint:
        """Looks anew each time: while the peer is off, another user's program can have its port."""
        url = _address(self.data)
        if url:
            # Not the key: the token dies with the peer, which may end before the request arrives.
            with contextlib.suppress(FileNotFoundError):
                return _Endpoint(url, (self.data / "address.token").read_text())
        raise PeerError("Your peer is not running. Start it: grapevine start")


class _ShownCall(_client.Call):
    """A call whose progress and questions reach a person at a terminal."""

    def __init__(self, data: str, arguments: list[str], directory: str, environment: dict[str, str]) -> None:
        super().__init__(data, arguments, directory, environment)
        self._is_shown = getattr(sys.stderr, "isatty", bool)()
        self.describe(INTERACTIVE=self._is_shown)

    def write(self, descriptor: int, output: bytes) -> None:
        super().write(descriptor, output)
        if descriptor == 2 and self._is_shown:
            print(output.decode(errors="replace"), end="", file=sys.stderr, flush=True)


class PoolConnection:
    """Ties the jobs of a pool to this process: the peer cancels them when the connection ends.

    A worker cannot tell a dead client from a gap in the network, so by itself it would hold its slot for its whole
    lease. But the system closes this connection when a notebook is killed. It outlasts a restart of the peer.
    """

    def __init__(self, peer: Peer, pool: str) -> None:
        self._call = _client.Call(str(peer.data), ["--pool", pool], "", {})
        _pools.add(self._call)
        threading.Thread(target=self._hold, name="grapevine-connection", daemon=True).start()

    def _hold(self) -> None:
        with contextlib.suppress(OSError):
            self._call.run()

    def close(self) -> None:
        self._call.hang_up()


def _forget_pools() -> None:
    for call in list(_pools):
        call.forget_connection()


_pools: weakref.WeakSet[_client.Call] = weakref.WeakSet()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_forget_pools)


class _Endpoint(NamedTuple):
    url: str
    key: str | None


class _Connection:
    """An HTTP connection that carries one request after another. For one thread at a time."""

    def __init__(self, endpoint: _Endpoint) -> None:
        parts = urllib.parse.urlsplit(endpoint.url)
        is_tls = parts.scheme == "https"
        kind = http.client.HTTPSConnection if is_tls else http.client.HTTPConnection
        self.http = kind(parts.netloc, timeout=_SILENCE_SECONDS)
        self._endpoint = endpoint
        self._prefix = parts.path.rstrip("/") + "/api/v1/"
        self._process = os.getpid()

    def serves(self, endpoint: _Endpoint) -> bool:
        """False after a restart of the peer, and in a forked child, which shares the socket."""
        return endpoint == self._endpoint and os.getpid() == self._process

    def exchange(
        self, method: str, path: str, body: bytes | None, headers: dict[str, str]
    ) -> tuple[http.client.HTTPResponse, bytes]:
        url, key = self._endpoint
        if key:
            headers = {**headers, "Authorization": "Bearer " + key.strip()}
        while True:
            is_reused = self.http.sock is not None
            try:
                self.http.request(method, self._prefix + path, body, headers)
                response = self.http.getresponse()
                return response, response.read()
            except (OSError, http.client.HTTPException) as broken:
                self.close()
                # The peer closes a connection that has been idle for a while.
                if not is_reused or isinstance(broken, socket.timeout):
                    text = f"The peer at {url} does not answer: {broken}. Look at its log."
                    raise PeerError(text) from None

    def close(self) -> None:
        self.http.close()


class _UnbufferedResponse(http.client.HTTPResponse):
    """Reads no byte beyond its end, where the frames of a WebSocket begin."""

    def __init__(self, sock: socket.socket, *args: Any, **options: Any) -> None:
        super().__init__(sock, *args, **options)
        self.fp = io.BufferedReader(self.fp.detach(), buffer_size=1)


def _close_all(connections: Iterable[_Connection]) -> None:
    for connection in list(connections):
        connection.close()


def _problem(answer: bytes) -> str:
    try:
        problem = json.loads(answer)
        errors = [f"{one.get('pointer', '')} {one['detail']}" for one in problem.get("errors", [])]
        return " ".join([problem["detail"], *errors])
    except (ValueError, KeyError, AttributeError):
        return ""


def base_directory(variable: str, standard: str) -> Path:
    """A folder of the XDG Base Directory Specification, which says to ignore a relative path."""
    folder = Path(os.environ.get(variable, ""))
    return folder if folder.is_absolute() else Path.home() / standard


def _address(data: Path) -> str | None:
    """The URL in the file that a peer of this user locks while it listens."""
    try:
        with open(data / "address", "rb", buffering=0) as file:
            if not _is_held_by_own_peer(file):
                return None
            file.seek(0)
            return file.read(_LOCKED_BYTE).decode(errors="replace")
    except OSError:
        return None


def _is_held_by_own_peer(file: io.FileIO) -> bool:
    try:
        if os.fstat(file.fileno()).st_uid == os.geteuid():
            fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, _LOCKED_BYTE)
        return False
    except (BlockingIOError, PermissionError):
        return True
