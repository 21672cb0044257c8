"""Tests of the command `grapevine work`. A peer is slow to start, so one worker goes through all signals."""

import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import httpx
import pytest

from grapevine import Client, JobFailed
from peer_tasks import locate
from support import ON_LOOPBACK, PATIENCE, Gate, Program, api, grapevine

TASKS = """
import os, subprocess
from gate import connect
from grapevine import task

@task(concurrency=3)
def remote(port: int | None):
    assert [name for name in os.environ if name.startswith("GRAPEVINE_")] == ["GRAPEVINE_SLOT"]
    if port:
        with connect(port) as connection:
            subprocess.run(["head", "-c1"], stdin=connection)
    return "old"

@task
def invert(number: float | list[float]):
    return "newer schema"

@task
def left_out(): ...
"""


def test_peer_offers_only_the_types_of_its_file(client: Client) -> None:
    types = {each["name"]: each for each in api(client, "GET", "work-types").json()["items"]}
    assert types["mirror"]["description"] == "Returns its ${payload}."
    assert set(types) - {"remote"} == {
        "mirror",
        "reverse",
        "invert",
        "wait",
        "read-page",
        "log-to-all",
        "spread",
        "bind",
        "scan",
        "invert-all",
        "tune",
        "store",
        "store-all",
        "trace",
        "locate",
    }


def test_job_by_name_gets_the_defaults_of_the_task_unless_it_has_its_own(client: Client) -> None:
    state = httpx.post(
        f"{os.environ['GRAPEVINE_URL'].strip().rstrip('/')}/api/v1/queues/read-page/jobs?maxAttempts=2",
        headers={"Authorization": f"Bearer {os.environ['GRAPEVINE_KEY'].strip()}"},
        files={"any": ("a.txt", b"a")},
        timeout=PATIENCE,
    ).json()
    assert (state["attemptTimeout"], state["maxAttempts"]) == ("PT30M", 2)
    assert client.job(state["id"]).result(PATIENCE) == "a .txt eng"


def test_job_by_name_gets_the_backoff_of_the_task(client: Client) -> None:
    assert client.submit("tune", {}).state()["backoff"]["initial"] == "PT7S"


def test_peer_keeps_its_data_from_git_and_ignores_debug(peer: Program, client: Client) -> None:
    client.submit("mirror").result(PATIENCE)
    subprocess.run(["git", "init", "-q"], cwd=peer.folder, check=True)
    assert (peer.folder / "data/access.key").exists()
    assert subprocess.check_output(["git", "add", "-An", "data"], cwd=peer.folder, text=True) == ""
    assert not [line for line in peer.lines if " DEBUG " in line or " TRACE " in line]


def test_workspace_is_in_the_data_folder_and_is_deleted(peer: Program, client: Client) -> None:
    folder = Path(locate.submit([Path(__file__)]).result(PATIENCE)[0])
    assert folder.is_relative_to(peer.folder / "data")
    deadline = time.monotonic() + PATIENCE
    while folder.exists():
        assert time.monotonic() < deadline


def test_error_of_a_node_script_is_its_message(tmp_path: Path) -> None:
    script = "throw new Error('no template in slot ' + process.env.GRAPEVINE_SLOT)"
    work = "work", "--type=render", "--server.port=0", *ON_LOOPBACK, "--", "node", "-e", script
    with grapevine(tmp_path, *work) as worker:
        worker.expect("The web UI is at")
        with Client(*((tmp_path / "data" / it).read_text() for it in ("address", "access.key"))) as client:
            job = client.submit("render", max_attempts=1)
            with pytest.raises(JobFailed, match="^Error: no template in slot 0"):
                job.result(PATIENCE)
        worker.expect(f"render {job.id} attempt 1 failed")


def test_fault_in_a_module_is_not_blamed_on_the_interpreter(tmp_path: Path) -> None:
    (tmp_path / "tasks.py").write_text("raise ValueError")
    with grapevine(tmp_path, "work", "tasks.py") as command:
        assert command.await_end() == 1
        assert "interpreter" not in command.expect("The tasks did not start")


