#!/usr/bin/env python3
"""Measures short jobs with Grapevine and with what else people use for them, in one run, and prints a table in Markdown.

Each system gets one machine, three workers and jobs that return their payload of 1 KiB. A job is on disk before its
caller hears of it, except with Ray, which keeps nothing. The callers are Python programs on the same processors.
Grapevine's workers run Java in the requester's process, so see python_tasks.py for Python tasks.

Run it from the root of the repository. It needs target/grapevine.jar and a JDK 25 (in JAVA_HOME or on the path),
redis-server, nats-server 2.10 or later, and the packages celery, redis, nats-py and ray, and skips a system for
which something is missing. The plot needs matplotlib.
"""

import argparse
import asyncio
import concurrent.futures
import contextlib
import http.client
import importlib.util
import json
import multiprocessing
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

import mirror
from figures import RUNS, draw_medians, median_and_range, print_header, print_row, save, subplots
from support.http import free_port
from support.peers import IMAGE_OPTIONS, JAVA, processor_seconds

PAYLOAD = "x" * 1024
WORKERS = 3
FIRST_JOBS = 500
WARM_JOBS = 500  # in each run
CALLERS = 64
CLIENTS = 4  # processes, since threads of Python share one processor
CONNECT_SECONDS = 5  # for these processes to start
LOAD_SECONDS = 5  # of each run
IDLE_SECONDS = 5
MAX_START_SECONDS = 240
MARK = "MEASURED_SYSTEM"  # in the environment of each process of a system


def await_server():
    """Waits until the port of the system is open."""
    end = time.monotonic() + MAX_START_SECONDS
    while True:
        try:
            socket.create_connection(("127.0.0.1", int(os.environ["PORT"])), 1).close()
            return
        except OSError:
            if time.monotonic() > end:
                raise
            time.sleep(0.02)


def echo(payload):
    """The job."""
    return payload


class System:
    """The processes of one system. Subclasses start them and do one job."""

    title = ""
    programs: tuple[str, ...] = ()
    packages: tuple[str, ...] = ()
    warm_up_seconds = 3  # of full load, before the figures of a warm system are taken

    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        self.port = free_port()
        self.started = []
        self.environment = {**os.environ, MARK: str(directory), "PORT": str(self.port), "PYTHONWARNINGS": "ignore"}

    def launch(self, *command):
        with open(self.directory / "log", "ab") as log:
            self.started.append(
                subprocess.Popen(
                    command, cwd=self.directory, env=self.environment, stdout=log, stderr=log, stdin=subprocess.DEVNULL
                )
            )

    def launch_worker(self, name):
        self.launch(sys.executable, __file__, "--worker", name)

    def pids(self):
        mark = f"{MARK}={self.directory}".encode()
        # Redis writes its title over its environment.
        found = {process.pid for process in self.started if process.poll() is None}
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if mark in (process / "environ").read_bytes().split(b"\0"):
                    found.add(int(process.name))
            except OSError:
                pass
        return found

    def cpu_seconds(self):
        """Without processes that have ended. Ray ends workers with their client, so its figure under load means nothing."""
        total = 0
        for pid in self.pids():
            try:
                total += processor_seconds(pid)
            except OSError:
                pass
        return total

    def mebibytes(self):
        total = 0
        for pid in self.pids():
            try:
                status = pathlib.Path(f"/proc/{pid}/status").read_text()
                total += sum(int(line.split()[1]) for line in status.splitlines() if line.startswith("VmRSS"))
            except OSError:
                pass
        return total / 1024

    def stop(self):
        for ending in (signal.SIGTERM, signal.SIGKILL):
            for pid in self.pids():
                try:
                    os.kill(pid, ending)
                except ProcessLookupError:
                    pass
            end = time.monotonic() + 5
            while self.pids() and time.monotonic() < end:
                time.sleep(0.1)


