"""Decodes payloads and results into the types that their annotations declare.

The sender is untrusted, so a `Path` always refers to an uploaded file, never to a path that the sender chose.
"""

import contextlib
import dataclasses
import json
import re
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path, PurePath
from typing import Any

from pydantic import BaseModel, PydanticUserError, TypeAdapter, ValidationError

from grapevine._errors import Mismatch
from grapevine._forms import FIELDS, Body, Layout, Place, pointer_of
from grapevine._schema import PayloadSchema

Schema = dict[str, Any]
_PATHS = {"path", "file-path", "directory-path"}


@dataclasses.dataclass
class Upload:
    """A file that was sent with a value."""

    file: Path
    was_bytes: bool
    content: bytes | None = None
    """Used in place of the file while a sender validates its own value."""

    def read(self) -> bytes:
        return self.file.read_bytes() if self.content is None else self.content


@dataclasses.dataclass
class Field:
    """The values of one field in a plain HTML form. The parameter's annotation determines their type."""

    values: list[str | Upload]


def parse(body: Body, layout: Layout) -> Any:
    """Parses a body into a value that may contain `Upload` and `Field` objects.

    The body is parsed as JSON regardless of its media type, because a command's output has no media type.
    """
    try:
        value = json.loads(b"".join(body))
    except (ValueError, RecursionError) as error:
        raise Mismatch(f"the content is not JSON: {error}") from None
    for place, file in body.files.items():
        put(value, place, as_upload(file, layout))
    if body.essence == FIELDS and isinstance(value, dict):
        return {name: Field(it if isinstance(it, list) else [it]) for name, it in value.items()}
    return value


def put(value: Any, place: Place, file: object) -> None:
    """Replaces the null at the given place in the value with the file."""
    parent: Any = [value]
    key: str | int = 0
    with contextlib.suppress(LookupError, TypeError, ValueError):
        for step in place:
            parent = parent[key]
            key = int(step) if isinstance(parent, list) else step
        if parent[key] is None:
            parent[key] = file
            return
    raise Mismatch(f"the file {pointer_of(place)[:100]!r} has no matching null in the JSON value")


def as_upload(body: Body, layout: Layout) -> Upload:
    """Writes the content to a file, unless it is already on disk."""
    (content,) = body.pieces
    if isinstance(content, bytes):
        (file := layout.new_path(body.name_on_disk)).write_bytes(content)
    else:
        file = content
    return Upload(file, body.is_nameless)


