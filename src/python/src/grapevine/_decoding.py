"""Turns payloads and results into the values that their annotations ask for.

The sender is not trusted, so a `Path` is always a file that came with the value, and never a name from it.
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

Schema = dict[str, Any]
_PATHS = {"path", "file-path", "directory-path"}


@dataclasses.dataclass
class Upload:
    """A file that came with a value."""

    file: Path
    was_bytes: bool
    content: bytes | None = None
    """Stands in for the file while a sender checks its own value."""

    def read(self) -> bytes:
        return self.file.read_bytes() if self.content is None else self.content


@dataclasses.dataclass
class Field:
    """The values of one name in a plain form. Only the annotation can tell what they mean."""

    values: list[str | Upload]


def parse(body: Body, layout: Layout) -> Any:
    """Returns a value with `Upload` and `Field` in it.

    The body is read as JSON whatever its media type says, since a command's output has none.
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
    """Replaces the null at this place within the value."""
    parent: Any = [value]
    key: str | int = 0
    with contextlib.suppress(LookupError, TypeError, ValueError):
        for step in place:
            parent = parent[key]
            key = int(step) if isinstance(parent, list) else step
        if parent[key] is None:
            parent[key] = file
            return
    raise Mismatch(f"the file {pointer_of(place)[:100]!r} has no place in the value")


def as_upload(body: Body, layout: Layout) -> Upload:
    """Writes the content to a file, unless it is in one already."""
    (content,) = body.pieces
    if isinstance(content, bytes):
        (file := layout.new_path(body.name_on_disk)).write_bytes(content)
    else:
        file = content
    return Upload(file, body.is_nameless)


class Decoder:
    """Checks values against one annotation. Its JSON Schema says where the annotation has files."""

    def __init__(self, annotation: Any) -> None:
        self.adapter: TypeAdapter[Any] = TypeAdapter(annotation)
        self.schema: Schema = {}
        self.schema_error: Exception | None = None
        try:
            self.schema = self.adapter.json_schema()
        except Exception as error:
            # A type works without a schema, unless it refers to one that is not defined.
            if getattr(error, "code", None) == "class-not-fully-defined":
                raise
            self.schema_error = error
        are_files = [it.get("format") in {"binary", *_PATHS} for it in self._alternatives([self.schema])]
        self.may_be_file, self.is_file = any(are_files), all(are_files)
        self.is_untyped = {} in self._alternatives([self.schema])
        core = repr(self.adapter.core_schema)
        self.has_models = "'type': 'model'" in core or "'type': 'dataclass'" in core
        self.tags = set(re.findall(r"'discriminator': \[*'(\w+)'", core))
        self._has_paths = "pathlib" in core or "PathLike" in core
        if self._has_paths and "'type': 'generator'" in core:
            # Pydantic validates it only while it is read, so `paths_in` could not check it.
            raise PydanticUserError("A value with files needs a list in place of an Iterable", code=None)

    def takes_raw(self, body: Body) -> bool:
        """Whether this content is a file for the annotation, and not a value to be parsed."""
        return self.may_be_file and not body.is_form and not body.is_plain_json

    def decode(self, value: Any, name: str, is_json: bool) -> Any:
        """Raises `Mismatch`, whose text begins with the name. `is_json` says that the value has no files."""
        files: set[Path] = set()
        if self._has_paths or not is_json:
            value = self._fit(value, [self.schema], name, files)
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
        # This finds the paths that the schema does not show, such as those under a second alias.
        if self._has_paths and not files.issuperset(paths_in(value)):
            raise _named_file(name)
        return value

    def _fit(self, value: Any, schemas: list[Any], name: str, files: set[Path]) -> Any:
        """Gives uploads and fields the form that one of the schemas wants, before any validator sees them."""
        # The alternatives of a recursive union would otherwise double at each level.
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
        name = name[:200]  # It is copied for each member, and the sender has chosen its keys.
        if isinstance(value, dict):
            return {
                key: self._fit(it, _members(options, key), f"{name}.{key}", files)
                for key, it in value.items()
            }
        if isinstance(value, list):
            return [self._fit(it, _items(options, at), f"{name}.{at}", files) for at, it in enumerate(value)]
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
    """A repeated field is a list. A single text is JSON, unless the annotation takes a text."""
    first = field.values[0]
    if len(field.values) == 1 and isinstance(first, str) and not types & {"string", None}:
        with contextlib.suppress(ValueError):
            value = json.loads(first)
            if types and (isinstance(value, list) or "array" not in types):
                return value
    return field.values if len(field.values) > 1 or "array" in types else first


def paths_in(value: Any) -> Iterator[PurePath]:
    """Finds the paths in a decoded value, apart from the defaults of its classes."""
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
    return Mismatch(f"{name}: A Path takes an uploaded file, and never the name of one")
