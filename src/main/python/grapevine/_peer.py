"""The HTTP API of this user's peer."""

from __future__ import annotations

import http.client
import json
import os
import sys
import time
import urllib.parse
from pathlib import Path

_PATIENCE_SECONDS = 120
_LOCKED_BYTE = 4096


class GrapevineError(Exception):
    """Grapevine could not run a call, or could not bring its result back."""

    __module__ = "grapevine"


class PeerError(GrapevineError):
    """The peer refused a request. The status is 0 if it did not answer."""

    def __init__(self, text: str, status: int = 0):
        super().__init__(text)
        self.status = status


class Peer:
    """The peer that the command `grapevine` would use. Safe for several threads."""

    def __init__(self) -> None:
        self._url = os.environ.get("GRAPEVINE_URL")
        self._key = os.environ.get("GRAPEVINE_KEY")
        self._key_file = _find_key_file()

    def json(self, method: str, path: str, value: object = None, **options):
        if value is not None:
            options.update(body=json.dumps(value).encode(), media_type="application/json")
        return json.loads(self.request(method, path, **options)[0])

    def request(self, method, path, body=None, media_type=None, key=None, patience=_PATIENCE_SECONDS):
        """Returns body and headers. It repeats the request while the peer restarts or is overloaded."""
        headers = {name: value for name, value in [("Content-Type", media_type), ("Idempotency-Key", key)] if value}
        deadline = time.monotonic() + patience
        while True:
            try:
                return self._request_once(method, path, body, headers)
            except PeerError as failed:
                if failed.status not in (0, 429, 502, 503, 504) or time.monotonic() >= deadline:
                    raise
            time.sleep(1)

    def _request_once(self, method, path, body, headers):
        url, key = self._locate()
        parts = urllib.parse.urlsplit(url)
        kind = http.client.HTTPSConnection if parts.scheme == "https" else http.client.HTTPConnection
        connection = kind(parts.netloc, timeout=60)
        if key:
            headers = {**headers, "Authorization": "Bearer " + key.strip()}
        try:
            connection.request(method, parts.path.rstrip("/") + "/api/v1/" + path, body, headers)
            response = connection.getresponse()
            answer = response.read()
        except (OSError, http.client.HTTPException) as broken:
            raise PeerError(f"The peer at {url} does not answer: {broken}. Look at its log.") from None
        finally:
            connection.close()
        if response.status == 401 and self._url:
            raise PeerError(f"The peer at {url} needs one of its keys. Put it into GRAPEVINE_KEY.", 401)
        if response.status >= 300:
            raise PeerError(_problem(answer) or f"The peer answers with status {response.status}.", response.status)
        return answer, response.headers

    def _locate(self):
        """Looks anew each time: while the peer is off, a program of another user can have its port."""
        if self._url:
            return self._url, self._key
        url = _address(self._key_file)
        if not url:
            raise PeerError("Your peer is not running. Start it: grapevine start")
        # Not the key: the token dies with the peer, which may end before the request arrives.
        return url, self._key_file.with_name("address.token").read_text()


def _problem(answer: bytes) -> str:
    try:
        problem = json.loads(answer)
        errors = [f"{one.get('pointer', '')} {one['detail']}" for one in problem.get("errors", [])]
        return " ".join([problem["detail"], *errors])
    except (ValueError, KeyError, AttributeError):
        return ""


def _find_key_file() -> Path:
    if os.environ.get("GRAPEVINE_ACCESS_KEYFILE"):
        return Path(os.environ["GRAPEVINE_ACCESS_KEYFILE"]).absolute()
    state = Path(os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state")
    known = state / "grapevine/peers"
    folders = [os.getcwd(), *(known.read_text("utf-8").splitlines() if known.exists() else [])]
    files = [Path(folder, "data/access.key") for folder in folders]
    return next(filter(_address, files), files[0])


def _address(key_file: Path) -> str | None:
    """The URL in the file that a peer of this user locks while it listens."""
    try:
        with open(key_file.with_name("address"), "rb", buffering=0) as file:
            if not _is_held_by_own_peer(file):
                return None
            file.seek(0)
            return file.read(_LOCKED_BYTE).decode(errors="replace")
    except OSError:
        return None


def _is_held_by_own_peer(file) -> bool:
    try:
        if sys.platform == "win32":
            file.seek(_LOCKED_BYTE)
            file.read(1)
        else:
            import fcntl

            if os.fstat(file.fileno()).st_uid == os.geteuid():
                fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, _LOCKED_BYTE)
        return False
    except (BlockingIOError, PermissionError):
        return True
