"""Turns payloads and results into the values that their annotations ask for.

The sender is not trusted, so a `Path` is always a file that came with the value, and never a name from it.
"""

import contextlib
import dataclasses
import json
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path, PurePath
from typing import Any

from pydantic import BaseModel, PydanticInvalidForJsonSchema, PydanticUserError, TypeAdapter, ValidationError

from grapevine._errors import Mismatch
from grapevine._forms import FORM, JSON, Body, Field, Upload, read_form

Schema = dict[str, Any]
_PATHS = {"path", "file-path", "directory-path"}


def parse(body: Body, folder: Path) -> Any:
    """Reads a form, or else JSON whatever the media type says, since a command's output has none."""
    try:
        return read_form(body, folder) if body.essence == FORM else json.loads(b"".join(body))
    except (ValueError, RecursionError) as error:
        expected = "a valid form" if body.essence == FORM else "JSON"
        raise Mismatch(f"the content is not {expected}: {error}") from None


def as_upload(body: Body, folder: Path) -> Upload:
    """Makes raw content a file with its suffix. If it is in a file already, that one is moved."""
    file = folder / f"input{body.suffix()}"
    folder.mkdir(parents=True, exist_ok=True)
    (content,) = body.pieces
    if isinstance(content, Path):
        content.rename(file)
    else:
        file.write_bytes(content)
    return Upload(file, was_bytes=True)


class Decoder:
    """Checks values against one annotation. Its JSON Schema says where the annotation has files."""

    def __init__(self, annotation: Any) -> None:
        self.adapter: TypeAdapter[Any] = TypeAdapter(annotation)
        self.schema: Schema = {}
        with contextlib.suppress(PydanticInvalidForJsonSchema):
            self.schema = self.adapter.json_schema()
        are_files = [it.get("format") in {"binary", *_PATHS} for it in self._alternatives([self.schema])]
        self.may_be_file, self.is_file = any(are_files), all(are_files)
        self._has_paths = any(sign in repr(self.adapter.core_schema) for sign in ("pathlib", "PathLike"))
        if self._has_paths and "'type': 'generator'" in repr(self.adapter.core_schema):
            # Pydantic validates it only while it is read, so `paths_in` could not check it.
            raise PydanticUserError("A value with files needs a list in place of an Iterable", code=None)

    def takes_raw(self, body: Body) -> bool:
        """Whether this content is a file for the annotation, and not a value to be parsed."""
        is_value = body.essence == FORM or (body.essence == JSON and not body.parameter("suffix"))
        return self.may_be_file and not is_value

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
        options = list(self._alternatives(schemas))
        formats = {it.get("format") for it in options}
        if isinstance(value, Field):
            value = _value_of(value, {it.get("type") for it in options})
        if isinstance(value, Upload):
            files.add(value.file)
            wants_bytes, wants_path = "binary" in formats, bool(formats & _PATHS)
            is_bytes = value.was_bytes if wants_bytes == wants_path else wants_bytes
            return value.file.read_bytes() if is_bytes else value.file
        if isinstance(value, str) and formats & _PATHS:
            raise _named_file(name)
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
