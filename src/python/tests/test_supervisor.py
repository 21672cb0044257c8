"""Tests of Python tasks without Java, through the contract of HTTP endpoints."""

import asyncio
import contextlib
import json
import os
import socket
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from grapevine import job, task
from grapevine._pool import Slot
from support import PATIENCE, Answer, Gate, Supervisor

# A supervisor is slow to start, so most tests send the body of their function to the one task `script`.
SCRIPT = """
from __future__ import annotations
import asyncio, ctypes, logging, multiprocessing, os, signal, subprocess, sys
from pathlib import Path
from gate import connect, wait_at
from grapevine import BadInput, job, task

VERSION = "old"

def square(number):
    return number * number

@task
def script(source: str):
    exec(source, globals())
    return body()
"""

TYPED = '''
from typing import Any
from pydantic import BaseModel

class Order(BaseModel):
    price: float
    note: Any = None

@task
async def double_price(order: Order):
    """Doubles the price
    of an order.

    This paragraph is not part of the description.
    """
    await asyncio.sleep(0)
    return Order(price=2 * order.price)

@task
def copy(file: Path):
    return file

@task
def count(pages: list[Path]):
    return len(pages)

@task
def reverse(data: bytes):
    return data[::-1]

@task(keep_slot=True)
def kept():
    raise OSError
'''

Start = Callable[..., Supervisor]


def function(body: str, keyword: str = "def") -> str:
    return f"{keyword} body():\n{textwrap.indent(textwrap.dedent(body), ' ')}"


def run(supervisor: Supervisor, body: str) -> Answer:
    return supervisor.call("script", function(body))


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Supervisor]:
    with contextlib.closing(Supervisor(tmp_path_factory.mktemp("tasks"), SCRIPT + TYPED)) as supervisor:
        yield supervisor.connect()


def test_task_can_be_called_directly() -> None:
    @task(concurrency=2)
    def direct(number: int) -> int:
        job.progress(50)
        return number + job.attempt

    assert direct(1) == 2


def test_type_has_hyphens_shared_slots_a_description_and_a_schema(shared: Supervisor) -> None:
    described = shared.tasks["double-price"]
    assert (described["concurrency"], described["description"]) == (0, "Doubles the price of an order.")
    assert json.loads(described["schema"])["required"] == ["price"]


@pytest.mark.parametrize("shown", [b"", b"Bearer wrong", b"Bearer \xff"])
def test_request_without_the_secret_is_refused(shared: Supervisor, shown: bytes) -> None:
    assert shared.http.post("shared", headers={b"Authorization": shown}).status_code == 401


def test_malformed_request_does_no_harm(shared: Supervisor) -> None:
    with socket.create_connection(("127.0.0.1", shared.http.base_url.port or 0)) as stranger:
        stranger.sendall(b"\xff\r\n\r\n")
        assert stranger.recv(1) == b""
    assert shared.http.post("unknown").status_code == 404


def test_output_of_a_task_also_reaches_the_worker_with_the_id_of_its_job(shared: Supervisor) -> None:
    run(shared, "logging.warning('declined'); print('half', end=''); print('\\ra line', end='')")
    assert "script job-1 | WARNING" in shared.expect("declined")
    assert shared.expect("half a line").endswith("script job-1 | half a line\n")


def test_async_task_gets_and_returns_a_model(shared: Supervisor) -> None:
    assert shared.call("double-price", {"price": 2}).result == {"price": 4, "note": None}


@pytest.mark.parametrize(("payload", "error"), [({"price": "x"}, "payload.price: "), (b"\xff", "not JSON")])
def test_mismatch_is_marked_for_the_peer(shared: Supervisor, payload: Any, error: str) -> None:
    answer = shared.call("double-price", payload)
    assert error in answer.error(422)
    assert answer.response.json()["mismatch"] is True


@pytest.mark.parametrize("size", [0, 10_000])
def test_bytes_are_raw_in_both_directions(shared: Supervisor, size: int) -> None:
    data = bytes(range(256)) * size
    response = shared.call("reverse", data).response
    assert (response.headers["Content-Type"], response.content) == ("application/octet-stream", data[::-1])


