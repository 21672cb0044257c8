#!/usr/bin/env python3
"""Measures the time to finish the same jobs by gossip, by round robin and with Celery.

The systems are real processes, but the machines are simulated: a job sleeps for one second divided by the speed of its
worker. Each system has three workers with four slots each, and gets all jobs at once.

    equal     all workers have the speed 1
    unequal   their speeds are 1, 1/2 and 1/4
    dies      one of three equal workers gets SIGKILL after a quarter of the expected time
    freezes   it gets SIGSTOP instead, so its connections stay open

Each scenario starts new processes, so that Grapevine does not know its workers in the first round. A faulty worker
returns after each round, and fails again in the next. Since the jobs only sleep, the systems run side by side.
Celery needs rabbitmq-server.
"""

import argparse
import contextlib
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import NamedTuple

import figures
from support import http
from support.peers import JAR, JAVA, QUICK_START, as_arguments, free_address
from support.waiting import until

SLOTS = 4
JOB_SECONDS = 1
TIMEOUT = 10  # seconds of silence after which the rivals give a worker up; the slowest job takes 4


class Scenario(NamedTuple):
    title: str
    speeds: tuple[float, ...] = (1, 1, 1)
    fault: signal.Signals | None = None


SCENARIOS = {
    "equal": Scenario("Equal workers"),
    "unequal": Scenario("Unequal workers", speeds=(1, 0.5, 0.25)),
    "dies": Scenario("One worker dies", fault=signal.SIGKILL),
    "freezes": Scenario("One worker freezes", fault=signal.SIGSTOP),
}


class Machine(BaseHTTPRequestHandler):
    """Does the work that is posted to /SPEED."""

    def do_POST(self):
        job = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        time.sleep(job["seconds"] / float(self.path[1:]))
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: application/json\r\nContent-Length: 4\r\n\r\ntrue")


class Program:
    """A process group with a folder of its own, which runs during its `with` block."""

    def __init__(self, *command, **variables):
        self.command = list(map(str, command))
        self.environment = os.environ | {name: str(value) for name, value in variables.items()}
        self.folder = Path(tempfile.mkdtemp(prefix="makespan-"))
        self.log = self.folder / "log"

    def start(self):
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                self.command,
                cwd=self.folder,
                env=self.environment,
                stdout=log,
                stderr=log,
                stdin=subprocess.DEVNULL,
                process_group=0,
            )

    def await_output(self, text):
        until(f"{self.command} prints {text}", lambda: text in self.log.read_text())

    def send_signal(self, number):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def recover(self):
        if self.process.poll() is None:
            self.send_signal(signal.SIGCONT)
        else:
            self.start()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, failure, *_):
        self.send_signal(signal.SIGKILL)
        self.process.wait()
        if failure:
            print(self.log.read_text()[-1000:], file=sys.stderr)
        shutil.rmtree(self.folder, ignore_errors=True)


def in_parallel(function, items):
    with ThreadPoolExecutor(len(items)) as threads:
        return list(threads.map(function, items))


class Gossip:
    """A requester on SQLite and its workers. The number of slots is their only tuning."""

    title = "Grapevine"

    def __init__(self, speeds, stack):
        def peer(port, settings):
            common = {"access.open": True, "network.open": True, "network.mdns": False}
            arguments = [f"--server.port={port}", *as_arguments(common | settings)]
            return stack.enter_context(Program(JAVA, *QUICK_START, "-jar", JAR, *arguments))

        machines = stack.enter_context(http.Server(Machine))
        self.port, address = http.free_port(), free_address()
        self.requester = peer(self.port, {"roles": "requester", "network.listen": address})
        self.workers = []
        for number, speed in enumerate(speeds):
            settings = {
                "roles": "worker",
                "name": f"w{number}",
                "network.listen": free_address(),
                "network.bootstrap": address,
                "http.endpoints.compute.url": f"{machines.url}/{speed}",
                "http.endpoints.compute.concurrency": SLOTS,
            }
            self.workers.append(peer(http.free_port(), settings))

    def await_workers(self):
        """Sends each worker a job of another type, which says nothing about its speed."""

        def connected():
            return {one["name"] for one in http.call(self.port, "GET", "workers")[1]["items"]}

        for peer in self.requester, *self.workers:
            peer.await_output("is ready as peer")
        names = {f"w{number}" for number in range(len(self.workers))}
        until("the requester knows all workers", lambda: names <= connected())
        for name in names:
            there = {"hard": [{"attribute": "name", "is": "EQUALS", "value": name}]}
            self.job({"type": "echo", "payload": 0, "requirements": there})

    def job(self, request):
        wait = {"Prefer": "wait=25"}
        status, job = http.call(self.port, "POST", "jobs", request | {"timeout": "PT5M"}, wait)
        while status < 300 and not job["finishedAt"]:
            status, job = http.call(self.port, "GET", f"jobs/{job['id']}", headers=wait)
        assert job["status"] == "SUCCEEDED", job

    def run(self, jobs):
        in_parallel(self.job, [{"type": "compute", "payload": {"seconds": JOB_SECONDS}}] * jobs)


class RoundRobin:
    """Deals the jobs out in turn. After an error or a timeout, it deals that worker's jobs out to the others."""

    title = "Round robin"

    def __init__(self, speeds, stack):
        self.speeds = {http.free_port(): speed for speed in speeds}
        self.workers = [
            stack.enter_context(Program(sys.executable, __file__, "--http-worker", port)) for port in self.speeds
        ]

    def await_workers(self):
        until("the workers answer", lambda: all(self.post(port, 0) for port in self.speeds))

    def post(self, port, seconds):
        return http.call(port, "POST", f"/{self.speeds[port]}", {"seconds": seconds}, timeout=TIMEOUT)

    def run(self, jobs):
        turns, alive = itertools.cycle(self.speeds), set(self.speeds)
        slots = {port: threading.Semaphore(SLOTS) for port in alive}

        def job(_):
            while alive:
                port = next(turns)
                with slots[port]:
                    try:
                        if port in alive:
                            return self.post(port, JOB_SECONDS)
                    except OSError, HTTPException:
                        alive.discard(port)
            raise AssertionError("All workers have failed.")

        in_parallel(job, range(jobs))


