#!/usr/bin/env python3
"""Measures how many durable short jobs Grapevine does, each way beside its rival in the same run, and prints a table in Markdown.

    http     64 callers submit over HTTP and wait, beside a page that needs no store        needs wrk
    starter  single jobs on PostgreSQL, beside db-scheduler                                 needs ./mvnw install
    bulk     bulk submissions on PostgreSQL, until the outcomes are stored, beside River    needs Go
    workers  as http, with 3, 12 and 24 workers in the requester's process                  needs wrk

Run it from the root of the repository, on an idle machine. It needs target/grapevine.jar, a JDK 25 (in JAVA_HOME
or on the path) and the programs of PostgreSQL, of which it starts a server of its own. Each system is warmed up
once, and each figure is the median of three runs with their range. Grapevine runs the handler in Mirror.java.
River runs in the process that submits, so its row has no HTTP, results or network.
"""

import argparse
import contextlib
import functools
import http.client
import json
import pathlib
import re
import subprocess
import tempfile
import time

import mirror
import neighbours
from figures import RUNS, draw_medians, median_and_range, print_header, print_row, save, subplots
from support.peers import as_arguments
from support.postgres import Postgres

HERE = pathlib.Path(__file__).parent
BULK_JOBS = 1000
JOB = {"type": mirror.TYPE, "payload": neighbours.PAYLOAD}


@contextlib.contextmanager
def peer(workers, *settings):
    """A requester and its workers in one process, with the heap of the image."""
    with neighbours.running("grapevine-server", *settings, workers=workers) as system:
        neighbours.first_client(system)
        yield system


@contextlib.contextmanager
def postgres():
    with tempfile.TemporaryDirectory() as folder, Postgres(folder) as database:
        yield database


def wrk(port, seconds, path, job=None, callers=neighbours.CALLERS):
    """Gets a path of the API again and again, or posts a job to it. Returns the number of answers."""
    command = ["wrk", "-t1", f"-c{callers}", f"-d{seconds}s", "--timeout", "30s"]
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        if job:
            print(f"wrk.method = 'POST'\nwrk.body = '{json.dumps(job)}'", file=script, flush=True)
            command += ["-s", script.name, "-H", "Content-Type: application/json", "-H", "Prefer: wait=30"]
        report = subprocess.check_output([*command, f"http://127.0.0.1:{port}/api/v1/{path}"], text=True)
    if "Non-2xx" in report:
        raise SystemExit(f"The peer has refused requests:\n{report}")
    return int(re.findall(r"(\d+) requests in", report)[0])


def http_runs(system, seconds, path, job=None):
    """Returns the answers a second in each run, and the microseconds of the peer's processor time for an answer."""
    rates, costs = [], []
    for _ in range(RUNS):
        before = system.cpu_seconds()
        answers = wrk(system.port, seconds, path, job)
        rates.append(answers / seconds)
        costs.append(1e6 * (system.cpu_seconds() - before) / answers)
    return rates, costs


def assert_all_succeeded(query):
    if query("SELECT count(*) FROM grapevine.jobs WHERE outcome <> 'SUCCEEDED'") != "0":
        raise SystemExit("FAILED: Not all jobs have succeeded.")


def await_outcomes(query):
    open_jobs = "SELECT FROM grapevine.jobs WHERE waits_for IS NOT NULL UNION ALL SELECT FROM grapevine.jobs WHERE outcome IS NULL AND owner > ''"
    while query(f"SET enable_seqscan = off; SET enable_bitmapscan = off; SELECT EXISTS ({open_jobs})").endswith("t"):
        time.sleep(0.25)


def submit_in_bulk(system, query, calls):
    """Returns the jobs a second, from the first submission to the last stored outcome."""
    body = json.dumps({"jobs": [JOB] * BULK_JOBS})
    connection = http.client.HTTPConnection("127.0.0.1", system.port, timeout=60)
    began = time.monotonic()
    for _ in range(calls):
        connection.request("POST", "/api/v1/jobs/bulk", body, {"Content-Type": "application/json"})
        answer = connection.getresponse()
        text = answer.read()
        if answer.status != 202:
            raise SystemExit(f"The peer has refused a call: {text}")
    await_outcomes(query)
    return calls * BULK_JOBS / (time.monotonic() - began)


