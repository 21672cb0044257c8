"""What the slots of a real worker leave behind at each kind of end."""

import gzip
from collections.abc import Iterator
from pathlib import Path

import pytest

from scripts import BUFFERING, ONE_SLOT, SCRIPT
from support import PATIENCE, Gate, Waiter
from worker_driver import Worker, error_of, is_waiting, working

POOLS = f"""{SCRIPT}{BUFFERING}
SLOT = os.environ["GRAPEVINE_SLOT"]

@task(concurrency=1)
def own(source: str):
    return script(source)

@task(jobs_per_slot=5, concurrency=1)
async def together(source: str):
    return await script(source)

@task(max_batch_size=2, concurrency=1)
def batch(sources: list[str]):
    return [script(it) for it in sources]
"""


def buffer(worker: Worker, folder: Path, gate: Gate, task: str = "script") -> Waiter:
    """Leaves three writes in a slot's buffers, and returns what ends with its process."""
    worker.run(f"buffer({str(folder)!r}, {gate.port})", task)
    return gate.accept()


def written(folder: Path) -> list[str]:
    packed = gzip.decompress((folder / "packed").read_bytes()).decode()
    return [(folder / "text").read_text(), packed, (folder / "batch").read_text()]


@pytest.mark.parametrize("end", ["reload", "exception", "cancellation"])
def test_replaced_slot_closes_its_files_and_runs_atexit_handlers(
    worker: Worker, tmp_path: Path, gate: Gate, end: str
) -> None:
    process = buffer(worker, tmp_path, gate)
    match end:
        case "reload":
            worker.reload(ONE_SLOT)
        case "exception":
            error_of(worker.start("raise OSError"))
        case "cancellation":
            job, waiter = worker.start(f"wait_at({gate.port})"), gate.accept()
            job.cancel()
            waiter.await_end()
    process.await_end()
    assert written(tmp_path) == ["paid"] * 3


@pytest.mark.parametrize("daemon", [False, True])
def test_thread_that_never_ends_costs_no_buffered_write(
    worker: Worker, tmp_path: Path, gate: Gate, daemon: bool
) -> None:
    process = buffer(worker, tmp_path, gate)
    thread = f"threading.Thread(target=lambda: threading.Event().wait(), daemon={daemon})"
    error_of(worker.start(f"{thread}.start(); raise OSError"))
    process.await_end()
    assert written(tmp_path) == ["paid"] * 3


def test_slot_whose_atexit_handler_hangs_is_replaced(worker: Worker, tmp_path: Path, gate: Gate) -> None:
    process = buffer(worker, tmp_path, gate)
    error_of(worker.start("atexit.register(threading.Event().wait); raise OSError"))
    process.await_end()
    assert (worker.run("return 1"), (tmp_path / "text").read_text()) == (1, "paid")


@pytest.fixture(scope="module")
def wearing(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    with working(tmp_path_factory.mktemp("wearing"), POOLS, "--concurrency=2", "--max-jobs=2") as worker:
        yield worker


def test_slots_have_numbers_in_each_pool_which_outlast_max_jobs(wearing: Worker, gate: Gate) -> None:
    running = [wearing.start(f"wait_at({gate.port}); return SLOT", it) for it in ("script", "own")]
    waiters = [gate.accept() for _ in running]
    late = wearing.start("return SLOT", "own")

    first, second, third = (wearing.run("return SLOT, os.getpid()") for _ in range(3))
    assert first == second != third
    assert first[0] == third[0] == "1"
    assert is_waiting(late)
    for waiter in waiters:
        waiter.release()
    assert [it.result(PATIENCE) for it in (*running, late)] == ["0", "0", "0"]


def test_slot_that_has_reached_max_jobs_closes_its_files(wearing: Worker, tmp_path: Path, gate: Gate) -> None:
    process = buffer(wearing, tmp_path, gate, "own")
    wearing.run("pass", "own")
    process.await_end()
    assert written(tmp_path) == ["paid"] * 3


def test_shared_slot_that_has_reached_max_jobs_is_replaced_while_its_last_job_finishes(
    wearing: Worker, gate: Gate
) -> None:
    last = wearing.start(f"await pause_at({gate.port}); return os.getpid()", "together", "async def")
    waiter = gate.accept()
    old, new = (wearing.run("return os.getpid()", "together", "async def") for _ in range(2))
    waiter.release()
    assert last.result(PATIENCE) == old != new


def test_stopped_worker_finishes_its_jobs_and_exits_only_after_its_slots_have_closed_their_files(
    tmp_path: Path, gate: Gate
) -> None:
    with working(tmp_path, POOLS) as worker:
        process = buffer(worker, tmp_path, gate)
        # This is a slow upload, which a worker that does not wait would abandon.
        worker.run("import time; atexit.register(time.sleep, 1)")
        jobs = [worker.start(f"await pause_at({gate.port})", "together", "async def") for _ in range(2)]
        jobs += [worker.start(f"wait_at({gate.port})", "batch")]
        waiters = [gate.accept() for _ in jobs]
        worker.await_taken(behind := worker.start("pass", "batch"))
        worker.program.process.terminate()
        worker.program.expect("waiting for running jobs to finish")
        for waiter in waiters:
            waiter.release()
        worker.program.process.wait(PATIENCE)
        assert written(tmp_path) == ["paid"] * 3
        process.await_end()
    for job in *jobs, behind:
        worker.program.expect(f"{job.id} attempt 1 succeeded")
    assert not [line for line in worker.program.lines if "Python process" in line or "Exception" in line]


def test_killed_worker_leaves_no_process_and_its_idle_slot_closes_its_files(
    tmp_path: Path, gate: Gate
) -> None:
    body = f"""
        held = connect({gate.port})
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        subprocess.Popen(["cat"], stdin=held, process_group=0)
        held.send(b".")
        ctypes.PyDLL(None).pause()  # This holds the GIL.
    """
    with working(tmp_path, POOLS) as worker:
        idle = buffer(worker, tmp_path, gate)
        worker.start(body, "own")
        (busy := gate.accept()).connection.recv(1)
        worker.program.process.kill()
        idle.await_end()
        busy.await_end()
    assert written(tmp_path) == ["paid"] * 3