@pytest.mark.parametrize("size", [1, 10_000])
def test_raw_body_becomes_one_file_with_the_suffix_of_its_media_type(shared: Supervisor, size: int) -> None:
    data = bytes(range(256)) * size
    (file,) = shared.call("copy", data, "application/pdf; version=2").files
    assert (file["name"], file["mediaType"], file["path"].read_bytes()) == (
        "input.pdf",
        "application/pdf",
        data,
    )
    assert [it for it in shared.workspace.rglob("*") if it.is_file()] == [file["path"]]


def test_list_of_children_has_each_distinct_file_once(shared: Supervisor) -> None:
    body = """
        from grapevine import fan_out
        file = Path(__file__)
        large = [reverse.job(bytes(100_000)) for _ in range(2)]
        return fan_out([copy.job(file), count.job([file, file]), *large])
    """
    answer = run(shared, body)
    assert [file["name"] for file in answer.files] == ["tasks.py", "bytes"]
    lines = map(json.loads, answer.response.content.splitlines()[1:])
    assert [it["files"] for it in lines if "type" in it] == [
        {"": 0},
        {"/pages/0": 0, "/pages/1": 0},
        {"": 1},
        {"": 1},
    ]


def test_result_can_be_a_file_in_the_folder_of_the_job(shared: Supervisor) -> None:
    (file,) = run(shared, "file = job.folder / 'a.json'; file.touch(); return file").files
    assert (file["place"], file["path"]) == ("", shared.workspace / "a.json")
    assert "not a file" in run(shared, "return job.folder / 'a.json'").error()


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("numpy.eye(2, dtype='float32')", [[1, 0], [0, 1]]),
        ("{'a': [numpy.int64(1), numpy.float64(0.5), numpy.bool_(True)]}", {"a": [1, 0.5, True]}),
        ("Order(price=1, note=numpy.arange(2))", {"price": 1, "note": [0, 1]}),
    ],
)
def test_numpy_result_becomes_json(shared: Supervisor, value: str, expected: Any) -> None:
    assert run(shared, f"import numpy; return {value}").result == expected


@pytest.mark.parametrize("value", ["object()", "{'mean': float('nan')}", "[job.folder / 'missing']"])
def test_result_that_cannot_be_sent_forbids_a_retry(shared: Supervisor, value: str) -> None:
    answer = run(shared, f"return {value}")
    assert "its result cannot be sent" in answer.error()
    assert answer.response.json()["retry"] is False


@pytest.mark.parametrize(
    "value",
    [
        "file",
        "{'a': [file]}",
        "fan_out([copy.job(file)])",
        "fan_out([copy.job(file), copy.job(file.absolute())])",
        "fan_out([copy.job(file.absolute()), copy.job(file)])",
    ],
)
def test_relative_path_in_a_result_or_a_child_is_refused_with_advice(shared: Supervisor, value: str) -> None:
    answer = run(shared, f"from grapevine import fan_out; file = Path('tasks.py'); return {value}")
    assert "tasks.py is relative" in answer.error() and "job.folder" in answer.error()
    assert answer.response.json()["retry"] is False


def test_bad_input_is_final(shared: Supervisor) -> None:
    assert run(shared, "raise BadInput('no text')").error(422) == "BadInput: no text"


def test_exception_has_its_log_and_a_trace_that_begins_in_the_task(shared: Supervisor) -> None:
    answer = run(shared, "print('so far'); raise OSError('full')")
    assert (answer.error(), answer.log) == ("OSError: full", "so far\n")
    assert "tasks.py" in answer.response.json()["trace"].splitlines()[1]


def test_job_knows_its_id_and_attempt(shared: Supervisor) -> None:
    assert run(shared, "return job.id, job.attempt").result == ["job-1", 2]


def test_task_cannot_read_the_commands_of_the_supervisor(shared: Supervisor) -> None:
    assert run(shared, "return sys.stdin.read()").result == ""