class Rows:
    """Each method that ROWS names yields titles, each with the runs of the systems that it compares."""

    def __init__(self, options, stack):
        self.options = options
        self.stack = stack

    @contextlib.contextmanager
    def warm_peer(self, workers):
        with peer(workers) as system:
            wrk(system.port, self.options.warm_up, "jobs", JOB)
            yield system

    @functools.cached_property
    def shared_peer(self):
        """The rows http and workers share this peer and its warm-up."""
        return self.stack.enter_context(self.warm_peer(neighbours.WORKERS))

    def http(self):
        job_rates, job_costs = http_runs(self.shared_peer, self.options.seconds, "jobs", JOB)
        wrk(self.shared_peer.port, self.options.seconds, "session")
        page_rates, page_costs = http_runs(self.shared_peer, max(1, self.options.seconds // 2), "session")
        yield "Over HTTP, jobs/s", {"Grapevine": job_rates, "HTTP alone": page_rates}
        yield "Over HTTP, µs of processor each", {"Grapevine": job_costs, "HTTP alone": page_costs}

    def starter(self):
        reports = {}
        for library in self.options.libraries:
            with postgres() as database:
                url = f"jdbc:postgresql://127.0.0.1:{database.port}/postgres?user=postgres"
                properties = [f"-Durl={url}", f"-DwarmUpSeconds={self.options.warm_up}", f"-Dlibraries={library}"]
                report = subprocess.check_output(["./mvnw", "-q", "-f", HERE / "libraries", *properties], text=True)
            for figure, *runs in re.findall(r"(?m)^  (\S.*?) +([\d.]+) \(([\d.]+) to ([\d.]+)\)$", report):
                reports.setdefault(f"Starter, {figure}", {})[library] = list(map(float, runs))
        yield from reports.items()

    def bulk(self):
        calls = self.options.bulk_calls
        with postgres() as database:
            settings = as_arguments(database.peer_settings() | {"jobs.client-rate": 1_000_000})
            with peer(neighbours.WORKERS, *settings) as system:
                warm = time.monotonic() + self.options.warm_up
                while time.monotonic() < warm:
                    submit_in_bulk(system, database.query, calls)
                own = [submit_in_bulk(system, database.query, calls) for _ in range(RUNS)]
            assert_all_succeeded(database.query)
        with postgres() as database:
            command = ["go", "run", ".", f"postgres://postgres@127.0.0.1:{database.port}/postgres", str(calls)]
            _warm_up, *river = map(float, subprocess.check_output(command, cwd=HERE / "river").split())
        yield "In bulk, jobs/s", {"Grapevine": own, "River": river}

    def workers(self):
        def rates(system):
            return http_runs(system, self.options.seconds, "jobs", JOB)[0]

        figures = {f"Grapevine, {neighbours.WORKERS} workers": rates(self.shared_peer)}
        for workers in 12, 24:
            with self.warm_peer(workers) as system:
                figures[f"Grapevine, {workers} workers"] = rates(system)
        yield "More workers, jobs/s", figures


ROWS = {row.__name__: row for row in (Rows.http, Rows.starter, Rows.bulk, Rows.workers)}


def plot(rows, file):
    figure, axes = subplots(len(rows), 1, (7, 1.3 * len(rows)))
    for axis, (title, figures) in zip(axes, rows.items(), strict=True):
        draw_medians(axis, title, figures)
    save(figure, file)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=ROWS, default=list(ROWS), help="the rows to measure")
    parser.add_argument("--warm-up", type=int, default=75, metavar="SECONDS", help="for each JVM (default: 75)")
    parser.add_argument("--plot", metavar="FILE.svg", help="where to draw the figures")
    parser.add_argument("--json", type=pathlib.Path, default="target/throughput.json", help="default: %(default)s")
    parser.add_argument("--seconds", type=int, default=5, help="of each run over HTTP (default: 5)")
    parser.add_argument("--bulk-calls", type=int, default=30, help="of each run in bulk (default: 30)")
    parser.add_argument("--libraries", nargs="+", default=["Grapevine", "db-scheduler"], help="also knows JobRunr")
    options = parser.parse_args()
    rows = {}
    print_header("Work", "System", "Median (range)")
    with contextlib.ExitStack() as stack:
        measurements = Rows(options, stack)
        for name in options.only:
            for title, figures in ROWS[name](measurements):
                rows[title] = figures
                options.json.write_text(json.dumps(rows, indent=2))
                for system, runs in figures.items():
                    print_row(title, system, median_and_range(runs))
    if options.plot:
        plot(rows, options.plot)


if __name__ == "__main__":
    main()
