"""Tests of both clients against a real peer."""

import asyncio
import io
import json
import multiprocessing
import os
import pickle
import socket
import subprocess
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import httpx
import pytest

from grapevine import AsyncClient, Client, GrapevineError, JobFailed, _async_client, _tasks, task
from grapevine._forms import JSON, Body
from grapevine._option_types import Options
from peer_tasks import mirror, read_page, store, store_all
from support import PATIENCE, TESTS, Gate, api, connections_of


@pytest.fixture
def page(tmp_path: Path) -> Path:
    (tmp_path / "1.webp").write_text("text")
    return tmp_path / "1.webp"


@pytest.fixture
def closed_port() -> Iterator[int]:
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield reserved.getsockname()[1]


@pytest.mark.parametrize(
    "value", [{"a": ["ä", 0.1, 2**70]}, None, False, "", pytest.param("x" * 2_000_000, id="large")]
)
def test_json_comes_back_unchanged(client: Client, value: Any) -> None:
    assert client.submit("mirror", value).result(PATIENCE) == value


def test_file_is_sent_with_its_media_type_and_the_result_is_saved(client: Client, tmp_path: Path) -> None:
    data = bytes(range(256)) * 10_000
    (tmp_path / "a.pdf").write_bytes(data)
    job = client.submit("reverse", tmp_path / "a.pdf")
    assert job.save(tmp_path / "out", PATIENCE).read_bytes() == data[::-1]
    assert job.log() == "a.pdf\n"


def test_open_file_arrives_as_a_path_with_its_suffix(client: Client, page: Path) -> None:
    with page.open("rb") as file:
        assert client.submit(read_page, file).result(PATIENCE) == "text .webp eng"
    content = io.BytesIO(b"scan")
    upload: Any = SimpleNamespace(read=content.read, seek=content.seek, name="field", filename="../a.png")
    assert read_page.submit(upload, "deu").result(PATIENCE) == "scan .png deu"


def test_stream_has_the_result_and_raises_a_failure_before_it_is_read(client: Client) -> None:
    data = bytes(range(256)) * 10_000
    pieces = list(client.submit("reverse", io.BytesIO(data)).stream(PATIENCE))
    assert len(pieces) > 1 and b"".join(pieces) == data[::-1]
    with pytest.raises(JobFailed):
        client.submit("invert", -1).stream(PATIENCE)


@pytest.mark.parametrize("payload", ["json", b"raw", {"file": b"form"}])
def test_options_reach_the_peer(client: Client, payload: Any) -> None:
    first = client.submit("mirror")
    job = client.submit(
        "reverse",
        payload,
        max_attempts=5,
        attempt_timeout=timedelta(hours=2),
        labels={"a_b": "c"},
        after=[first],
    )
    options = job.state()
    assert (options["maxAttempts"], options["attemptTimeout"], options["after"]) == (5, "PT2H", [first.id])
    assert options["labels"] == {"a_b": "c"}


@pytest.mark.parametrize("payload", ["json", b"raw"])
@pytest.mark.parametrize("option", Options.__annotations__)
def test_option_of_the_decorator_reaches_the_job(
    client: Client, monkeypatch: pytest.MonkeyPatch, closed_port: int, option: str, payload: Any
) -> None:
    monkeypatch.setattr(_tasks, "declared", {})
    earlier = client.submit("unserved")
    tomorrow = datetime.now(UTC) + timedelta(days=1)
    gpu = [{"attribute": "gpu", "is": "EQUALS", "value": "yes"}]
    value = {
        "timeout": "PT1H",
        "labels": {"a": "b"},
        "max_attempts": 2,
        "delivery": "AT_MOST_ONCE",
        "requirements": {"hard": gpu, "soft": gpu},
        "priority": "LOW",
        "attempt_timeout": "PT2H",
        "workers": [api(client, "GET", "network").json()["peerId"]],
        "callback": f"http://127.0.0.1:{closed_port}/",
        "run_at": f"{tomorrow:%Y-%m-%dT%H:%M:%SZ}",
        "delay": "PT3H",
        "backoff": {"initial": "PT1S", "max": "PT2S"},
        "concurrency_key": "own",
        "concurrency_limit": 2,
        "after": [earlier.id],
        "after_any": [earlier.id],
        "unique_key": earlier.id,
    }[option]
    options: dict[str, Any] = {"concurrency_key": "shared", option: value}

    job = task(name="unserved", **options)(lambda value: None).submit(payload)

    first, *others = option.split("_")
    assert job.state()[first + "".join(map(str.title, others))] == value
    job.cancel()
    earlier.cancel()