class Decoder:
    """Validates values against one annotation, whose JSON Schema shows where files are expected."""

    def __init__(self, annotation: Any) -> None:
        self.adapter: TypeAdapter[Any] = TypeAdapter(annotation)
        self.schema: Schema = {}
        self.schema_error: Exception | None = None
        try:
            self.schema = self.adapter.json_schema(schema_generator=PayloadSchema)
        except Exception as error:
            # A type is usable without a schema, unless it refers to an undefined type.
            if getattr(error, "code", None) == "class-not-fully-defined":
                raise
            self.schema_error = error
        are_files = [it.get("format") in {"binary", *_PATHS} for it in self._alternatives([self.schema])]
        self.may_be_file, self.is_file = any(are_files), all(are_files)
        self.is_untyped = {} in self._alternatives([self.schema])
        self.may_be_object = any(
            it.get("type", "object") == "object" for it in self._alternatives([self.schema])
        )
        core = repr(self.adapter.core_schema)
        self.has_models = "'type': 'model'" in core or "'type': 'dataclass'" in core
        self.tags = set(re.findall(r"'discriminator': \[*'(\w+)'", core))
        self._has_paths = "pathlib" in core or "PathLike" in core
        if self._has_paths and "'type': 'generator'" in core:
            # Pydantic validates an Iterable lazily, so `paths_in` could not check its paths.
            raise PydanticUserError("A value with files must use a list instead of an Iterable", code=None)

    def takes_raw(self, body: Body) -> bool:
        """Whether the body should be passed as a file instead of being parsed as a value."""
        return self.may_be_file and not body.is_form and not body.is_plain_json

    def decode(self, value: Any, name: str, is_json: bool) -> Any:
        """Raises `Mismatch` with a message that starts with `name`. `is_json` means there are no files."""
        files: set[Path] = set()
        if self._has_paths or not is_json:
            value = self._cast(value, [self.schema], name, files)
        try:
            value = (
                self.adapter.validate_python(value)
                if files
                else self.adapter.validate_json(json.dumps(value))
            )
        except ValidationError as mismatch:
            errors = (
                f"{'.'.join(map(str, (name, *it['loc'])))}: {it['msg']}" for it in mismatch.errors()[:5]
            )
            raise Mismatch("; ".join(errors)) from None
        # Catches paths that the schema does not reveal, such as those under a second alias.
        if self._has_paths and not files.issuperset(paths_in(value)):
            raise _named_file(name)
        return value

    def _cast(self, value: Any, schemas: list[Any], name: str, files: set[Path]) -> Any:
        """Converts uploads and form fields to the types that the schemas expect, before validation."""
        # Deduplicate, or the alternatives of a recursive union would double at each level.
        options = list({id(it): it for it in self._alternatives(schemas)}.values())
        formats = {it.get("format") for it in options}
        if isinstance(value, Field):
            texts, value = value.values, _value_of(value, {it.get("type") for it in options})
            elements = self._alternatives(_items(options, 0))
            if value is texts and any(it.get("type") == "object" for it in elements):
                value = [_value_of(Field([it]), {"object"}) for it in texts]
        if isinstance(value, Upload):
            files.add(value.file)
            wants_bytes, wants_path = "binary" in formats, bool(formats & _PATHS)
            is_bytes = value.was_bytes if wants_bytes == wants_path else wants_bytes
            return value.read() if is_bytes else value.file
        if isinstance(value, str) and formats & _PATHS:
            raise _named_file(name)
        # Truncate, because the name is copied for each member and the sender controls the keys.
        name = name[:200]
        if isinstance(value, dict):
            return {
                key: self._cast(it, _members(options, key), f"{name}.{key}", files)
                for key, it in value.items()
            }
        if isinstance(value, list):
            return [self._cast(it, _items(options, at), f"{name}.{at}", files) for at, it in enumerate(value)]
        return value

    def _alternatives(self, schemas: list[Any]) -> Iterator[Schema]:
        for schema in schemas:
            if not isinstance(schema, dict):
                continue
            if "$ref" in schema:
                yield from self._alternatives([self.schema["$defs"][schema["$ref"].rpartition("/")[2]]])
            elif inner := schema.get("anyOf") or schema.get("oneOf") or schema.get("allOf"):
                yield from self._alternatives(inner)
            else:
                yield schema


def _members(options: list[Schema], key: str) -> list[Any]:
    return [it.get("properties", {}).get(key, it.get("additionalProperties")) for it in options]


def _items(options: list[Schema], index: int) -> list[Any]:
    return [next(iter(it.get("prefixItems", [])[index:]), it.get("items")) for it in options]


def _value_of(field: Field, types: set[Any]) -> Any:
    """A repeated field becomes a list. A single string is parsed as JSON, unless a string is expected."""
    first = field.values[0]
    if len(field.values) == 1 and isinstance(first, str) and not types & {"string", None}:
        with contextlib.suppress(ValueError):
            value = json.loads(first)
            if types and (isinstance(value, list) or "array" not in types):
                return value
    return field.values if len(field.values) > 1 or "array" in types else first


def paths_in(value: Any) -> Iterator[PurePath]:
    """Yields the paths in a decoded value, except those that are field defaults."""
    members: Collection[Any] = ()
    if isinstance(value, PurePath):
        yield value
    elif isinstance(value, BaseModel):
        members = [member for name, member in value if name in value.model_fields_set]
    elif dataclasses.is_dataclass(value):
        members = [
            getattr(value, it.name)
            for it in dataclasses.fields(value)
            if it.init and getattr(value, it.name) is not it.default
        ]
    elif isinstance(value, Mapping):
        members = [*value, *value.values()]
    elif (
        isinstance(value, Collection) and not isinstance(value, str | bytes) and not hasattr(value, "tolist")
    ):
        members = value
    for member in members:
        yield from paths_in(member)


def _named_file(name: str) -> Mismatch:
    return Mismatch(f"{name}: A Path requires an uploaded file, not a file name")
