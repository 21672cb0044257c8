#!/usr/bin/env python3
"""Measures lists, counts and retention in a store with five million protected jobs, and the size of a job's rows.

A peer runs a few thousand echo jobs and a batch, which give the sizes. SQL then copies those jobs over the last day,
and adds 110 000 older ones, so that retention has some to evict. The copies have no history, payload, result or
idempotency key, which saves minutes. They are older than the real jobs, so each page that is measured shows real ones.

It needs Linux, target/grapevine.jar, 5 GB of disk space, and for --postgres the programs of PostgreSQL.
"""

import argparse
import contextlib
import json
import re
import signal
import sqlite3
import tempfile
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any

import figures
from support import ROOT, http
from support.peers import Peer, as_arguments, free_address, processor_seconds
from support.postgres import Postgres
from support.waiting import until

CLIENTS = ["c0", "c1", "c2", "c3"]
JOBS_PER_CLIENT = 1000
ITEMS = 2000
OLD_JOBS = 110_000
MAX_KEPT = 100_000  # This is the default of storage.max-kept.
RELEASED_EVERY = 199
IDLE_SECONDS = 60
HOUR = 3600 * 10**9  # The store's times are nanoseconds.
PAYLOAD = {"message": "hello"}
JOB = {"type": "echo", "payload": PAYLOAD}
STATEMENTS = ROOT / "src/peer/src/main/resources/io/grapevine/storage/rows/jobs.sql"
READS = [
    ("First page of jobs", "admin", "jobs"),
    ("By status", "admin", "jobs?status=FAILED"),
    ("By a rare type", "admin", "jobs?type=rare"),
    ("By a rare label", "admin", "jobs?label=team=rare"),
    ("By a label that a tenth of the jobs have", "admin", "jobs?label=team=a"),
    ("With the key of a client that has few jobs", "small", "jobs"),
    ("Queues", "admin", "queues"),
    ("Activity of the queues", "admin", "activity/queues"),
    ("Prometheus scrape", "admin", "/actuator/prometheus"),
]


class SqliteStore:
    schema = "main"
    columns = "SELECT name FROM pragma_table_info('jobs')"
    indexes = "SELECT name, sql FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'jobs' AND sql IS NOT NULL"
    numbers = "(WITH RECURSIVE up(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM up LIMIT {count}) SELECT n FROM up)"
    job_id = "unhex(printf('%012x70008000%012x', at / 1000000, n))"
    no_bytes = "x''"
    before_load = "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA cache_size = -1000000"
    after_load = "PRAGMA journal_mode = WAL"

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.settings: dict[str, str] = {}

    def connect(self) -> contextlib.closing[sqlite3.Connection]:
        (file,) = self.folder.rglob("*.db")
        return contextlib.closing(sqlite3.connect(file, timeout=60))

    def rows(self, query: str) -> list[list[str]]:
        with self.connect() as connection:
            return [list(map(str, row)) for row in connection.execute(query)]

    def execute(self, script: str) -> None:
        with self.connect() as connection:
            connection.executescript(script)

    def sizes(self) -> tuple[int, int]:
        """The bytes of all tables and indexes but the ledger's, as they were written and without their free space."""
        query = "SELECT sum(pgsize), sum(pgsize - unused) FROM dbstat WHERE name NOT LIKE '%ledger%'"
        ((written, compacted),) = self.rows(query)
        return int(written), int(compacted)


class PostgresStore:
    schema = "grapevine"
    columns = """SELECT column_name FROM information_schema.columns
        WHERE table_schema = 'grapevine' AND table_name = 'jobs' AND is_identity = 'NO'"""
    indexes = "SELECT indexname, indexdef FROM pg_indexes WHERE tablename = 'jobs' AND indexname <> 'jobs_pkey'"
    numbers = "(SELECT generate_series(0, {count}::bigint - 1) AS n)"
    job_id = "int8send(at / 1000000 << 16 | x'7000'::int) || int8send(1::bigint << 63 | n)"
    no_bytes = "''::bytea"
    before_load = "SET maintenance_work_mem = '1GB'"
    after_load = "VACUUM ANALYZE"  # Autovacuum would have done this while the store grew.

    def __init__(self, server: Postgres) -> None:
        self.server = server
        self.settings: dict[str, str] = server.peer_settings()
        server.query("ALTER ROLE postgres SET search_path = grapevine")

    def rows(self, query: str) -> list[list[str]]:
        # The definition of an index may contain the operator ||.
        return [re.split(r"(?<!\|)\|(?!\|)", line) for line in self.server.query(query).splitlines()]

    def execute(self, script: str) -> None:
        self.server.query(script)

    def sizes(self) -> tuple[int, int]:
        query = "SELECT sum(pg_total_relation_size(relid)) FROM pg_stat_user_tables WHERE relname NOT LIKE 'ledger%'"
        written = int(self.server.query(query))
        self.execute("VACUUM FULL")
        return written, int(self.server.query(query))


