"""Values with files in them, as multipart/form-data (RFC 7578). The peer passes such a form on unread.

The first part is named `$`, and has the value as JSON with null in the place of each file. Each further part
is a file, and is named after its place, such as `pages/0`, with each step percent-encoded. Its file name only
gives the suffix, and the name `bytes` stands for bytes that were no file.

A form without the part `$`, as from curl or a browser, is an object of its fields.

The peer joins the results of children into such a form. Their parts have the file name `result` and their own
media type, and may be forms themselves. The part `$arguments` is a form with further members of the value.
"""

import hashlib
import json
import mimetypes
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any
from urllib.parse import quote, unquote

from python_multipart.multipart import MultipartParser, parse_options_header

JSON = "application/json"
BINARY = "application/octet-stream"
FORM = "multipart/form-data"
CHILDREN = "application/vnd.grapevine.children"
MAX_FILES = 100_000
MAX_DEPTH = 17

# Other suffixes travel as a parameter of the media type, because each system has its own table of them.
USUAL_SUFFIXES = {"application/pdf": ".pdf", "image/png": ".png", "image/jpeg": ".jpg", "text/plain": ".txt"}

Place = tuple[str, ...]
"""The keys and indexes that lead to a member of a value."""


class FileContent(bytes):
    """What was read from an open file. It is sent as a `Path` of this name would be."""

    name: str


@dataclass
class Body:
    """A payload or a result. Iterating over it streams its bytes, with one file open at a time."""

    media_type: str
    pieces: list[bytes | Path]

    @property
    def essence(self) -> str:
        return self.media_type.partition(";")[0].strip().lower()

    def parameter(self, name: str) -> str:
        return parse_options_header(self.media_type)[1].get(name.encode(), b"").decode("latin-1")

    def suffix(self) -> str:
        guess = USUAL_SUFFIXES.get(self.essence) or mimetypes.guess_extension(self.essence) or ""
        return suffix_of(self.parameter("suffix")) or guess

    def size(self) -> int:
        return sum(len(piece) if isinstance(piece, bytes) else piece.stat().st_size for piece in self.pieces)

    def __iter__(self) -> Iterator[bytes]:
        for piece in self.pieces:
            if isinstance(piece, bytes):
                yield piece
                continue
            with piece.open("rb") as file:
                while chunk := file.read(1 << 20):
                    yield chunk


@dataclass
class Upload:
    """Content that has arrived, in a file whose name this side has chosen."""

    file: Path
    was_bytes: bool


@dataclass
class Field:
    """The values of one name in a plain form. Only the annotation can tell what they mean."""

    values: list[str | Upload]


def suffix_of(name: str) -> str:
    """Returns up to two harmless suffixes of an untrusted name, such as `.tar.gz`."""
    found = re.search(r"(\.[A-Za-z0-9][A-Za-z0-9_+-]{0,15}){1,2}\Z", name)
    return found[0] if found else ""


def write_form(text: bytes, files: Mapping[Place, bytes | Path | Body]) -> Body:
    if len(files) > MAX_FILES:
        raise ValueError(f"a value may have {MAX_FILES} files; put them into an archive")
    parts: list[tuple[str, bytes | Path]] = [(f'name="$"\r\nContent-Type: {JSON}', text)]
    for place, content in files.items():
        name, media_type = "/".join(quote(step, safe="") for step in place), BINARY
        file_name = "file" + suffix_of(content.name) if isinstance(content, Path | FileContent) else "bytes"
        if isinstance(content, Body):
            name, file_name = name or "$arguments", "result"
            media_type, content = content.media_type, b"".join(content)
        parts.append((f'name="{name}"; filename="{file_name}"\r\nContent-Type: {media_type}', content))
    # A digest is the same for equal values, and no content can contain its own.
    digest = hashlib.sha256()
    for chunk in Body(BINARY, [content for _, content in parts]):
        digest.update(chunk)
    boundary = digest.hexdigest()
    pieces: list[bytes | Path] = []
    for head, content in parts:
        pieces += [
            f"--{boundary}\r\nContent-Disposition: form-data; {head}\r\n\r\n".encode(),
            content,
            b"\r\n",
        ]
    return Body(f"{FORM};boundary={boundary}", [*pieces, f"--{boundary}--\r\n".encode()])


