#!/usr/bin/env python3
"""Measures the time that a far worker needs for its jobs, beside the least time that its slots and its link allow.

    near      jobs of 0.1 s over a link without delay
    short     the same jobs with a round trip of 80 ms
    photos    payloads of 2 MB
    vectors   results of 200 KB
    videos    payloads of 30 MB and results of 6 MB
    one-file  a single payload of 200 MB

The requester and the Python worker are real processes, but a job only sleeps, and the link is a proxy without packet
loss. A network namespace keeps the worker from bypassing the proxy, so this needs root and iproute2. It also needs
both Python packages of Grapevine, rabbitmq-server for Celery, and conda-forge's ndcctools for TaskVine.
"""

import argparse
import contextlib
import functools
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from grapevine import Client

import figures
import vine_manager
from makespan import Celery, PrefetchingCelery, Program
from support import http
from support.links import MBIT, Link
from support.namespaces import sh
from support.peers import as_arguments, free_address
from support.waiting import PATIENCE

KB, MB = 10**3, 10**6
GRAPEVINE = Path(sys.executable).with_name("grapevine")  # The launcher, which has its own JVM options.


class Scenario(NamedTuple):
    """Has times in seconds, sizes in bytes, and the worker's bandwidths in bytes a second."""

    round_trip: float
    down: float
    up: float
    jobs: int
    seconds: float
    slots: int = 1
    payload: int = 200
    result: int = 200

    def least_seconds(self):
        """Download, work and upload form a pipeline. Once it is full, its bottleneck sets the rate."""
        download, upload = self.payload / self.down, self.result / self.up
        latency = self.round_trip + download + self.seconds + upload
        bottleneck = max(download, self.seconds / self.slots, upload)
        return latency + (self.jobs - self.slots) * bottleneck


SCENARIOS = {
    "near": Scenario(0, 10_000 * MBIT, 10_000 * MBIT, jobs=320, seconds=0.1, slots=4),
    "short": Scenario(0.08, 100 * MBIT, 100 * MBIT, jobs=320, seconds=0.1, slots=4),
    "photos": Scenario(0.04, 50 * MBIT, 10 * MBIT, jobs=20, seconds=0.4, payload=2 * MB, result=2 * KB),
    "vectors": Scenario(0.08, 50 * MBIT, 10 * MBIT, jobs=32, seconds=0.25, payload=20 * KB, result=200 * KB),
    "videos": Scenario(0.04, 100 * MBIT, 20 * MBIT, jobs=5, seconds=3, payload=30 * MB, result=6 * MB),
    "one-file": Scenario(0.1, 200 * MBIT, 200 * MBIT, jobs=1, seconds=0, payload=200 * MB),
}

# These run by default. RabbitMQ refuses a message as large as that of one-file.
USUAL = ["short", "photos", "vectors", "videos"]

TASK = """
@task(concurrency={scenario.slots})
def {function}(payload: bytes) -> bytes:
    if payload == b"ping":
        return payload
    time.sleep({scenario.seconds})
    return os.urandom({scenario.result})
"""


def isolated_link(stack):
    """Makes a network namespace whose only way out is the link."""
    namespace = f"distance-{os.getpid()}"
    sh(f"ip netns add {namespace}")
    stack.callback(sh, f"ip netns delete {namespace}")
    sh("ip link set lo up", namespace)
    return Link(namespace, http.free_port())


def start_peers(link, stack, code):
    """Starts a requester, and a worker with this Python code behind the link. Returns a client."""
    module = Path(stack.enter_context(tempfile.TemporaryDirectory()), "tasks.py")
    module.write_text(code)
    return stack.enter_context(Client(start_requester_and_worker(link, stack, module)))