@pytest.mark.parametrize(
    ("body", "log"),
    [
        ("print('ä', end=''); print('b', file=sys.stderr)", "äb\n"),
        ("logging.getLogger(__name__).info('loaded')", "INFO tasks: loaded\n"),
        ("logging.getLogger('httpx').info('POST /hooks/token')", ""),
        ("logging.getLogger('httpx').warning('slow')", "WARNING httpx: slow\n"),
        ("ctypes.CDLL(None).printf(b'native')", "native"),
        ("subprocess.run(['echo', 'child'])", "child\n"),
        ("os.write(2, bytes([255]))", "\ufffd"),
    ],
)
def test_output_arrives_before_the_result(shared: Supervisor, body: str, log: str) -> None:
    answer = run(shared, body)
    assert (answer.result, answer.log) == (None, log)


def test_flood_of_output_keeps_its_end_and_stays_with_its_job(shared: Supervisor) -> None:
    log = run(shared, "print('€' * 5_000_000, 'end')").log
    assert log.lstrip("€") == " end\n"
    assert len(log) < 5_000_000
    assert run(shared, "pass").log == ""


def test_progress_and_log_arrive_while_the_task_runs(shared: Supervisor, gate: Gate) -> None:
    first = shared.post("script", function(f"print('a'); job.progress(10, 'busy'); wait_at({gate.port})"))
    waiter, log = gate.accept(), ""
    for poll in shared.polls(first):
        log += poll.json()["log"]
        if "percent" in poll.json():
            break
    waiter.release()
    assert (log, poll.json()["percent"], poll.json()["message"]) == ("a\n", 10, "busy")
    assert shared.finish(poll).result is None


@pytest.mark.parametrize(
    ("arguments", "shown"),
    [
        ("float('nan'), 'empty'", (0, "empty")),
        ("float('inf'), None", (100, "")),
        ("'50', 7", (50, "7")),
        ("None, '\\ud800'", (0, "\ud800")),
        ("'half', type('Broken', (), {'__str__': None})()", (0, "")),
    ],
)
def test_progress_accepts_any_value(
    shared: Supervisor, gate: Gate, arguments: str, shown: tuple[int, str]
) -> None:
    first = shared.post("script", function(f"job.progress({arguments}); wait_at({gate.port})"))
    waiter = gate.accept()
    poll = next(it for it in shared.polls(first) if "percent" in it.json())
    waiter.release()
    assert (poll.json()["percent"], poll.json()["message"]) == shown
    assert shared.finish(poll).result is None


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
def test_task_can_use_multiprocessing(start: Start, method: str) -> None:
    body = f"with multiprocessing.get_context('{method}').Pool(1) as pool: return pool.map(square, [2, 3])"
    assert run(start(SCRIPT).connect(), body).result == [4, 9]


def test_process_pool_inherits_no_lock_from_its_slot(start: Start) -> None:
    source = f"{SCRIPT}import threading\nLOCK = threading.Lock()\ndef is_locked(): return LOCK.locked()"
    body = "with LOCK, multiprocessing.Pool(1) as pool: return pool.apply(is_locked)"
    assert run(start(source).connect(), body).result is False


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
    assert run(start(source).connect(), body).result == [f"job.{name} {advice}" for name in names]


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
    assert run(start(source).connect(), body).result == "write"


def test_event_loop_is_restored_after_a_job_that_ran_its_own(start: Start) -> None:
    supervisor = start(SCRIPT).connect()
    assert run(supervisor, "return asyncio.run(asyncio.sleep(0, 1))").result == 1
    assert run(supervisor, "return asyncio.get_event_loop().is_closed()").result is False


@pytest.mark.parametrize(("end", "code"), [("sys.exit(7)", 7), ("return 'child'", 0)])
def test_forked_child_never_answers_for_its_parent(start: Start, end: str, code: int) -> None:
    body = f"if not os.fork(): {end}\nreturn os.waitstatus_to_exitcode(os.wait()[1])"
    assert run(start(SCRIPT).connect(), body).result == code


