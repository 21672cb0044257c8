"""What a slot keeps from job to job, and what it leaves behind when it ends."""

import gzip
from pathlib import Path

import pytest

from support import Gate
from test_supervisor import SCRIPT, Start, function, run

BUFFERING = f"""{SCRIPT}
import atexit, gzip, threading
text, packed, batch = open("text", "a"), gzip.open("packed", "at"), []
atexit.register(lambda: batch and Path("batch").write_text("".join(batch)))

@task
def record(row: str):
    text.write(row), packed.write(row), batch.append(row)
"""


def written(folder: Path) -> list[str]:
    packed = gzip.decompress((folder / "packed").read_bytes()).decode()
    return [(folder / "text").read_text(), packed, (folder / "batch").read_text()]


@pytest.mark.parametrize("end", ["stop", "reload", "max-jobs", "exception", "cancellation", "orphaned"])
def test_slot_closes_its_files_and_runs_atexit_handlers(start: Start, gate: Gate, end: str) -> None:
    supervisor = start(BUFFERING, "--max-jobs=3").connect()
    # A raw descriptor stays open until the process has ended.
    run(supervisor, f"connect({gate.port}).detach()")
    process = gate.accept()
    assert supervisor.call("record", "paid").result is None
    match end:
        case "stop":
            supervisor.close()
        case "reload":
            supervisor.reload(SCRIPT + "@task\ndef record(row: str): ...")
        case "max-jobs":
            run(supervisor, "pass")
        case "exception":
            run(supervisor, "raise OSError").error()
        case "cancellation":
            running, waiter = supervisor.post("script", function(f"wait_at({gate.port})")), gate.accept()
            supervisor.cancel(running)
            waiter.await_end()
        case "orphaned":
            supervisor.process.kill()
    process.await_end()
    assert written(supervisor.folder) == ["paid"] * 3


@pytest.mark.parametrize("daemon", [False, True])
def test_thread_that_never_ends_costs_no_buffered_write(start: Start, daemon: bool) -> None:
    supervisor = start(BUFFERING).connect()
    supervisor.call("record", "paid")
    run(supervisor, f"threading.Thread(target=lambda: threading.Event().wait(), daemon={daemon}).start()")
    supervisor.close()
    assert written(supervisor.folder) == ["paid"] * 3


def test_slot_whose_atexit_handler_hangs_is_replaced(start: Start) -> None:
    supervisor = start(BUFFERING).connect()
    supervisor.call("record", "paid")
    run(supervisor, "atexit.register(threading.Event().wait); raise OSError").error()
    assert run(supervisor, "return Path('text').read_text()").result == "paid"


@pytest.mark.parametrize("place", ["process_group=0", "start_new_session=True"])
def test_cancellation_ends_the_programs_of_a_task(start: Start, gate: Gate, place: str) -> None:
    # The interrupt makes `run` kill the shell, which orphans the second command.
    body = f"""
        held = connect({gate.port})
        subprocess.run(["sh", "-c", "echo; cat; true"], stdin=held, stdout=held, {place})
    """
    supervisor = start(SCRIPT).connect()
    running, waiter = supervisor.post("script", function(body)), gate.accept()
    waiter.connection.recv(1)
    supervisor.cancel(running)
    waiter.await_end()


@pytest.mark.parametrize("keyword", ["def", "async def"])
def test_exit_with_zero_is_a_success_that_keeps_the_slot(start: Start, keyword: str) -> None:
    supervisor = start(SCRIPT).connect()
    pid = run(supervisor, "return os.getpid()").result
    assert supervisor.call("script", function("sys.exit(0)", keyword)).result is None
    assert run(supervisor, "return os.getpid()").result == pid


def test_exit_of_a_background_coroutine_is_no_success(start: Start) -> None:
    body = "async def leave(): sys.exit(0)\nheld = asyncio.create_task(leave())\nawait asyncio.Future()"
    assert start(SCRIPT).connect().call("script", function(body, "async def")).error() == "SystemExit: 0"


@pytest.mark.parametrize(
    "source",
    [
        "def scaler(by):\n @task\n def scale(n): return n * by\nscaler(2), scaler(3)",
        "class A:\n @task\n def scale(n): return 1\nclass B:\n @task\n def scale(n): return 2",
        "class By(int):\n def scale(self, n): return self * n\ntask(By(2).scale), task(By(3).scale)",
        "@task\ndef scale(n): return 1\n@task\ndef scale(n): return 2",
        "for by in 2, 3: task(name='scale')(lambda n, by=by: n * by)",
    ],
)
def test_worker_refuses_two_functions_of_one_name(start: Start, source: str) -> None:
    supervisor = start(SCRIPT + source)
    supervisor.expect("Two functions share the task name scale")
    assert supervisor.await_end() == 3


def test_module_can_be_imported_under_two_names(start: Start) -> None:
    source = f"{SCRIPT}import runpy\nif __name__ == 'tasks': runpy.run_path(__file__)"
    assert list(start(source).connect().tasks) == ["script"]


@pytest.mark.parametrize("pool", ["multiprocessing.Pool(1)", "ProcessPoolExecutor(1)"])
def test_process_pool_has_the_environment_of_its_own_job(start: Start, pool: str) -> None:
    supervisor = start(f"{SCRIPT}from concurrent.futures import ProcessPoolExecutor").connect()
    body = f"os.environ['TENANT'] = '%s'\nwith {pool} as pool: return list(pool.map(os.getenv, ['TENANT']))"
    assert [run(supervisor, body % it).result for it in ("ada", "bob")] == [["ada"], ["bob"]]


def test_application_can_choose_its_start_method(start: Start) -> None:
    supervisor = start(f"{SCRIPT}multiprocessing.set_start_method('fork')")
    assert run(supervisor.connect(), "return multiprocessing.get_start_method()").result == "fork"


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
def test_process_pool_runs_the_loaded_code(start: Start, method: str) -> None:
    supervisor = start(SCRIPT).connect()
    supervisor.file.write_text(SCRIPT.replace("number * number", "0"))
    body = f"with multiprocessing.get_context('{method}').Pool(1) as pool: return pool.map(square, [3])"
    assert run(supervisor, body).result == [9]


@pytest.mark.parametrize("module", ["prices", "shop.prices"])
def test_late_import_of_changed_code_fails_until_a_reload(start: Start, tmp_path: Path, module: str) -> None:
    (tmp_path / "shop").mkdir()
    (file := tmp_path / f"{module.replace('.', '/')}.py").write_text("PRICE = 4")
    supervisor = start(SCRIPT).connect()
    body = f"try: from {module} import PRICE\nexcept ImportError: PRICE = 0\nreturn PRICE"
    assert run(supervisor, body).result == 4

    file.write_text("PRICE = 400")
    run(supervisor, "raise OSError").error()
    assert "prices.py has changed since this worker loaded its code" in run(supervisor, body).error()
    supervisor.reload(SCRIPT)
    supervisor.expect("Reloaded")
    assert run(supervisor, body).result == 400


def test_job_can_import_code_that_it_has_generated(start: Start) -> None:
    body = """
        (job.folder / "made.py").write_text("VALUE = %d")
        sys.path.insert(0, str(job.folder))
        import made
        return sys.modules.pop("made").VALUE
    """
    supervisor = start(SCRIPT).connect()
    assert [run(supervisor, body % it).result for it in (1, 2)] == [1, 2]
