#!/usr/bin/env python3
"""Measures the time that a far worker needs for its jobs, beside the least time that its slots and its link allow.

    near      jobs of 0.1 s over a link without delay
    short     the same jobs with a round trip of 80 ms
    photos    payloads of 2 MB
    vectors   results of 200 KB
    videos    payloads of 30 MB and results of 6 MB
    one-file  a single payload of 200 MB

The requester and the Python worker are real processes, but a job only sleeps, and the link is a proxy without packet
loss. A network namespace keeps the worker from bypassing the proxy, so this needs root and iproute2. It also needs the
Python client from src/python.
"""

import argparse
import contextlib
import json
import os
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from grapevine import Client

import figures
from makespan import Program
from support import http
from support.links import MBIT, Link
from support.namespaces import sh
from support.peers import JAR, JAVA, as_arguments, free_address
from support.waiting import PATIENCE

KB, MB = 10**3, 10**6
JVM_OPTIONS = ("-XX:+UseSerialGC",)  # C2 stays on, since C1 has no intrinsics for ChaCha20 and SHA-256.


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


def start_peers(link, stack):
    """Starts a requester, and a worker with a task for each scenario. Returns the requester's HTTP port."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    module, key = folder / "tasks.py", folder / "swarm.key"
    tasks = [TASK.format(function=name.replace("-", "_"), scenario=one) for name, one in SCENARIOS.items()]
    module.write_text("import os, time\nfrom grapevine import task\n" + "".join(tasks))
    key.touch(mode=0o600)
    key.write_text(f"/key/swarm/psk/1.0.0/\n/base16/\n{os.urandom(32).hex()}\n")
    port, address = http.free_port(), f"/ip4/127.0.0.1/tcp/{link.port}"
    grapevine = [JAVA, *JVM_OPTIONS, "-jar", JAR]

    def peer(command, settings):
        arguments = as_arguments({"network.key-file": key, "network.mdns": False} | settings)
        program = Program(*command, f"--server.port={port}", *arguments, GRAPEVINE_PYTHON=sys.executable)
        return stack.enter_context(program)

    requester = peer(grapevine, {"roles": "requester", "access.open": True, "network.listen": address})
    peer(
        ["ip", "netns", "exec", link.namespace, *grapevine, "work", module],
        {"roles": "worker", "network.listen": free_address(), "network.bootstrap": address},
    )
    requester.await_output("is ready as peer")
    return port


def measure(name, link, port):
    """Times a scenario from the moment at which its full queue resumes until the client has all results."""

    def set_paused(paused):
        status, answer = http.call(port, "PUT", f"queues/{name}", {"paused": paused})
        assert status < 300, answer

    scenario = SCENARIOS[name]
    link.down.configure(scenario.down, scenario.round_trip / 2)
    link.up.configure(scenario.up, scenario.round_trip / 2)
    with Client(f"http://127.0.0.1:{port}") as client:
        client.submit(name, b"ping").result(timeout=PATIENCE)
        set_paused(True)
        jobs = [client.submit(name, os.urandom(scenario.payload)) for _ in range(scenario.jobs)]
        began = time.monotonic()
        set_paused(False)
        for job in jobs:
            assert len(job.result(timeout=PATIENCE)) == scenario.result
        seconds = time.monotonic() - began
    return {
        "seconds": seconds,
        "least_seconds": scenario.least_seconds(),
        "ratio": seconds / scenario.least_seconds(),
        "down_mb": link.down.bytes / MB,
        "up_mb": link.up.bytes / MB,
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, default=list(SCENARIOS), help="the scenarios")
    parser.add_argument("--json", type=Path, default="target/distance.json", help="default: %(default)s")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        link = isolated_link(stack)
        port = start_peers(link, stack)
        results = {}
        figures.print_header("Scenario", "Time, s", "Least time, s", "Ratio", "Down, MB", "Up, MB")
        for name in options.only:
            results[name] = measure(name, link, port)
            options.json.write_text(json.dumps(results, indent=2))
            figures.print_row(name, *(f"{value:.2f}" for value in results[name].values()))


if __name__ == "__main__":
    main()
