"""The faults. Each strikes while a page is being read, and returns a test of whether it has left its mark on the jobs.

They run in two sequences at once, one for the workers and one for the database and the deployment. Each sequence
has all its faults once in every round. The seed fixes their order, victims and lengths, but not their timing.
"""

import contextlib
import os
import random
import signal
import tempfile
import time
from datetime import datetime
from pathlib import Path

from application.deployment import PATIENCE, host_of
from support.waiting import until

ROUND_SECONDS = 120
NEW_TASKS = {
    'lang: str = "eng")': 'lang: str = "eng", title: str = "")',
    "page, lang)": "page, lang, title)",
    "lang: str)": 'lang: str, title: str = "")',
    "    picture = ": '    print("This page is from", title)\n    picture = ',
}
NEW_APPLICATION = {'request.files["pdf"])': 'request.files["pdf"], title=request.files["pdf"].filename)'}


class Faults:
    def __init__(self, deployment, documents, seed, seconds, over):
        self.deployment, self.documents, self.seed, self.over = deployment, documents, seed, over
        self.began, self.seconds = time.time(), seconds
        self.marks = {}

    def hit_workers(self):
        """The near worker is never killed, so that a leak in it has the time to show."""
        dice, pool = random.Random(f"{self.seed} workers"), self.deployment.pool
        for start in self._rounds():
            faults = [
                (self.cut, dice.sample(pool, dice.randint(1, len(pool))), dice.randint(8, 25)),
                (self.fill_disk, [dice.choice(self.deployment.workers)], dice.randint(10, 20)),
                (self.kill_all_processes, [dice.choice(pool)]),
                (self.kill_peer, [dice.choice(pool)]),
            ]
            for index, fault in enumerate(dice.sample(faults, len(faults))):
                self._inject(start + 25 * index + dice.uniform(0, 10), *fault)

    def hit_service(self):
        dice = random.Random(f"{self.seed} service")
        for start in self._rounds():
            if start == 0:
                self._inject(dice.uniform(10, 30), self.deploy, [])
            mode, seconds = dice.choice(["fast", "immediate"]), dice.randint(3, 20)
            self._inject(start + dice.uniform(0, 90), self.restart_database, [], mode, seconds)

    def _rounds(self):
        """A slow machine has fewer rounds, but always finishes the first."""
        for start in range(0, self.seconds, ROUND_SECONDS):
            if start == 0 or time.time() < self.began + self.seconds:
                yield start

    def _inject(self, second, fault, victims, *arguments):
        if self.over.wait(max(2, self.began + second - time.time())):
            return
        with contextlib.ExitStack() as locks:
            for victim in victims:
                locks.enter_context(victim.lock)
            words = [time.strftime("%T"), fault.__name__, *(it.name for it in victims), *map(str, arguments)]
            print(title := " ".join(words))
            self.marks[title] = fault(*arguments, *victims)

    def cut(self, seconds, *workers):
        with self._reading(workers) as worker:
            began = time.time()
            for each in workers:
                each.wire.set_cut(True)
        time.sleep(seconds)
        for each in workers:
            each.wire.set_cut(False)
        return mark_on(worker, began, lambda it: has_failed(it) or moment(it["endedAt"]) > began + seconds)

    def fill_disk(self, seconds, worker):
        """The disk stays full, although the worker deletes the files of earlier jobs meanwhile."""
        with tempfile.TemporaryFile(dir=worker.disk, buffering=0) as filler:
            with self._reading([worker]):
                began = time.time()
                fill(filler)
            end = time.time() + seconds
            while time.time() < end:
                fill(filler)
                time.sleep(0.005)
        return mark_on(worker, began, has_failed)

    def kill_all_processes(self, worker):
        """This is how a container ends."""
        return self._kill(worker, worker.processes)

    def kill_peer(self, worker):
        """This is what the OOM killer does. The other processes have to end by themselves."""
        return self._kill(worker, lambda: [worker.process.pid])

    def _kill(self, worker, victims):
        with self._reading([worker]):
            began = time.time()
            for pid in victims():
                send(pid, signal.SIGKILL)
        worker.process.wait()
        until(f"all processes of {worker.name} end", lambda: not worker.processes())
        worker.start()
        return mark_on(worker, began, has_failed)

    def restart_database(self, mode, seconds):
        with self._reading(self.deployment.workers):
            self.deployment.database.stop(mode)
        began = time.time()
        time.sleep(seconds)
        self.deployment.database.start()
        return lambda _: any(it.began < began and it.ended > began + seconds for it in self.documents)

    def deploy(self):
        """The new `scan` passes its parameter on at once, so old workers meet pages that they cannot read."""
        for worker in self.deployment.workers:
            with worker.lock:
                worker.stop()
                edit(worker.folder / "tasks.py", NEW_TASKS)
                worker.start()
        for site in self.deployment.sites:
            with site.lock:
                site.stop_application()
                edit(site.folder / "tasks.py", NEW_TASKS)
                edit(site.folder / "app.py", NEW_APPLICATION)
                site.start_application()
        return lambda _: self._has_title(self.documents[-1]) and not self._has_title(self.documents[0])

    def _has_title(self, document):
        page = self.deployment.tree(document.job)[-1]
        return f"is from {document.scan}.pdf" in self.deployment.sites[0].text(f"jobs/{page['id']}/log")

    @contextlib.contextmanager
    def _reading(self, workers):
        """Waits until one of these workers runs Tesseract, and suspends that while the fault is being set up."""
        end = time.time() + PATIENCE
        while time.time() < end and not self.over.wait(0.1):
            for worker in workers:
                for pid, name in worker.processes().items():
                    if name == "tesseract" and suspend(pid):
                        yield worker
                        send(pid, signal.SIGCONT)
                        return
        raise AssertionError(f"No page has come to {' or '.join(it.name for it in workers)}.")


def suspend(pid):
    """Returns False if the process has ended first, or if another fault has suspended it."""

    def state():
        return Path(f"/proc/{pid}/stat").read_text().split()[2]

    with contextlib.suppress(OSError):
        if state() != "T":
            os.kill(pid, signal.SIGSTOP)
            while state() not in "TZ":
                time.sleep(0.005)
            return state() == "T"
    return False


def fill(file):
    with contextlib.suppress(OSError):  # The disk is full.
        while True:
            file.write(bytes(1 << 18))


def send(pid, number):
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def edit(file, replacements):
    text = file.read_text()
    for old, new in replacements.items():
        assert text.count(old) == 1, f"{file.name} has changed, so adapt the replacement of {old!r}"
        text = text.replace(old, new)
    file.write_text(text)


def mark_on(worker, began, is_marked):
    """Looks among the attempts that the worker had when the fault began."""
    return lambda attempts: any(
        host_of(it["workerName"]) == worker.name
        and moment(it["awardedAt"]) <= began <= moment(it["endedAt"]) + 0.001
        and is_marked(it)
        for it in attempts
    )


def has_failed(attempt):
    return attempt["end"] != "SUCCEEDED"


def moment(text):
    return datetime.fromisoformat(text).timestamp()
