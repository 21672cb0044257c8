"""When a job on a real worker has a folder, and how values travel that are too large for a message."""

from pathlib import Path

import pytest

from scripts import function
from support import PATIENCE, Gate, until
from worker_driver import Worker

MAX_BODY = 128 << 10


def folders(worker: Worker) -> list[Path]:
    # Unlike rglob, a walk tolerates folders that are being deleted.
    found = (at / it for at, names, _ in (worker.folder / "data").walk() for it in names)
    return [it for it in found if it.name.startswith("grapevine-job-")]


@pytest.mark.parametrize(("first", "count"), [("pass", 0), ("job.folder", 1)])
def test_job_without_files_has_a_folder_only_if_it_asks_for_one(
    worker: Worker, gate: Gate, first: str, count: int
) -> None:
    until(lambda: not folders(worker))
    job, waiter = worker.start(f"{first}; wait_at({gate.port})"), gate.accept()
    modes = [it.stat().st_mode & 0o777 for it in folders(worker)]
    waiter.release()
    job.result(PATIENCE)
    assert modes == [0o700] * count
    until(lambda: not folders(worker))


def test_job_with_a_file_has_it_in_a_folder_that_is_deleted(worker: Worker) -> None:
    path = Path(worker.client.submit("locate", Path(__file__)).result(PATIENCE))
    assert path.is_relative_to(worker.folder / "data") and "/grapevine-job-" in str(path)
    until(lambda: not folders(worker))


def test_folder_that_a_cancelled_task_writes_again_is_deleted(worker: Worker, gate: Gate) -> None:
    body = f"""
        with connect({gate.port}) as held:
            try:
                held.send(b".")
                held.recv(1)
            finally:
                (job.folder / "late").mkdir()
                held.send(b"written")
    """
    job, waiter = worker.start(body), gate.accept()
    waiter.connection.recv(1)
    job.cancel()
    assert waiter.await_end() == b"written"
    until(lambda: not folders(worker))


@pytest.mark.parametrize("size", [MAX_BODY, MAX_BODY + 1, 3_000_000])
def test_large_bytes_travel_in_both_directions(worker: Worker, size: int) -> None:
    data = (bytes(range(251)) * (size // 250))[:size]
    assert worker.client.submit("reverse", data).result(PATIENCE) == data[::-1]
    until(lambda: not folders(worker))


@pytest.mark.parametrize("size", [MAX_BODY - 2, MAX_BODY - 1, 3_000_000])  # JSON adds two quotes.
def test_large_json_result_comes_from_a_job_without_a_folder(worker: Worker, size: int) -> None:
    assert worker.run(f"return 'x' * {size}") == "x" * size
    until(lambda: not folders(worker))


def test_large_json_payload_arrives_whole(worker: Worker) -> None:
    source = function(f"return len({'ä' * MAX_BODY!r})")
    assert worker.client.submit("script", source).result(PATIENCE) == MAX_BODY
