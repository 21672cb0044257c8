"""The faults that strike once, after all others have ended. Each brings its own documents.

A broken worker may use up two of a job's three attempts, so a kill at the same time could rightly fail a document.
And a cut link could keep a result from reaching a full disk until the application has given up its uploads.
"""

import contextlib
import math
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from application import users
from application.deployment import PATIENCE, host_of
from application.faults import edit, fill
from support.waiting import until, wait_for

FULL_SECONDS = 6  # This is longer than a lease, after which a requester asks for a waiting result again.
# Three failures start a quarantine, or a few more if the other workers have failed lately. The worker may also hold jobs.
FAILURES_BEFORE_QUARANTINE = 7
ERROR = "PDFium is broken on this machine."
BREAKABLE_PDFIUM = f"""
class PdfDocument(PdfDocument):
    def __new__(cls, *arguments):
        if (Path.home() / "disk/broken").exists():
            raise RuntimeError("{ERROR}")
        return super().__new__(cls)

"""


def make_breakable():
    """All three tasks of the example use PDFium."""
    edit(Path("example/tasks.py"), {"\nDPI = ": BREAKABLE_PDFIUM + "\nDPI = "})


def fill_disks_of_requesters(deployment, documents):
    """Both disks fill, because either requester may run a job. The longest scan cannot finish without a disk."""
    sites, (shortest, *_, longest) = deployment.sites, users.scans()
    accepted = users.upload(sites, longest)

    def waits_for_room():
        causes = {it["waitCause"] for it in deployment.tree(accepted.job)}
        return bool(causes & {"DISK_FULL", "RETAINED_RESULTS", "OLDER_SPLIT_JOB"})

    with ThreadPoolExecutor() as threads, contextlib.ExitStack() as fillers:
        for site in sites:
            fill(fillers.enter_context(tempfile.TemporaryFile(dir=site.disk, buffering=0)))
        until("the accepted document waits for room", waits_for_room, PATIENCE, pause=1)
        for site in sites:
            assert_refuses_large_job(site)
        late = threads.submit(users.convert, sites, shortest)  # The client library repeats a call that gets 503.
        time.sleep(FULL_SECONDS)
    documents += [users.download(sites, accepted), late.result()]


def assert_refuses_large_job(site):
    try:
        answer = site.text("queues/scan/jobs", "x" * 200_000, wait=0)
    except OSError as refusal:
        answer = str(refusal)
    assert '"status":503' in answer and "storage-unavailable" in answer, f"{site.name} has answered: {answer[:2000]}"


def break_worker(deployment, documents, min_seconds):
    """The near worker fails every job at once, so it is always free while the pages queue for the far ones.

    Documents keep coming until it is in quarantine. The longer they do, the stricter is the limit on its jobs.
    """
    sites, worker, began, uploads = deployment.sites, deployment.near, time.time(), []

    def convert_and_look():
        batch = [users.upload(sites, scan) for scan in users.scans()]
        uploads.extend(batch)
        documents.extend(users.download(sites, it) for it in batch)
        return time.time() > began + min_seconds and any(shows_quarantine(site, worker) for site in sites)

    (worker.disk / "broken").touch()
    assert wait_for(convert_and_look, min_seconds + PATIENCE, pause=0), "The broken worker is not in quarantine."
    seconds = time.time() - began

    pages = [job for it in uploads for job in deployment.tree(it.job) if job["type"] == "read-page"]
    failures = sum(ERROR in attempt["detail"] for page in pages for attempt in page["attempts"])
    # Each requester judges for itself, and doubles the pause between its trial jobs from one second.
    allowed = len(sites) * (FAILURES_BEFORE_QUARANTINE + int(math.log2(seconds + 1)))
    print(line := f"The broken worker was tried {failures} times for {len(pages)} pages in {seconds:.0f} s.")
    assert 0 < failures <= allowed, f"{line} Between 1 and {allowed} times were expected."


def shows_quarantine(site, worker):
    return any(
        host_of(view["name"]) == worker.name and it["type"] == "read-page" and ERROR in it["lastError"]
        for view in site.call("workers")["items"]
        for it in view["failing"]
    )