@pytest.mark.parametrize(
    ("crash", "error"),
    [
        ("ctypes.string_at(0)", "killed by SIGSEGV"),
        ("os.kill(os.getpid(), signal.SIGKILL)", "killed by SIGKILL"),
        ("os._exit(0)", "exited with code 0"),
        ("sys.exit(3)", "SystemExit: 3"),
    ],
)
def test_crash_is_named_and_the_next_job_runs(shared: Supervisor, crash: str, error: str) -> None:
    answer = run(shared, f"print('last words'); {crash}")
    assert error in answer.error()
    assert answer.log.startswith("last words\n")
    assert run(shared, "return 1").result == 1


def test_crash_is_seen_although_a_fork_keeps_the_pipes(shared: Supervisor, gate: Gate) -> None:
    body = f"held = connect({gate.port}); os._exit(3) if os.fork() else held.recv(1)"
    assert "code 3" in run(shared, body).error()
    gate.accept().await_end()


def test_crash_is_seen_although_a_fork_has_escaped_into_its_own_session(
    shared: Supervisor, gate: Gate
) -> None:
    body = f"""
        if os.fork():
            signal.pause()
        os.setsid()
        os.kill(os.getppid(), signal.SIGTERM)
        wait_at({gate.port})
        os._exit(0)
    """
    assert "SIGTERM" in run(shared, body).error()
    gate.accept().release()


def test_slots_import_once_each_and_crash_alone(start: Start, gate: Gate) -> None:
    source = SCRIPT.replace(
        "@task", "with open('imports', 'a') as f: print(os.getpid(), file=f)\n@task(concurrency=2)"
    )
    supervisor = start(source).connect()
    neighbour = supervisor.post("script", function(f"wait_at({gate.port}); return 'unharmed'"))
    pids = {run(supervisor, "return str(os.getpid())").result for _ in range(4)}
    imports = (supervisor.folder / "imports").read_text().split()
    assert (len(imports), pids) == (2, {imports[1]})
    assert "SIGABRT" in run(supervisor, "os.abort()").error()
    gate.accept().release()
    assert supervisor.finish(neighbour).result == "unharmed"


@pytest.mark.parametrize(
    ("keyword", "wait"), [("def", "held.recv(1)"), ("async def", "await asyncio.Future()")]
)
def test_cancellation_interrupts_the_function_and_replaces_its_process(
    shared: Supervisor, gate: Gate, keyword: str, wait: str
) -> None:
    pid = run(shared, "return os.getpid()").result
    body = f"""
        with connect({gate.port}) as held:
            try:
                held.send(b".")
                {wait}
            finally:
                held.send(b"cleaned up")
    """
    running, waiter = shared.post("script", function(body, keyword)), gate.accept()
    waiter.connection.recv(1)
    assert "in body" in shared.cancel(running)
    assert waiter.await_end() == b"cleaned up"
    assert shared.call("script", function("return os.getpid()", keyword)).result != pid


@pytest.mark.parametrize("handler", ["signal.SIG_IGN", "usual"])
def test_cancellation_kills_what_ignores_the_interrupt(shared: Supervisor, gate: Gate, handler: str) -> None:
    body = f"""
        usual, held = signal.signal(signal.SIGINT, signal.SIG_IGN), connect({gate.port})
        subprocess.Popen(["cat"], stdin=held)
        signal.signal(signal.SIGINT, {handler})
        held.send(b".")
        held.recv(1)
    """
    running, waiter = shared.post("script", function(body)), gate.accept()
    waiter.connection.recv(1)
    assert "in body" in shared.cancel(running)
    waiter.await_end()
    assert run(shared, "return 1").result == 1


def test_closed_connection_cancels_the_job(shared: Supervisor, gate: Gate) -> None:
    running, waiter = shared.post("script", function(f"wait_at({gate.port})")), gate.accept()
    head = (
        f"GET {running.headers['Location']} HTTP/1.1\r\nAuthorization: {shared.http.headers['Authorization']}"
    )
    with socket.create_connection(("127.0.0.1", shared.http.base_url.port or 0)) as poll:
        poll.sendall(f"{head}\r\n\r\n".encode())
    waiter.await_end()