type Store = SqliteStore | PostgresStore


def key_of(client: str) -> str:
    return f"{client}-" + "k" * 26


def call(peer: Peer, client: str, method: str, path: str, body: object = None, **headers: str) -> Any:
    headers["Authorization"] = f"Bearer {key_of(client)}"
    status, content = http.exchange(peer.port, method, path, body, headers)
    if status >= 300:
        raise SystemExit(f"The peer has answered {method} {path} with {status}: {content.decode()}")
    return json.loads(content) if content.startswith(b"{") else content


def new_peer(folder: Path, store: Store) -> Peer:
    settings = {"network.listen": free_address(), "network.mdns": False}
    for client in "admin", "small", *CLIENTS:
        settings[f"access.keys.{client}.key"] = key_of(client)
        settings[f"access.keys.{client}.right"] = "admin" if client == "admin" else "submit"
    return Peer(folder, [*as_arguments(settings | store.settings), "--server.address=127.0.0.1"])


def await_ready(peer: Peer) -> float:
    def is_ready() -> bool:
        if peer.process.poll() is not None:
            raise SystemExit((peer.folder / "log").read_text())
        return bool(http.exchange(peer.port, "GET", "/actuator/health/readiness")[0] == 200)

    return float(until("the peer is ready", is_ready, 600))


def count(store: Store, condition: str) -> int:
    return int(store.rows(f"SELECT count(*) FROM jobs WHERE {condition}")[0][0])


