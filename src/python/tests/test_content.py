"""Tests of how arguments and results travel. They use the real encoding, and no other process."""

import io
import json
import os
import subprocess
import sys
from collections import deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from math import inf, nan
from pathlib import Path, PurePath
from typing import Annotated, Any, NamedTuple
from urllib.parse import quote
from uuid import UUID

import numpy
import pydantic
import pytest
from pydantic import AliasChoices, AliasPath, BaseModel, Field, FilePath, Json, RootModel, SecretStr
from pydantic.json_schema import SkipJsonSchema

from grapevine import Client, GrapevineError, JobFailed, Task, job, task
from grapevine._content import encode
from grapevine._errors import Mismatch
from grapevine._forms import ARGUMENTS, BINARY, FIELDS, JSON, Body, described_by
from grapevine._signature import Signature
from grapevine.testing import _in_memory
from support import TESTS

pytestmark = pytest.mark.usefixtures("inline")

FILE = TESTS / "gate.py"
NAME = str(FILE)


class Note(BaseModel):
    about: Any = None


class Scan(BaseModel):
    file: Path = Field(alias="theFile")
    day: date = date(2020, 1, 1)


class Choices(BaseModel):
    file: Path = Field(validation_alias=AliasChoices("file", "other", AliasPath("deep", 0)))


class Frozen(BaseModel, frozen=True):
    number: float


class Hidden(BaseModel):
    file: SkipJsonSchema[Path]


class ByName(BaseModel, populate_by_name=True):
    count: int = Field(default=0, validation_alias="n")


class ReadAlias(BaseModel):
    count: int = Field(default=0, validation_alias="n")


class WriteAlias(BaseModel):
    count: int = Field(default=0, serialization_alias="n")


@pydantic.dataclasses.dataclass
class AliasedData:
    count: int = Field(default=0, alias="n")


@dataclass
class Page:
    image: bytes
    file: Path | None = None


class Pair(NamedTuple):
    number: int
    file: Path


class Kind(Enum):
    PLAIN = "plain"


def mirror_of(annotation: Any) -> Task[..., Any, Any]:
    def mirror(value: Any) -> Any:
        return value

    mirror.__annotations__ = {"value": annotation, "return": annotation}
    return task(mirror)


def function_of(parameters: str, returns: str = "Any") -> Signature:
    """The function returns its arguments by their names."""
    scope = dict(globals())
    exec(f"def function({parameters}) -> {returns}: return locals()", scope)
    return Signature(scope["function"])


def content(value: Any) -> Any:
    """Makes values equal if they have the same types, and their files the same names and bytes."""
    if isinstance(value, Path):
        return value.name, value.read_bytes()
    if isinstance(value, BaseModel | Page):
        return type(value), content(vars(value))
    if isinstance(value, dict):
        return {key: content(it) for key, it in value.items()}
    return type(value), list(map(content, value)) if isinstance(value, list | tuple | deque) else value


def plain_form(*fields: tuple[str, Any]) -> Body:
    """Returns what the peer makes of a form from a browser or curl. A tuple is a file's name and content."""
    form, value = Body(FIELDS, []), {}
    for name in dict(fields):
        parts = [part for other, part in fields if other == name]
        texts = [it if isinstance(it, str) else None for it in parts]
        value[name] = texts if len(parts) > 1 else texts[0]
        for index, part in enumerate(parts):
            if isinstance(part, tuple):
                place = (name, str(index)) if len(parts) > 1 else (name,)
                form.files[place] = Body(BINARY, [part[1]], part[0])
    form.pieces = [json.dumps(value).encode()]
    return form


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        *((Any, it) for it in (None, False, "", 2**70, "ä\0", b"", {"value": 1}, {"value": b"a"})),
        *((Any, {key: [b"\xff", FILE]}) for key in ("", "$", "a/b", '"\r\n', "%2F", "~1", "ä", "0")),
        (Any, {}),
        (Any, []),
        (Path, FILE),
        (Path | None, None),
        (Path | None, FILE),
        (Path | int, 1),
        (bytes, b""),
        (str | bytes, "text"),
        (bytes | str, b"text"),
        (list[bytes | str], ["a", b"b"]),
        (list[Path | bytes], [FILE, b"\r\n--"]),
        (list[Path], []),
        (list[Path], [FILE, FILE]),
        (Sequence[Path], [FILE]),
        (deque[Path], deque([FILE])),
        (tuple[str, Path], ("a", FILE)),
        (dict[int, Path], {1: FILE}),
        (dict[date, int], {date(2020, 1, 1): 1}),
        (dict[Kind, int], {Kind.PLAIN: 1}),
        (set[int], {1, 2}),
        (set[Frozen], {Frozen(number=1)}),
        (Decimal, Decimal("0.10")),
        (UUID, UUID(int=1)),
        (datetime, datetime(2020, 1, 1, tzinfo=UTC)),
        (timedelta, timedelta(400, 1, 1)),
        (Pair, Pair(1, FILE)),
        (Page, Page(b"\xff", FILE)),
        (Scan, Scan(theFile=FILE, day=date(2021, 2, 3))),
        (Choices, Choices(file=FILE)),
        (Note, Note(about=[FILE, b"\xff"])),
        (RootModel[list[Path]], RootModel[list[Path]]([FILE])),
        (RootModel[Path], RootModel[Path](FILE)),
        (ByName, ByName(count=5)),
        (AliasedData, pydantic.TypeAdapter(AliasedData).validate_python({"n": 5})),
    ],
    ids=repr,
)
def test_value_arrives_whole_in_both_directions(annotation: Any, value: Any) -> None:
    assert content(mirror_of(annotation).submit(value).result()) == content(value)


