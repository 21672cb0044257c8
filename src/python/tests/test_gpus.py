"""How a real worker hands out the GPUs that a fake nvidia-smi lists."""

import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from grapevine import Job
from scripts import SCRIPT
from support import PATIENCE, Gate, grapevine
from worker_driver import Worker, ends_of, error_of, is_waiting, working

TASKS = f"""{SCRIPT}
GPUS, SLOT = os.environ.get("CUDA_VISIBLE_DEVICES"), os.environ["GRAPEVINE_SLOT"]

@task(gpus=0.5, concurrency=2)
def half(source: str):
    return script(source)

@task(gpus=1, concurrency=2, keep_slot=True)
def whole(source: str):
    return script(source)
"""

COMMAND = """
import json, os
from gate import wait_at

wait_at(int(input()))
print(json.dumps(os.environ["CUDA_VISIBLE_DEVICES"]))
"""

# The machine also has GPU 0. The slots hold three of these, which leaves two for commands.
USABLE = ["1", "2", "3", "4", "GPU-5"]


def path_with_gpus(folder: Path, count: int) -> str:
    lines = "".join(f"echo 'GPU-{it}932f937, NVIDIA L4'\n" for it in range(count))
    (program := folder / "nvidia-smi").write_text(f'#!/bin/sh\necho asked >>"$0.log"\n{lines}')
    program.chmod(0o700)
    return f"{folder}{os.pathsep}{os.environ['PATH']}"


@pytest.fixture(scope="module")
def worker(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Worker]:
    folder = tmp_path_factory.mktemp("gpus")
    (command := folder / "command.py").write_text(COMMAND)
    settings = (
        f"--grapevine.process.commands.render.arguments={sys.executable},{command}",
        "--grapevine.process.commands.render.concurrency=5",
        "--grapevine.worker.work-types=script,half,whole,render",
    )
    variables = {"PATH": path_with_gpus(folder, 6), "CUDA_VISIBLE_DEVICES": ",".join(USABLE)}
    with working(folder, TASKS, *settings, **variables) as worker:
        yield worker


def seats(worker: Worker, gate: Gate, task: str) -> dict[str, Any]:
    """The GPUs that both slots of a task had at their import, by the number of the slot."""
    jobs = [worker.start(f"wait_at({gate.port}); return SLOT, GPUS", task) for _ in range(2)]
    for waiter in [gate.accept() for _ in jobs]:
        waiter.release()
    return dict(it.result(PATIENCE) for it in jobs)


def free_gpus(worker: Worker, gate: Gate) -> set[str]:
    return set(USABLE) - {it for task in ("half", "whole") for it in seats(worker, gate, task).values()}


def render(worker: Worker, gate: Gate, gpus: float) -> Job[Any]:
    hard = [{"attribute": "gpus", "is": "USES", "value": str(gpus)}]
    return worker.client.submit("render", gate.port, requirements={"hard": hard}, max_attempts=1)


def devices_of(job: Job[Any]) -> str:
    return b"".join(job.stream(PATIENCE)).decode().strip('"\n')


def test_worker_keeps_one_list_of_the_gpus_that_it_may_use(worker: Worker) -> None:
    attributes = worker.state()["attributes"]
    assert (attributes["gpus"], attributes["gpu-model"]) == ("5", "NVIDIA L4")
    assert (worker.folder / "nvidia-smi.log").read_text() == "asked\n"


def test_each_slot_gets_its_own_gpu_and_fractions_share_one(worker: Worker, gate: Gate) -> None:
    whole, half = seats(worker, gate, "whole"), seats(worker, gate, "half")
    assert whole.keys() == half.keys() == {"0", "1"}
    assert half["0"] == half["1"]
    assert len({whole["0"], whole["1"], half["0"]} & set(USABLE)) == 3


def test_task_without_gpus_keeps_the_variable_of_the_worker(worker: Worker) -> None:
    assert worker.run("return GPUS") == ",".join(USABLE)


def test_replacement_and_reload_keep_the_gpu_of_each_slot(worker: Worker, gate: Gate) -> None:
    before = seats(worker, gate, "whole")
    error_of(worker.start("os._exit(1)", "whole"))
    assert seats(worker, gate, "whole") == before
    worker.reload(TASKS)
    assert seats(worker, gate, "whole") == before


def test_task_that_ends_promptly_on_cancellation_keeps_its_model(worker: Worker, gate: Gate) -> None:
    def pids() -> set[int]:
        jobs = [worker.start(f"wait_at({gate.port}); return os.getpid()", "whole") for _ in range(2)]
        for waiter in [gate.accept() for _ in jobs]:
            waiter.release()
        return {it.result(PATIENCE) for it in jobs}

    before = pids()
    job, waiter = worker.start(f"wait_at({gate.port})", "whole"), gate.accept()
    job.cancel()
    assert pids() == before
    waiter.connection.close()


def test_each_command_gets_its_own_gpu_but_none_that_a_slot_holds(worker: Worker, gate: Gate) -> None:
    free = free_gpus(worker, gate)
    started = [(render(worker, gate, 1), gate.accept()) for _ in range(2)]
    late = render(worker, gate, 1)
    worker.run("pass")
    assert is_waiting(late)
    for _, waiter in started:
        waiter.release()
    gate.accept().release()
    assert {devices_of(job) for job, _ in started} == free
    assert devices_of(late) in free


def test_commands_with_fractions_share_a_gpu(worker: Worker, gate: Gate) -> None:
    free = free_gpus(worker, gate)
    started = [(render(worker, gate, it), gate.accept()) for it in (0.5, 0.5, 1)]
    for _, waiter in started:
        waiter.release()
    first, second, whole = (devices_of(job) for job, _ in started)
    assert first == second and {first, whole} == free


def test_command_can_have_all_free_gpus_but_no_more(worker: Worker, gate: Gate) -> None:
    free = free_gpus(worker, gate)
    greedy, job = render(worker, gate, 3), render(worker, gate, 2)
    gate.accept().release()
    assert set(devices_of(job).split(",")) == free
    assert ends_of(greedy) == []
    greedy.cancel()


def test_running_gpu_task_leaves_the_free_gpus_to_commands(worker: Worker, gate: Gate) -> None:
    started = [(worker.start(f"wait_at({gate.port})", "whole"), gate.accept()) for _ in range(2)]
    started.append((render(worker, gate, 2), gate.accept()))
    for job, waiter in started:
        waiter.release()
        job.result(PATIENCE)


def test_worker_with_too_few_gpus_says_so_at_its_start(tmp_path: Path) -> None:
    (tmp_path / "tasks.py").write_text(TASKS)
    variables = {"PATH": path_with_gpus(tmp_path, 3), "CUDA_VISIBLE_DEVICES": "0,1"}
    with grapevine(tmp_path, "work", "tasks.py", **variables) as command:
        assert command.await_end() == 1
        assert "The task half needs 0.5 for each slot" in command.expect("too few GPUs: 2")
