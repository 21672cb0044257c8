"""Tests that a task cannot return a file that is still being written."""

import contextlib
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from grapevine import JobFailed, around_job, job, task
from slot_driver import Slot

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="Only Linux lists the open files.")

TASKS = """
import os, subprocess
from pathlib import Path
from grapevine import fan_out, job, task

kept = []

def start(out, **options):
    with out.open("w") as file:
        kept.append(subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=file, **options))

@task
def script(action: str, value: str = "out"):
    (out := job.folder / "out.csv").write_text("rows")
    (link := job.folder / "link").symlink_to(out)
    exec(action)
    return eval(value)

@task
def take(first, second=None):
    pass
"""
REFUSAL = "out.csv is still open for writing; close it, or wait for the program that writes it"


@pytest.fixture(scope="module")
def slot(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Slot]:
    with contextlib.closing(Slot(tmp_path_factory.mktemp("tasks"), TASKS)) as slot:
        yield slot


@pytest.mark.parametrize(
    "action",
    [
        "kept.append(out.open('w'))",
        "kept.append(out.open('r+'))",
        "kept.append(link.open('a'))",
        "start(out)",
        "start(out, process_group=0)",
        "start(out, start_new_session=True)",
    ],
)
def test_returned_file_that_is_open_for_writing_fails_the_attempt(slot: Slot, action: str) -> None:
    assert REFUSAL in slot.call("script", {"action": action}).error("bad-result")


@pytest.mark.parametrize(
    "value", ["{'pages': [out]}", "fan_out([take.job(out)])", "fan_out([take.job(1)], take, out)"]
)
def test_open_file_within_a_value_or_a_child_fails_the_attempt(slot: Slot, value: str) -> None:
    assert REFUSAL in slot.call("script", {"action": "start(out)", "value": value}).error("bad-result")


@pytest.mark.parametrize(
    "action",
    [
        "kept.append(out.open())",
        "kept.append((job.folder / 'other').open('w'))",
        "start(out); kept[-1].communicate(b'rows')",
    ],
)
def test_returned_file_that_nothing_writes_is_sent(slot: Slot, action: str) -> None:
    assert [it["path"].read_text() for it in slot.call("script", {"action": action}).files] == ["rows"]


def test_inline_job_fails_for_an_open_file_unless_a_hook_closes_it(inline: list[Any]) -> None:
    with contextlib.ExitStack() as files:

        @task
        def report() -> Path:
            files.enter_context((out := job.folder / "out.csv").open("w")).write("rows")
            return out

        with pytest.raises(JobFailed, match=REFUSAL):
            report.submit().result()
        around_job(lambda: files)
        assert report.submit().result().read_text() == "rows"