@pytest.mark.parametrize(
    "value",
    [
        ReadAlias.model_validate({"n": 5}),
        WriteAlias(count=5),
    ],
    ids=repr,
)
def test_field_with_an_alias_never_falls_back_to_its_default(value: Any) -> None:
    with pytest.raises(ValueError, match="alias"):
        mirror_of(Any).submit([Note(about=value)])


@pytest.mark.parametrize(
    "value",
    [
        nan,
        {"a": [inf]},
        numpy.array([nan]),
        Frozen(number=nan),
        [Note(about={"a": nan})],
        Note(about=numpy.array([nan])),
        Note(about={Frozen(number=nan)}),
        object(),
        Note(about=object()),
        ["\ud800"],
        {1: "a", "1": "b"},
        Note(about={1: "a", "1": "b"}),
        {FILE: 1},
        {b"a": 1},
        {(FILE, 1): 1},
        PurePath("a"),
        io.StringIO("a"),
        SecretStr("a"),
        Note(about=SecretStr("a")),
        TESTS,
        [TESTS / "missing"],
        [b""] * 100_001,
    ],
)
def test_lossy_value_is_refused_as_argument_and_as_result(value: Any, inline: list[Any]) -> None:
    with pytest.raises((ValueError, OSError)):
        mirror_of(Any).submit(value)
    with pytest.raises((ValueError, OSError)):
        Client().submit_many("mirror", [value])
    assert not inline
    with pytest.raises(JobFailed, match="^The task returned, but its result cannot be sent"):
        task(name="lossy")(lambda: value).submit().result()


def test_iterator_arrives_with_all_its_elements() -> None:
    assert mirror_of(Any).submit(iter([1, 2])).result() == [1, 2]
    assert mirror_of(Note).submit(Note(about=iter([1, 2]))).result().about == [1, 2]


def test_lazy_iterable_of_files_is_refused_as_parameter_and_is_a_list_as_result() -> None:
    def pages() -> Iterable[Path]:
        return iter([FILE])

    assert content(task(pages).submit().result()) == content([FILE])
    with pytest.raises(TypeError, match="must use a list"):
        function_of("a: Iterable[Choices]")


@pytest.mark.parametrize(
    "suffix",
    ".pdf .xlsx .docx .webp .m4a .csv.gz .tar.gz .nii.gz .parquet .npz .jsonl .safetensors .ogg .yaml".split()
    + [".xml", ".json", ".JPG", ".jpeg", ".eml"],
)
def test_file_keeps_its_name(suffix: str, tmp_path: Path) -> None:
    (file := tmp_path / f"ä %22; 文{suffix}").write_text("x")
    assert content(mirror_of(Path).submit(file).result()) == content(file)
    assert content(mirror_of(list[Path]).submit([file]).result()) == content([file])


