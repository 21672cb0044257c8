"""Encodes Python values as payloads and results. A value that would lose data is rejected.

A single file or `bytes` is sent as raw content, and any other value as JSON with its files attached. Equal
values always produce equal JSON, because the peer compares it when an idempotency key is reused.
"""

import contextlib
import dataclasses
import inspect
import io
import json
import mimetypes
import os
from collections import deque
from collections.abc import Callable, Iterator, Mapping, Set, ValuesView
from pathlib import Path, PurePath
from typing import Any

from pydantic import AliasChoices, BaseModel
from pydantic_core import to_jsonable_python

from grapevine._decoding import Decoder, Upload, put
from grapevine._forms import BINARY, JSON, MAX_FILES, NAMELESS, SMALL_BYTES, Body, Place, base_name
from grapevine._models import SCALARS, require_same, unset_fields


def encode(value: Any) -> Body:
    """Raises ValueError if encoding would lose data, and OSError if a file is unreadable."""
    splitter = _Splitter()
    rest = splitter.split(value, ())
    if (lone := splitter.files.get(())) is not None:
        return (
            Body(BINARY, lone.pieces) if lone.name == NAMELESS and isinstance(lone.pieces[0], bytes) else lone
        )
    return with_files(JSON, _dump(rest), splitter.files)


def encode_arguments(named: dict[str, Any], decoder_of: Callable[[str], Decoder]) -> Body:
    """Like `encode`, for arguments whose annotations are known, so that their models can be checked."""
    named = {name: list(it) if _is_one_shot(it) else it for name, it in named.items()}
    splitter = _Splitter(tags={tag for name in named for tag in decoder_of(name).tags})
    body = with_files(JSON, _dump(splitter.split(named, ())), splitter.files)
    if splitter.has_models:
        for name, value in _as_received(body).items():
            _require_round_trip(named[name], value, decoder_of(name), name)
    return body


def encode_result(value: Any, decoder: Decoder) -> Body:
    """Encodes a result with all fields, since any client may read it. Checks only annotated models."""
    value = list(value) if _is_one_shot(value) else value
    body = encode(value)
    if decoder.has_models and body.media_type == JSON and not body.name:
        _require_round_trip(value, _as_received(body), decoder, "result")
    return body


def _is_one_shot(value: Any) -> bool:
    return isinstance(value, Iterator | ValuesView) and not is_open_file(value)


def _as_received(body: Body) -> Any:
    """Returns the value as the receiver would parse it, but without copying any file."""
    value = json.loads(b"".join(body))
    for place, file in body.files.items():
        (content,) = file.pieces
        put(
            value,
            place,
            Upload(content, False)
            if isinstance(content, Path)
            else Upload(Path(file.name), file.is_nameless, content),
        )
    return value


def _require_round_trip(sent: Any, parsed: Any, decoder: Decoder, name: str) -> None:
    try:
        arrived = decoder.decode(parsed, name, is_json=False)
    except Exception:
        return  # A validator may need the real files. The receiver will report an invalid value.
    require_same(sent, arrived, name)


def with_files(media_type: str, text: bytes, files: dict[Place, Body]) -> Body:
    if len(files) > MAX_FILES:
        raise ValueError(f"a value can contain at most {MAX_FILES} files; put them into an archive")
    return Body(media_type, [text], files=files)


def to_json(value: Any) -> bytes:
    """Like `encode`, but for contexts that accept only JSON."""
    body = encode(value)
    if not body.is_plain_json:
        raise ValueError("files and bytes cannot be sent here, only JSON")
    return b"".join(body)


def is_small_json(value: Any) -> bool:
    """Whether encoding the value reads no file, and is faster than a switch of threads."""
    members, length = [value], 0
    for member in members:
        if type(member) in (dict, list, tuple) and len(members) + len(member) < 200:
            members += member.values() if type(member) is dict else member
        elif type(member) not in SCALARS:
            return False
        length += len(member) if type(member) is str else 0
    return length <= SMALL_BYTES


def is_open_file(value: Any) -> bool:
    """Uses duck typing, because Flask and Django uploads do not inherit from `IOBase`."""
    return all(callable(getattr(value, name, None)) for name in ("read", "seek"))


def _read(file: Any) -> Body:
    """Reads the rest of the file now, because it may be closed before the request is sent or retried."""
    if inspect.iscoroutinefunction(file.read) or not isinstance(data := file.read(), bytes):
        raise ValueError(f"a {type(file).__name__} cannot be sent; use a blocking file in binary mode")
    with contextlib.suppress(OSError):  # Rewind so the file can be sent again. A pipe cannot seek.
        file.seek(-len(data), os.SEEK_CUR)
        if not data and file.tell() > 0:
            raise ValueError(f"the {type(file).__name__} is at EOF and would be sent empty; call seek(0)")
    name = getattr(file, "filename", None) or getattr(file, "name", "")
    body = _file(str(name) if isinstance(name, str | PurePath) else "", data)
    if (
        isinstance(getattr(file, "raw", file), io.FileIO)
        and isinstance(name, str | Path)
        and not os.path.isabs(name)
    ):
        body.relative_path = Path(name)
    return body


def _file(name: str, content: bytes | Path) -> Body:
    name = base_name(name)
    guess, compression = mimetypes.guess_type(f"./{name}")
    return Body(guess if guess and not compression else BINARY, [content], name)


def _dump(value: Any) -> bytes:
    plain = to_jsonable_python(value, fallback=_as_list)
    return json.dumps(plain, allow_nan=False, ensure_ascii=False, separators=(",", ":")).encode()


