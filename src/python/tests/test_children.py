"""Tests of `fan_out`. mypy checks each `assert_type` and `ignore`."""

import asyncio
import os
import shutil
import time
from pathlib import Path
from typing import Any, assert_type
from unittest.mock import ANY

import pytest

from grapevine import Child, Client, JobFailed, _async_client, fan_out, task
from grapevine import job as running
from peer_tasks import bind, invert, invert_all, mirror, scan, spread
from support import PATIENCE, api


@pytest.mark.parametrize(
    "values", [[], [3, None, "a"], [[1, [2]], []], [1, b"\xff", [{"a": b"\r\n--"}]], [{"value": 1}]]
)
def test_result_is_the_list_of_the_childrens_results(either: Client, values: list[Any]) -> None:
    assert spread.options(client=either).submit(values).result(PATIENCE) == values


def test_last_step_gets_the_results_and_further_arguments(either: Client, tmp_path: Path) -> None:
    cover, *pages = files = [tmp_path / f"{name}.png" for name in "cab"]
    for file in files:
        file.write_text(file.stem)
    submit = scan.options(client=either).submit
    assert submit(pages).result(PATIENCE) == scan(pages) == "a .png deu|b .png deu"
    assert submit(pages, cover).result(PATIENCE) == scan(pages, cover) == "c|a .png deu|b .png deu"


def test_children_are_listed_over_several_pages_the_newest_first(
    either: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_async_client, "PAGE_JOBS", 2)
    job = either.submit(scan, {"pages": [b"%d" % number for number in range(6)]})
    job.result(PATIENCE)
    last, *pages = job.children()
    assert [either.job(it["id"]).result()[0] for it in pages] == list("543210")
    assert all(it["parent"] == job.id and it["workerName"] for it in (last, *pages))
    assert job.state()["children"] == dict(
        total=6, running=0, succeeded=6, failed=0, lastStep=last["id"], codeVersions=ANY
    )
    assert (last["children"], list(either.job(last["id"]).children())) == (None, [])


def test_parent_fails_with_the_error_of_its_child(either: Client) -> None:
    with pytest.raises(JobFailed, match="^ZeroDivisionError") as failed:
        either.submit(invert_all.name, [1, 0]).result(PATIENCE)
    assert "return 1 / number" in failed.value.trace
    part = either.job(failed.value.failed_job).state()
    assert (part["type"], part["status"]) == ("invert", "FAILED")


def test_retry_reuses_the_successes_and_gives_the_others_its_options(client: Client) -> None:
    job = client.submit(invert_all.name, [1, 0])

    def children() -> dict[str, Any]:
        with pytest.raises(JobFailed):
            job.result(PATIENCE)
        return {it["status"]: it for it in job.children()}

    before = children()
    api(client, "POST", f"jobs/{job.id}/retry", params={"maxAttempts": 2})
    after = children()
    assert after["SUCCEEDED"]["id"] == before["SUCCEEDED"]["id"]
    assert [len(it["FAILED"]["attempts"]) for it in (before, after)] == [1, 2]
    assert job.state()["attempts"] == []


def test_child_gets_the_options_of_its_task(client: Client) -> None:
    gpu = [{"attribute": "gpu", "is": "EQUALS", "value": "yes"}]
    options = {
        "timeout": "PT1H",
        "delay": "PT2H",
        "backoff": {"initial": "PT1S", "max": "PT2S"},
        "delivery": "AT_MOST_ONCE",
        "requirements": {"hard": gpu, "soft": gpu},
    }
    job = client.submit("tune", options | {"attempt_timeout": "PT3H"})

    deadline = time.monotonic() + PATIENCE
    while not (children := list(job.children())):
        assert time.monotonic() < deadline and not job.state()["error"]
    expected = options | {"attemptTimeout": "PT3H"}
    assert {name: children[0][name] for name in expected} == expected
    job.cancel()


def test_direct_call_runs_the_children_here_and_is_typed(inline: list[Any]) -> None:
    @task
    async def spell(number: int) -> str:
        return str(number)

    assert assert_type(fan_out([assert_type(invert.job(2), Child[float])]), list[float]) == [0.5]
    assert assert_type(fan_out([spell.job(1), spell.job(2)], then=bind, glue="-"), str) == "1-2"
    assert inline == []


