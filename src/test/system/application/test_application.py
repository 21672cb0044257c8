"""Runs docs/examples/searchable-pdf from the wheels of a release, on bad machines.

Users convert documents for --seconds, while links are cut, workers are killed and replaced, a worker's disk fills, the
tasks get a new parameter, and the database restarts. Then the requesters' disks fill, and at last a worker fails every job.

Each document must have the same text as from a direct call, and a file that all pages share must not be sent for each one.
At the end no unfinished job, process or temporary file may be left, and memory must not have kept growing.

The folder with the logs and with jobs.json is kept after a failure.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter
from pathlib import Path

import pytest

from application import isolated_faults, picture, remains, shared_file, users
from application.deployment import Deployment, host_of
from application.faults import Faults
from nat import lab
from support import ROOT, namespaces
from support.namespaces import sh
from support.waiting import spawn, wait_for

PAGES = [5, 7, 9, 14]  # The longest scan is above the size from which content is streamed through the disk.
DOCUMENTS = "PYTHONPATH=example venv/bin/python documents.py"


@pytest.mark.usefixtures("nat_folder")
def test_application_works_on_bad_machines(options):
    if reason := namespaces.probe("tesseract --version >/dev/null 2>&1; ip tuntap add name wire mode tap"):
        pytest.skip(f"This test needs Tesseract and TAP devices: {reason}")
    folder = Path(tempfile.mkdtemp(prefix="application-", dir="/var/tmp"))
    print(f"seed {options.seed}; the logs are in {folder}", flush=True)
    install(options.release, folder)
    lengths = " ".join(map(str, [picture.PAGES] if options.picture else PAGES))
    sh(f"cd {folder}; mkdir scans direct downloads; {DOCUMENTS} scan {options.seed} {lengths}")
    if options.picture:
        lab.run(picture.take, folder, options.picture)
    else:
        lab.run(scenario, folder, str(options.seed), str(options.seconds))
    shutil.rmtree(folder)


def install(release, folder):
    """Installs the application and runs its unit tests. Java's AOT cache is made first, since many peers start."""
    wheels = list(release.glob("grapevine_*.whl"))
    assert len(wheels) == 2, f"{release} must have the two wheels of one version, and has {wheels}"
    example, python = folder / "example", folder / "venv/bin/python"
    shutil.copytree(ROOT / "docs/examples/searchable-pdf", example, ignore=shutil.ignore_patterns("data", ".*", "__*"))
    shutil.copy(Path(__file__).with_name("documents.py"), folder)
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder / "venv"], check=True)
    pip = [sys.executable, "-m", "pip", "--python", python, "install", "-q", "--no-compile"]
    subprocess.run([*pip, *wheels, "-r", example / "requirements.txt"], check=True)
    subprocess.run([python, "-m", "pytest", "-q"], cwd=example, check=True)
    sh(f"XDG_CACHE_HOME={folder}/cache {python} -m grapevine_server._cache")


def scenario(seed, seconds):
    os.umask(0o022)
    shared_file.add(seed)
    isolated_faults.make_breakable()
    deployment, documents, over = Deployment(), [], threading.Event()
    deployment.start()
    hosts, lasting = deployment.hosts, [*deployment.sites, deployment.near]
    idle = Counter(remains.inventory(hosts))
    documents.append(users.convert(deployment.sites, Path("scans/0.pdf")))
    faults, errors = Faults(deployment, documents, seed, int(seconds), over), []

    def guarded(function, *arguments):
        try:
            function(*arguments)
        except Exception as error:
            print(time.strftime("%T"), error)
            errors.append(error)
            over.set()

    using = [spawn(guarded, users.use, deployment.sites, seed, it, documents, over) for it in range(users.USERS)]
    hitting = [spawn(guarded, faults.hit_workers), spawn(guarded, faults.hit_service)]
    over.wait(faults.seconds / 2)
    halfway = remains.memory(lasting)
    over.wait(faults.began + faults.seconds - time.time())
    for thread in hitting:
        thread.join()
    over.set()
    for thread in using:
        thread.join()
    if not errors:
        guarded(isolated_faults.fill_disks_of_requesters, deployment, documents)
    if not errors:
        guarded(isolated_faults.break_worker, deployment, documents, faults.seconds / 15)

    roots = deployment.sites[0].call("jobs?limit=10")["items"]  # A document that has failed is among these.
    jobs = [job for root in {it.job for it in documents} | {it["id"] for it in roots} for job in deployment.tree(root)]
    Path("jobs.json").write_text(json.dumps(jobs, indent=1))
    if errors:
        raise errors[0]
    problems = [*judge_documents(deployment, documents), *judge_jobs(deployment, documents, jobs, faults)]
    problems += shared_file.judge(deployment.workers, documents)
    problems += leftovers("while the peers are idle", hosts, idle)
    problems += remains.growth(halfway, remains.memory(lasting))
    problems += [f"{host.name} has ended by itself" for host in hosts if host.process.poll() is not None]
    deployment.stop()
    problems += leftovers("after the peers have stopped", hosts, Counter())
    assert not problems, "\n".join(problems)


def judge_documents(deployment, documents):
    direct, downloads = (json.loads(sh(f"{DOCUMENTS} read {folder}")) for folder in ("direct", "downloads"))
    assert len({text for texts in direct.values() for text in texts}) == sum(PAGES), "Each page needs its own text."
    for document in documents:
        if downloads[document.job] != direct[document.scan]:
            yield f"{document.job} has the text {downloads[document.job]}, and not {direct[document.scan]}"
        if len(document.machines) != len(direct[document.scan]) or not all(document.machines):
            yield f"The page of {document.job} does not name the machine of each page: {document.machines}"
    pages = Counter(host_of(machine) for document in documents for machine in document.machines)
    times = sorted(it.ended - it.began for it in documents)
    print(f"{len(times)} documents took {times[len(times) // 2]:.0f} s in the median and {times[-1]:.0f} s at most.")
    print(f"Pages by machine: {dict(pages)}")
    yield from (f"{worker.name} has read no page" for worker in deployment.workers if not pages[worker.name])


def judge_jobs(deployment, documents, jobs, faults):
    attempts = [attempt for job in jobs for attempt in job["attempts"]]
    for (end, detail), count in Counter((it["end"], it["detail"][:90]) for it in attempts).most_common():
        print(f"{count:5} attempts ended as {end} {detail}")
    print(f"Jobs by the number of their last attempt: {dict(Counter(it['attempts'][-1]['number'] for it in jobs))}")
    yield from (f"This fault has hit nothing: {title}" for title, mark in faults.marks.items() if not mark(attempts))
    expected = sum(PAGES[int(it.scan)] + 2 for it in documents)
    stored, finished = map(
        int, deployment.database.query("SELECT count(*), count(outcome) FROM grapevine.jobs").split("|")
    )
    if not stored == finished == expected:
        yield f"The documents need {expected} jobs, but the store has {stored}, of which {finished} have finished"


def leftovers(when, hosts, allowed):
    def surplus():
        return Counter(remains.inventory(hosts)) - allowed

    wait_for(lambda: not surplus(), 30)
    return [f"Left {when}: {what} ({count})" for what, count in surplus().items()]