@pytest.mark.parametrize(
    ("name", "checked"),
    [
        ("../../up.txt", "up.txt"),
        ("/etc/passwd", "passwd"),
        ("a\\..\\b", "b"),
        ("a/..", "file"),
        ("a/", "file"),
        ("c:\x7f*", "c___"),
        ("ä" * 300 + ".gz", "ä" * 98 + ".gz"),
    ],
)
def test_name_in_a_header_is_checked(name: str, checked: str, tmp_path: Path) -> None:
    body = described_by({"content-disposition": f"inline; filename*=UTF-8''{quote(name)}"})
    body.pieces = [b"x"]
    file = function_of("file: Path").call(body, tmp_path)()["file"]
    assert (file.parent.parent, file.name) == (tmp_path, checked)


@pytest.mark.parametrize("as_form", [False, True])
@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        *(
            (it, NAME)
            for it in (Path, FilePath, PurePath, Path | None, Path | int, RootModel[Path], os.PathLike)
        ),
        *((it, [NAME]) for it in (list[Path], set[Path], deque[Path], Sequence[Path])),
        (dict[Path, int], {NAME: 1}),
        (dict[str, Path], {"a": NAME}),
        (dict[Annotated[str, Field(pattern="a")], Path], {"a": NAME}),
        (Pair, [1, NAME]),
        (Pair, {"number": 1, "file": NAME}),
        (Page, {"image": "", "file": NAME}),
        (Page, {"image": b"", "file": NAME}),
        (list[Path], [FILE, NAME]),
        (Scan | Frozen, {"theFile": NAME}),
        (Choices, {"other": NAME}),
        (Choices, {"deep": [NAME]}),
        (Json[Path], f'"{NAME}"'),
        (list[Choices], [{"other": NAME}]),
        (Hidden, {"file": NAME}),
    ],
    ids=repr,
)
def test_submitter_cannot_name_a_file_of_the_worker(
    annotation: Any, value: Any, as_form: bool, tmp_path: Path
) -> None:
    def read(number: int, value: Any) -> None: ...

    read.__annotations__["value"] = annotation
    payload = encode({"number": 1, "value": value})
    if as_form:
        payload.media_type = ARGUMENTS
    with pytest.raises(Mismatch, match="not a file name"):
        Signature(read).call(_in_memory(payload), tmp_path)


def test_lone_path_takes_a_name_as_its_content(tmp_path: Path) -> None:
    assert function_of("file: Path").call(encode(NAME), tmp_path)()["file"].read_text() == f'"{NAME}"'


def test_worker_cannot_name_a_file_of_the_submitter() -> None:
    def lie() -> list[Path]:
        return [NAME]  # type: ignore[list-item]

    with pytest.raises(GrapevineError, match="not a file name"):
        task(lie).submit().result()


@dataclass
class Template:
    file: Path = FILE


def test_default_may_be_a_file_of_the_worker(tmp_path: Path) -> None:
    call = function_of("a: Template, b: Path = FILE").call(encode({"a": {}}), tmp_path)
    assert call() == {"a": Template(), "b": FILE}


@pytest.mark.parametrize(
    ("parameters", "arguments", "payload"),
    [
        ("", {}, b"null"),
        ("a", {"a": [1]}, b"[1]"),
        ("a: bytes", {"a": b"raw"}, b"raw"),
        ("a, b, c=3", {"b": 2, "a": 1}, b'{"a":1,"b":2}'),
        ("**more", {"b": 2, "a": 1}, b'{"a":1,"b":2}'),
    ],
)
def test_payload_is_the_one_value_or_an_object_of_names(
    parameters: str, arguments: Any, payload: bytes
) -> None:
    assert b"".join(function_of(parameters).payload(**arguments)) == payload


@pytest.mark.parametrize("added", ["", ", added: int = 7", ", *, added: int = 7"])
@pytest.mark.parametrize(
    ("parameters", "arguments"),
    [
        ("a: str", {"a": "text"}),
        ("a: list[int]", {"a": [1, 2]}),
        ("a: int | None", {"a": None}),
        ("a: int | None = 1", {"a": None}),
        ("a: dict", {"a": {}}),
        ("a: dict = None", {"a": {}}),
        ("a: dict", {"a": {"a": {"b": 1}}}),
        ("a: dict", {"a": {"added": 1}}),
        ("a", {"a": {"a": 1, "added": 2}}),
        ("a: Note", {"a": Note(about=1)}),
        ("about: Note", {"about": Note(about={})}),
        ("a: Path", {"a": FILE}),
        ("a: Path = None", {"a": FILE}),
        ("a: bytes", {"a": b'{"a": 1}'}),
        ("a: bytes", {"a": b""}),
        ("a: list[Path]", {"a": [FILE]}),
        ("a: Path, b: str", {"a": FILE, "b": "x"}),
        ("self, type", {"self": 1, "type": 2}),
    ],
    ids=repr,
)
def test_waiting_job_stays_valid_when_a_parameter_is_added(
    parameters: str, arguments: Any, added: str, tmp_path: Path
) -> None:
    sent = function_of(parameters).payload(**arguments)
    seen = function_of(parameters + added).call(_in_memory(sent), tmp_path)()
    assert content(seen) == content({**arguments, "added": 7} if added else arguments)