def read_form(body: Body, folder: Path, depth: int = 0) -> Any:
    """Returns a value with `Upload` and `Field` in it. Raises ValueError if the form is malformed."""
    parts = _FormReader(folder, depth).read(body)
    if not parts or parts[0][0] != "$" or not isinstance(parts[0][1], str):
        fields: dict[str, Field] = {}
        for name, content in parts:
            fields.setdefault(name, Field([])).values.append(content)
        return fields
    root = [json.loads(parts[0][1])]
    for name, content in parts[1:]:
        parent: Any = root
        key: str | int = 0
        try:
            if name == "$arguments":
                root[0] = {**content, **root[0]}
                continue
            for step in name.split("/"):
                parent = parent[key]
                key = int(step) if isinstance(parent, list) else unquote(step)
            if parent[key] is not None:
                raise KeyError(key)
        except (LookupError, TypeError, ValueError):
            raise ValueError(f"the part {name[:100]!r} has no place in the value") from None
        parent[key] = content
    return root[0]


class _FormReader:
    """Streams the parts of a form into numbered files."""

    def __init__(self, folder: Path, depth: int) -> None:
        self.folder, self.depth = folder, depth
        self.parts: list[tuple[str, Any]] = []
        self.part = Body(BINARY, [])
        self.header_name = self.header_value = b""
        self.disposition: dict[bytes, bytes] = {}
        self.output: IO[bytes] | None = None
        self.is_complete = False

    def read(self, body: Body) -> list[tuple[str, Any]]:
        self.folder.mkdir(parents=True, exist_ok=True)
        callbacks: Any = {name: getattr(self, name) for name in dir(self) if name.startswith("on_")}
        parser = MultipartParser(body.parameter("boundary"), callbacks)
        try:
            for chunk in body:
                parser.write(chunk)
        finally:
            if self.output:
                self.output.close()
        if not self.is_complete:
            raise ValueError("the form ends before its last boundary")
        return self.parts

    def on_header_field(self, data: bytes, start: int, end: int) -> None:
        self.header_name += data[start:end]

    def on_header_value(self, data: bytes, start: int, end: int) -> None:
        self.header_value += data[start:end]

    def on_header_end(self) -> None:
        if self.header_name.lower() == b"content-disposition":
            self.disposition = parse_options_header(self.header_value)[1]
        elif self.header_name.lower() == b"content-type":
            self.part.media_type = self.header_value.decode("latin-1")
        self.header_name = self.header_value = b""

    def on_headers_finished(self) -> None:
        if len(self.parts) > MAX_FILES + 1 or b"name" not in self.disposition:
            raise ValueError(f"a form may have {MAX_FILES} parts, and each needs a name")
        file_name = self.disposition.get(b"filename", b"").decode("latin-1")
        suffix = self.part.suffix() if file_name == "result" else suffix_of(file_name)
        self.output = (self.folder / f"input-{len(self.parts):05}{suffix}").open("wb")

    def on_part_data(self, data: bytes, start: int, end: int) -> None:
        assert self.output
        self.output.write(data[start:end])

    def on_part_end(self) -> None:
        assert self.output
        self.output.close()
        file, name = Path(self.output.name), self.disposition[b"name"].decode()
        file_name = self.disposition.get(b"filename")
        if file_name == b"result" and self.part.essence == FORM:
            if self.depth == MAX_DEPTH:
                raise ValueError(f"forms may be nested {MAX_DEPTH} times")
            inner = Body(self.part.media_type, [file])
            self.parts.append((name, read_form(inner, self.folder / str(len(self.parts)), self.depth + 1)))
            file.unlink()
        elif file_name is not None:
            self.parts.append((name, Upload(file, file_name in (b"bytes", b"result"))))
        else:
            self.parts.append((name, file.read_bytes().decode()))
            file.unlink()
        self.disposition, self.part = {}, Body(BINARY, [])

    def on_end(self) -> None:
        self.is_complete = True
