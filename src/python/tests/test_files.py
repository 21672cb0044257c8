"""Tests of how the client uploads and downloads files."""

import asyncio
import contextlib
import json
import os
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest

from grapevine import AsyncClient, Client, GrapevineError
from grapevine._content import encode
from grapevine._forms import Layout, packed
from peer_tasks import locate, mirror
from support import ON_LOOPBACK, PATIENCE, TESTS, connections_of, grapevine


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


def test_files_of_one_name_keep_it_each_in_its_own_folder(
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


def test_released_result_stays_while_there_is_room(either: Client) -> None:
    job = either.submit("mirror", [data := os.urandom(100_000)])
    job.result(PATIENCE)
    job.release()
    assert job.result(PATIENCE) == [data]


def released(requests: list[httpx.Request]) -> list[str]:
    return [id for it in requests if it.url.path.endswith("release") for id in json.loads(it.read())["ids"]]


def test_map_releases_a_result_with_files_before_it_yields_the_next(
    client: Client, requests: list[httpx.Request]
) -> None:
    assert [len(released(requests)) for _ in client.map("mirror", [[b"a"], [b"b"], 2])] == [0, 1, 2]


def test_map_releases_each_job_once_and_only_after_yielding_it(
    client: Client, requests: list[httpx.Request]
) -> None:
    ids: list[str] = []
    change_answers(client, "/bulk", lambda answer: ids.extend(it["id"] for it in answer["items"]))
    for number in client.map("mirror", range(20)):
        assert set(released(requests)) <= set(ids[:number])
    assert sorted(released(requests)) == sorted(ids)


def test_async_map_has_released_each_job_when_it_ends(client: Client) -> None:
    requests: list[httpx.Request] = []

    async def record(request: httpx.Request) -> None:
        await request.aread()
        requests.append(request)

    async def main() -> None:
        async with AsyncClient() as other:
            other._io._async_pool().event_hooks["request"].append(record)
            assert [it async for it in other.map("mirror", range(20))] == list(range(20))
            assert len(set(released(requests))) == 20

    asyncio.run(main())


def test_map_that_is_closed_releases_the_result_that_it_yielded_last(
    client: Client, requests: list[httpx.Request]
) -> None:
    with contextlib.closing(client.map("mirror", range(3))) as results:
        assert [next(results), next(results)] == [0, 1]
    assert len(set(released(requests))) == 3


def test_map_releases_no_job_that_a_unique_key_may_share(
    client: Client, requests: list[httpx.Request]
) -> None:
    assert list(client.map("mirror", [[b"a"]], unique_key="shared by a map")) == [[b"a"]]
    assert not released(requests)


def test_map_that_fails_releases_all_its_jobs(client: Client, requests: list[httpx.Request]) -> None:
    with pytest.raises(GrapevineError):
        list(client.map("invert", [-1, 1, 2]))
    assert len(set(released(requests))) == 3


def test_map_passes_more_files_than_the_quota_but_no_larger_one(tmp_path: Path) -> None:
    settings = "--server.port=0", "--grapevine.jobs.max-client-waiting-size=1MB", *ON_LOOPBACK
    values = [[os.urandom(300_000)] for _ in range(10)]
    statuses: list[int] = []
    with grapevine(tmp_path, "work", str(TESTS / "peer_tasks.py"), "--concurrency=1", *settings) as peer:
        peer.expect("The web UI is at")
        url, key = ((tmp_path / "data" / it).read_text().strip() for it in ("address", "access.key"))
        with Client(url, key=key) as client:
            connections_of(client).event_hooks["response"].append(lambda it: statuses.append(it.status_code))
            assert list(client.map("mirror", values)) == values
            with pytest.raises(GrapevineError, match="max-client-waiting-size"):
                list(client.map("mirror", [[os.urandom(30 << 20)]]))
    assert 429 in statuses and statuses.count(413) == 1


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
    (page,) = folder.glob("*/result.json")
    assert json.loads((folder / "result.json").read_text()) == {
        "pages": [f"{page.parent.name}/result.json"],
        "count": 1,
    }
    assert page.read_text() == "text"


def test_async_client_downloads_all_files(either: Client) -> None:
    async def main() -> None:
        files = [b"%d" % number for number in range(10)]
        async with AsyncClient() as client:
            assert await (await client.submit("mirror", files)).result(PATIENCE) == files

    asyncio.run(main())


def test_name_in_a_result_is_checked_and_its_link_is_ignored(client: Client, tmp_path: Path) -> None:
    change_answers(client, "/result", lambda it: it["files"][0].update(name="../../run.sh", url="/other"))
    (file,) = client.submit("mirror", [b"a"]).result(PATIENCE, folder=tmp_path)
    assert (file.parents[1], file.name, file.read_text()) == (tmp_path, "run.sh", "a")


@pytest.mark.parametrize(
    ("change", "error"),
    [
        ({"gone": True}, "deleted by the retention policy"),
        ({"digest": "../log"}, "malformed"),
        ({"place": "/2"}, "no matching null"),
    ],
)
def test_unavailable_file_is_an_error_and_leaves_no_other_behind(
    client: Client, tmp_path: Path, change: Any, error: str
) -> None:
    change_answers(client, "/result", lambda it: it["files"][1].update(change))
    with pytest.raises(GrapevineError, match=error):
        client.submit("mirror", [b"a", b"b"]).result(PATIENCE, folder=tmp_path)
    assert not list(tmp_path.iterdir())


def test_files_of_a_value_lie_side_by_side_unless_their_names_collide(either: Client, tmp_path: Path) -> None:
    (tmp_path / "other").mkdir()
    files = [tmp_path / it for it in ("a.bam", "other/a.bai", "other/A.bam")]
    for file in files:
        file.write_text(file.name)
    workspace, *inputs = map(Path, either.submit(locate, files).result(PATIENCE))
    results = either.submit(mirror, files).result(PATIENCE, folder=tmp_path)
    for folder, paths in (workspace, inputs), (tmp_path, results):
        assert [(it.parents[1], it.name) for it in paths] == [(folder, it.name) for it in files]
        assert paths[0].parent == paths[1].parent != paths[2].parent
    assert [it.read_text() for it in results] == [it.name for it in files]


def test_saved_result_overwrites_nothing(either: Client, tmp_path: Path) -> None:
    (file := tmp_path / "a.txt").write_text("first")
    first = either.submit(mirror, [file])
    file.write_text("second")
    second = either.submit(mirror, [file])
    file.write_text("own")
    saved = [it.result(PATIENCE, folder=tmp_path)[0] for it in (first, second)]
    first.save(tmp_path, PATIENCE)
    with pytest.raises(FileExistsError, match="use another folder"):
        second.save(tmp_path, PATIENCE)
    (listed,) = json.loads((tmp_path / "result.json").read_text())
    assert [it.read_text() for it in (file, *saved, tmp_path / listed)] == ["own", "first", "second", "first"]


@pytest.mark.parametrize("is_lone", [False, True])
@pytest.mark.parametrize("size", [10, 100_000, 9 << 20])
def test_file_that_grows_during_its_upload_is_named(
    client: Client, tmp_path: Path, size: int, is_lone: bool
) -> None:
    (file := tmp_path / "growing.log").write_bytes(os.urandom(size))

    def grow(request: httpx.Request) -> None:
        if int(request.headers["Content-Length"]) >= size:
            os.truncate(file, size + 1)

    connections_of(client).event_hooks["request"].append(grow)
    with pytest.raises(ValueError, match="growing.log changed while it was being sent"):
        client.submit("mirror", file if is_lone else [file])


def test_form_can_contain_another_form(client: Client) -> None:
    inner = b"".join(packed(encode({"value": [b"a"]})))
    assert mirror.submit([inner]).result(PATIENCE) == [inner]


@pytest.mark.skipif(sys.platform != "linux", reason="Only Linux lists the open files of a process.")
def test_result_that_its_task_leaves_mapped_is_not_changed_by_later_jobs(client: Client) -> None:
    jobs = {}
    for text in "abc":
        # A job that overlaps with the next one fails, because its file changes while it is sent.
        jobs[text] = client.submit("log-to-all", text)
        jobs[text].result(PATIENCE)
    for text, job in jobs.items():
        assert job.result(PATIENCE) == text.encode() * 200_000


def test_files_after_a_name_that_is_taken_stay_with_it(tmp_path: Path) -> None:
    paths = list(map(Layout(tmp_path).new_path, ["index", "0.ts", "index", "0.ts", "1.ts"]))
    assert [it.parent for it in paths] == [paths[0].parent] * 2 + [paths[2].parent] * 3