def test_job_without_a_free_slot_is_refused_and_never_runs(shared: Supervisor, gate: Gate) -> None:
    running, waiter = shared.post("script", function(f"wait_at({gate.port})")), gate.accept()
    assert shared.post("script", function("Path('ran').touch()")).json()["started"] is False
    assert shared.post("reverse", b"another task").json()["started"] is False
    waiter.release()
    shared.finish(running)
    assert run(shared, "return Path('ran').exists()").result is False


def test_supervisor_offers_nothing_during_the_import_and_can_end_then(start: Start, gate: Gate) -> None:
    supervisor = start(f"{SCRIPT}\nwait_at({gate.port})")
    waiter = gate.accept()
    supervisor.close()
    waiter.await_end()
    assert "".join(supervisor.lines) == ""


@pytest.mark.parametrize(
    ("source", "error"),
    [
        ("import missing_library", 'tasks.py", line 1'),
        ("import os; os.abort()", "SIGABRT"),
        ("", "has no tasks"),
        ("from grapevine import task\n@task\ndef add(*a): ...", "Use a list"),
        ("from grapevine import task\n@task\ndef Add(a): ...", "Rename the task 'Add'"),
    ],
)
def test_failed_import_ends_the_supervisor(start: Start, source: str, error: str) -> None:
    supervisor = start(source)
    assert supervisor.await_end() == (1 if "missing_library" in source else 3)
    supervisor.expect(error)


def test_reload_gives_new_jobs_to_new_code_while_old_ones_finish(start: Start, gate: Gate) -> None:
    supervisor = start(SCRIPT, "--concurrency=2").connect()
    body = f"sys.held = connect({gate.port}); wait_at({gate.port}); return VERSION"
    old, process, waiter = supervisor.post("script", function(body)), gate.accept(), gate.accept()
    supervisor.reload(SCRIPT.replace('"old"', '"new"'))
    supervisor.expect("Reloaded")
    assert run(supervisor, "return VERSION").result == "new"
    waiter.release()
    assert supervisor.finish(old).result == "old"
    process.await_end()


def test_failed_reload_keeps_the_old_code(start: Start) -> None:
    supervisor = start(SCRIPT).connect()
    supervisor.reload("raise OSError('password')")
    news = json.loads(supervisor.expect('"failure"'))
    assert news["version"] == supervisor.version
    assert "OSError" in news["failure"] and "password" not in news["failure"]
    supervisor.expect("The old code keeps running")
    supervisor.reload(SCRIPT.replace("def script", "def renamed"))
    supervisor.expect("requires a restart")
    run(supervisor, "os._exit(1)")
    assert run(supervisor, "return VERSION").result == "old"


def test_replacement_takes_no_job_until_its_import_has_succeeded(start: Start, gate: Gate) -> None:
    supervisor = start(f"{SCRIPT}\nassert connect({gate.port}).recv(1), 'no database'")
    gate.accept().release()
    assert run(supervisor.connect(), "os._exit(1)").response.headers["Grapevine-Slots"] == "0"

    importing, refusal = gate.accept(), supervisor.post_now("script", function("pass"))
    assert (refusal.status_code, refusal.json()["started"]) == (503, False)
    importing.connection.close()
    supervisor.expect("AssertionError: no database")
    importing = gate.accept()
    assert "could not be imported" in supervisor.http.options("shared").json()["error"]
    importing.release()
    assert run(supervisor, "return 1").result == 1


def test_slot_is_replaced_after_an_exception_unless_that_is_harmless(shared: Supervisor) -> None:
    pid = run(shared, "return os.getpid()").result
    run(shared, "raise BadInput").error(422)
    shared.call("double-price", "mismatch").error(422)
    shared.call("kept").error()
    assert run(shared, "return os.getpid()").result == pid
    run(shared, "raise OSError").error()
    assert run(shared, "return os.getpid()").result != pid


def test_threads_end_with_their_cancelled_job(shared: Supervisor, gate: Gate) -> None:
    body = f"""
        from concurrent.futures import ThreadPoolExecutor
        ThreadPoolExecutor().submit(wait_at, {gate.port}).result()
    """
    running, waiter = shared.post("script", function(body)), gate.accept()
    shared.cancel(running)
    waiter.await_end()
    assert run(shared, "pass").log == ""