def test_task_stands_for_its_type_and_brings_its_options(client: Client) -> None:
    task = mirror.options(max_attempts=5, attempt_timeout="2h")
    first = client.submit(task, 1, max_attempts=2)
    jobs = [first, first.pipe(task, max_attempts=2), *client.submit_many(task, [1], max_attempts=2)]
    client.schedule("of-task", "0 3 1 1 *", task, 1, max_attempts=2)
    scheduled = api(client, "GET", "schedules/of-task").json()["job"]
    client.unschedule("of-task")
    for state in [scheduled, *(job.state() for job in jobs)]:
        assert (state["type"], state["maxAttempts"], state["attemptTimeout"]) == ("mirror", 2, "PT2H")
    assert list(client.map(task, [1, 2])) == [1, 2]


def test_pipe_passes_json_and_raw_results_on(client: Client) -> None:
    assert client.submit("mirror", 4).pipe("invert").result(PATIENCE) == 0.25
    assert client.submit("reverse", b"\xff\0").pipe("reverse").result(PATIENCE) == b"\xff\0"


def test_pipe_raises_the_error_of_the_job_that_broke_the_chain(client: Client) -> None:
    broken = client.submit("mirror", 0).pipe("invert", max_attempts=1)
    with pytest.raises(JobFailed, match="^ZeroDivisionError") as raised:
        broken.pipe("mirror").pipe("mirror").result(PATIENCE)
    assert raised.value.job["status"] == "CANCELLED"


def test_pipe_raises_its_own_error_if_its_source_has_none(client: Client) -> None:
    source = client.submit("mirror", delay="1h")
    piped = source.pipe("mirror")
    piped.cancel()
    with pytest.raises(JobFailed, match=piped.id):
        piped.result(PATIENCE)
    source.cancel()
    api(client, "DELETE", f"jobs/{source.id}")
    with pytest.raises(JobFailed, match=piped.id):
        piped.result(PATIENCE)


def test_submit_many_keeps_the_order_of_mixed_payloads(client: Client) -> None:
    jobs = client.submit_many("reverse", [12, b"ab", b"", 34])
    assert [job.result(PATIENCE) for job in jobs] == [b"21", b"ba", b"", b"43"]