@pytest.mark.parametrize("payload", [None, {}], ids=repr)
@pytest.mark.parametrize("parameters", ["", "a: int = 1", "a: Path = 1", "a: int | None = 1", "a=1, /, b=1"])
def test_job_without_arguments_gets_all_defaults(parameters: str, payload: Any, tmp_path: Path) -> None:
    assert set(function_of(parameters).call(encode(payload), tmp_path)().values()) <= {1}


UPLOAD = (FILE.name, FILE.read_bytes())


@pytest.mark.parametrize(
    ("parameters", "fields", "expected"),
    [
        ("page: Path, lang: str", [("page", UPLOAD), ("lang", "deu")], [FILE, "deu"]),
        ("page: Path", [("page", UPLOAD)], [FILE]),
        ("page: bytes", [("page", UPLOAD)], [UPLOAD[1]]),
        ("pages: list[Path]", [("pages", UPLOAD)], [[FILE]]),
        ("pages: list[Path]", [("pages", UPLOAD)] * 2, [[FILE, FILE]]),
        (
            "a: str, b: int, c: bool, d",
            [("a", "1"), ("b", "1"), ("c", "on"), ("d", "1")],
            ["1", 1, True, "1"],
        ),
        ("a: str, b: int | None", [("a", ""), ("b", "null")], ["", None]),
        (
            "a: list[int], b: list[int], c: list[str]",
            [("a", "[1,2]"), ("b", "1"), ("c", "1")],
            [[1, 2], [1], ["1"]],
        ),
        ("a: Note", [("a", '{"about": "ä"}')], [Note(about="ä")]),
        ("scan: Scan", [("theFile", UPLOAD)], [Scan(theFile=FILE)]),
    ],
)
def test_plain_form_fills_the_parameters(parameters: str, fields: Any, expected: Any, tmp_path: Path) -> None:
    assert content(list(function_of(parameters).call(plain_form(*fields), tmp_path)().values())) == content(
        expected
    )


@pytest.mark.parametrize(
    ("parameters", "payload", "error"),
    [
        ("", encode({"a": 1}), "a: The task has no such parameter"),
        ("", encode(1), "does not accept this value"),
        ("a: int, b: int = 1", encode({"a": 1, "c": 1}), "c: The task has no such parameter"),
        ("a: dict, b: int = 1", encode({"a": {}, "c": 1}), "c: The task has no such parameter"),
        ("a: Path, b: int = 1", encode({"a": NAME}), "not a file name"),
        ("a: int, b: int", encode({"b": 1}), "a: The argument is missing"),
        ("a: int", encode(1.5), "integer"),
        ("a: Path", plain_form(("a", UPLOAD), ("c", "1")), "c: The task has no such parameter"),
        ("a: Path", plain_form(("a", NAME)), "not a file name"),
        ("a: list[Path]", plain_form(("a", f'["{NAME}"]')), "not a file name"),
        ("a: Path", plain_form(("a", UPLOAD), ("a", UPLOAD)), "path"),
        ("a: str", plain_form(("a", UPLOAD)), "string"),
        ("a", Body(JSON, [b'{"a": 1}'], files={("a",): encode(FILE)}), "no matching null"),
        ("a", Body(JSON, [b"{}"], files={("..", "a"): encode(FILE)}), "no matching null"),
        ("a", Body("application/json", [b"[" * 100_000]), "not JSON"),
    ],
)
def test_payload_that_does_not_fit_is_a_mismatch(
    parameters: str, payload: Body, error: str, tmp_path: Path
) -> None:
    with pytest.raises(Mismatch, match=error):
        function_of(parameters).call(payload, tmp_path)