def _is_array(value: Any) -> bool:
    # Excludes a pandas Series, because converting it to a list would lose its keys.
    return hasattr(value, "tolist") and not hasattr(value, "keys")


def _as_list(value: Any) -> Any:
    if not _is_array(value):
        raise ValueError(f"a value of type {type(value).__name__} is not JSON serializable")
    return value.tolist()


class _Splitter:
    """Extracts the files from a value, and rejects anything that Pydantic would encode with data loss."""

    def __init__(self, tags: Set[str] | None = None) -> None:
        """If `tags` (an annotation's discriminator names) is given, unset model fields are omitted."""
        self.has_models = False
        self._tags = tags
        self.files: dict[Place, Body] = {}
        self._changes = 0

    def split(self, value: Any, place: Place) -> Any:
        if type(value) in SCALARS:
            return value
        if isinstance(value, Path | bytes | bytearray | memoryview):
            self.files[place] = _readable(value) if isinstance(value, Path) else _file(NAMELESS, bytes(value))
            self._changes += 1
            return None
        if is_open_file(value):
            self.files[place] = _read(value)
            self._changes += 1
            return None
        if isinstance(value, PurePath):
            raise ValueError(f"a {type(value).__name__} cannot be sent; use a Path or bytes for content")
        if hasattr(value, "get_secret_value"):
            raise ValueError(f"a {type(value).__name__} would be sent as asterisks; use get_secret_value()")
        if isinstance(value, Body):
            raise ValueError("the value of fan_out must be returned unchanged")
        if isinstance(value, BaseModel):
            return self._split_model(value, place)
        if dataclasses.is_dataclass(value) and not isinstance(value, type):
            self.has_models = True
            names = _written_names(value)
            value = {names.get(it.name, it.name): getattr(value, it.name) for it in dataclasses.fields(value)}
        if isinstance(value, Mapping):
            return self._split_mapping(value, place)
        if isinstance(value, Set | Iterator):
            # Set order differs between processes, and an iterator can be consumed only once.
            value = sorted(value, key=repr) if isinstance(value, set | frozenset) else list(value)
            self._changes += 1
        if isinstance(value, list | tuple | deque | range | ValuesView):
            if set(map(type, value)) <= SCALARS:
                return list(value)
            return [self.split(element, (*place, str(index))) for index, element in enumerate(value)]
        return self.split(value.tolist(), place) if _is_array(value) else value

    def _split_mapping(self, value: Mapping[Any, Any], place: Place) -> dict[str, Any]:
        parts = (part for key in value for part in (key if isinstance(key, tuple) else [key]))
        if any(isinstance(part, PurePath | bytes) for part in parts):
            raise ValueError("files and bytes cannot be the keys of a dict")
        names = to_jsonable_python(dict.fromkeys(value), fallback=_as_list)
        if len(names) < len(value):
            raise ValueError("two keys of a dict map to the same string in JSON")
        return {name: self.split(it, (*place, name)) for name, it in zip(names, value.values(), strict=True)}

    def _split_model(self, model: BaseModel, place: Place) -> Any:
        """Uses the model's own JSON serializers, unless the model contains files or sets."""
        _check_aliases(model)
        self.has_models, changes = True, self._changes
        unset = {} if self._tags is None else unset_fields(model, self._tags)
        try:
            fields = model.model_dump(by_alias=True, exclude=unset or None)
        except TypeError:  # A set of models cannot be dumped, because dicts are unhashable.
            fields = dict(model)
        fields = self.split(fields, place)
        json.dumps(fields, allow_nan=False, default=repr)  # The model itself would turn NaN into null.
        return (
            to_jsonable_python(model, exclude=unset or None, fallback=_as_list)
            if changes == self._changes
            else fields
        )


def _written_names(value: Any) -> dict[str, str]:
    """Maps Pydantic field names to JSON keys. Rejects a field that would be read back as its default."""
    kind, names = type(value), {}
    config = getattr(kind, "model_config", None) or getattr(kind, "__pydantic_config__", {})
    fields = getattr(kind, "model_fields", None) or getattr(kind, "__pydantic_fields__", {})
    for name, field in fields.items():
        names[name], alias = field.serialization_alias or name, field.validation_alias or name
        read = list(alias.choices) if isinstance(alias, AliasChoices) else [alias]
        read += [name] if config.get("populate_by_name") or config.get("validate_by_name") else []
        if names[name] not in read and not field.is_required() and not field.exclude:
            raise ValueError(f"{kind.__name__}.{name} has different input and output names; use one alias")
    return names


def _check_aliases(value: Any) -> None:
    if isinstance(value, BaseModel):
        value = [getattr(value, name, None) for name in _written_names(value)]
    elif dataclasses.is_dataclass(value):
        _written_names(value)
        value = [getattr(value, it.name) for it in dataclasses.fields(value)]
    if isinstance(value, Mapping | list | tuple | deque | Set):
        for member in value.values() if isinstance(value, Mapping) else value:
            if type(member) not in SCALARS:
                _check_aliases(member)


def _readable(file: Path) -> Body:
    if file.is_dir():
        raise IsADirectoryError(f"the path {file} is a folder; pass a list of its files, or an archive")
    if not file.is_file():
        raise FileNotFoundError(f"the path {file} is not a file")
    file.open("rb").close()
    body = _file(file.name, file.absolute())
    body.relative_path = None if file.is_absolute() else file
    return body