def test_slots_have_numbers_in_each_pool_which_outlast_max_jobs(start: Start, gate: Gate) -> None:
    source = f"{SCRIPT}\nSLOT = os.environ['GRAPEVINE_SLOT']\n"
    source += "@task(concurrency=1)\ndef own(source): return script(source)"
    supervisor = start(source, "--concurrency=2", "--max-jobs=2").connect()
    waiting = function(f"wait_at({gate.port}); return SLOT")
    running = [supervisor.post(name, waiting) for name in ("script", "own")]
    assert supervisor.post("own", waiting).status_code == 503

    first, second, third = (run(supervisor, "return SLOT, os.getpid()").result for _ in range(3))
    assert first == second != third
    assert first[0] == third[0] == "1"
    for _ in running:
        gate.accept().release()
    assert [supervisor.finish(it).result for it in running] == ["0", "0"]


@pytest.mark.parametrize("module", ["shop.tasks", "shop/tasks.py"])
def test_module_has_its_dotted_name_and_only_selects_its_task(
    start: Start, tmp_path: Path, module: str
) -> None:
    (shop := tmp_path / "shop").mkdir()
    (shop / "__init__.py").write_text("PRICE = 7")
    (shop / "tasks.py").write_text(
        "from grapevine import task\nfrom . import PRICE\n@task\ndef add_up(n): return n * PRICE, __name__"
    )
    supervisor = start(SCRIPT, module, "--only=add_up").connect()
    assert list(supervisor.tasks) == ["add-up"]
    assert supervisor.call("add-up", 2).result == [14, "shop.tasks"]
    supervisor.expect("add-up job-1 attempt 2 succeeded after")


@pytest.mark.skipif(sys.prefix == sys.base_prefix, reason="needs a virtual environment")
def test_task_finds_the_programs_of_its_virtual_environment(start: Start) -> None:
    supervisor = start(SCRIPT, PATH=os.defpath).connect()
    body = "return subprocess.check_output(['python3', '-c', 'import sys; print(sys.prefix)'], text=True)"
    assert run(supervisor, body).result.strip() == sys.prefix


def test_only_refuses_an_unknown_task(start: Start) -> None:
    supervisor = start(SCRIPT, "--only=scrip")
    assert supervisor.await_end() == 3
    supervisor.expect("There is no task scrip. The tasks are script.")


def test_workspace_that_a_cancelled_task_writes_again_is_deleted(shared: Supervisor, gate: Gate) -> None:
    body = f"try: wait_at({gate.port})\nfinally: (job.folder / 'late').mkdir(parents=True)"
    running, waiter = shared.post("script", function(body)), gate.accept()
    shared.cancel(running)
    waiter.await_end()
    deadline = time.monotonic() + PATIENCE
    while shared.workspace.exists():
        assert time.monotonic() < deadline


def test_django_is_set_up_and_a_dead_connection_is_replaced(start: Start, tmp_path: Path) -> None:
    database = {"ENGINE": "django.db.backends.sqlite3", "NAME": "db", "CONN_MAX_AGE": None}
    (tmp_path / "settings.py").write_text(
        f"DATABASES = dict(default={database})\nINSTALLED_APPS = ['django.contrib.contenttypes']"
    )
    source = f"{SCRIPT}\nimport django.contrib.contenttypes.models\nfrom django.db import connection"
    supervisor = start(source, DJANGO_SETTINGS_MODULE="settings").connect()
    body = """
        row = connection.cursor().execute("SELECT 1").fetchone()
        connection.connection.close()
        connection.is_usable = lambda: False  # A driver for a database server finds this out by itself.
        return row
    """
    assert [run(supervisor, body).result for _ in range(2)] == [[1], [1]]


