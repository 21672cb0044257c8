#!/usr/bin/env python3
"""Measures what else people use for such jobs, with the figures of Grapevine's ServiceBenchmark.

Each system gets one machine, three workers and jobs that return their payload of 1 KiB. A job is on disk before its caller hears of it, except
with Ray, which keeps nothing. The callers are Python programs on the same processors.

Usage: measure.py [celery] [nats] [ray]    Needs redis-server, nats-server and the packages celery, redis, nats-py and ray; skips what is missing.
"""

import asyncio
import concurrent.futures
import importlib.util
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

PAYLOAD = "x" * 1024
WORKERS = 3
FIRST_JOBS = 500
CALLERS = 64
CLIENTS = 4  # processes, since threads of Python share one processor
LOAD_SECONDS = 15
IDLE_SECONDS = 10
START_SECONDS_MAX = 60
MARK = "GRAPEVINE_NEIGHBOUR"  # in the environment of each process of a system
TICKS = os.sysconf("SC_CLK_TCK")


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def await_server():
    """Waits until the port of the system is open."""
    end = time.monotonic() + START_SECONDS_MAX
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

    programs = ()
    packages = ()

    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        self.port = free_port()
        self.started = []
        self.environment = {**os.environ, MARK: str(directory), "PORT": str(self.port), "PYTHONWARNINGS": "ignore"}

    def launch(self, *command):
        with open(self.directory / "log", "ab") as log:
            self.started.append(
                subprocess.Popen(command, cwd=self.directory, env=self.environment, stdout=log, stderr=log, stdin=subprocess.DEVNULL)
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
                fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
                total += sum(int(ticks) for ticks in fields[11:15])
            except OSError:
                pass
        return total / TICKS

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


class Celery(System):
    """Redis writes each command to disk before it answers; a job is acknowledged when it is done."""

    programs = ("redis-server",)
    packages = ("celery", "redis")

    def start(self):
        self.launch("redis-server", "--port", str(self.port), "--bind", "127.0.0.1", "--appendonly", "yes", "--appendfsync", "always")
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
        app.worker_main(["worker", "--concurrency", str(WORKERS), "--loglevel", "ERROR", "--without-gossip", "--without-mingle"])

    @staticmethod
    def client():
        _, task = Celery.app()
        return lambda: task.delay(PAYLOAD).get(timeout=30)


class Nats(System):
    """A work queue of JetStream that is synchronized with the disk after each message."""

    programs = ("nats-server",)
    packages = ("nats",)

    def start(self):
        settings = self.directory / "nats.conf"
        settings.write_text(f'listen: "127.0.0.1:{self.port}"\njetstream {{ store_dir: "{self.directory}/store", sync_interval: always }}\n')
        self.launch("nats-server", "-c", str(settings))
        for _ in range(WORKERS):
            self.launch_worker("nats")

    @staticmethod
    async def connect():
        import nats

        async def ignore(_):
            """The server stops before its clients."""

        connection = await nats.connect(f"nats://127.0.0.1:{os.environ['PORT']}", allow_reconnect=False, error_cb=ignore)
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

    programs = ("ray",)
    packages = ("ray",)

    def start(self):
        os.environ["RAY_AUTH_MODE"] = "disabled"
        self.environment.update(RAY_AUTH_MODE="disabled", RAY_USAGE_STATS_ENABLED="0")
        self.launch("ray", "start", "--head", "--block", f"--port={self.port}", "--node-ip-address=127.0.0.1", f"--num-cpus={WORKERS}",
                    "--include-dashboard=false", f"--temp-dir={self.directory}")

    @staticmethod
    def client():
        import ray

        ray.init(f"127.0.0.1:{os.environ['PORT']}", logging_level="ERROR", log_to_driver=False)
        # Of this module's functions the workers would know the name only.
        task = ray.remote(lambda payload: payload)
        return lambda: ray.get(task.remote(PAYLOAD), timeout=30)


SYSTEMS = {"celery": Celery, "nats": Nats, "ray": Ray}


def checked(job):
    if job() != PAYLOAD:
        raise ValueError("the payload changed on its way")


def first_client(system):
    """A client whose first job succeeded."""
    await_server()
    end = time.monotonic() + START_SECONDS_MAX
    while True:
        try:
            job = system.client()
            checked(job)
            return job
        except Exception:
            if time.monotonic() > end:
                raise
            time.sleep(0.05)


def load(name, callers):
    """Calls for some seconds from that many threads; returns the times of all jobs."""
    job = first_client(SYSTEMS[name])
    end = time.monotonic() + LOAD_SECONDS

    def call():
        times = []
        while time.monotonic() < end:
            began = time.monotonic()
            checked(job)
            times.append(time.monotonic() - began)
        return times

    with concurrent.futures.ThreadPoolExecutor(callers) as threads:
        return [took for calls in [threads.submit(call) for _ in range(callers)] for took in calls.result()]


def quantile(times, part):
    return 1000 * sorted(times)[int(part * (len(times) - 1))]


def measure(name):
    with tempfile.TemporaryDirectory(prefix=name, ignore_cleanup_errors=True) as directory:
        system = SYSTEMS[name](directory)
        os.environ["PORT"] = str(system.port)
        began = time.monotonic()
        system.start()
        try:
            job = first_client(system)
            first = time.monotonic() - began
            cpu = system.cpu_seconds()
            times = []
            for _ in range(FIRST_JOBS):
                called = time.monotonic()
                checked(job)
                times.append(time.monotonic() - called)
            cpu_each = (system.cpu_seconds() - cpu) / FIRST_JOBS
            time.sleep(3)
            cpu = system.cpu_seconds()
            time.sleep(IDLE_SECONDS)
            idle, memory = (system.cpu_seconds() - cpu) / IDLE_SECONDS, system.mebibytes()
            cpu = system.cpu_seconds()
            with concurrent.futures.ProcessPoolExecutor(CLIENTS, multiprocessing.get_context("spawn")) as clients:
                parts = [clients.submit(load, name, CALLERS // CLIENTS) for _ in range(CLIENTS)]
                loaded = [took for part in parts for took in part.result()]
            cpu_loaded = (system.cpu_seconds() - cpu) / len(loaded)
            print(f"{name}: first job {first:.1f} s; jobs 1-{FIRST_JOBS} p50 {quantile(times, 0.5):.1f} ms, p99 {quantile(times, 0.99):.1f} ms, "
                  f"CPU {1000 * cpu_each:.1f} ms each; idle {100 * idle:.1f} % of a core, {memory:.0f} MiB; {CALLERS} callers "
                  f"{len(loaded) / LOAD_SECONDS:.0f} jobs/s, p50 {quantile(loaded, 0.5):.0f} ms, p99 {quantile(loaded, 0.99):.0f} ms, "
                  f"CPU {1000 * cpu_loaded:.1f} ms each; after load {system.mebibytes():.0f} MiB", flush=True)
        finally:
            system.stop()


def main():
    if sys.argv[1:2] == ["--worker"]:
        await_server()
        SYSTEMS[sys.argv[2]].work()
        return
    for name in sys.argv[1:] or SYSTEMS:
        system = SYSTEMS[name]
        missing = [it for it in system.programs if not shutil.which(it)] + [it for it in system.packages if not importlib.util.find_spec(it)]
        if missing:
            print(f"{name}: skipped, {', '.join(missing)} is not installed")
        else:
            # A process of its own, since a client cannot leave one cluster and join the next.
            child = os.fork()
            if child == 0:
                try:
                    measure(name)
                finally:
                    sys.stdout.flush()
                    os._exit(0)
            os.waitpid(child, 0)


if __name__ == "__main__":
    main()