def test_wrong_calls_are_refused() -> None:
    with pytest.raises(TypeError):
        invert.job()  # type: ignore[call-arg]
    with pytest.raises(TypeError):
        fan_out([invert.job(1)], then=bind)  # type: ignore[call-overload]
    with pytest.raises(TypeError, match="not results"):
        fan_out([invert(1)])  # type: ignore[arg-type]
    with pytest.raises(TypeError, match="A child cannot have concurrency_key"):
        mirror.options(concurrency_key="a").job(1)


def test_fan_out_within_another_value_fails_the_job(inline: list[Any]) -> None:
    with pytest.raises(JobFailed, match="returned unchanged"):
        task(name="wrap")(lambda: [fan_out([])]).submit().result()


@pytest.mark.parametrize("body", [lambda: fan_out([]) and "done", lambda: [fan_out([]), fan_out([])][1]])
def test_fan_out_that_is_dropped_fails_the_job(inline: list[Any], body: Any) -> None:
    with pytest.raises(JobFailed, match="children never run"):
        task(name="drop")(body).submit().result()


@pytest.mark.parametrize("is_old", [False, True])
def test_file_that_is_overwritten_for_the_next_child_fails_the_job(inline: list[Any], is_old: bool) -> None:
    @task
    def split() -> list[Any]:
        (scratch := running.folder / "chunk").write_text("a")
        os.utime(scratch, (1, 1) if is_old else None)
        first = mirror.job([scratch])
        scratch.write_text("b")
        return fan_out([first, mirror.job([scratch])])

    with pytest.raises(JobFailed, match="chunk has changed"):
        split.submit().result()
    with pytest.raises(ValueError, match="chunk has changed"):
        split()


@pytest.mark.parametrize("size", [1, 2 << 20])
def test_file_that_is_replaced_by_one_of_equal_size_and_time_fails_the_job(
    inline: list[Any], tmp_path: Path, size: int
) -> None:
    for name in "ab":
        (tmp_path / name).write_text(name * size)
        os.utime(tmp_path / name, (1, 1))

    @task
    def split() -> list[Any]:
        return fan_out(mirror.job(shutil.copy2(tmp_path / it, running.folder / "chunk")) for it in "ab")

    with pytest.raises(JobFailed, match="chunk has changed"):
        split.submit().result()


@pytest.mark.parametrize("options", [{"priority": "HIGH"}, {"labels": {"a": "b"}}], ids=repr)
@pytest.mark.parametrize("is_last", [False, True])
def test_child_may_declare_only_the_priority_and_labels_of_its_parent(
    inline: list[Any], options: Any, is_last: bool
) -> None:
    part = task(name="part", **options)(lambda value: 1)

    def parent() -> Any:
        return fan_out([], part) if is_last else fan_out([part.job(0)])

    with pytest.raises(JobFailed, match=f"A child cannot have {min(options)}"):
        task(parent).submit().result()
    assert task(**options)(parent).submit().result() == parent()


def test_async_tree_can_be_called_directly(inline: list[Any]) -> None:
    @task
    async def total(numbers: list[int]) -> int:
        return sum(numbers)

    @task
    async def leaves(depth: int) -> int:
        return fan_out([leaves.job(depth - 1)] * 2, total) if depth else 1

    assert asyncio.run(leaves(2)) == leaves.submit(2).result() == 4


def test_children_of_a_direct_call_have_their_own_folders_and_arguments(inline: list[Any]) -> None:
    @task
    def write(words: list[str]) -> Path:
        (file := running.folder / "out").write_text("".join(words))
        return file

    first = write.job(words := ["a"])
    words.append("b")
    assert [it.read_text() for it in fan_out([first, write.job(words)])] == ["a", "ab"]


def test_result_warns_only_of_a_type_whose_children_ran_different_code(
    client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    real = _async_client.AsyncJob._state
    versions = {"cut": {"v1": 8, "v2": 4}, "uniform": {"v1": 1}}

    async def state(job: Any, **request: Any) -> Any:
        return await real(job, **request) | {"children": {"codeVersions": versions}}

    monkeypatch.setattr(_async_client.AsyncJob, "_state", state)
    with pytest.warns(RuntimeWarning, match="type cut .*: 8 with v1, 4 with v2") as caught:
        assert client.submit("mirror", 1).result(PATIENCE) == 1
    assert not any("uniform" in str(it.message) for it in caught)
