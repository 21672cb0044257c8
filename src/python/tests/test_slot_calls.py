"""What a slot makes of a call: its arguments, result, output and progress. No worker takes part."""

import contextlib
import json
import signal
from collections.abc import Iterator
from typing import Any

import pytest

from scripts import SCRIPT, TYPED, function
from slot_driver import Slot, Start
from support import Gate


@pytest.fixture(scope="module")
def slot(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Slot]:
    with contextlib.closing(Slot(tmp_path_factory.mktemp("tasks"), SCRIPT + TYPED)) as slot:
        yield slot


def test_type_has_hyphens_shared_slots_a_description_and_a_schema(slot: Slot) -> None:
    described = slot.tasks["double-price"]
    assert (described["concurrency"], described["description"]) == (0, "Doubles the price of an order.")
    assert json.loads(described["payloadSchema"])["required"] == ["price"]


def test_async_task_gets_and_returns_a_model(slot: Slot) -> None:
    assert slot.call("double-price", {"price": 2}).result == {"price": 4, "note": None}


@pytest.mark.parametrize(("payload", "error"), [({"price": "x"}, "payload.price: "), (b"\xff", "not JSON")])
def test_mismatch_is_marked_for_the_peer(slot: Slot, payload: Any, error: str) -> None:
    answer = slot.call("double-price", payload)
    assert error in answer.error("mismatch")


@pytest.mark.parametrize("size", [0, 10_000])
def test_bytes_are_raw_in_both_directions(slot: Slot, size: int) -> None:
    data = bytes(range(256)) * size
    answer = slot.call("reverse", data)
    assert (answer.value["mediaType"], answer.content) == ("application/octet-stream", data[::-1])


@pytest.mark.parametrize("size", [1, 10_000])
def test_raw_body_becomes_one_file_with_the_suffix_of_its_media_type(slot: Slot, size: int) -> None:
    data = bytes(range(256)) * size
    (file,) = slot.call("copy", data, "application/pdf; version=2").files
    assert (file["name"], file["mediaType"], file["path"].read_bytes()) == (
        "input.pdf",
        "application/pdf",
        data,
    )
    assert [it for it in slot.job_folder.rglob("*") if it.is_file()] == [file["path"]]


def test_list_of_children_has_each_distinct_file_once(slot: Slot) -> None:
    body = """
        from grapevine import fan_out
        file = Path(__file__)
        large = [reverse.job(bytes(100_000)) for _ in range(2)]
        return fan_out([copy.job(file), count.job([file, file]), *large])
    """
    answer = slot.run(body)
    assert [file["name"] for file in answer.files] == ["tasks.py", "bytes"]
    lines = map(json.loads, answer.content.splitlines())
    assert [it["files"] for it in lines if "type" in it] == [
        {"": 0},
        {"/pages/0": 0, "/pages/1": 0},
        {"": 1},
        {"": 1},
    ]


def test_result_can_be_a_file_in_the_folder_of_the_job(slot: Slot) -> None:
    (file,) = slot.run("file = job.folder / 'a.json'; file.touch(); return file").files
    assert (file["place"], file["path"]) == ("", slot.job_folder / "a.json")
    assert "not a file" in slot.run("return job.folder / 'a.json'").error("bad-result")


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("numpy.eye(2, dtype='float32')", [[1, 0], [0, 1]]),
        ("{'a': [numpy.int64(1), numpy.float64(0.5), numpy.bool_(True)]}", {"a": [1, 0.5, True]}),
        ("Order(price=1, note=numpy.arange(2))", {"price": 1, "note": [0, 1]}),
    ],
)
def test_numpy_result_becomes_json(slot: Slot, value: str, expected: Any) -> None:
    assert slot.run(f"import numpy; return {value}").result == expected


@pytest.mark.parametrize("value", ["object()", "{'mean': float('nan')}", "[job.folder / 'missing']"])
def test_result_that_cannot_be_sent_forbids_a_retry(slot: Slot, value: str) -> None:
    answer = slot.run(f"return {value}")
    assert "its result cannot be sent" in answer.error("bad-result")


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
def test_relative_path_in_a_result_or_a_child_is_refused_with_advice(slot: Slot, value: str) -> None:
    answer = slot.run(f"from grapevine import fan_out; file = Path('tasks.py'); return {value}")
    assert "tasks.py is relative" in answer.error("bad-result") and "job.folder" in answer.error("bad-result")


def test_bad_input_is_final(slot: Slot) -> None:
    assert slot.run("raise BadInput('no text')").error("bad-input") == "BadInput: no text"


def test_exception_has_its_log_and_a_trace_that_begins_in_the_task(slot: Slot) -> None:
    answer = slot.run("print('so far'); raise OSError('full')")
    assert (answer.error(), answer.log) == ("OSError: full", "so far\n")
    assert "tasks.py" in answer.head["trace"].splitlines()[1]


def test_job_knows_its_id_and_attempt(slot: Slot) -> None:
    assert slot.run("return job.id, job.attempt").result == ["job-1", 2]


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
def test_output_arrives_before_the_result(slot: Slot, body: str, log: str) -> None:
    answer = slot.run(body)
    assert (answer.result, answer.log) == (None, log)


def test_event_loop_is_restored_after_a_job_that_ran_its_own(slot: Slot) -> None:
    assert slot.run("return asyncio.run(asyncio.sleep(0, 1))").result == 1
    assert slot.run("return asyncio.get_event_loop().is_closed()").result is False


def test_hook_ends_before_the_failure_is_sent(start: Start) -> None:
    hook = "from grapevine import around_job\n@around_job\ndef hook():\n try: yield\n finally: print(job.id)"
    answer = start(SCRIPT + hook).run("raise OSError")
    assert (answer.error(), answer.log) == ("OSError", "job-1\n")


def test_task_that_enters_its_folder_leaves_the_next_one_in_the_project(slot: Slot) -> None:
    body = "before = os.getcwd(); os.chdir(job.folder); return [os.getpid(), before]"
    assert slot.run(body).result == slot.run(body).result


def test_exit_of_a_background_coroutine_is_no_success(start: Start) -> None:
    body = "async def leave(): sys.exit(0)\nheld = asyncio.create_task(leave())\nawait asyncio.Future()"
    assert start(SCRIPT).call("script", function(body, "async def")).error() == "SystemExit: 0"


def test_job_can_import_code_that_it_has_generated(start: Start) -> None:
    body = """
        (job.folder / "made.py").write_text("VALUE = %d")
        sys.path.insert(0, str(job.folder))
        import made
        return sys.modules.pop("made").VALUE
    """
    slot = start(SCRIPT)
    assert [slot.run(body % it).result for it in (1, 2)] == [1, 2]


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
def test_progress_accepts_any_value(slot: Slot, arguments: str, shown: tuple[int, str]) -> None:
    answer = slot.run(f"job.progress({arguments})")
    assert (answer.result, answer.progress) == (None, [shown])


def test_interrupt_between_two_calls_is_ignored(slot: Slot) -> None:
    slot.process.send_signal(signal.SIGINT)
    assert slot.run("return 1").result == 1


def test_interrupted_coroutine_cleans_up_and_says_where_it_was(slot: Slot, gate: Gate) -> None:
    body = f"""
        asyncio.get_running_loop().call_soon(connect, {gate.port})
        try:
            await asyncio.Future()
        finally:
            print("cleaned up")
    """
    slot.post("script", function(body, "async def"))
    gate.accept().await_end()
    slot.process.send_signal(signal.SIGINT)
    answer = slot.finish()
    assert "in body" in answer.head["trace"]
    assert answer.log.endswith("cleaned up\n")