def test_folder_is_refused_with_advice() -> None:
    advice = "tests is a folder; pass a list of its files, or an archive"
    with pytest.raises(IsADirectoryError, match=advice):
        mirror_of(Path).submit(TESTS)
    with pytest.raises(JobFailed, match=advice):
        task(name="folder")(lambda: [TESTS]).submit().result()


def test_equal_values_give_equal_bytes_in_another_process(tmp_path: Path) -> None:
    (tmp_path / "copy.py").write_bytes(FILE.read_bytes())
    script = (
        "import pathlib, sys; from grapevine._content import encode;"
        "sys.stdout.buffer.writelines(encode([set('abcdefgh'), pathlib.Path(sys.argv[1])]))"
    )
    other = subprocess.check_output(
        [sys.executable, "-c", script, tmp_path / "copy.py"], cwd=TESTS.parent / "src"
    )
    assert other == b"".join(encode([set("hgfedcba"), FILE]))


def test_files_of_a_result_outlive_the_job_and_can_be_piped(tmp_path: Path) -> None:
    @task
    def split(text: str) -> list[Path]:
        for word in text.split():
            (job.folder / f"{word}.txt").write_text(word)
        return sorted(job.folder.iterdir())

    @task
    def join(pages: list[Path], glue: str = "+") -> str:
        return glue.join(page.read_text() for page in pages)

    pages = split.submit("a b").result(folder=tmp_path)
    assert (join(pages), sorted(tmp_path.glob("*/*"))) == ("a+b", pages)
    assert split.submit("a b").pipe("join").result() == "a+b"
    with pytest.raises(JobFailed, match="^pages: .* valid list"):
        mirror_of(Any).submit({"pages": pages, "glue": "-"}).pipe("join").result()


def test_optional_dict_stays_one_argument_when_its_task_gains_a_parameter(tmp_path: Path) -> None:
    old = Signature(lambda filters=None: None)
    new = Signature(lambda filters=None, limit=10: (filters, limit))
    assert new.call(old.payload({"limit": 3}), tmp_path)() == ({"limit": 3}, 10)


def test_open_file_has_the_same_content_each_time_that_it_is_sent() -> None:
    file = io.BytesIO(b"head and rest")
    file.seek(9)
    assert [b"".join(encode(file)) for _ in range(2)] == [b"rest", b"rest"]


def test_folder_of_a_direct_call_ends_with_the_process() -> None:
    code = "from grapevine import job; (job.folder / 'a').touch(); print(job.folder, end='')"
    assert not Path(subprocess.check_output([sys.executable, "-c", code], text=True)).exists()


def test_open_file_at_its_end_is_refused_unless_it_is_empty() -> None:
    file = io.BytesIO()
    assert mirror_of(bytes).submit(file).result() == b""
    file.write(b"report")
    with pytest.raises(ValueError, match="at EOF"):
        mirror_of(Any).submit([file])
    with pytest.raises(JobFailed, match="at EOF"):
        task(name="report")(lambda: file).submit().result()


def test_keyword_cannot_replace_a_positional_argument() -> None:
    with pytest.raises(TypeError, match="clashes with a parameter"):
        function_of("a, /, **more").payload(1, a=2)


def test_piped_json_is_the_content_of_a_file_parameter_and_needs_a_parameter() -> None:
    @task
    def store(data: bytes, table: str = "imports") -> str:
        return f"{table} {data.decode()}"

    source = mirror_of(Any).submit({"data": "a", "table": "b"})
    assert source.pipe(store).result() == 'imports {"data":"a","table":"b"}'
    with pytest.raises(JobFailed, match="no parameter"):
        source.pipe(task(name="ping")(lambda: "pong")).result()
    assert mirror_of(Any).submit(None).pipe("ping").result() == "pong"


@pytest.mark.parametrize(
    "annotation", ["OnlyForTypeCheckers", "json.submodule.Type", "__import__('absent').Type"]
)
def test_undefined_result_type_gives_plain_json(annotation: str) -> None:
    assert function_of("a", returns=annotation).result_schema() == {}


def test_undefined_parameter_type_is_refused_with_advice() -> None:
    with pytest.raises(TypeError, match="parameter a .* Import it at run time"):
        function_of("a: list[OnlyForTypeCheckers]")


def test_quoted_annotation_may_name_a_type_parameter() -> None:
    def first[T](values: "list[T]") -> T:  # noqa: UP037
        return values[0]

    assert Signature(first).schema()["type"] == "array"
