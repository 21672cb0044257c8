#!/usr/bin/env python3
"""Keeps a peer on PostgreSQL under load for an hour, while another connection holds an old snapshot for ten minutes of it.

A backup or a long report holds such a snapshot, and vacuum can remove no dead row until it ends. Each second brings
a bulk of jobs, some of them with a delay, a label or a concurrency key, and ten single jobs whose callers wait.
Every five minutes a burst measures the throughput, and a row is printed. The peer keeps only 20 000 finished jobs
and protects none, so its tables reach their full size before the snapshot is taken.

The check fails if a job does not succeed, if the tables still grow at the end, or if a job then costs the database
twice as many pages as before the snapshot. It judges pages and not seconds, so other work on the machine cannot
fail it. It needs what throughput.py needs.
"""

import argparse
import collections
import statistics
import threading
import time

import figures
import neighbours
from support.http import call
from support.peers import as_arguments
from throughput import JOB, assert_all_succeeded, await_outcomes, peer, postgres

PERIODS = 12
SNAPSHOT_PERIODS = 3, 4  # counted from 0
KEPT = 20_000
SINGLE_JOBS = 10
BURST_CALLS = 3
BURST_JOBS = 1000
SAMPLE_SECONDS = 10
SIZE = "SELECT sum(pg_total_relation_size(relid)) / 1e6 FROM pg_stat_user_tables"
PAGES = "SELECT blks_hit + blks_read FROM pg_stat_database WHERE datname = 'postgres'"
Period = collections.namedtuple("Period", "rate milliseconds burst_rate pages peak_megabytes")


def post(system, path, body, **headers):
    status, text = call(system.port, "POST", path, body, headers)
    if status >= 300:
        raise SystemExit(f"The peer has refused a call: {text}")


def mixed_jobs(count):
    features = {0: {"delay": "2s"}, 1: {"labels": {"team": "a"}}}
    return [
        JOB | ({"concurrencyKey": str(number)} if number % 10 == 2 else features.get(number % 10, {}))
        for number in range(count)
    ]


def load(system, query, seconds, rate):
    """Runs one period. A peer that answers slowly gets fewer jobs than the rate."""
    began, pages, jobs, latencies = time.monotonic(), int(query(PAGES)), 0, []
    sizes = []  # Vacuum makes the tables shrink and grow by a fifth, so only their peaks can be compared.
    while (now := time.monotonic()) < began + seconds:
        post(system, "jobs/bulk", {"jobs": mixed_jobs(rate - SINGLE_JOBS)})
        for _ in range(SINGLE_JOBS):
            sent = time.monotonic()
            post(system, "jobs", JOB, Prefer="wait=60")
            latencies.append(time.monotonic() - sent)
        jobs += rate
        if now >= began + len(sizes) * SAMPLE_SECONDS:
            sizes.append(float(query(SIZE)))
        time.sleep(max(0, now + 1 - time.monotonic()))
    await_outcomes(query)
    drained, pages = time.monotonic(), int(query(PAGES)) - pages
    for _ in range(BURST_CALLS):
        post(system, "jobs/bulk", {"jobs": [JOB] * BURST_JOBS})
    await_outcomes(query)
    burst_rate = BURST_CALLS * BURST_JOBS / (time.monotonic() - drained)
    return Period(
        jobs / (drained - began),
        1000 * statistics.median(latencies),
        burst_rate,
        pages / jobs,
        max(*sizes, float(query(SIZE))),
    )


def hold_snapshot(query):
    """Returns when release_snapshot cancels its statement."""
    query("DO 'BEGIN PERFORM pg_sleep(1e6); EXCEPTION WHEN query_canceled THEN END'")


def release_snapshot(query):
    if (
        query(
            "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND backend_xmin IS NOT NULL"
        )
        != "t"
    ):
        raise SystemExit("No snapshot was open, so this run proves nothing.")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--minutes", type=float, default=60, help="default: 60")
    parser.add_argument("--rate", type=int, default=100, help="jobs a second, from 11 to 1 000 (default: 100)")
    options = parser.parse_args()
    minutes, periods = options.minutes / PERIODS, []
    print(
        "| Minute | Snapshot | Jobs/s | Median ms | Jobs/s in a burst | Pages for each job | Peak MB |\n"
        + "|---" * 7
        + "|",
        flush=True,
    )
    kept = {"storage.kept-at-least": "0s", "storage.max-kept": KEPT, "jobs.outcomes-kept": KEPT}
    with postgres() as database, peer(neighbours.WORKERS, *as_arguments(database.peer_settings() | kept)) as system:
        query = database.query
        for number in range(PERIODS):
            if number == SNAPSHOT_PERIODS[0]:
                threading.Thread(target=hold_snapshot, args=[query], daemon=True).start()
            periods.append(load(system, query, 60 * minutes, options.rate))
            if number == SNAPSHOT_PERIODS[-1]:
                release_snapshot(query)
            cells = (
                f"{(number + 1) * minutes:g}",
                "open" if number in SNAPSHOT_PERIODS else "",
                *map(figures.number, periods[-1]),
            )
            print("|", " | ".join(cells), "|", flush=True)
        assert_all_succeeded(query)
    if max(period.peak_megabytes for period in periods[-2:]) > 1.05 * max(
        period.peak_megabytes for period in periods[-4:-2]
    ):
        raise SystemExit("FAILED: The tables still grow.")
    if periods[-1].pages > 2 * periods[SNAPSHOT_PERIODS[0] - 1].pages:
        raise SystemExit("FAILED: The cost of a job has not recovered.")
    print("PASSED")


if __name__ == "__main__":
    main()