def run_real_jobs(peer: Peer, store: Store) -> None:
    """Prints the bytes of a job and of an item, beyond their payloads and results."""

    def submit(client: str, path: str, body: object) -> None:
        call(peer, client, "POST", path, body, **{"Idempotency-Key": str(uuid.uuid4())})  # Our clients send one too.

    def job(number: int) -> dict[str, object]:
        failure = {"payload": {"failure": "permanent"}} if number % 33 == 1 else {}
        return JOB | failure | ({"labels": {"team": "a"}} if number % 10 == 0 else {})

    def print_growth(title: str, before: tuple[int, int], rows: int) -> tuple[int, int]:
        until("all jobs have finished", lambda: not count(store, "outcome IS NULL"), 600, pause=1)
        after, content = store.sizes(), 2 * len(json.dumps(PAYLOAD))
        figures.print_row(title, *((end - start) // rows - content for start, end in zip(before, after, strict=True)))
        return store.sizes()

    figures.print_header("Bytes beyond payload and result", "As written", "Compacted")
    store.sizes()  # This compacts PostgreSQL.
    sizes = store.sizes()
    submit("small", "batches", {"type": "echo", "items": [PAYLOAD] * ITEMS})
    sizes = print_growth("Item of a batch", sizes, ITEMS)
    for client in CLIENTS:
        submit(client, "jobs/bulk", {"jobs": [job(number) for number in range(JOBS_PER_CLIENT)]})
    print_growth("Job", sizes, len(CLIENTS) * JOBS_PER_CLIENT)
    rare = call(peer, "small", "POST", "jobs", JOB | {"type": "rare", "labels": {"team": "rare"}, "delay": "1h"})
    call(peer, "small", "POST", f"jobs/{rare['id']}/cancel")


def multiply(store: Store, jobs: int) -> None:
    """Copies the real jobs. The old copies end 25 hours before them, and the others fill the 23 hours before them."""
    end = int(store.rows("SELECT min(submitted_at) FROM jobs")[0][0]) - 10**9
    old = f"{end - 25 * HOUR} - ({OLD_JOBS} - n) * 1000000"
    recent = f"{end} - ({OLD_JOBS + jobs} - n) * {23 * HOUR // jobs}"
    numbers = store.numbers.format(count=OLD_JOBS + jobs)
    times = f"(SELECT n, CASE WHEN n < {OLD_JOBS} THEN {old} ELSE {recent} END AS at FROM {numbers} numbers) times"
    # The factor is a prime, which mixes the clients.
    copies = f"{times} CROSS JOIN originals WHERE place = n * 7919 % {len(CLIENTS) * JOBS_PER_CLIENT}"
    is_released = f"n >= {OLD_JOBS} AND n % {RELEASED_EVERY} = 0"
    values = {name: name for (name,) in store.rows(store.columns)} | {
        "id": store.job_id,
        "submitted_at": "at",
        "finished_at": "at + 1000000",
        "released": f"CASE WHEN {is_released} THEN 1 END",
        "unprotected": f"CASE WHEN {is_released} THEN 1 ELSE 0 END",
        "history": "''",
        "result": "NULL",
        "result_digest": "NULL",
    }
    indexes = store.rows(store.indexes)
    script = [
        store.before_load,
        """CREATE TEMPORARY TABLE originals AS
           SELECT row_number() OVER (ORDER BY id) - 1 AS place, (SELECT value FROM job_labels WHERE job = id) AS team, jobs.*
           FROM jobs WHERE client <> 'small'""",
        "CREATE UNIQUE INDEX originals_by_place ON originals (place)",
        "ANALYZE originals",
        *(f"DROP INDEX {name}" for name, _ in indexes),
        f"INSERT INTO jobs ({', '.join(values)}) SELECT {', '.join(values.values())} FROM {copies}",
        f"INSERT INTO job_labels (name, value, job) SELECT 'team', team, {store.job_id} FROM {copies} AND team IS NOT NULL",
        f"""INSERT INTO submissions (job, submission, payload_digest, payload)
            SELECT id, '', {store.no_bytes}, {store.no_bytes} FROM jobs WHERE finished_at < {end - 24 * HOUR}""",
        *(definition for _, definition in indexes),
    ]
    store.execute(";\n".join(script))
    store.execute(store.after_load)


def statement(store: Store, name: str, **parameters: object) -> str:
    """One of the peer's own statements, with its placeholders and parameters filled in."""
    parts = re.split(r"^-- name: (\w+)\n", STATEMENTS.read_text(), flags=re.MULTILINE)
    texts = {"schema": store.schema} | dict(zip(parts[1::2], parts[2::2], strict=True))
    text = texts[name]
    while "${" in (text := re.sub(r"--.*", "", text)):
        text = re.sub(r"\$\{(\w+)\}", lambda match: texts[match[1]], text)
    return re.sub(r":(\w+)", lambda match: repr(parameters[match[1]]), text)


def print_times(title: str, action: Callable[..., object], *arguments: object, **headers: str) -> None:
    """The first run has a column of its own, because the peer may answer the later ones from a cache."""
    runs = []
    for _ in range(1 + figures.RUNS):
        began = time.monotonic()
        action(*arguments, **headers)
        runs.append(1000 * (time.monotonic() - began))
    figures.print_row(title, figures.number(runs[0]), figures.median_and_range(runs[1:]))


def measure(peer: Peer, store: Store, server: Postgres | None) -> None:
    protected_since = time.time_ns() - 24 * HOUR

    def has_evicted() -> bool:
        successes = "outcome = 'SUCCEEDED' AND client IN ({})".format(", ".join(map(repr, CLIENTS)))
        old = count(store, f"{successes} AND unprotected = 0 AND finished_at < {protected_since}")
        return old + count(store, f"{successes} AND unprotected = 1") <= MAX_KEPT

    def used_seconds() -> float:
        return float(processor_seconds(peer.process.pid) + (server.processor_seconds() if server else 0))

    def release(client: str) -> None:
        released = call(peer, "admin", "POST", f"jobs/release?submitter={client}")["items"]
        assert len(released) == JOBS_PER_CLIENT

    print(f"\nThe peer was ready after {await_ready(peer):.1f} s.", flush=True)
    print(f"Retention had evicted the surplus {until('the eviction', has_evicted, 900, pause=2):.0f} s later.")
    before = used_seconds()
    time.sleep(IDLE_SECONDS)
    print(f"The idle peer and its store used {used_seconds() - before:.1f} s of processor time in {IDLE_SECONDS} s.\n")
    figures.print_header("Milliseconds", "First", "Later")
    for title, client, path in READS:
        print_times(title, call, peer, client, "GET", path)
    print_times("Submission that waits for its result", call, peer, "small", "POST", "jobs", JOB, Prefer="wait=60")
    clients = iter(CLIENTS)
    print_times(f"Release of {JOBS_PER_CLIENT} jobs by filter", lambda: release(next(clients)))
    start = {"last_outcome": "SUCCEEDED", "last_client": "", "last_unprotected": 0, "last_finished_at": 0}
    for name, parameters in ("count_protected", {"row_bytes": 2048}), ("count_finished", start | {"limit": 50_000}):
        print_times(name, store.rows, statement(store, name, protected_since=protected_since, **parameters))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--postgres", action="store_true", help="store the jobs in PostgreSQL instead of SQLite")
    parser.add_argument("--jobs", type=int, default=5_000_000, help="of the last day (default: %(default)s)")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        server = stack.enter_context(Postgres(folder)) if options.postgres else None
        store = PostgresStore(server) if server else SqliteStore(folder)
        peer = stack.enter_context(new_peer(folder / "peer", store))
        await_ready(peer)
        run_real_jobs(peer, store)
        peer.stop(signal.SIGTERM)
        multiply(store, options.jobs)
        peer.start()
        measure(peer, store, server)


if __name__ == "__main__":
    main()