class Celery:
    """Has the settings for long tasks: late acknowledgements and no prefetching beyond the slots.

    The broker is RabbitMQ, which redelivers a task as soon as its worker disconnects or misses two heartbeats. Redis
    would wait for its visibility timeout.
    """

    title = "Celery, no prefetching"
    prefetch_multiplier = 1

    def __init__(self, speeds, stack):
        port = http.free_port()
        self.start_broker(port, stack)
        self.task = self.define_task(port)
        stack.callback(self.task.app.close)
        # Celery names its reply queue by the thread's id, which a later thread can get again. The two would share it.
        self.client = stack.enter_context(ThreadPoolExecutor(1))
        command = [sys.executable, __file__, "--celery-worker", port, self.prefetch_multiplier]
        self.workers = [stack.enter_context(Program(*command, SPEED=speed)) for speed in speeds]

    @staticmethod
    def start_broker(port, stack):
        # Debian's program on the PATH is a wrapper that uses the folders of the system's own broker.
        server = shutil.which("rabbitmq-server", path=f"/usr/lib/rabbitmq/bin:{os.environ['PATH']}")
        folder = stack.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
        epmd_port = http.free_port()
        stack.enter_context(Program("epmd", "-address", "127.0.0.1", "-port", epmd_port))
        broker = Program(
            server,
            HOME=folder,
            ERL_EPMD_PORT=epmd_port,
            RABBITMQ_NODENAME="makespan@localhost",
            RABBITMQ_NODE_IP_ADDRESS="127.0.0.1",
            RABBITMQ_NODE_PORT=port,
            RABBITMQ_DIST_PORT=http.free_port(),
            RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-kernel inet_dist_use_interface {127,0,0,1}",
            RABBITMQ_MNESIA_BASE=folder,
            RABBITMQ_LOG_BASE=folder,
            RABBITMQ_ENABLED_PLUGINS_FILE=f"{folder}/plugins",
        )
        stack.enter_context(broker).await_output("completed with")

    @staticmethod
    def define_task(port):
        import celery

        app = celery.Celery(broker=f"amqp://127.0.0.1:{port}", backend="rpc://")
        app.conf.update(task_acks_late=True, broker_heartbeat=TIMEOUT // 2)

        @app.task(name="compute", shared=False)
        def compute(seconds):
            time.sleep(seconds / float(os.environ["SPEED"]))

        return compute

    @staticmethod
    def work(port, multiplier):
        options = [f"--concurrency={SLOTS}", f"--hostname={os.getpid()}", "--without-gossip", "--without-mingle"]
        Celery.define_task(port).app.worker_main(["worker", f"--prefetch-multiplier={multiplier}", *options])

    def await_workers(self):
        until("the workers answer", lambda: len(self.task.app.control.ping(timeout=0.5)) == len(self.workers))

    def run(self, jobs):
        self.client.submit(self.submit_and_wait, jobs).result()

    def submit_and_wait(self, jobs):
        for result in [self.task.delay(JOB_SECONDS) for _ in range(jobs)]:
            result.get(timeout=300)


class PrefetchingCelery(Celery):
    """Reserves four jobs for each slot, which is Celery's default."""

    title = "Celery, prefetching"
    prefetch_multiplier = 4


SYSTEMS = {"gossip": Gossip, "celery": Celery, "celery-prefetching": PrefetchingCelery, "round-robin": RoundRobin}


def measure(scenario, names, jobs):
    """Returns the seconds of all rounds for each system."""

    def one_round(system):
        if scenario.fault:
            expected = jobs * JOB_SECONDS / (SLOTS * sum(scenario.speeds))
            threading.Timer(expected / 4, system.workers[-1].send_signal, [scenario.fault]).start()
        began = time.monotonic()
        system.run(jobs)
        return round(time.monotonic() - began, 2)

    with contextlib.ExitStack() as stack:
        systems = [SYSTEMS[name](scenario.speeds, stack) for name in names]
        rounds = []
        for _ in range(figures.RUNS):
            for system in systems:
                system.workers[-1].recover()
            for system in systems:
                system.await_workers()
            time.sleep(2)  # Processes that have just started are still busy.
            rounds.append(in_parallel(one_round, systems))
        return {system.title: seconds for system, *seconds in zip(systems, *rounds, strict=True)}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=SCENARIOS, default=list(SCENARIOS), help="the scenarios")
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS))
    parser.add_argument("--jobs", type=int, default=120, help="in each round (default: %(default)s)")
    parser.add_argument("--json", type=Path, default="target/makespan.json", help="default: %(default)s")
    options = parser.parse_args()
    results = {}
    figures.print_header("Scenario", "System", "Time, s", "First round, s")
    for name in options.only:
        results[name] = measure(SCENARIOS[name], options.systems, options.jobs)
        options.json.write_text(json.dumps(results, indent=2))
        for system, rounds in results[name].items():
            figures.print_row(SCENARIOS[name].title, system, figures.median_and_range(rounds), rounds[0])


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--http-worker", port]:
            ThreadingHTTPServer(("127.0.0.1", int(port)), Machine).serve_forever()
        case ["--celery-worker", port, multiplier]:
            Celery.work(port, multiplier)
        case _:
            main()