class Grapevine(System):
    """A requester and its workers in one process, connected over TCP. Jobs are submitted over HTTP, and signed."""

    title = "Grapevine, no JVM options"
    programs = (JAVA,)
    options: tuple[str, ...] = ()
    warm_up_seconds = 70  # C2 compiles for that long

    def start(self, *more, workers=WORKERS):
        settings = (
            f"--server.port={self.port}",
            "--spring.profiles.active=local",
            f"--grapevine.local.workers={workers}",
            *more,
        )
        self.launch(JAVA, *self.options, "-jar", mirror.jar(), *settings)

    @staticmethod
    def client():
        own = threading.local()
        body = json.dumps({"type": mirror.TYPE, "payload": PAYLOAD}).encode()

        def job():
            if not hasattr(own, "connection"):
                own.connection = http.client.HTTPConnection("127.0.0.1", int(os.environ["PORT"]), timeout=60)
            own.connection.request(
                "POST", "/api/v1/jobs", body, {"Content-Type": "application/json", "Prefer": "wait=30"}
            )
            return json.load(own.connection.getresponse())["result"]["json"]

        return job


class GrapevineServer(Grapevine):
    """With the collector, the heap and the options for the compilers that the image has."""

    title = "Grapevine, server"
    options = ("-XX:MaxRAM=1g", *IMAGE_OPTIONS)


class Celery(System):
    """Redis writes each command to disk before it answers; a job is acknowledged when it is done."""

    title = "Celery with Redis"
    programs = ("redis-server",)
    packages = ("celery", "redis")

    def start(self):
        self.launch(
            "redis-server",
            "--port",
            str(self.port),
            "--bind",
            "127.0.0.1",
            "--appendonly",
            "yes",
            "--appendfsync",
            "always",
        )
        self.launch_worker("celery")

    @staticmethod
    def app():
        import celery

        url = f"redis://127.0.0.1:{os.environ['PORT']}/0"
        app = celery.Celery("neighbour", broker=url, backend=url)
        app.conf.update(task_acks_late=True, worker_prefetch_multiplier=1, broker_connection_retry_on_startup=True)
        return app, app.task(name="echo")(echo)

    @staticmethod
    def work():
        app, _ = Celery.app()
        app.worker_main(
            ["worker", "--concurrency", str(WORKERS), "--loglevel", "ERROR", "--without-gossip", "--without-mingle"]
        )

    @staticmethod
    def client():
        _, task = Celery.app()
        return lambda: task.delay(PAYLOAD).get(timeout=30)


class Nats(System):
    """A work queue of JetStream that is synchronized with the disk after each message."""

    title = "NATS JetStream"
    programs = ("nats-server",)
    packages = ("nats",)

    def start(self):
        settings = self.directory / "nats.conf"
        settings.write_text(
            f'listen: "127.0.0.1:{self.port}"\njetstream {{ store_dir: "{self.directory}/store", sync_interval: always }}\n'
        )
        self.launch("nats-server", "-c", str(settings))
        for _ in range(WORKERS):
            self.launch_worker("nats")

    @staticmethod
    async def connect():
        import nats

        async def ignore(_):
            """The server stops before its clients."""

        connection = await nats.connect(
            f"nats://127.0.0.1:{os.environ['PORT']}", allow_reconnect=False, error_cb=ignore
        )
        stream = connection.jetstream()
        await stream.add_stream(name="jobs", subjects=["jobs"], retention="workqueue")
        return connection, stream

    @staticmethod
    async def serve():
        connection, stream = await Nats.connect()

        async def run(message):
            await connection.publish(message.headers["Answer-To"], message.data)
            await message.ack()

        await stream.subscribe("jobs", queue="workers", durable="workers", cb=run, manual_ack=True)
        await asyncio.Event().wait()

    @staticmethod
    def work():
        asyncio.run(Nats.serve())

    @staticmethod
    def client():
        loop = asyncio.new_event_loop()
        threading.Thread(target=loop.run_forever, daemon=True).start()
        connection, stream = asyncio.run_coroutine_threadsafe(Nats.connect(), loop).result(10)

        async def job():
            inbox = connection.new_inbox()
            answers = await connection.subscribe(inbox, max_msgs=1)
            await stream.publish("jobs", PAYLOAD.encode(), headers={"Answer-To": inbox})
            return (await answers.next_msg(5)).data.decode()

        return lambda: asyncio.run_coroutine_threadsafe(job(), loop).result(6)