def test_pool_of_django_is_checked_before_each_job(start: Start, tmp_path: Path) -> None:
    database = {"ENGINE": "django.db.backends.sqlite3", "NAME": "db"}
    (tmp_path / "settings.py").write_text(f"DATABASES = dict(default={database})")
    supervisor = start(SCRIPT, DJANGO_SETTINGS_MODULE="settings").connect()
    body = """
        from unittest.mock import Mock
        from django.db import connections
        # SQLite has no pool, so this one is put where the backend for PostgreSQL keeps its own.
        pools = vars(connections["default"]).setdefault("_connection_pools", {"default": Mock()})
        return pools["default"].check.call_count
    """
    assert [run(supervisor, body).result for _ in range(3)] == [0, 1, 2]


def test_hook_ends_before_its_slot_is_replaced(start: Start) -> None:
    hook = "from grapevine import around_job\n@around_job\ndef hook():\n try: yield\n finally: print(job.id)"
    answer = run(start(SCRIPT + hook).connect(), "raise OSError")
    assert (answer.error(), answer.log) == ("OSError", "job-1\n")


@pytest.mark.parametrize("victim", ["peer", "supervisor"])
def test_slot_and_its_child_do_not_outlive_a_kill(start: Start, gate: Gate, victim: str) -> None:
    supervisor = start(SCRIPT).connect()
    body = f"""
        held = connect({gate.port})
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        subprocess.Popen(["cat"], stdin=held, process_group=0)
        held.send(b".")
        ctypes.{"PyDLL" if victim == "peer" else "CDLL"}(None).pause()  # PyDLL holds the GIL.
    """
    supervisor.post("script", function(body))
    waiter = gate.accept()
    waiter.connection.recv(1)
    if victim == "peer":
        supervisor.close()
        assert [it for it in supervisor.lines[1:] if it and "was interrupted" not in it] == []
    else:
        supervisor.process.kill()
    waiter.await_end()


def test_slot_that_cannot_start_leaks_no_descriptor(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "executable", "/missing")
    program: Any = None
    before = os.listdir("/dev/fd")
    with pytest.raises(FileNotFoundError):
        asyncio.run(Slot(0).start(program))
    assert len(os.listdir("/dev/fd")) <= len(before)


@pytest.mark.parametrize("imports", ["", "import secrets, queue, email, types"])
def test_modules_of_a_project_may_have_standard_names(start: Start, tmp_path: Path, imports: str) -> None:
    for name in "secrets", "queue", "email", "types":
        (tmp_path / f"{name}.py").write_text(f"OWN = {name[0]!r}")
    # These libraries need the standard modules.
    supervisor = start(f"{SCRIPT}{imports}\nimport smtplib, multiprocessing.pool\n{TYPED}").connect()
    assert supervisor.call("double-price", {"price": 2}).result["price"] == 4
    body = """
        import numpy.random, secrets, queue, email, types
        return secrets.OWN + queue.OWN + email.OWN + types.OWN
    """
    assert run(supervisor, body).result == "sqet"


def test_version_is_that_of_the_imported_sources_which_a_replacement_keeps(
    start: Start, tmp_path: Path
) -> None:
    source = f"{SCRIPT}import helper"
    (elsewhere := tmp_path / "elsewhere").mkdir()
    (elsewhere / "unused.py").touch()
    (elsewhere / "helper.py").write_bytes(b"SIDE = 1\r\n")
    (tmp_path / "helper.py").write_text("SIDE = 1\n")
    supervisor = start(source)
    with contextlib.closing(Supervisor(elsewhere, source)) as other:
        assert supervisor.connect().version == other.connect().version

    (tmp_path / "helper.py").write_text("SIDE = 2\n")
    run(supervisor, "os._exit(1)")
    assert run(supervisor, "return helper.SIDE").result == 1
    supervisor.reload(source)
    assert json.loads(supervisor.expect('"step"'))["version"] != supervisor.version
    assert run(supervisor, "return helper.SIDE").result == 2


def test_task_that_enters_its_folder_leaves_the_next_one_in_the_project(shared: Supervisor) -> None:
    body = "before = os.getcwd(); os.chdir(job.folder); return [os.getpid(), before]"
    assert run(shared, body).result == run(shared, body).result
