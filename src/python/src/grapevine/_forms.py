"""Payloads and results, and their HTTP encoding.

A single file is sent as a raw body with its name in Content-Disposition. Any other value with files is sent
as multipart/form-data (RFC 7578). The first part is named `$` and contains the value as JSON, with null in
place of each file. Each following part is a file, named after its place in the value, such as `pages/0`, with
each segment percent-encoded. A form without a `$` part, such as one from curl or a browser, is treated as an
object of its fields.
"""

import hashlib
import io
import mimetypes
import os
import re
import secrets
import unicodedata
from collections.abc import Iterator, Mapping, Set
from dataclasses import dataclass, field, replace
from email.message import Message
from pathlib import Path
from urllib.parse import quote, unquote

JSON = "application/json"
BINARY = "application/octet-stream"
FORM = "multipart/form-data"
CHILDREN = "application/vnd.grapevine.children"
FIELDS = "application/vnd.grapevine.fields+json"
WITH_FILES = "application/vnd.grapevine.files+json"  # The API's format for a value and its list of files.
ARGUMENTS = "application/vnd.grapevine.arguments+json"  # Arguments by name, even if there is only one.
PIPED = ";piped=true"  # Media type suffix for a payload that is another job's result.
NAMELESS = "bytes"  # The file name used for in-memory bytes.
MAX_FILES = 100_000
SMALL_BYTES = 64 << 10

Place = tuple[str, ...]
"""The keys and indexes that lead to a member of a value."""


@dataclass
class Body:
    """A payload, a result or a file. Iterating over it streams its pieces, with one file open at a time."""

    media_type: str
    pieces: list[bytes | Path]
    name: str = ""
    """The sanitized file name if this is a file. A file has exactly one piece."""
    files: dict[Place, Body] = field(default_factory=dict)
    """The files embedded in this value. The JSON in `pieces` has null in their places."""
    relative_path: Path | None = None
    """This file's original path, if it was relative to the working directory."""
    versions: dict[Path, tuple[int, int]] = field(default_factory=dict, compare=False)
    """The size and modification time of each on-disk piece when it was first accessed."""

    @property
    def essence(self) -> str:
        return self.media_type.partition(";")[0].strip().lower()

    @property
    def is_nameless(self) -> bool:
        return self.name in ("", NAMELESS)

    @property
    def is_plain_json(self) -> bool:
        return self.essence == JSON and not self.name and not self.files

    @property
    def is_form(self) -> bool:
        """Whether this value has embedded files, or consists of named fields or arguments."""
        return bool(self.files) or (self.essence in (FIELDS, ARGUMENTS) and not self.name)

    def all_files(self) -> dict[Place, Body]:
        """Returns the embedded files, or this body under the empty place if it is itself a file."""
        return {(): self} if self.name else self.files

    def shareable(self) -> Body:
        """Wraps large raw bytes as a file, because only files can be referenced by digest."""
        is_large = self.media_type == BINARY and not self.name and self.size() > SMALL_BYTES
        return replace(self, name=NAMELESS) if is_large else self

    @property
    def name_on_disk(self) -> str:
        return f"input{mimetypes.guess_extension(self.essence) or ''}" if self.is_nameless else self.name

    def require_absolute_paths(self) -> None:
        """Rejects relative paths in a result or child, since another job may have overwritten the file."""
        for file in self.all_files().values():
            if file.relative_path:
                raise ValueError(
                    f"the path {file.relative_path} is relative, and all jobs share the working directory;"
                    " write the file into job.folder"
                )

    def headers(self) -> dict[str, str]:
        headers = {"Content-Type": self.media_type, "Content-Length": str(self.size())}
        if self.name:
            plain, exact = re.sub(r"[^ -~]", "_", self.name), quote(self.name)
            headers["Content-Disposition"] = f"attachment; filename=\"{plain}\"; filename*=UTF-8''{exact}"
        return headers

    def size(self) -> int:
        return sum(len(piece) if isinstance(piece, bytes) else self._size(piece) for piece in self.pieces)

    def _size(self, path: Path, descriptor: int | None = None) -> int:
        """Raises ValueError if the file has changed, since the receiver would get mixed or partial data."""
        stat = os.stat(path if descriptor is None else descriptor)
        version = stat.st_size, stat.st_mtime_ns
        if self.versions.setdefault(path, version) != version:
            raise ValueError(f"{path} changed while it was being sent; finish writing it first")
        return stat.st_size

    def digest(self) -> str:
        digest = hashlib.sha256()
        for chunk in self:
            digest.update(chunk)
        return digest.hexdigest()

    def __iter__(self) -> Iterator[bytes]:
        for piece in self.pieces:
            with io.BytesIO(piece) if isinstance(piece, bytes) else piece.open("rb") as file:
                while True:
                    chunk = file.read(1 << 20)
                    if isinstance(piece, Path):
                        self._size(piece, file.fileno())
                    if not chunk:
                        break
                    yield chunk


