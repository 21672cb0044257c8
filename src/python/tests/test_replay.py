"""Tests of `Task.replay` against a real peer."""

from pathlib import Path
from typing import Any

import pytest

from grapevine import BadInput, Client, GrapevineError, JobFailed
from peer_tasks import bind, invert, mirror, read_page, reverse, scan, store
from support import PATIENCE

pytestmark = pytest.mark.usefixtures("client")


@pytest.mark.parametrize("value", [None, [1], {"value": 1}, {"data": 1}, {"data": b"file"}], ids=repr)
def test_replay_gets_a_submitted_or_piped_value(value: Any) -> None:
    first = mirror.submit(value)
    piped = first.pipe(store)
    assert piped.result(PATIENCE) == store.replay(piped.id) == store(value)
    assert mirror.replay(first.id) == value


@pytest.mark.parametrize("name", ["ä.png", "a.json", "payload"])
def test_replay_gets_a_lone_file_with_its_name(
    name: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / name).write_text("abc")
    assert reverse.replay(reverse.submit(tmp_path / name).id) == b"cba"
    assert name in capsys.readouterr().out.splitlines()


def test_replay_gets_lone_bytes_as_the_worker_did(client: Client) -> None:
    job = client.submit(read_page, b"text")
    assert read_page.replay(job.id) == job.result(PATIENCE)


def test_replay_runs_a_parent_and_a_last_step(tmp_path: Path) -> None:
    (page := tmp_path / "a.png").write_text("a")
    job = scan.submit([page])
    result, (last, _) = job.result(PATIENCE), job.children()
    assert scan.replay(job.id) == bind.replay(last["id"]) == result


def test_replay_gets_the_files_of_a_failed_last_step(tmp_path: Path) -> None:
    (page := tmp_path / "a.png").write_text("a")
    (cover := tmp_path / "cover.png").touch()
    job = scan.submit([page], cover)
    with pytest.raises(JobFailed, match="the last step"):
        job.result(PATIENCE)
    last, _ = job.children()
    with pytest.raises(BadInput, match="cover.png is empty"):
        bind.replay(last["id"])


def test_error_of_a_tree_names_the_part_whose_replay_raises_here(client: Client, tmp_path: Path) -> None:
    (good := tmp_path / "good.png").write_text("a")
    (bad := tmp_path / "bad.png").touch()
    with pytest.raises(JobFailed, match=r"(?s)child 2 \(bad.png\).*in read_page") as failed:
        scan.submit([good, bad]).result(PATIENCE)
    part = failed.value.failed_job
    assert client.job(part).state()["workerName"] in str(failed.value)
    with pytest.raises(BadInput, match="empty"):
        read_page.replay(part)
    with pytest.raises(GrapevineError, match="belongs to the task read-page"):
        invert.replay(part)