class Ray(System):
    """Tasks of a cluster with one machine; nothing is kept on disk."""

    title = "Ray"
    programs = ("ray",)
    packages = ("ray",)

    def start(self):
        os.environ["RAY_AUTH_MODE"] = "disabled"
        self.environment.update(RAY_AUTH_MODE="disabled", RAY_USAGE_STATS_ENABLED="0")
        self.launch(
            "ray",
            "start",
            "--head",
            "--block",
            f"--port={self.port}",
            "--node-ip-address=127.0.0.1",
            f"--num-cpus={WORKERS}",
            "--include-dashboard=false",
            f"--temp-dir={self.directory}",
        )

    @staticmethod
    def client():
        import ray

        ray.init(f"127.0.0.1:{os.environ['PORT']}", logging_level="ERROR", log_to_driver=False)
        # Of this module's functions the workers would know the name only.
        task = ray.remote(lambda payload: payload)
        return lambda: ray.get(task.remote(PAYLOAD), timeout=30)


SYSTEMS = {"grapevine": Grapevine, "grapevine-server": GrapevineServer, "celery": Celery, "nats": Nats, "ray": Ray}


def checked(job):
    if job() != PAYLOAD:
        raise ValueError("the payload changed on its way")


def first_client(system):
    """A client whose first job succeeded."""
    await_server()
    end = time.monotonic() + MAX_START_SECONDS
    while True:
        try:
            job = system.client()
            checked(job)
            return job
        except Exception:
            if time.monotonic() > end:
                raise
            time.sleep(0.05)


def timed(job):
    began = time.monotonic()
    checked(job)
    return time.monotonic() - began