class Layout:
    """Chooses the paths for the files of one value, using the same rule as the peer.

    Files are placed together in a new folder. A name collision starts another folder.
    """

    def __init__(self, parent: Path) -> None:
        self._parent = parent.absolute()
        self._folders: list[Path] = []
        self._taken: set[str] = set()

    def new_path(self, name: str) -> Path:
        # Some file systems ignore case and Unicode normalization in file names.
        key = unicodedata.normalize("NFC", name).casefold()
        if not self._folders:
            self._parent.mkdir(parents=True, exist_ok=True)
            self._folders.append(self._parent / f"files-{secrets.token_hex(6)}")
            self._folders[0].mkdir(0o700)
        elif key in self._taken:
            self._taken.clear()
            self._folders.append(Path(f"{self._folders[0]}_{len(self._folders) + 1:06}"))
            self._folders[-1].mkdir(0o700)
        self._taken.add(key)
        return self._folders[-1] / name

    def delete_all_but(self, kept: Set[object]) -> None:
        for folder in self._folders:
            for unused in set(folder.iterdir()) - kept:
                unused.unlink()
            if not any(folder.iterdir()):
                folder.rmdir()


def base_name(path: str) -> str:
    """Sanitizes an untrusted file name so that it is safe to join to a folder, using the peer's rules."""
    name = re.sub(r'[\x00-\x1f\x7f-\x9f\ud800-\udfff<>:"|?*]', "_", re.split(r"[/\\]", path)[-1])
    name = name.encode()[-200:].decode(errors="ignore")
    return "file" if name in ("", ".", "..") else name


def pointer_of(place: Place) -> str:
    """Returns a JSON pointer (RFC 6901)."""
    return "".join("/" + step.replace("~", "~0").replace("/", "~1") for step in place)


def place_of(pointer: str) -> Place:
    return tuple(step.replace("~1", "/").replace("~0", "~") for step in pointer.split("/")[1:])


def packed(value: Body, references: Mapping[Place, str] = {}) -> Body:
    """Returns the value as one HTTP body. The digests in `references` are sent in place of their files."""
    if not value.files and not references:
        return value
    boundary = secrets.token_hex(16)
    start = f"--{boundary}\r\nContent-Disposition: form-data; name="
    text = Body(JSON, [b"null"]) if value.name else value
    pieces = [f'{start}"$"\r\nContent-Type: {text.media_type}\r\n\r\n'.encode(), *text.pieces]
    for place, file in value.all_files().items():
        name = "/".join(quote(step, safe="") for step in place) if place else "$"
        head = f'\r\n{start}"{name}"; filename="{file.name}"\r\nContent-Type: {file.media_type}\r\n'
        if place in references:
            pieces += [f"{head}Grapevine-Digest: {references[place]}\r\n\r\n".encode()]
        else:
            pieces += [f"{head}\r\n".encode(), *file.pieces]
    return Body(f"{FORM};boundary={boundary}", [*pieces, f"\r\n--{boundary}--\r\n".encode()])


def described_by(headers: Mapping[str, str]) -> Body:
    """Returns an empty body with the media type and file name from these headers."""
    body, disposition = Body(headers.get("content-type", BINARY), []), headers.get("content-disposition", "")
    if exact := re.search(r";\s*filename\*=UTF-8''([^;\s]*)", disposition, re.IGNORECASE):
        body.name = base_name(unquote(exact[1]))
    else:
        (parser := Message())["Content-Disposition"] = disposition
        body.name = base_name(plain) if (plain := parser.get_filename()) else ""
    return body
