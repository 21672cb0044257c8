"""Tests of how the clients collect many results in few requests."""

import asyncio
import contextlib
import json
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import httpx
import pytest

from grapevine import AsyncClient, Client, GrapevineError, Job, JobFailed, _async_client, _results
from grapevine._forms import JSON, Body
from support import PATIENCE, api, connections_of, until


@pytest.fixture
def paths(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The paths of the requests of all clients."""
    paths, send = [], AsyncClient._send

    async def record(client: AsyncClient, method: str, path: str, *body: Any, **request: Any) -> Any:
        paths.append(path)
        return await send(client, method, path, *body, **request)

    monkeypatch.setattr(AsyncClient, "_send", record)
    return paths


def finish(client: Client, jobs: list[Job[Any]]) -> None:
    for job in jobs:
        with contextlib.suppress(JobFailed):
            client.job(job.id).result(PATIENCE)


def test_map_makes_no_request_for_a_single_job(client: Client, paths: list[str]) -> None:
    values = [None, *range(30)]
    assert list(client.map("mirror", values)) == values
    assert set(paths) == {"jobs/bulk", "jobs/results", "jobs/bulk-release"}


@pytest.mark.parametrize("step", [1, -1])
def test_only_failures_of_submit_many_need_a_request_of_their_own(
    client: Client, paths: list[str], step: int
) -> None:
    finish(client, jobs := client.submit_many("invert", [-1, 1] * 5))
    paths.clear()
    for failed, succeeded in zip(jobs[::2][::step], jobs[1::2][::step], strict=True):
        with pytest.raises(JobFailed, match=f"^BadInput.*{failed.id}"):
            failed.result(PATIENCE)
        assert succeeded.result(PATIENCE) == 1
    assert paths == ["jobs/results"] * 5


def test_concurrent_waits_share_a_request(client: Client, paths: list[str]) -> None:
    finish(client, jobs := client.submit_many("mirror", range(20)))
    paths.clear()

    async def main() -> list[Any]:
        async with AsyncClient() as other:
            return await asyncio.gather(*(other.job(job.id).result() for job in jobs))

    assert asyncio.run(main()) == list(range(20))
    assert paths == [f"jobs/{jobs[0].id}", "jobs/results"]


def test_each_shared_wait_has_its_own_end(client: Client) -> None:
    async def main() -> None:
        async with AsyncClient() as other:
            stuck, done = await other.submit("unserved"), await other.submit("mirror", [])
            waits = [asyncio.create_task(stuck.result()) for _ in range(3)]
            unknown = other.job("00000000-0000-7000-8000-000000000000")
            calls = stuck.result(0.1), unknown.result(), other.job("a").result(), done.result(), done.result()
            late, missing, malformed, first, second = await asyncio.gather(*calls, return_exceptions=True)
            assert isinstance(late, TimeoutError) and "is still" in str(late)
            assert all(isinstance(it, GrapevineError) and it.status == 404 for it in (missing, malformed))
            assert first == second == [] and first is not second
            waits.pop().cancel()
            await stuck.cancel()
            assert {type(it) for it in await asyncio.gather(*waits, return_exceptions=True)} == {JobFailed}
            assert not other._io._async_pool().shared_polls._pollers

    asyncio.run(main())


def test_prefetching_stops_at_its_limit(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_results, "MAX_PREFETCHED_BYTES", 1 << 19)
    finish(client, jobs := client.submit_many("mirror", ["x" * 60_000] * 25))
    counts: list[int] = []
    hooks = connections_of(client).event_hooks["response"]
    hooks.append(lambda it: counts.append(len(json.loads(it.read())["items"])))
    assert jobs[0].result(PATIENCE) == jobs[-1].result(PATIENCE)
    assert counts == [18, 1]


def test_prefetched_failure_leads_to_a_later_retry(client: Client) -> None:
    first, second = jobs = client.submit_many("mirror", [1, 2], delay="1h")
    assert first.cancel() and second.cancel()
    finish(client, jobs)
    with pytest.raises(JobFailed):
        first.result(PATIENCE)
    retry = api(client, "POST", f"jobs/{second.id}/retry").json()["id"]
    api(client, "POST", f"jobs/{retry}/run")
    assert second.result(PATIENCE) == 2


def test_closed_map_cancels_the_retry_of_an_item(client: Client) -> None:
    results = client.map("mirror", [1, 2], labels={"closed": "map"}, delay="1h")
    with ThreadPoolExecutor(1) as thread:
        first = thread.submit(next, results)
        until(lambda: len(api(client, "GET", "jobs?label=closed=map").json()["items"]) == 2)
        later, earlier = (it["id"] for it in api(client, "GET", "jobs?label=closed=map").json()["items"])
        client.job(later).cancel()
        retry = api(client, "POST", f"jobs/{later}/retry").json()["id"]
        api(client, "POST", f"jobs/{earlier}/run")
        assert first.result(PATIENCE) == 1
    results.close()
    assert client.job(retry).state()["status"] == "CANCELLED"


def test_wait_for_a_sibling_times_out_with_the_reason(client: Client) -> None:
    jobs = client.submit_many("unserved", [1, 2])
    with pytest.raises(TimeoutError, match="is still"):
        jobs[0].result(0.1)
    assert all(job.cancel() for job in jobs)


def test_job_with_children_or_files_comes_in_full(client: Client) -> None:
    jobs = [client.submit("spread", [1]), client.submit("mirror", [b"a"]), client.submit("mirror", 1)]
    finish(client, jobs)
    body = Body(JSON, [json.dumps({"ids": [job.id for job in jobs]}).encode()])
    parent, with_files, plain = api(client, "POST", "jobs/results", body=body).json()["items"]
    assert parent["job"]["children"]["total"] == len(with_files["job"]["result"]["files"]) == plain["result"]


def test_map_releases_later_files_while_the_first_job_waits_for_disk_space(
    client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    real, ids = _async_client.AsyncJob._state, []

    async def blocked(job: Any, *_: Any) -> None:
        ids.append(job.id)

    async def state(job: Any, **request: Any) -> Any:
        return await real(job, **request) | {"finishedAt": None, "waitCause": "DISK_FULL"}

    def free(request: httpx.Request) -> None:
        if request.url.path.endswith("release") and ids:
            assert ids[0] not in json.loads(request.read())["ids"]
            ids.clear()
            patch.undo()

    connections_of(client).event_hooks["request"].append(free)
    with monkeypatch.context() as patch:
        patch.setattr(_async_client.AsyncJob, "_await_with_others", blocked)
        patch.setattr(_async_client.AsyncJob, "_state", state)
        assert list(client.map("mirror", [1, [b"a"]])) == [1, [b"a"]]