def load(name, callers, begin, seconds):
    """Calls from that many threads. Returns the run and the duration of each job; the warm-up has negative runs."""
    job = first_client(SYSTEMS[name])
    if time.monotonic() > begin:
        print(f"{name}: a client has connected late, so the first run is too slow", file=sys.stderr)

    def call():
        jobs = []
        while time.monotonic() < begin + RUNS * seconds:
            took = timed(job)
            jobs.append(((time.monotonic() - begin) // seconds, took))
        return jobs

    with concurrent.futures.ThreadPoolExecutor(callers) as threads:
        return [one for calls in [threads.submit(call) for _ in range(callers)] for one in calls.result()]


def under_load(name, warm_up, seconds):
    """Returns the durations of the jobs of each run. The runs follow the warm-up and each other without a pause."""
    begin = time.monotonic() + CONNECT_SECONDS + warm_up
    with concurrent.futures.ProcessPoolExecutor(CLIENTS, multiprocessing.get_context("spawn")) as clients:
        parts = [clients.submit(load, name, CALLERS // CLIENTS, begin, seconds) for _ in range(CLIENTS)]
        return [[took for part in parts for run, took in part.result() if run == number] for number in range(RUNS)]


def percentiles(key, runs):
    """The median and the 99th percentile of each run, in milliseconds."""
    return {
        f"{key} p{percent}": [1000 * sorted(times)[percent * (len(times) - 1) // 100] for times in runs]
        for percent in (50, 99)
    }


@contextlib.contextmanager
def running(name, *arguments, **options):
    with tempfile.TemporaryDirectory(prefix=name, ignore_cleanup_errors=True) as directory:
        system = SYSTEMS[name](directory)
        os.environ["PORT"] = str(system.port)
        system.start(*arguments, **options)
        try:
            yield system
        except Exception:
            print((system.directory / "log").read_text(errors="replace")[-2000:], file=sys.stderr)
            raise
        finally:
            system.stop()


def in_new_process(function, *arguments):
    """A client cannot leave one cluster and join the next, so each measurement needs a process of its own."""
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as child:
        return child.submit(function, *arguments).result()


def warm_figures(name, port, warm_up, seconds):
    """The throughput and the latency of a running system, with a value for each run."""
    os.environ["PORT"] = str(port)
    job = first_client(SYSTEMS[name])
    loaded = under_load(name, warm_up, seconds)
    if name.startswith("grapevine"):  # The first connection may have been closed for its silence.
        job = first_client(SYSTEMS[name])
    alone = [[timed(job) for _ in range(WARM_JOBS)] for _ in range(RUNS)]
    return {
        "rate": [len(run) / seconds for run in loaded],
        **percentiles("loaded", loaded),
        **percentiles("warm", alone),
    }


def measure(name):
    """The figures of one system, by the keys of ROWS."""
    if name.startswith("grapevine"):
        mirror.jar()  # Building it is no part of the start.
    began = time.monotonic()
    with running(name) as system:
        job = first_client(system)
        figures = {"start": [time.monotonic() - began]}
        figures |= percentiles("first", [[timed(job) for _ in range(FIRST_JOBS)]])
        time.sleep(3)
        cpu = system.cpu_seconds()
        time.sleep(IDLE_SECONDS)
        figures["idle"] = [100 * (system.cpu_seconds() - cpu) / IDLE_SECONDS]
        figures["idle memory"] = [system.mebibytes()]
        figures |= in_new_process(warm_figures, name, system.port, system.warm_up_seconds, LOAD_SECONDS)
        return figures | {"memory": [system.mebibytes()]}


ROWS = {
    "start": "start to first job, s",
    "first p50": f"jobs 1–{FIRST_JOBS}, one caller, p50, ms",
    "first p99": f"jobs 1–{FIRST_JOBS}, one caller, p99, ms",
    "warm p50": "warm, one caller, p50, ms",
    "warm p99": "warm, one caller, p99, ms",
    "rate": f"warm, {CALLERS} callers, jobs/s",
    "loaded p50": f"warm, {CALLERS} callers, p50, ms",
    "loaded p99": f"warm, {CALLERS} callers, p99, ms",
    "idle": "processor when idle, % of a core",
    "idle memory": "memory when idle, MiB",
    "memory": "memory after the load, MiB",
}


def print_table(results):
    print_header("", *results)
    for key, title in ROWS.items():
        print_row(title, *(median_and_range(figures[key]) for figures in results.values()))


def plot(results, file):
    figure, axes = subplots(3, 1, (7, 5))
    for axis, key in zip(axes, ["first p50", "warm p50", "rate"], strict=True):
        draw_medians(axis, ROWS[key], {title: figures[key] for title, figures in results.items()})
    save(figure, file)


def is_installed(name):
    """Whether this machine has all that a system needs. If not, it says what is missing."""
    system = SYSTEMS[name]
    missing = [it for it in system.programs if not shutil.which(it)] + [
        it for it in system.packages if not importlib.util.find_spec(it)
    ]
    if missing:
        print(f"{name}: skipped, {', '.join(missing)} is not installed", file=sys.stderr)
    return not missing


def main():
    if sys.argv[1:2] == ["--worker"]:
        await_server()
        SYSTEMS[sys.argv[2]].work()
        return
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=SYSTEMS, default=list(SYSTEMS), help="the systems to measure")
    parser.add_argument("--plot", metavar="FILE.svg", help="where to draw the main figures")
    options = parser.parse_args()
    results = {SYSTEMS[name].title: in_new_process(measure, name) for name in options.only if is_installed(name)}
    print_table(results)
    if options.plot:
        plot(results, options.plot)


if __name__ == "__main__":
    main()