def test_failed_import_ends_the_command_with_its_traceback(tmp_path: Path) -> None:
    (tmp_path / "tasks.py").write_text("import missing_library")
    with grapevine(tmp_path, "work", "tasks.py") as command:
        assert command.await_end() == 1
        command.expect('tasks.py", line 1')
        command.expect("Set GRAPEVINE_PYTHON")


def test_crash_during_the_import_ends_the_command_and_is_named(tmp_path: Path) -> None:
    (tmp_path / "tasks.py").write_text("import os; os.abort()")
    with grapevine(tmp_path, "work", "tasks.py") as command:
        assert command.await_end() == 1
        command.expect("killed by SIGABRT")


def test_worker_offers_nothing_during_the_import_and_can_end_then(tmp_path: Path, gate: Gate) -> None:
    (tmp_path / "tasks.py").write_text(f"{TASKS}\nconnect({gate.port}).recv(1)")
    with grapevine(tmp_path, "work", "tasks.py") as command:
        waiter = gate.accept()
        command.process.terminate()
        command.await_end()
        waiter.await_end()
    assert "".join(command.lines) == ""


@pytest.fixture
def nohup() -> Iterator[None]:
    """Makes new processes ignore SIGHUP, as the command nohup does."""
    usual = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    yield
    signal.signal(signal.SIGHUP, usual)


@pytest.mark.usefixtures("nohup")
def test_worker_under_nohup_joins_reloads_drains_hands_back_and_leaves_no_process(
    peer: Program, client: Client, gate: Gate, tmp_path: Path
) -> None:
    with grapevine(peer.folder, "invite", "--member") as invite:
        invitation = invite.expect("grapevine-").strip()
    (tmp_path / "tasks.py").write_text(TASKS)
    work = ("work", "tasks", "--only=remote,invert", "--max-jobs=100", *ON_LOOPBACK)

    with grapevine(tmp_path, *work, "--join", GRAPEVINE_INVITATION=invitation) as worker:
        worker.expect("is ready as peer")
        short, short_waiter = client.submit("remote", gate.port), gate.accept()
        long, long_waiter = client.submit("remote", gate.port, max_attempts=2), gate.accept()

        assert "left-out" not in api(client, "GET", "work-types").text
        # The first peer has an older version of this task, which takes no list.
        jobs = client.submit_many("invert", [[1]] * 20, max_attempts=1)
        assert {job.result(PATIENCE) for job in jobs} == {"newer schema"}

        (tmp_path / "tasks.py").write_text(TASKS.replace("old", "new"))
        worker.process.send_signal(signal.SIGHUP)
        worker.expect("Reloaded")
        assert client.submit("remote").result(PATIENCE) == "new"

        worker.process.terminate()
        worker.expect("waiting for running jobs to finish")
        short_waiter.release()
        assert short.result(PATIENCE) == "old"
        assert long.state()["status"] == "RUNNING"

        worker.process.terminate()
        worker.await_end()
        long_waiter.await_end()

    with grapevine(tmp_path, *work) as worker:
        long_waiter = gate.accept()
        assert long.state()["attempts"][0]["end"] == "HANDED_BACK"
        worker.process.kill()
        worker.await_end()
        long_waiter.await_end()


