"""Records a history under faults, and judges it. The folder with the history and the logs is kept after a failure."""

import contextlib
import json
import shutil
import tempfile
import threading
import time
from pathlib import Path

from history.cluster import Cluster
from history.events import History, Recorder
from history.faults import DATABASE_FAULTS, ENDPOINT_FAULTS, PEER_FAULTS, Faults
from history.invariants import judge
from history.workload import Workload
from support.peers import JAR
from support.waiting import spawn


def test_guarantees_hold_under_faults(options):
    if options.check:
        assert_no_violation(options.check)
        return
    folder = Path(tempfile.mkdtemp(prefix="history-"))  # The user of PostgreSQL could not enter tmp_path.
    print(f"seed {options.seed}; history and logs are in {folder}", flush=True)
    recorder = Recorder()
    try:
        with contextlib.ExitStack() as cleanup:
            run(options, Cluster(options, folder, recorder, cleanup), recorder)
    finally:
        (folder / "history.json").write_text(json.dumps(recorder.events()))
    assert_no_violation(folder / "history.json")
    shutil.rmtree(folder)


def run(options, cluster, recorder):
    assert cluster.await_ready(cluster.peers), "The peers did not start. See their logs."
    over = threading.Event()
    workload = Workload(options, cluster, recorder, over)
    faults = Faults(options, cluster, recorder, over)
    threads = workload.start()
    try:
        threads.append(spawn(faults.inject, ENDPOINT_FAULTS))
        if not options.sqlite:
            threads.append(spawn(faults.inject, DATABASE_FAULTS))
        if options.bucket:
            threads.append(spawn(faults.inject_into_bucket))
        if options.next:
            faults.roll_out(options.next)
            faults.roll_out(JAR)
        else:
            threads.append(spawn(faults.inject, PEER_FAULTS))
            time.sleep(options.seconds)
    finally:
        over.set()
        for thread in threads:
            thread.join()
    if not cluster.await_ready(cluster.peers):
        recorder.record("unready")
    workload.drain()
    workload.download_files()
    workload.delete_jobs()


def assert_no_violation(file):
    history = History(json.loads(file.read_text()))
    violations, notes = judge(history)
    print(history.summary(), *(f"note: {note}" for note in notes), sep="\n")
    assert not violations, "\n".join(f"VIOLATION of {name}: {text}" for name, text in violations)
