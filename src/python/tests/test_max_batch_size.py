"""Jobs that share a call, on a real worker."""

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from grapevine import Job
from scripts import SCRIPT
from support import PATIENCE, Gate, until
from worker_driver import Worker, ends_of, error_of, is_waiting, working

# Each job of `evaluate` is an expression, which can see the `items` of its call.
TASKS = f"""{SCRIPT}
import threading
from grapevine import fan_out

def scratch(letter, items):
    file = Path("scratch%s" % items.index("scratch(%r, items)" % letter)).absolute()
    file.write_text(letter * 4_000_000)
    return file

def throw(error):
    raise error

@task(max_batch_size=4)
def evaluate(items: list[str]):
    values = [eval(it, globals(), dict(items=items)) for it in items]
    return [it for it in values if it is not ...]

@task(max_batch_size=4)
async def shout(files: list[Path]) -> list[Path]:
    if files[0].name == "port":
        await pause_at(int(files[0].read_text()))
    for file in files:
        (job.folder / file.name).write_text(f"{{file.read_text().upper()}} of {{len(files)}}")
    return [job.folder / it.name for it in files]
"""
SIZE = "len(items)"
HIDDEN = "A call that this job shared with others has failed"


@pytest.fixture(scope="module")
def worker(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    with working(tmp_path_factory.mktemp("batches"), TASKS) as worker:
        yield worker


def submit(worker: Worker, item: Any, **options: Any) -> Job[Any]:
    return worker.client.submit("evaluate", item, **{"max_attempts": 2, **options})


@contextlib.contextmanager
def busy(worker: Worker, gate: Gate) -> Iterator[None]:
    """Occupies the only slot, so that a backlog forms."""
    job, waiter = submit(worker, f"wait_at({gate.port})"), gate.accept()
    try:
        yield
    finally:
        waiter.release()
    job.result(PATIENCE)


def backlog(worker: Worker, gate: Gate, *items: Any) -> list[Job[Any]]:
    """Submits jobs that are all there when the slot becomes free."""
    with busy(worker, gate):
        jobs = [submit(worker, it) for it in items]
        worker.await_taken(*jobs)
    return jobs


def results(jobs: list[Job[Any]]) -> list[Any]:
    return [it.result(PATIENCE) for it in jobs]


def test_lone_job_has_a_call_of_its_own_with_its_log_and_its_error(worker: Worker) -> None:
    job = submit(worker, "print('mine') or [job.id, len(items)]")
    assert (job.result(PATIENCE), job.log()) == ([job.id, 1], "mine\n")
    assert "OSError: own" in error_of(submit(worker, "throw(OSError('own'))", max_attempts=1))


def test_each_job_of_a_call_gets_its_own_result(worker: Worker, gate: Gate) -> None:
    jobs = backlog(worker, gate, *(f"{number}, {SIZE}, job.id" for number in range(3)))
    assert results(jobs) == [[number, 3, ""] for number in range(3)]


def test_worker_takes_twice_the_batch_size_so_that_calls_are_full(worker: Worker, gate: Gate) -> None:
    with busy(worker, gate):
        worker.await_taken(*(held := [submit(worker, SIZE) for _ in range(7)]))
        late = submit(worker, SIZE)
        worker.run("pass")
        assert is_waiting(late)
    sizes = sorted(results([*held, late]))
    assert sizes in ([4] * 8, [1, 3, 3, 3, 4, 4, 4, 4])  # The last job may miss the second call.


def test_attempt_timeout_starts_with_the_call(worker: Worker, gate: Gate) -> None:
    with busy(worker, gate):
        worker.await_taken(job := submit(worker, "'in time'", attempt_timeout="2s"))
        # This job is the clock, since its longer timeout starts later.
        error_of(worker.start("threading.Event().wait()", attempt_timeout="3s"))
    assert (job.result(PATIENCE), ends_of(job)) == ("in time", ["SUCCEEDED"])


def test_job_that_has_waited_still_times_out_in_its_call(worker: Worker, gate: Gate) -> None:
    with busy(worker, gate):
        job = submit(worker, "threading.Event().wait()", attempt_timeout="1s", max_attempts=1)
        worker.await_taken(job)
    error_of(job)
    assert ends_of(job) == ["TIMED_OUT"]


@pytest.mark.parametrize(
    ("item", "error", "attempts"),
    [
        ("OSError('full')", "OSError: full", 2),
        ("BadInput('empty')", "BadInput: empty", 1),
        ("object()", "its result cannot be sent", 1),
    ],
)
def test_element_that_is_an_exception_fails_only_its_job(
    worker: Worker, gate: Gate, item: str, error: str, attempts: int
) -> None:
    bad, good = backlog(worker, gate, item, f"{SIZE}, os.getpid()")
    assert error in error_of(bad)
    assert len(ends_of(bad)) == attempts
    assert good.result(PATIENCE) == [2, submit(worker, "os.getpid()").result(PATIENCE)]
    assert ends_of(good) == ["SUCCEEDED"]


def test_payload_that_does_not_fit_is_left_out_of_the_call(worker: Worker, gate: Gate) -> None:
    first, bad, last = backlog(worker, gate, SIZE, 7, SIZE)
    assert "valid string" in error_of(bad)
    assert results([first, last]) == [2, 2]


@pytest.mark.parametrize(
    ("item", "error"),
    [
        ("throw(OSError('full'))", "OSError: full"),
        ("...", "0 results for a list of 1"),
        ("os.abort()", "SIGABRT"),
    ],
)
def test_failed_call_fails_all_its_attempts_and_each_job_then_runs_alone(
    worker: Worker, gate: Gate, item: str, error: str
) -> None:
    bad, *others = backlog(worker, gate, item, SIZE, SIZE)
    assert results(others) == [1, 1]
    assert [ends_of(it) for it in others] == [["WORK_FAILED", "SUCCEEDED"]] * 2
    assert error in error_of(bad)


def test_output_and_exception_of_a_shared_call_go_to_the_worker_and_to_no_job(
    worker: Worker, gate: Gate
) -> None:
    item = f"{SIZE} > 1 and (print('printed', 'secret') or throw(BadInput('raised ' + 'secret')))"
    jobs = backlog(worker, gate, item, "False")
    assert results(jobs) == [False, False]
    worker.program.expect("printed secret")
    worker.program.expect("BadInput: raised secret")
    for job in jobs:
        attempts = job.state()["attempts"]
        assert HIDDEN in attempts[0]["detail"]
        assert "secret" not in f"{attempts}{job.log()}"


@pytest.mark.parametrize("options", [{"max_attempts": 1}, {"delivery": "AT_MOST_ONCE"}], ids=str)
def test_job_that_may_have_no_other_attempt_shares_no_call(
    worker: Worker, gate: Gate, options: dict[str, Any]
) -> None:
    with busy(worker, gate):
        jobs = [submit(worker, SIZE, **it) for it in ({}, options, options, {})]
        worker.await_taken(*jobs)
    assert results(jobs) == [2, 1, 1, 2]


def test_result_of_a_cancelled_job_is_dropped_and_the_call_goes_on(worker: Worker, gate: Gate) -> None:
    cancelled, other = backlog(worker, gate, f"wait_at({gate.port})", SIZE)
    waiter = gate.accept()
    cancelled.cancel()
    worker.program.expect(f"{cancelled.id} attempt 1 was interrupted")
    waiter.release()
    assert (other.result(PATIENCE), ends_of(other)) == (2, ["SUCCEEDED"])
    assert (cancelled.state()["status"], cancelled.state()["result"]) == ("CANCELLED", None)


def test_call_is_interrupted_once_all_its_jobs_are_cancelled(worker: Worker, gate: Gate) -> None:
    jobs = backlog(worker, gate, f"wait_at({gate.port})", SIZE)
    waiter = gate.accept()
    for job in jobs:
        job.cancel()
    waiter.await_end()
    assert submit(worker, SIZE).result(PATIENCE) == 1


def test_job_that_is_cancelled_while_it_waits_is_in_no_call(worker: Worker, gate: Gate) -> None:
    with busy(worker, gate):
        worker.await_taken(cancelled := submit(worker, "0"), other := submit(worker, "items"))
        cancelled.cancel()
        worker.program.expect(f"{cancelled.id} attempt 1 was interrupted")
    assert other.result(PATIENCE) == ["items"]


def test_element_can_be_large_or_a_fan_out(worker: Worker, gate: Gate) -> None:
    large = f"{'x' * 200_000!r} + str({SIZE})"
    jobs = backlog(worker, gate, large, "fan_out([evaluate.job('1'), evaluate.job('2')])", large)
    assert results(jobs) == ["x" * 200_000 + "3", [1, 2], "x" * 200_000 + "3"]


def test_async_call_gets_and_returns_a_file_for_each_job(worker: Worker, gate: Gate, tmp_path: Path) -> None:
    for name in "a", "b", "c":
        (tmp_path / name).write_text(name)
    (tmp_path / "port").write_text(str(gate.port))
    worker.client.submit("shout", tmp_path / "port")
    waiter = gate.accept()
    worker.await_taken(*(jobs := [worker.client.submit("shout", tmp_path / it) for it in "abc"]))
    waiter.release()
    assert results(jobs) == [b"A of 3", b"B of 3", b"C of 3"]


def test_next_call_does_not_overwrite_the_files_of_the_last_one(worker: Worker, gate: Gate) -> None:
    with busy(worker, gate):
        jobs = {it: submit(worker, f"scratch({it!r}, items)") for it in "abcdefg"}
        worker.await_taken(*jobs.values())
    for letter, job in jobs.items():
        content = job.save(worker.folder / letter, PATIENCE).read_text()
        assert (set(content), len(content), ends_of(job)) == ({letter}, 4_000_000, ["SUCCEEDED"])


def test_slot_exits_only_after_the_files_of_its_last_call_are_stored(tmp_path: Path, gate: Gate) -> None:
    source = f"""{TASKS}
import tempfile
temporary = tempfile.TemporaryDirectory()

def doomed(size):
    (file := Path(temporary.name, str(size))).write_bytes(bytes(size))
    return file
"""
    with working(tmp_path, source, "--max-jobs=2") as worker:
        with busy(worker, gate):
            jobs = [submit(worker, f"doomed({size})") for size in (1, 90_000_000, 90_000_001)]
            worker.await_taken(*jobs)
        for job in jobs:
            until(lambda: job.state()["finishedAt"])  # noqa: B023
        assert [ends_of(job) for job in jobs] == [["SUCCEEDED"]] * 3
