"""Tests of both clients against a real peer."""

import pickle
import subprocess
from datetime import timedelta
from pathlib import Path
from typing import Any

import httpx
import pytest

from grapevine import Client, GrapevineError, JobFailed, _client
from support import PATIENCE, TESTS, Gate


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
    assert job.log() == "input.pdf\n"


@pytest.mark.parametrize("payload", ["json", b"raw"])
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


def test_pipe_passes_json_and_raw_results_on(client: Client) -> None:
    assert client.submit("mirror", 4).pipe("invert").result(PATIENCE) == 0.25
    assert client.submit("reverse", b"\xff\0").pipe("reverse").result(PATIENCE) == b"\xff\0"


def test_pipe_raises_the_error_of_the_job_that_broke_the_chain(client: Client) -> None:
    broken = client.submit("mirror", 0).pipe("invert", max_attempts=1)
    with pytest.raises(JobFailed, match="(?s)^ZeroDivisionError.*return 1 / number") as raised:
        broken.pipe("mirror").pipe("mirror").result(PATIENCE)
    assert raised.value.job["id"] == broken.id


def test_pipe_raises_its_own_error_if_its_source_has_none(client: Client) -> None:
    source = client.submit("mirror", delay="1h")
    piped = source.pipe("mirror")
    piped.cancel()
    with pytest.raises(JobFailed, match=piped.id):
        piped.result(PATIENCE)
    source.cancel()
    client._send("DELETE", f"jobs/{source.id}")
    with pytest.raises(JobFailed, match=piped.id):
        piped.result(PATIENCE)


def test_submit_many_keeps_the_order_of_mixed_payloads(client: Client) -> None:
    jobs = client.submit_many("reverse", [12, b"ab", b"", 34])
    assert [job.result(PATIENCE) for job in jobs] == [b"21", b"ba", b"", b"43"]


def test_map_yields_in_order_with_a_progress_bar(
    client: Client, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(_client, "BULK_JOBS", 4)
    monkeypatch.setattr("sys.stderr.isatty", lambda: True)
    assert list(client.map("mirror", range(15))) == list(range(15))
    assert "15/15" in capsys.readouterr().err


def test_map_cancels_the_other_jobs_when_one_fails(client: Client, gate: Gate) -> None:
    with pytest.raises(JobFailed):
        list(client.map("wait", ["no port", gate.port], labels={"test": "map"}, concurrency_key="in-order"))
    jobs = client._send("GET", "jobs?label=test=map").json()["items"]
    ended = [client._send("GET", f"jobs/{job['id']}", headers={"Prefer": "wait=20"}).json() for job in jobs]
    assert sorted(job["status"] for job in ended) == ["CANCELLED", "FAILED"]


def test_exception_is_retried_and_raised_with_the_remote_trace(client: Client) -> None:
    job = client.submit("invert", 0, max_attempts=2, backoff={"initial": "1s"})
    with pytest.raises(JobFailed, match="(?s)^ZeroDivisionError.*return 1 / number") as raised:
        job.result(PATIENCE)
    assert "peer_tasks.py" in pickle.loads(pickle.dumps(raised.value)).trace
    assert job.log() == f"attempt 1 of {job.id}\n--- attempt 2 ---\nattempt 2 of {job.id}\n"


@pytest.mark.parametrize("payload", [-1, "text"])
def test_bad_input_is_not_retried(client: Client, payload: Any) -> None:
    with pytest.raises(JobFailed, match="^BadInput") as raised:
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


def test_attempt_timeout_interrupts_the_function(client: Client, gate: Gate) -> None:
    job = client.submit("wait", gate.port, attempt_timeout="2s", max_attempts=25)
    gate.accept().await_end()
    job.cancel()


def test_schedule_is_created_and_deleted(client: Client) -> None:
    client.schedule("yearly", "0 3 1 1 *", "mirror", 1, zone="Europe/Paris", max_attempts=2)
    assert client._send("GET", "schedules/yearly").json()["zone"] == "Europe/Paris"
    client.unschedule("yearly")
    with pytest.raises(GrapevineError) as raised:
        client._send("GET", "schedules/yearly")
    assert raised.value.status == 404


@pytest.mark.parametrize("payload", [1, TESTS / "gate.py"])
def test_submission_whose_answer_is_lost_stays_one_job(client: Client, payload: Any) -> None:
    lost: list[Any] = []

    def lose_first(response: httpx.Response) -> None:
        if not lost:
            response.read()
            lost.extend(response.json().get("items", [response.json()]))
            raise httpx.ReadError("lost")

    client._http.event_hooks["response"].append(lose_first)
    assert client.submit("reverse", payload).id == lost.pop()["id"]
    assert client.submit_many("reverse", [payload])[0].id == lost.pop()["id"]


def test_wrong_key_is_explained(client: Client) -> None:
    with Client(key="wrong") as stranger, pytest.raises(GrapevineError, match="GRAPEVINE_KEY"):
        stranger.submit("mirror")


def test_typescript_client_passes_its_tests(client: Client) -> None:
    subprocess.run(["npm", "test"], cwd=TESTS.parents[1] / "typescript", check=True, timeout=PATIENCE)
