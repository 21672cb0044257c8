"""How a slot treats the forks and process pools of its tasks. No worker takes part."""

import pytest

from scripts import SCRIPT
from slot_driver import Start


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
def test_task_can_use_multiprocessing(start: Start, method: str) -> None:
    body = f"with multiprocessing.get_context('{method}').Pool(1) as pool: return pool.map(square, [2, 3])"
    assert start(SCRIPT).run(body).result == [4, 9]


def test_process_pool_inherits_no_lock_from_its_slot(start: Start) -> None:
    source = f"{SCRIPT}import threading\nLOCK = threading.Lock()\ndef is_locked(): return LOCK.locked()"
    body = "with LOCK, multiprocessing.Pool(1) as pool: return pool.apply(is_locked)"
    assert start(source).run(body).result is False


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
def test_job_is_refused_in_a_child_process(start: Start, method: str) -> None:
    names = ["id", "type", "attempt", "traceparent", "folder"]
    source = f"""{SCRIPT}
def read(name):
    job.progress(50)
    try:
        return str(getattr(job, name))
    except RuntimeError as error:
        return str(error)
"""
    body = f"with multiprocessing.get_context('{method}').Pool(1) as pool: return pool.map(read, {names})"
    advice = "is not available in a child process. Read it in the task, and pass it as an argument."
    assert start(source).run(body).result == [f"job.{name} {advice}" for name in names]


def test_child_process_can_run_inline_jobs_and_fetch_their_files(start: Start) -> None:
    source = f"""{SCRIPT}
from grapevine.testing import inline

@task
def write() -> list[Path]:
    (file := job.folder / "type").write_text(job.type)
    return [file]

def fetch():
    with inline():
        return write.submit().result()[0].read_text()
"""
    body = "with multiprocessing.Pool(1) as pool: return pool.apply(fetch)"
    assert start(source).run(body).result == "write"


@pytest.mark.parametrize(("end", "code"), [("sys.exit(7)", 7), ("return 'child'", 0)])
def test_forked_child_never_answers_for_its_parent(start: Start, end: str, code: int) -> None:
    body = f"if not os.fork(): {end}\nreturn os.waitstatus_to_exitcode(os.wait()[1])"
    assert start(SCRIPT).run(body).result == code


@pytest.mark.parametrize("pool", ["multiprocessing.Pool(1)", "ProcessPoolExecutor(1)"])
def test_process_pool_has_the_environment_of_its_own_job(start: Start, pool: str) -> None:
    slot = start(f"{SCRIPT}from concurrent.futures import ProcessPoolExecutor")
    body = f"os.environ['TENANT'] = '%s'\nwith {pool} as pool: return list(pool.map(os.getenv, ['TENANT']))"
    assert [slot.run(body % it).result for it in ("ada", "bob")] == [["ada"], ["bob"]]


def test_application_can_choose_its_start_method(start: Start) -> None:
    slot = start(f"{SCRIPT}multiprocessing.set_start_method('fork')")
    assert slot.run("return multiprocessing.get_start_method()").result == "fork"


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
def test_process_pool_runs_the_loaded_code(start: Start, method: str) -> None:
    slot = start(SCRIPT)
    slot.file.write_text(SCRIPT.replace("number * number", "0"))
    body = f"with multiprocessing.get_context('{method}').Pool(1) as pool: return pool.map(square, [3])"
    assert slot.run(body).result == [9]
