"""How a task is described, and how a plain form, as curl and Swagger UI send it, becomes its arguments."""

import json
import math
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from pydantic import BaseModel, Field

from grapevine._errors import Mismatch
from grapevine._forms import BINARY, FIELDS, Body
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


def schemas_of(function: Callable[..., Any]) -> tuple[Any, Any]:
    description = describe(Task(function, "any", None, False, {}))
    payload, result = (
        json.loads(it, parse_constant=pytest.fail) for it in (description.schema, description.result_schema)
    )
    return payload, result


def test_a_schema_has_the_plain_defaults_of_parameters_and_the_type_of_the_result() -> None:
    def scan(page: Path = Path("/home/ada/a.png"), lang: str = "eng", dpi: int = 300) -> list[Path]:
        return [page]

    payload, result = schemas_of(scan)

    assert [it.get("default") for it in payload["properties"].values()] == [None, "eng", 300]
    assert result == {"type": "array", "items": {"type": "string", "format": "path"}}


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
