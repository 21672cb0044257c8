"""Jobs that share a process, on a real worker."""

from collections.abc import Iterator
from typing import Any

import pytest

from grapevine import Job
from scripts import SCRIPT
from support import PATIENCE, Gate, Waiter, until
from worker_driver import Worker, ends_of, error_of, is_waiting, working

TASKS = f"""{SCRIPT}
import contextvars, threading
import django.conf, django.db
from grapevine import around_job

django.conf.settings.configure(DATABASES=dict(default=dict(ENGINE="django.db.backends.sqlite3", NAME="db")))
hooked, running = contextvars.ContextVar("hooked"), set()

@around_job
def hook():
    hooked.set(job.id)
    running.add(job.id)
    try:
        yield
    finally:
        running.remove(job.id)
        print("the hook ends for", job.id)

@task(jobs_per_slot=100)
async def together(source: str):
    return await script(source)

@task
async def alone(source: str):
    return await script(source)
"""


@pytest.fixture(scope="module")
def worker(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    with working(tmp_path_factory.mktemp("together"), TASKS) as worker:
        yield worker


def start(worker: Worker, body: str, **options: Any) -> Job[Any]:
    return worker.start(body, "together", "async def", **options)


def run(worker: Worker, body: str) -> Any:
    return start(worker, body).result(PATIENCE)


@pytest.fixture
def neighbour(worker: Worker, gate: Gate) -> Iterator[None]:
    """A job that runs throughout the test, and whose process must outlast it."""
    job, waiter = start(worker, f"await pause_at({gate.port}); return os.getpid()"), gate.accept()
    yield
    pid = run(worker, "return os.getpid()")
    waiter.release()
    assert (job.result(PATIENCE), ends_of(job)) == (pid, ["SUCCEEDED"])
    assert run(worker, "return os.getpid()") == pid


def test_that_many_jobs_run_on_one_event_loop(worker: Worker, gate: Gate) -> None:
    body = f"await pause_at({gate.port}); return os.getpid(), id(asyncio.get_running_loop())"
    started = [(start(worker, body), gate.accept()) for _ in range(100)]
    late = start(worker, "return len(running)")
    worker.run("pass")
    assert is_waiting(late)
    for _, waiter in started:
        waiter.release()
    assert len({tuple(job.result(PATIENCE)) for job, _ in started}) == 1
    assert late.result(PATIENCE) <= 100


def test_async_task_has_its_slot_to_itself_by_default(worker: Worker, gate: Gate) -> None:
    first, waiter = worker.start(f"await pause_at({gate.port})", "alone", "async def"), gate.accept()
    second = worker.start("return len(running)", "alone", "async def")
    run(worker, "pass")
    assert is_waiting(second)
    waiter.release()
    assert [it.result(PATIENCE) for it in (first, second)] == [None, 1]


def test_job_log_progress_and_hooks_belong_to_the_right_job(worker: Worker, gate: Gate) -> None:
    body = f"""
        print("print", job.id)
        job.progress(10, job.id)
        (job.folder / "own").write_text(job.id)
        await pause_at({gate.port})
        logging.warning("logger %s", job.id)
        await asyncio.to_thread(lambda: print("thread", job.id, file=sys.stderr))
        return job.id, hooked.get(), (job.folder / "own").read_text()
    """
    started = [(start(worker, body), gate.accept()) for _ in range(3)]
    for job, waiter in started:
        assert until(lambda: job.state()["progress"])["message"] == job.id  # noqa: B023
        waiter.release()
        assert job.result(PATIENCE) == [job.id] * 3
        texts = "print", "WARNING root: logger", "thread", "the hook ends for"
        assert job.log().splitlines() == [f"{it} {job.id}" for it in texts]
        worker.program.expect(f"together {job.id} | thread {job.id}")


def test_large_payload_result_and_line_travel_whole(worker: Worker) -> None:
    job = start(worker, f"print('€' * 2_000_000, 'end'); return {'x' * 200_000!r}")
    assert job.result(PATIENCE) == "x" * 200_000
    assert "€ end\n" in job.log()
    worker.program.expect(f"{job.id} attempt 1 succeeded")


@pytest.mark.usefixtures("neighbour")
def test_thread_that_belongs_to_no_job_is_not_given_another_one(worker: Worker) -> None:
    job = start(worker, "await asyncio.get_running_loop().run_in_executor(None, lambda: job.id)")
    assert "several jobs share this process" in error_of(job)


@pytest.mark.parametrize(
    "body", ["ctypes.CDLL(None).puts(job.id.encode() + b'!')", "subprocess.run(['echo', job.id + '!'])"]
)
def test_output_of_native_code_and_programs_goes_only_to_the_worker(worker: Worker, body: str) -> None:
    (job := start(worker, body)).result(PATIENCE)
    assert " | " not in worker.program.expect(f"{job.id}!")
    assert "!" not in job.log()


@pytest.mark.usefixtures("neighbour")
@pytest.mark.parametrize(
    ("body", "error"),
    [
        ("raise OSError('full')", "OSError: full"),
        ("sys.exit(3)", "SystemExit: 3"),
        ("raise KeyboardInterrupt", "KeyboardInterrupt"),
        ("raise asyncio.CancelledError", "CancelledError"),
    ],
)
def test_exception_ends_only_its_coroutine(worker: Worker, body: str, error: str) -> None:
    assert error in error_of(start(worker, body))


@pytest.mark.usefixtures("neighbour")
def test_cancellation_ends_only_its_coroutine(worker: Worker, gate: Gate) -> None:
    job, waiter = start(worker, f"await pause_at({gate.port})"), gate.accept()
    job.cancel()
    waiter.await_end()
    worker.program.expect(f"the hook ends for {job.id}")


@pytest.mark.usefixtures("neighbour")
def test_timeout_ends_only_its_coroutine_and_shows_where_it_was(worker: Worker) -> None:
    job = start(worker, "await asyncio.Future()", attempt_timeout="1s")
    assert "in body" in error_of(job)
    assert ends_of(job) == ["TIMED_OUT"]


@pytest.mark.parametrize("stuck", ["await asyncio.Future()", "threading.Event().wait()"])
def test_coroutine_that_does_not_end_costs_the_slot_and_its_neighbour_is_handed_back(
    worker: Worker, gate: Gate, stuck: str
) -> None:
    pid = run(worker, "return os.getpid()")
    body = f"if os.getpid() == {pid}: await pause_at({gate.port})\nreturn os.getpid()"
    beside, process = start(worker, body, max_attempts=2), gate.accept()
    job, waiter = start(worker, f"try: await pause_at({gate.port})\nfinally: {stuck}"), gate.accept()
    job.cancel()
    process.await_end()
    waiter.await_end()
    assert beside.result(PATIENCE) != pid
    assert ends_of(beside) == ["HANDED_BACK", "SUCCEEDED"]
    worker.program.expect(f"{job.id} has not ended after its cancellation")


def test_jobs_that_were_lost_in_a_crash_then_run_alone(worker: Worker, gate: Gate) -> None:
    def started(last: str) -> tuple[Job[Any], Waiter]:
        body = f"seen = set(running); await pause_at({gate.port}); {last}"
        return start(worker, body, max_attempts=2), gate.accept()

    innocent = [started("return list(seen | running)") for _ in range(2)]
    culprit, trigger = started("os.abort()")
    trigger.release()
    jobs = [job for job, _ in innocent]

    first = gate.accept()
    # The worker has room for all, but neither these nor a new job may join the one that runs.
    worker.await_taken(*jobs, culprit, newcomer := start(worker, "return list(running)", max_attempts=2))
    first.release()
    for _ in range(2):
        gate.accept().release()

    assert [it.result(PATIENCE) for it in jobs] == [[it.id] for it in jobs]
    assert "SIGABRT" in error_of(culprit)
    assert (newcomer.result(PATIENCE), ends_of(newcomer)) == ([newcomer.id], ["SUCCEEDED"])
    for _, waiter in innocent:
        waiter.await_end()


def test_reload_lets_shared_jobs_finish_beside_new_ones(worker: Worker, gate: Gate) -> None:
    body = f"connect({gate.port}).detach(); await pause_at({gate.port}); return VERSION"
    old, process, waiter = start(worker, body), gate.accept(), gate.accept()
    worker.reload(TASKS.replace('"old"', '"new"'))
    assert run(worker, "return VERSION") == "new"
    waiter.release()
    assert old.result(PATIENCE) == "old"
    process.await_end()


@pytest.mark.parametrize(
    "block", ["wait_at(%s)", "held = connect(%s); __import__('re').match('(a*)*b', 'a' * 99)"]
)
def test_job_that_times_out_while_another_blocks_the_loop_is_handed_back(
    worker: Worker, gate: Gate, block: str
) -> None:
    pid = run(worker, "return os.getpid()")
    blocker, trigger = start(worker, f"await pause_at({gate.port}); {block % gate.port}"), gate.accept()
    # This job lets the blocker go on, so that the loop is blocked before its own time is up.
    body = f"""
        if os.getpid() == {pid}:
            connect({gate.port}).recv(1)
            await asyncio.Future()
        return list(running)
    """
    beside, waiter = start(worker, body, attempt_timeout="5s"), gate.accept()
    trigger.release()
    waiter.release()
    gate.accept().await_end()
    blocker.cancel()
    assert beside.result(PATIENCE) == [beside.id]
    assert ends_of(beside) == ["HANDED_BACK", "SUCCEEDED"]


@pytest.mark.parametrize(
    "left",
    [
        "left = asyncio.Future(); left.set_exception(OSError('token of Ada'))",
        "left = type('Left', (), {'__del__': lambda _: print('token of Ada')})(); left.cycle = left",
    ],
)
def test_what_a_finalizer_writes_reaches_no_other_job(worker: Worker, left: str) -> None:
    worker.program.lines.clear()
    run(worker, f"{left}; sys.left = left")
    other = start(worker, "import gc; del sys.left; gc.collect()")
    other.result(PATIENCE)
    assert "Ada" not in other.log()
    assert other.id not in worker.program.expect("token of Ada")


def test_threads_of_earlier_jobs_hold_up_no_later_one(worker: Worker) -> None:
    body = """
        sys.stuck = threading.Event()
        for _ in range(40):
            asyncio.get_running_loop().run_in_executor(None, sys.stuck.wait)
    """
    run(worker, body)
    later = start(worker, "await asyncio.to_thread(sys.stuck.set); return 1", attempt_timeout="30s")
    assert later.result(PATIENCE) == 1


@pytest.mark.parametrize("task", ["together", "alone"])
def test_broken_connection_of_django_reaches_no_later_job(worker: Worker, task: str) -> None:
    body = """
        from asgiref.sync import sync_to_async
        def query():
            row = django.db.connection.cursor().execute("SELECT 1").fetchone()
            django.db.connection.connection.close()
            return row
        return await sync_to_async(query)()
    """
    assert [worker.run(body, task, "async def") for _ in range(2)] == [[1], [1]]


DJANGO = """
    from asgiref.sync import sync_to_async
    from django.db import transaction
"""


@pytest.mark.parametrize("task", ["together", "alone"])
def test_open_transaction_of_django_reaches_no_later_job(worker: Worker, task: str) -> None:
    worker.run(DJANGO + "    await sync_to_async(transaction.set_autocommit)(False)", task, "async def")
    assert worker.run(
        DJANGO + "    return await sync_to_async(transaction.get_autocommit)()", task, "async def"
    )


def test_transaction_of_django_includes_no_neighbour(worker: Worker, gate: Gate) -> None:
    job = start(
        worker,
        DJANGO + f"    await sync_to_async(transaction.atomic().__enter__)(); await pause_at({gate.port})",
    )
    waiter = gate.accept()
    assert run(worker, DJANGO + "    return await sync_to_async(transaction.get_autocommit)()")
    waiter.release()
    job.result(PATIENCE)


def test_slow_query_of_django_holds_up_no_neighbour(worker: Worker, gate: Gate) -> None:
    job = start(worker, DJANGO + f"    await sync_to_async(asyncio.run)(pause_at({gate.port}))")
    waiter = gate.accept()
    assert run(worker, DJANGO + "    return await sync_to_async(lambda: 1)()") == 1
    waiter.release()
    job.result(PATIENCE)