def test_reload_option_ignores_an_upload_follows_a_helper_shows_a_failure_and_adds_a_task(
    tmp_path: Path, gate: Gate
) -> None:
    source = "import helper\nfrom grapevine import task\n@task\ndef side(): return helper.SIDE\n"
    source += f"import gate, pathlib\n@task\ndef hold(file: pathlib.Path): gate.wait_at({gate.port})\n"
    (tmp_path / "tasks.py").write_text(source)
    (helper := tmp_path / "helper.py").write_text("SIDE = 'left'")

    def connect() -> Client:
        return Client(*((tmp_path / "data" / it).read_text() for it in ("address", "access.key")))

    def await_worker(condition: Callable[[Any], object]) -> Any:
        deadline = time.monotonic() + PATIENCE
        while not (found := list(filter(condition, api(client, "GET", "workers").json()["items"]))):
            assert time.monotonic() < deadline
        return found[0]

    def version_of_job(type: str, result: str) -> Any:
        job = client.submit(type)
        assert job.result(PATIENCE) == result
        return job.state()["attempts"][-1]["codeVersion"]

    work = "work", "tasks.py", "--reload", "--concurrency=3", "--server.port=0", *ON_LOOPBACK
    with grapevine(tmp_path, *work) as worker:
        worker.expect("The web UI is at")
        with connect() as client:
            upload, waiter = client.submit("hold", Path(__file__)), gate.accept()
            old = version_of_job("side", "left")
            await_worker(lambda it: it["load"]["slots"] == 3)
            # A detected version is no attribute, so the jobs below overtake one that requires it.
            assert "code-version" not in await_worker(lambda it: it["codeVersion"] == old)["attributes"]
            hard = [{"attribute": "code-version", "is": "EQUALS", "value": old}]
            pinned = client.submit("side", requirements={"hard": hard})

            helper.write_text("SIDE = (")
            worker.expect("The old code keeps running")
            assert "Reloaded" not in "".join(worker.lines)
            waiter.release()
            upload.result(PATIENCE)
            failed = await_worker(lambda it: it.get("reloadFailure"))
            assert "SyntaxError in " in failed["reloadFailure"]
            assert failed["codeVersion"] == version_of_job("side", "left") == old

            helper.write_text("SIDE = 'right'")
            worker.expect("Reloaded")
            mended = await_worker(lambda it: not it.get("reloadFailure"))
            assert mended["codeVersion"] == version_of_job("side", "right") != old
            assert (pinned.state()["status"], pinned.state()["attempts"]) == ("QUEUED", [])

        worker.lines.clear()
        (tmp_path / "tasks.py").write_text(f"{source}@task\ndef added(): return 'new'")
        worker.expect("The web UI is at")
        with connect() as client:
            assert version_of_job("added", "new") not in (old, mended["codeVersion"])
        worker.process.terminate()
        worker.await_end()


def test_log_names_the_configured_command_that_is_left_out(peer: Program) -> None:
    assert "--grapevine.worker.work-types=" in peer.expect("The work type thumb is configured")
    assert sum("is configured, but" in line for line in peer.lines) == 1


LOUD = """
from grapevine import task

@task(max_attempts=1)
def loud(fails: bool):
    for _ in range(600):
        print("x" * 10_000)
    assert not fails
    return "done"
"""


def test_stalled_reader_of_the_output_stops_no_job(tmp_path: Path) -> None:
    (tmp_path / "tasks.py").write_text(LOUD)
    settings = "--server.port=0", "--grapevine.access.open=true", *ON_LOOPBACK
    with grapevine(tmp_path, "work", "tasks.py", *settings) as worker:
        address = re.search(r"http://[^/ ]+", worker.expect("without a key"))
        assert address
        worker.reading.clear()
        try:
            with Client(address[0]) as client:
                for _ in range(3):  # The peer logs each failure.
                    with pytest.raises(JobFailed):
                        client.submit("loud", True).result(PATIENCE / 4)
                assert client.submit("loud", False).result(PATIENCE / 4) == "done"
        finally:
            worker.reading.set()
        worker.expect("lines were dropped")


def test_worker_stops_although_the_reader_of_its_output_stalls(tmp_path: Path) -> None:
    (tmp_path / "tasks.py").write_text(LOUD)
    settings = "--server.port=0", "--grapevine.access.open=true", *ON_LOOPBACK
    with grapevine(tmp_path, "work", "tasks.py", *settings) as worker:
        address = re.search(r"http://[^/ ]+", worker.expect("without a key"))
        assert address
        worker.reading.clear()
        try:
            with Client(address[0]) as client:
                client.submit("loud", False).result(PATIENCE / 4)
            worker.process.terminate()
            worker.process.wait(PATIENCE / 2)
        finally:
            worker.reading.set()
