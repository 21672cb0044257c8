"""Tests of how the client uploads and downloads files."""

import asyncio
import json
import os
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest

from grapevine import AsyncClient, Client, GrapevineError
from peer_tasks import mirror
from support import PATIENCE, connections_of


@pytest.fixture
def requests(client: Client) -> list[httpx.Request]:
    requests: list[httpx.Request] = []
    connections_of(client).event_hooks["request"].append(requests.append)
    return requests


def change_answers(client: Client, path: str, change: Callable[[Any], object]) -> None:
    def hook(response: httpx.Response) -> None:
        if response.url.path.endswith(path):
            change(answer := json.loads(response.read()))
            response._content = json.dumps(answer).encode()

    connections_of(client).event_hooks["response"].append(hook)


def test_files_keep_their_names_each_in_its_own_folder(
    either: Client, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    (file := Path("ä %22; 文.json")).write_text("text")
    files = either.submit("spread", [file, file]).result(PATIENCE, folder="out")
    assert [(it.name, it.read_text(), it.is_absolute()) for it in files] == [(file.name, "text", True)] * 2
    assert [list(it.parent.iterdir()) for it in files] == [[it] for it in files] and files[0] != files[1]
    assert either.submit("reverse", file).result(PATIENCE) == b"txet"


@pytest.mark.parametrize(
    "value", [{"value": 1}, {"": b"", "$": [b"a"], "~1/": b"b"}, [b"%d" % it for it in range(150)]]
)
def test_value_passes_the_peer_unchanged(client: Client, value: Any) -> None:
    assert mirror.submit(value).result(PATIENCE) == value


def test_small_file_costs_no_further_call(client: Client, requests: list[httpx.Request]) -> None:
    client.submit("mirror", [os.urandom(64 << 10)])
    assert len(requests) == 1


@pytest.mark.parametrize(
    ("size", "uses", "method"), [(100_000, 1, "POST"), (100_000, 2, "PUT"), (9 << 20, 1, "PUT")]
)
def test_large_file_is_uploaded_once(
    client: Client, requests: list[httpx.Request], tmp_path: Path, size: int, uses: int, method: str
) -> None:
    (file := tmp_path / "model").write_bytes(data := os.urandom(size))
    assert client.submit("mirror", [data] * uses).result(PATIENCE) == [data] * uses
    assert list(client.map("reverse", [file, {"file": file}, data])) == [data[::-1]] * 3
    assert [it.method for it in requests if int(it.headers.get("Content-Length", 0)) >= size] == [method]


def test_map_notices_that_a_file_has_changed(client: Client, tmp_path: Path) -> None:
    def versions() -> Iterator[Path]:
        for number in range(3):
            (tmp_path / "a").write_bytes(bytes([number]) * 100_000)
            os.utime(tmp_path / "a", (number, number))
            yield tmp_path / "a"

    assert [it[0] for it in client.map("reverse", versions())] == [0, 1, 2]


def test_idempotency_key_holds_when_the_file_becomes_a_reference(client: Client) -> None:
    for key, payload in ("lone", os.urandom(100_000)), ("within", {"file": os.urandom(100_000)}):
        assert len({client.submit("reverse", payload, idempotency_key=key).id for _ in range(2)}) == 1


def test_file_that_the_peer_turns_out_to_lack_is_sent_after_all(client: Client) -> None:
    change_answers(client, "/missing", lambda answer: answer["digests"].clear())
    data = os.urandom(100_000)
    assert client.submit("reverse", data).result(PATIENCE) == data[::-1]


def test_timeout_of_an_upload_grows_with_its_size(client: Client, requests: list[httpx.Request]) -> None:
    client.submit("reverse", os.urandom(10_000_000))
    assert [it.extensions["timeout"]["read"] for it in requests] == [120, 320, 120]


def test_save_makes_a_folder_of_a_value_with_files(either: Client, tmp_path: Path) -> None:
    (file := tmp_path / "result.json").write_text("text")
    folder = either.submit("mirror", {"pages": [file], "count": 1}).save(tmp_path / "out", PATIENCE)
    assert json.loads((folder / "result.json").read_text()) == {
        "pages": ["file-00000/result.json"],
        "count": 1,
    }
    assert (folder / "file-00000/result.json").read_text() == "text"


def test_async_client_downloads_all_files(either: Client) -> None:
    async def main() -> None:
        files = [b"%d" % number for number in range(10)]
        async with AsyncClient() as client:
            assert await (await client.submit("mirror", files)).result(PATIENCE) == files

    asyncio.run(main())


def test_name_in_a_result_is_checked_and_its_link_is_ignored(client: Client, tmp_path: Path) -> None:
    change_answers(client, "/result", lambda it: it["files"][0].update(name="../../run.sh", url="/other"))
    (file,) = client.submit("mirror", [b"a"]).result(PATIENCE, folder=tmp_path)
    assert (file.parents[2], file.name, file.read_text()) == (tmp_path, "run.sh", "a")


@pytest.mark.parametrize(
    ("change", "error"),
    [
        ({"gone": True}, "Retention has deleted"),
        ({"digest": "../log"}, "malformed"),
        ({"place": "/2"}, "no place"),
    ],
)
def test_unavailable_file_is_an_error_and_leaves_no_other_behind(
    client: Client, tmp_path: Path, change: Any, error: str
) -> None:
    change_answers(client, "/result", lambda it: it["files"][1].update(change))
    with pytest.raises(GrapevineError, match=error):
        client.submit("mirror", [b"a", b"b"]).result(PATIENCE, folder=tmp_path)
    assert not list(tmp_path.iterdir())