def test_map_yields_in_order_with_a_progress_bar(
    client: Client, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(_async_client, "BULK_JOBS", 4)
    monkeypatch.setattr("sys.stderr.isatty", lambda: True)
    assert list(client.map("mirror", range(15))) == list(range(15))
    assert "15/15" in capsys.readouterr().err


def test_map_cancels_the_other_jobs_when_one_fails(client: Client, gate: Gate) -> None:
    with pytest.raises(JobFailed):
        list(client.map("wait", ["no port", gate.port], labels={"test": "map"}, concurrency_key="in-order"))
    jobs = api(client, "GET", "jobs?label=test=map").json()["items"]
    ended = [api(client, "GET", f"jobs/{job['id']}", headers={"Prefer": "wait=20"}).json() for job in jobs]
    assert sorted(job["status"] for job in ended) == ["CANCELLED", "FAILED"]


def test_exception_is_retried_and_raised_with_the_remote_trace(client: Client) -> None:
    job = client.submit("invert", 0, max_attempts=2, backoff={"initial": "1s"})
    with pytest.raises(JobFailed, match="(?s)^ZeroDivisionError.*return 1 / number") as raised:
        job.result(PATIENCE)
    assert "peer_tasks.py" in pickle.loads(pickle.dumps(raised.value)).trace
    assert job.log() == f"attempt 1 of {job.id}\n--- attempt 2 ---\nattempt 2 of {job.id}\n"


@pytest.mark.parametrize(
    ("payload", "error"), [(-1, "^BadInput"), ("text", "^payload: "), (5e-324, "result cannot be sent")]
)
def test_final_failure_is_not_retried(client: Client, payload: Any, error: str) -> None:
    with pytest.raises(JobFailed, match=error) as raised:
        client.submit("invert", payload).result(PATIENCE)
    assert len(raised.value.job["attempts"]) == 1


def test_progress_and_log_arrive_while_the_job_runs(client: Client, gate: Gate) -> None:
    job, waiter = client.submit("wait", gate.port), gate.accept()
    log = job.follow_log()
    beginning = next(log)

    def release(percent: int, message: str) -> None:
        if (percent, message) == (40, "waiting"):
            waiter.release()

    assert job.result(PATIENCE, release) == "released"
    assert beginning + "".join(log) == "before\nafter\n"


def test_job_outlasts_a_wait_and_is_interrupted_by_cancel(client: Client, gate: Gate) -> None:
    job, waiter = client.submit("wait", gate.port), gate.accept()
    with pytest.raises(TimeoutError):
        job.result(timeout=0)
    assert job.cancel()
    waiter.await_end()
    with pytest.raises(JobFailed, match="CANCELLED"):
        job.result(PATIENCE)


def test_finished_job_cannot_be_cancelled(client: Client) -> None:
    job = client.submit("mirror")
    job.result(PATIENCE)
    assert not job.cancel()


def test_attempt_timeout_interrupts_the_function_and_says_where(client: Client, gate: Gate) -> None:
    job = client.submit("wait", gate.port, attempt_timeout="2s", max_attempts=1)
    gate.accept().await_end()
    with pytest.raises(JobFailed, match="attemptTimeout of 2s") as raised:
        job.result(PATIENCE)
    assert "in wait_at" in raised.value.trace + job.log()


def test_schedule_is_created_and_deleted(client: Client) -> None:
    client.schedule("yearly", "0 3 1 1 *", "mirror", 1, zone="Europe/Paris", max_attempts=2)
    assert api(client, "GET", "schedules/yearly").json()["zone"] == "Europe/Paris"
    client.unschedule("yearly")
    with pytest.raises(GrapevineError) as raised:
        api(client, "GET", "schedules/yearly")
    assert raised.value.status == 404
    client.unschedule("yearly")


def test_schedule_keeps_a_dict_that_has_the_name_of_the_parameter(client: Client) -> None:
    client.schedule("wrapped", "0 3 1 1 *", mirror, {"value": 1})
    assert api(client, "GET", "schedules/wrapped").json()["job"]["payload"] == {"value": {"value": 1}}
    client.unschedule("wrapped")


@pytest.mark.parametrize("every", ["45m", timedelta(minutes=45)])
def test_schedule_takes_an_interval(client: Client, every: str | timedelta) -> None:
    client.schedule("sync", every=every, type=mirror, payload=1)
    assert api(client, "GET", "schedules/sync").json()["every"] == "PT45M"
    client.unschedule("sync")


def test_invalid_name_of_a_schedule_or_type_is_explained(client: Client, page: Path) -> None:
    with pytest.raises(ValueError, match="letters, digits, dots, underscores and hyphens"):
        client.schedule("customer/42", "0 3 * * *", "mirror")
    for payload in 1, page:
        with pytest.raises(GrapevineError, match="letters, digits, dots and hyphens"):
            client.submit("Send_Mail", payload)


def test_schedule_explains_a_task_in_the_place_of_cron(client: Client) -> None:
    with pytest.raises(TypeError, match="every=interval, type=task"):
        client.schedule("sync", mirror, every="45m")  # type: ignore[arg-type]


@pytest.mark.parametrize("key", ["Müller", "a\n", " a", "", "a" * 256, 7])
def test_idempotency_key_that_cannot_be_sent_is_named(client: Client, key: Any) -> None:
    with pytest.raises(ValueError, match="idempotency_key"):
        client.submit("mirror", 1, idempotency_key=key)
    with pytest.raises(ValueError, match="idempotency_key"):
        mirror.options(idempotency_key=key)


@pytest.mark.parametrize("payload", [1, TESTS / "gate.py"])
def test_submission_whose_answer_is_lost_stays_one_job(client: Client, payload: Any) -> None:
    lost: list[Any] = []

    def lose_first(response: httpx.Response) -> None:
        if not lost:
            response.read()
            lost.extend(response.json().get("items", [response.json()]))
            raise httpx.ReadError("lost")

    connections_of(client).event_hooks["response"].append(lose_first)
    assert client.submit("reverse", payload).id == lost.pop()["id"]
    assert client.submit_many("reverse", [payload])[0].id == lost.pop()["id"]


def test_task_submits_with_its_options_and_the_default_client(client: Client, page: Path) -> None:
    job = read_page.options(priority="HIGH", max_attempts=2).submit(page, lang="deu")
    assert job.result(PATIENCE) == "text .webp deu"
    assert [job.state()[it] for it in ("attemptTimeout", "maxAttempts", "priority")] == ["PT30M", 2, "HIGH"]
    assert read_page.submit(page).state()["maxAttempts"] == 5
    with Client(key="wrong") as other, pytest.raises(GrapevineError, match="GRAPEVINE_KEY"):
        read_page.options(client=other).submit(page)


def test_idempotency_key_works_with_a_form(client: Client, page: Path) -> None:
    once = read_page.options(idempotency_key="page-1")
    assert once.submit(page, "deu").id == once.submit(lang="deu", page=page).id
    with pytest.raises(GrapevineError):
        once.submit(page, "fra")


def test_form_from_curl_runs_with_the_defaults_of_its_task_and_then_its_queue(
    client: Client, page: Path
) -> None:
    defaults = b'{"defaults": {"maxAttempts": 7, "backoff": {"initial": "3s"}}}'
    api(client, "PUT", "queues/read-page", body=Body(JSON, [defaults]))
    curl = ["curl", "-sf", "--noproxy", "*", "--oauth2-bearer", os.environ["GRAPEVINE_KEY"].strip()]
    form = [f"{client.url}/api/v1/queues/read-page/jobs", "-F", f"page=@{page}", "-F", "lang=deu"]
    job = client.job(json.loads(subprocess.check_output(curl + form))["id"])
    assert (job.result(PATIENCE), job.state()["maxAttempts"]) == ("text .webp deu", 5)
    assert job.state()["backoff"]["initial"] == "PT3S"
    assert read_page.submit(page).state()["maxAttempts"] == 5


def test_pipe_passes_forms_and_suffixes_on(client: Client, page: Path) -> None:
    assert mirror.submit([page]).pipe("scan").result(PATIENCE) == "text .webp deu"
    assert client.submit("mirror", {"value": page}).pipe("read-page").result(PATIENCE) == "text .webp eng"


@pytest.mark.parametrize("suffix", [".json", ".tar.gz", ".JPG"])
def test_lone_file_keeps_its_name_and_its_bytes(client: Client, tmp_path: Path, suffix: str) -> None:
    (file := tmp_path / f"a{suffix}").write_text(" [1.0, 2]")
    job = client.submit("reverse", file)
    assert (job.result(PATIENCE), job.log()) == (b"]2 ,0.1[ ", f"a{suffix}\n")


def test_both_clients_work_in_one_event_loop_after_another(client: Client, page: Path) -> None:
    large = {"parts": [bytes(range(256)) * 5000, b""]}

    async def main() -> None:
        assert await (await read_page.submit_async(page)).result(PATIENCE) == "text .webp eng"
        async with AsyncClient() as other:
            jobs = await asyncio.gather(other.submit("mirror", large), other.submit("reverse", b"ab"))
            assert [await job.result(PATIENCE) for job in jobs] == [large, b"ba"]
            assert "".join([it async for it in jobs[1].follow_log()]) == "input.bin\n"
        assert list(client.map("mirror", [1, [b"a"]])) == [1, [b"a"]]
        assert "".join(client.job(jobs[1].id).follow_log()) == "input.bin\n"

    asyncio.run(main())
    asyncio.run(main())


def test_many_waits_share_few_connections_and_delay_no_submission(
    client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    counts = [0]
    send = httpx.AsyncClient.send

    async def counted(pool: httpx.AsyncClient, request: httpx.Request, **options: Any) -> httpx.Response:
        counts.append(counts[-1] + ("Prefer" in request.headers))
        try:
            return await send(pool, request, **options)
        finally:
            counts.append(counts[-1] - ("Prefer" in request.headers))

    async def main() -> None:
        async with AsyncClient() as other:
            job = await other.submit("unserved")
            waits = [asyncio.create_task(job.result(PATIENCE, print)) for _ in range(100)]
            assert await (await other.submit("mirror", 1)).result(PATIENCE) == 1
            assert max(counts) == 64
            with pytest.raises(TimeoutError, match="is still"):
                await job.result(0.1)
            await job.cancel()
            ends = await asyncio.gather(*waits, return_exceptions=True)
            assert {type(end) for end in ends} == {JobFailed}

    monkeypatch.setattr(httpx.AsyncClient, "send", counted)
    asyncio.run(main())


def test_forked_client_has_its_own_connection(client: Client) -> None:
    def local_address() -> Any:
        return api(client, "GET", "queues").extensions["network_stream"].get_extra_info("client_addr")

    def ask(number: int) -> None:
        assert local_address() != of_parent
        assert client.submit("mirror", number).result(PATIENCE) == number

    of_parent = local_address()
    children = [
        multiprocessing.get_context("fork").Process(target=ask, args=[it], daemon=True) for it in range(4)
    ]
    for child in children:
        child.start()
    for child in children:
        child.join(PATIENCE)
    assert [child.exitcode for child in children] == [0] * 4
    assert client.submit("mirror", "parent").result(PATIENCE) == "parent"


@pytest.mark.parametrize(("variable", "scheme"), [("http_proxy", "http"), ("all_proxy", "socks5")])
@pytest.mark.parametrize("host", ["localhost", "127.0.0.1"])
def test_proxy_gets_no_call_to_loopback(
    client: Client, monkeypatch: pytest.MonkeyPatch, closed_port: int, variable: str, scheme: str, host: str
) -> None:
    monkeypatch.setenv("no_proxy", "")
    monkeypatch.setenv(variable, f"{scheme}://127.0.0.1:{closed_port}")
    with Client(f"http://{host}:{httpx.URL(client.url).port}") as direct:
        assert direct.submit("mirror", 1).result(PATIENCE) == 1


def test_timeout_bounds_the_retries(monkeypatch: pytest.MonkeyPatch, closed_port: int) -> None:
    pauses: list[float] = []
    clock = SimpleNamespace(monotonic=lambda: sum(pauses), sleep=pauses.append)
    monkeypatch.setattr("grapevine._async_client.time", clock)
    monkeypatch.setattr("grapevine._transport.time", clock)
    with pytest.raises(TimeoutError, match="cannot be reached"):
        Client(f"http://127.0.0.1:{closed_port}").job("a").result(timeout=2)
    assert sum(pauses) == pytest.approx(2)
    pauses.clear()
    with pytest.raises(GrapevineError, match="cannot be reached"):
        Client(f"http://127.0.0.1:{closed_port}", timeout=2).submit("mirror")
    assert 0 < sum(pauses) <= 2


def test_wrong_key_is_explained(client: Client) -> None:
    with Client(key="wrong") as stranger, pytest.raises(GrapevineError, match="GRAPEVINE_KEY"):
        stranger.submit("mirror")


def test_typescript_client_passes_its_tests(client: Client) -> None:
    subprocess.run(["npm", "test"], cwd=TESTS.parents[1] / "typescript", check=True, timeout=PATIENCE)


def test_old_id_leads_to_the_retry_of_a_job_and_of_its_successor(client: Client) -> None:
    first = client.submit("invert", 4, delay="1h")
    second = first.pipe("mirror")
    first.cancel()
    with pytest.raises(JobFailed):
        second.result(PATIENCE)
    retry = api(client, "POST", f"jobs/{first.id}/retry").json()["id"]
    api(client, "POST", f"jobs/{second.id}/retry")
    api(client, "POST", f"jobs/{retry}/run")
    assert second.result(PATIENCE) == 0.25
    assert retry in client.job(first.id).log()
    assert client.job(first.id).state()["id"] == retry
    assert client.job(first.id).pipe("mirror").result(PATIENCE) == 0.25


def test_release_needs_a_finished_job_and_reaches_the_retry(client: Client) -> None:
    job = client.submit("unserved")
    job.cancel()
    with pytest.raises(JobFailed):
        job.result(PATIENCE)
    job.release()
    api(client, "POST", f"jobs/{job.id}/retry")
    with pytest.raises(GrapevineError, match="Only a finished job"):
        job.release()
    job.cancel()


def test_cancel_reaches_the_retry(client: Client) -> None:
    job = client.submit("unserved")
    job.cancel()
    with pytest.raises(JobFailed):
        job.result(PATIENCE)
    retry = api(client, "POST", f"jobs/{job.id}/retry").json()["id"]
    assert job.cancel()
    with pytest.raises(JobFailed, match=retry):
        job.result(PATIENCE)


def test_timeout_of_a_wait_extends_the_retries(client: Client, monkeypatch: pytest.MonkeyPatch) -> None:
    job = client.submit("mirror", 1)
    monkeypatch.setattr(_async_client, "RETRY_SECONDS", 0)
    outages = [httpx.ConnectError("away")] * 2

    def interrupt(_: httpx.Request) -> None:
        if outages:
            raise outages.pop()

    connections_of(client).event_hooks["request"].append(interrupt)
    with pytest.raises(GrapevineError, match="cannot be reached"):
        job.result()
    assert job.result(PATIENCE) == 1


@pytest.mark.parametrize("value", [None, {}, {"data": 1, "table": "users"}, {"data": b"file"}], ids=repr)
def test_piped_result_and_mapped_item_are_the_first_argument(either: Client, value: Any) -> None:
    assert mirror.submit(value).pipe(store).result(PATIENCE) == store(value)
    assert list(either.map(store, [value])) == [store(value)]


def test_piped_file_is_the_first_argument_even_without_an_annotation(either: Client, tmp_path: Path) -> None:
    (file := tmp_path / "a.txt").write_text('{"data": 1}')
    job = mirror.submit(file).pipe(store)
    assert job.result(PATIENCE)["data"].read_text() == file.read_text()


def test_piped_result_of_a_tree_is_the_first_argument(either: Client) -> None:
    assert store_all.submit([1]).pipe(store).result(PATIENCE) == store(store_all([1]))


def test_piped_result_stays_the_first_argument_in_a_retry(client: Client) -> None:
    job = mirror.submit({"texts": ["a"]}).pipe("bind", max_attempts=1)
    with pytest.raises(JobFailed, match="texts: .* valid"):
        job.result(PATIENCE)
    retry = api(client, "POST", f"jobs/{job.id}/retry").json()["id"]
    with pytest.raises(JobFailed, match="texts: .* valid"):
        client.job(retry).result(PATIENCE)


def test_labels_add_up_and_the_key_of_a_task_is_kept(client: Client) -> None:
    task = mirror.options(labels={"a": "1"}).options(labels={"b": "2"}, idempotency_key="of-task")
    first, second = (client.submit(task, 1, labels={"c": "3"}) for _ in range(2))
    assert (first.id, first.state()["labels"]) == (second.id, {"a": "1", "b": "2", "c": "3"})


@pytest.mark.parametrize("depth", [0, 1])
def test_task_and_its_child_get_the_trace_of_their_submitter(client: Client, depth: int) -> None:
    trace = f"00-{'ab' * 16}-{'cd' * 8}-01"
    body = Body(JSON, [b'{"type": "trace", "payload": %d}' % depth])
    id = api(client, "POST", "jobs", body=body, headers={"traceparent": trace}).json()["id"]
    assert client.job(id).result(PATIENCE) == trace
    assert client.submit("trace", depth).result(PATIENCE) == ""


def test_job_can_require_the_code_version_that_an_owner_has_set(client: Client) -> None:
    hard = [{"attribute": "code-version", "is": "EQUALS", "value": "1.4.2"}]
    job = client.submit("mirror", 2, requirements={"hard": hard})
    assert job.result(PATIENCE) == 2
    assert job.state()["attempts"][-1]["codeVersion"] == "1.4.2"
