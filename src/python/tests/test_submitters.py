"""What a job leaves behind in its slot must not reach another submitter."""

from collections.abc import Iterator
from dataclasses import replace

import pytest

from grapevine import Client
from scripts import ONE_SLOT
from support import PATIENCE, node_project
from worker_driver import Worker, ends_of, working

BOB = {"GRAPEVINE_ACCESS_KEYS_BOB_KEY": "bob-0123456789abcdef", "GRAPEVINE_ACCESS_KEYS_BOB_RIGHT": "submit"}
NODE = """
import { task } from 'grapevine-client';
task({ name: 'script' }, (body, job) => eval(`(async () => { ${body}; return process.pid })()`));
"""
Workers = tuple[Worker, Worker]


def for_ada_and_bob(ada: Worker) -> Iterator[Workers]:
    with Client((ada.folder / "data/address").read_text(), BOB["GRAPEVINE_ACCESS_KEYS_BOB_KEY"]) as client:
        yield ada, replace(ada, client=client)


@pytest.fixture(scope="module")
def python(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Workers]:
    with working(tmp_path_factory.mktemp("python"), ONE_SLOT, **BOB) as worker:
        yield from for_ada_and_bob(worker)


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Workers]:
    with working(node_project(tmp_path_factory.mktemp("node")), NODE, module="tasks.mjs", **BOB) as worker:
        yield from for_ada_and_bob(worker)


THREAD = "import threading; threading.Thread(target=threading.Event().wait, daemon=True).start()"


@pytest.mark.parametrize(
    "leaving",
    [
        THREAD,
        "sys.task = asyncio.get_event_loop().create_task(asyncio.Event().wait())",
        "asyncio.get_event_loop().call_later(3600, print)",
        "import threading; asyncio.get_event_loop().run_in_executor(None, threading.Event().wait)",
        "asyncio.get_event_loop().add_reader(os.pipe()[0], print)",
        "os.system('tail -f /dev/null &')",
    ],
    ids=["thread", "coroutine", "timer", "executor", "connection", "program"],
)
def test_python_slot_with_leftover_work_serves_only_its_submitter(python: Workers, leaving: str) -> None:
    ada, bob = python
    pid = ada.run(f"{leaving}; return os.getpid()")
    assert ada.pid() == pid
    job = bob.start("return os.getpid()")
    assert (job.result(PATIENCE) != pid, len(job.state()["attempts"])) == (True, 1)
    assert ends_of(job) == ["SUCCEEDED"]


def test_python_slot_whose_work_has_ended_serves_everyone(python: Workers) -> None:
    ada, bob = python
    ada.run("subprocess.run('true'); job.progress(1); return asyncio.wait_for(asyncio.to_thread(int), 3600)")
    assert ada.pid() == bob.pid() == ada.pid()


def test_only_a_task_that_keeps_its_slot_may_leave_work_to_another_submitter(python: Workers) -> None:
    ada, bob = python
    assert ada.run(f"{THREAD}; return os.getpid()") != bob.pid("kept")
    assert ada.run(f"{THREAD}; return os.getpid()", "kept") == bob.pid()


def test_finalizer_of_an_earlier_job_writes_to_no_job(python: Workers) -> None:
    ada, bob = python
    ada.run("import gc; gc.disable(); it = type('A', (), {'__del__': lambda _: print('last')})(); it.it = it")
    (following := bob.start("import gc; gc.enable(); gc.collect()")).result(PATIENCE)
    ada.program.expect("last")
    assert following.log() == ""


def test_error_that_nobody_has_read_reaches_only_the_log_of_its_own_job(python: Workers) -> None:
    ada, bob = python
    failing = """
async def fail(): raise KeyError(job.id)
async def start(): sys.failed = asyncio.create_task(fail()); await asyncio.wait([sys.failed]); {}
return start()
"""
    (own := ada.start(failing.format("del sys.failed"))).result(PATIENCE)
    (earlier := ada.start(failing.format("pass"))).result(PATIENCE)
    (following := bob.start("del sys.failed")).result(PATIENCE)
    ada.program.expect(f"KeyError: '{earlier.id}'")
    assert (own.id in own.log(), following.log()) == (True, "")


@pytest.mark.parametrize(
    ("body", "is_kept"),
    [
        ("setTimeout(console.log, 3_600_000)", False),
        ("(await import('node:net')).createServer().listen(0, '127.0.0.1')", False),
        ("console.log('a'); job.progress(1); await new Promise(it => setTimeout(it))", True),
    ],
)
def test_node_slot_serves_another_submitter_only_without_leftover_work(
    node: Workers, body: str, is_kept: bool
) -> None:
    ada, bob = (it.client for it in node)
    pid = ada.submit("script", body).result(PATIENCE)
    assert ada.submit("script", "").result(PATIENCE) == pid
    assert (bob.submit("script", "").result(PATIENCE) == pid) == is_kept
