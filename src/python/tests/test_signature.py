"""How a task is described, and how a plain form, as curl and Swagger UI send it, becomes its arguments."""

import dataclasses
import enum
import json
import math
from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any, NamedTuple, TypedDict

import pydantic
import pytest
from pydantic import BaseModel, Field

from grapevine._errors import Mismatch
from grapevine._forms import BINARY, FIELDS, JSON, Body
from grapevine._signature import Signature
from grapevine._slot import describe
from grapevine._tasks import Task


def call(function: Callable[..., Any], folder: Path, **fields: Any) -> Any:
    """Each field that is None has a file."""
    form = Body(FIELDS, [json.dumps(fields).encode()])
    form.files.update({(name,): Body(BINARY, [b"a"], "a.bin") for name, it in fields.items() if it is None})
    return Signature(function).call(form, folder)()


def of_path(video: Path, logo: Path | None = None) -> bytes:
    return video.read_bytes()


def of_bytes(video: bytes) -> bytes:
    return video


def of_list(videos: list[Path]) -> bytes:
    return videos[0].read_bytes()


@pytest.mark.parametrize("function", [of_path, of_bytes, of_list])
def test_form_with_one_file_fits_any_task_of_one_file(function: Callable[..., bytes], tmp_path: Path) -> None:
    assert call(function, tmp_path, file=None) == b"a"


@pytest.mark.parametrize("fields", [{"logo": None}, {"file": "/etc/passwd"}, {"file": None, "size": "7"}])
def test_other_form_does_not_become_the_first_file(fields: dict[str, Any], tmp_path: Path) -> None:
    with pytest.raises(Mismatch):
        call(of_path, tmp_path, **fields)


def test_repeated_field_has_objects_as_json_but_names_no_local_file(tmp_path: Path) -> None:
    def crop(boxes: list[dict[str, int]], masks: list[dict[str, Path]] | None = None) -> object:
        return boxes

    assert call(crop, tmp_path, boxes=['{"x": 1}', '{"x": 2}']) == [{"x": 1}, {"x": 2}]
    with pytest.raises(Mismatch, match="not a file name"):
        call(crop, tmp_path, boxes="{}", masks='{"a": "/etc/passwd"}')


def test_field_without_an_annotation_has_the_type_of_its_default(tmp_path: Path) -> None:
    def scale(gray=True, times=2, factor=1, code="0", tags=()):  # type: ignore[no-untyped-def]
        return [gray, times, factor, code, tags]

    fields = {"gray": "False", "times": "3", "factor": "1.5", "code": "007", "tags": "ab"}
    assert call(scale, tmp_path, **fields) == [False, 3, 1.5, "007", ("ab",)]


class Limits(BaseModel):
    most: float = math.inf


class Indescribable(BaseModel):
    value: int = Field(json_schema_extra=lambda _: 1 / 0)  # type: ignore[arg-type]


def description_of(function: Callable[..., Any]) -> dict[str, Any]:
    return describe(Task(function, "any", None, False, 1, None, 0, {}))


def schemas_of(function: Callable[..., Any]) -> tuple[Any, Any]:
    description = description_of(function)
    payload, result = (
        json.loads(description[it], parse_constant=pytest.fail) for it in ("payloadSchema", "resultSchema")
    )
    return payload, result


def test_a_schema_has_the_numeric_defaults_of_parameters_and_the_type_of_the_result() -> None:
    def scan(page: Path = Path("/home/ada/a.png"), lang: str = "eng", dpi: int = 300) -> list[Path]:
        return [page]

    payload, result = schemas_of(scan)

    assert [it.get("default") for it in payload["properties"].values()] == [None, None, 300]
    assert result == {"type": "array", "items": {"type": "string", "format": "path"}}


SECRET = "made-up-token"


class Keys(enum.StrEnum):
    MAIL = SECRET


@dataclasses.dataclass
class Plain:
    token: str = SECRET


@pydantic.dataclasses.dataclass
class Validated:
    token: str = SECRET


class Row(NamedTuple):
    token: str = SECRET


class Members(TypedDict):
    token: Annotated[str, Field(default=SECRET)]


class Account(BaseModel):
    token: str = SECRET
    key: str = Keys.MAIL
    raw: bytes = SECRET.encode()
    headers: dict[str, list[str]] = {"Authorization": [SECRET]}
    inner: Plain = Plain()
    retries: int = 3


@pytest.mark.parametrize("is_single", [True, False])
@pytest.mark.parametrize(
    "annotation",
    [str, Annotated[str, Field(default=SECRET)], Plain, Validated, Row, Members, list[Account] | None],
)
@pytest.mark.parametrize("default", [SECRET, Keys.MAIL])
def test_description_has_no_string_default(annotation: Any, default: str, is_single: bool) -> None:
    def one(value: Any = default) -> None: ...
    def two(to: int, value: Any = default) -> None: ...

    function: Any = one if is_single else two
    function.__annotations__.update({"value": annotation, "return": annotation})

    assert all(schemas_of(function))
    assert SECRET not in repr(description_of(function))


def test_schema_has_the_numeric_defaults_of_a_model() -> None:
    def log_in(account: Account) -> None: ...

    assert schemas_of(log_in)[0]["properties"]["retries"]["default"] == 3


class Filter(BaseModel):
    customer: int | None = None


@pytest.mark.parametrize("annotation", [dict, dict | None, Any, Filter])
@pytest.mark.parametrize("given", [{"where": {"customer": 17}}, {"where": None}, {}])
def test_old_task_rejects_an_argument_that_it_lacks(annotation: Any, given: Any, tmp_path: Path) -> None:
    def new(where: dict[str, int] | None = None, dry_run: bool = False) -> None: ...
    def old(where: Any = ()) -> None: ...

    old.__annotations__["where"] = annotation
    with pytest.raises(Mismatch):
        Signature(old).call(Signature(new).payload(**given, dry_run=True), tmp_path)


def test_old_task_gets_its_dict_from_a_caller_that_omits_the_new_argument(tmp_path: Path) -> None:
    def new(where: dict[str, int], dry_run: bool = False) -> None: ...
    def old(where: dict[str, Any]) -> object:
        return where

    assert Signature(old).call(Signature(new).payload({"customer": 17}), tmp_path)() == {"customer": 17}


def test_dict_may_have_the_name_of_its_parameter_as_a_key(tmp_path: Path) -> None:
    def handle(event: dict[str, Any]) -> object:
        return event

    signature, nested = Signature(handle), {"event": {"id": 1}, "more": 2}
    assert signature.call(signature.payload(nested), tmp_path)() == nested
    assert signature.call(Body(JSON, [b'{"event": "push"}']), tmp_path)() == {"event": "push"}


def test_a_default_of_infinity_leaves_the_schema_valid_json() -> None:
    def limit(limits: Limits, least: float = -math.inf) -> Limits:
        return limits

    payload, result = schemas_of(limit)

    assert list(payload["properties"]) == ["limits", "least"]
    assert result["properties"]["most"]["type"] == "number"


def test_a_task_whose_schema_cannot_be_made_has_none() -> None:
    def odd(value: Indescribable) -> Indescribable:
        return value

    assert schemas_of(odd) == ({}, {})
