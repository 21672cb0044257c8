"""Payloads and results, and how they travel over HTTP.

A lone file is a raw body with its name in Content-Disposition. Any other value with files is
multipart/form-data (RFC 7578). The first part is named `$`, and has the value as JSON with null in the place
of each file. Each further part is a file, and is named after its place, such as `pages/0`, with each step
percent-encoded. A form without the part `$`, as from curl or a browser, is an object of its fields.
"""

from __future__ import annotations

import hashlib
import io
import json
import mimetypes
import re
import secrets
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import IO, Any
from urllib.parse import quote, unquote

from python_multipart.multipart import MultipartParser, parse_options_header

JSON = "application/json"
BINARY = "application/octet-stream"
FORM = "multipart/form-data"
CHILDREN = "application/vnd.grapevine.children"
FIELDS = "application/vnd.grapevine.fields+json"
WITH_FILES = "application/vnd.grapevine.files+json"  # The API lists the files of a value in this form.
ARGUMENTS = "application/vnd.grapevine.arguments+json"  # This JSON names even a task's only parameter.
PIPED = ";piped=true"  # This ends the media type of a payload that is the result of another job.
NAMELESS = "bytes"  # This is the file name of bytes that were no file.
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
    """The checked name if this is a file, which has exactly one piece."""
    files: dict[Place, Body] = field(default_factory=dict)
    """The files within this value. The pieces have null in their places."""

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
        """Whether this value has files within it, or consists of named fields or arguments."""
        return bool(self.files) or (self.essence in (FIELDS, ARGUMENTS) and not self.name)

    def all_files(self) -> dict[Place, Body]:
        """Also includes a lone file, whose place is empty."""
        return {(): self} if self.name else self.files

    def shareable(self) -> Body:
        """Makes large lone bytes a file, because only files can be referred to."""
        is_large = self.media_type == BINARY and not self.name and self.size() > SMALL_BYTES
        return replace(self, name=NAMELESS) if is_large else self

    def new_path(self, folder: Path, number: int = 0) -> Path:
        """Makes a folder for this file alone, and returns the absolute path that the file gets there."""
        own = folder.absolute() / f"file-{number:05}"
        own.mkdir(parents=True, exist_ok=True)
        if self.is_nameless:
            return own / f"input{mimetypes.guess_extension(self.essence) or ''}"
        return own / self.name

    def headers(self) -> dict[str, str]:
        headers = {"Content-Type": self.media_type, "Content-Length": str(self.size())}
        if self.name:
            plain, exact = re.sub(r"[^ -~]", "_", self.name), quote(self.name)
            headers["Content-Disposition"] = f"attachment; filename=\"{plain}\"; filename*=UTF-8''{exact}"
        return headers

    def size(self) -> int:
        return sum(len(piece) if isinstance(piece, bytes) else piece.stat().st_size for piece in self.pieces)

    def digest(self) -> str:
        digest = hashlib.sha256()
        for chunk in self:
            digest.update(chunk)
        return digest.hexdigest()

    def __iter__(self) -> Iterator[bytes]:
        for piece in self.pieces:
            with io.BytesIO(piece) if isinstance(piece, bytes) else piece.open("rb") as file:
                while chunk := file.read(1 << 20):
                    yield chunk


def base_name(path: str) -> str:
    """Makes an untrusted name safe to join with a folder, by the same rules as the peer."""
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
    """Returns an empty body with the media type and file name of these headers, which are in Latin-1."""
    body, disposition = Body(headers.get("content-type", BINARY), []), headers.get("content-disposition", "")
    if exact := re.search(r";\s*filename\*=UTF-8''([^;\s]*)", disposition, re.IGNORECASE):
        body.name = base_name(unquote(exact[1]))
    elif (plain := parse_options_header(disposition)[1].get(b"filename")) is not None:
        body.name = base_name(plain.decode(errors="replace"))
    return body


class Unpacker:
    """Writes the files of an HTTP body to their final paths while it arrives.

    Without a folder it keeps them in memory. It raises ValueError for a malformed form.
    """

    def __init__(self, headers: Mapping[str, str], folder: Path | None) -> None:
        self.folder = folder
        self.parts: list[tuple[str, Body]] = []
        self.headers: dict[str, str] = {}
        self.header_name = self.header_value = ""
        self.output: IO[bytes] = io.BytesIO()
        self.parser: MultipartParser | None = None
        self.is_complete = False
        whole = described_by(headers)
        if whole.essence == FORM and not whole.name:
            callbacks: Any = {name: getattr(self, name) for name in dir(self) if name.startswith("on_")}
            boundary = parse_options_header(whole.media_type)[1].get(b"boundary", b"")
            self.parser = MultipartParser(boundary, callbacks)
        else:
            self._begin("", whole, folder)

    def write(self, chunk: bytes) -> None:
        (self.parser or self.output).write(chunk)

    def close(self) -> None:
        self.output.close()

    def finish(self) -> Body:
        if not self.parser:
            self.on_part_end()
            return self.parts[0][1]
        if not self.is_complete:
            raise ValueError("the form ends before its last boundary")
        if not self.parts or self.parts[0][0] != "$" or self.parts[0][1].name:
            return self._fields()
        if not all(part.name for _, part in self.parts[1:]):
            raise ValueError("each part after $ needs a file name")
        files = {tuple(map(unquote, name.split("/"))): part for name, part in self.parts[1:]}
        return Body(JSON, self.parts[0][1].pieces, files=files)

    def _fields(self) -> Body:
        fields: dict[str, list[str | None]] = {}
        files: dict[Place, Body] = {}
        for name, part in self.parts:
            values = fields.setdefault(name, [])
            if part.name:
                files[name, str(len(values))] = part
            values.append(None if part.name else b"".join(part).decode())
        return Body(FIELDS, [json.dumps(fields).encode()], files=files)

    def _begin(self, name: str, part: Body, folder: Path | None) -> None:
        self.output = part.new_path(folder, len(self.parts)).open("wb") if folder else io.BytesIO()
        self.parts.append((name, part))

    def on_header_field(self, data: bytes, start: int, end: int) -> None:
        self.header_name += data[start:end].decode("latin-1")

    def on_header_value(self, data: bytes, start: int, end: int) -> None:
        self.header_value += data[start:end].decode("latin-1")

    def on_header_end(self) -> None:
        self.headers[self.header_name.lower()] = self.header_value
        self.header_name = self.header_value = ""

    def on_headers_finished(self) -> None:
        name = parse_options_header(self.headers.get("content-disposition"))[1].get(b"name")
        if len(self.parts) > MAX_FILES or name is None:
            raise ValueError(f"a form may have {MAX_FILES} parts, and each needs a name")
        part, self.headers = described_by(self.headers), {}
        self._begin(name.decode(), part, self.folder if part.name else None)

    def on_part_data(self, data: bytes, start: int, end: int) -> None:
        self.output.write(data[start:end])

    def on_part_end(self) -> None:
        with self.output as output:
            content = output.getvalue() if isinstance(output, io.BytesIO) else Path(output.name)
        self.parts[-1][1].pieces = [content]

    def on_end(self) -> None:
        self.is_complete = True


def unpacked(headers: Mapping[str, str], content: bytes) -> Body:
    """Reads an HTTP body that is in memory, and keeps its files there."""
    unpacker = Unpacker(headers, None)
    unpacker.write(content)
    return unpacker.finish()