def start_requester_and_worker(link, stack, *work):
    """Starts a requester, and `grapevine work` with these arguments behind the link. Returns the requester's URL."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    port, address = http.free_port(), f"/ip4/127.0.0.1/tcp/{link.port}"
    # The first peer of an installation would build this AOT cache in the background, during the measurement.
    subprocess.check_call([sys.executable, "-m", "grapevine_server._cache"], stdout=subprocess.DEVNULL)

    def peer(command, settings, *rest):
        arguments = as_arguments({"network.secret-file": folder / "secret", "network.mdns": False} | settings)
        program = Program(*command, f"--server.port={port}", *arguments, *rest)
        return stack.enter_context(program)

    requester = peer([GRAPEVINE], {"roles": "requester", "access.open": True, "network.listen": address})
    peer(
        ["ip", "netns", "exec", link.namespace, GRAPEVINE, "work"],
        {"roles": "worker", "network.listen": free_address(), "network.bootstrap": address},
        *work,
    )
    requester.await_output("is ready as peer")
    return f"http://127.0.0.1:{port}"


def start_grapevine(link, stack):
    """Gives the worker a task for each scenario, and returns a function that runs jobs."""
    tasks = [TASK.format(function=name.replace("-", "_"), scenario=one) for name, one in SCENARIOS.items()]
    client = start_peers(link, stack, "import os, time\nfrom grapevine import task\n" + "".join(tasks))
    return lambda name, payloads: [job.result(PATIENCE) for job in [client.submit(name, one) for one in payloads]]


def celery_task(port):
    """Pickle keeps bytes as they are, whereas JSON would add a third to them."""
    import celery

    app = celery.Celery(broker=f"amqp://127.0.0.1:{port}", backend="rpc://")
    app.conf.update(
        task_acks_late=True, task_serializer="pickle", result_serializer="pickle", accept_content=["pickle"]
    )

    @app.task(name="work", shared=False)
    def work(name, payload):
        if payload == b"ping":
            return payload
        time.sleep(SCENARIOS[name].seconds)
        return os.urandom(SCENARIOS[name].result)

    return work


def start_celery(multiplier, link, stack):
    """Like start_grapevine, with a broker, and a worker for each number of slots."""
    Celery.start_broker(link.port, stack)
    command = ["ip", "netns", "exec", link.namespace, sys.executable, __file__, "--celery-worker", link.port]
    for slots in {scenario.slots for scenario in SCENARIOS.values()}:
        options = [f"--concurrency={slots}", f"--queues={slots}", f"--hostname={slots}"]
        stack.enter_context(Program(*command, *options, f"--prefetch-multiplier={multiplier}", C_FORCE_ROOT=1))
    task = celery_task(link.port)
    stack.callback(task.app.close)

    def run(name, payloads):
        jobs = [task.apply_async((name, one), queue=str(SCENARIOS[name].slots)) for one in payloads]
        return [job.get(PATIENCE) for job in jobs]

    return run


def start_taskvine(link, stack):
    """Like start_grapevine. Each job is a shell command, whose payload and result are files."""
    run_stages = vine_manager.start(link, stack)

    def run(name, payloads):
        scenario, numbers = SCENARIOS[name], range(len(payloads))
        work = "echo" if payloads == [b"ping"] else f"sleep {scenario.seconds}; head -c {scenario.result} /dev/urandom"
        with tempfile.TemporaryDirectory() as folder:
            for number, payload in enumerate(payloads):
                Path(folder, f"in{number}").write_bytes(payload)
            commands = [(f"{work} >out{number}", [f"in{number}"], [f"out{number}"]) for number in numbers]
            run_stages(Path(folder), scenario.slots, commands)
            return [Path(folder, f"out{number}").read_bytes() for number in numbers]

    return run


SYSTEMS = {
    "gossip": ("Grapevine", start_grapevine),
    "celery": (Celery.title, functools.partial(start_celery, Celery.prefetch_multiplier)),
    "celery-prefetching": (
        PrefetchingCelery.title,
        functools.partial(start_celery, PrefetchingCelery.prefetch_multiplier),
    ),
    "taskvine": ("TaskVine", start_taskvine),
}


def measure(name, link, run):
    """Returns the seconds from the first submission until the client has all results."""
    scenario = SCENARIOS[name]
    link.down.configure(scenario.down, scenario.round_trip / 2)
    link.up.configure(scenario.up, scenario.round_trip / 2)
    payloads = [os.urandom(scenario.payload) for _ in range(scenario.jobs)]
    run(name, [b"ping"])
    began = time.monotonic()
    results = run(name, payloads)
    seconds = time.monotonic() - began
    assert list(map(len, results)) == [scenario.result] * scenario.jobs
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, default=USUAL, help="the scenarios")
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS))
    parser.add_argument("--json", type=Path, default="target/distance.json", help="default: %(default)s")
    options = parser.parse_args()
    results = {name: {} for name in options.only}
    figures.print_header("Scenario", "System", "Time, s", "First run, s", "Least, s", "Down, MB", "Up, MB")
    for title, start in map(SYSTEMS.get, options.systems):
        with contextlib.ExitStack() as stack:
            link = isolated_link(stack)
            run = start(link, stack)
            for name in options.only:
                runs = results[name][title] = [measure(name, link, run) for _ in range(figures.RUNS)]
                options.json.write_text(json.dumps(results, indent=2))
                row = runs[0], SCENARIOS[name].least_seconds(), link.down.bytes / MB, link.up.bytes / MB
                figures.print_row(name, title, figures.median_and_range(runs), *map(figures.number, row))


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--celery-worker", port, *options]:
            celery_task(port).app.worker_main(["worker", "--without-gossip", "--without-mingle", *options])
        case _:
            main()
