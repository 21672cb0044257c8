"""Runs stories and storms side by side, each in a lane of its own, and shrinks the stories that fail."""

import contextlib
import json
import queue
import random
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from model import audit
from model.driver import Driver, Fault, Unclear
from model.player import Player
from model.stories import simplifications, simplified
from model.storms import storm


@dataclass
class Trial:
    """How a story or a storm went."""

    played: list | None = None  # This is the part of the story up to the fault.
    fault: Fault | None = None
    unclear: Unclear | None = None
    was_audited: bool = False
    record: str = ""  # This names the file with all that was seen before the fault.

    def __str__(self):
        operation = f"after {json.dumps(self.played[-1])}: " if self.played and not self.was_audited else ""
        return f"{operation}{self.fault} [{self.record}]"


class Tester:
    def __init__(self, cluster):
        self.cluster = cluster
        self.options = cluster.options
        self.totals = Counter()
        self.free_lanes = queue.Queue()
        self.side_by_side(self._warm_up, range(self.options.lanes))

    def side_by_side(self, function, arguments):
        pool = ThreadPoolExecutor(self.options.lanes)
        try:
            return list(pool.map(function, arguments))
        finally:
            pool.shutdown(wait=False, cancel_futures=True)

    def _warm_up(self, lane):
        """Runs a job of each type, because the first ones are too slow for the short timeouts."""
        driver = Driver(self.cluster, lane)
        jobs = [{"name": "j0", "type": work_type, "options": {}} for work_type in "ab"]
        driver.send({"do": "bulk", "name": "j0", "jobs": jobs})
        audit.drain(driver)
        audit.erase(driver)
        self.free_lanes.put(lane)

    @contextlib.contextmanager
    def kills(self):
        """Kills and restarts a requester now and then during the `with` block, if the options ask for that."""
        over = threading.Event()

        def inject():
            while self.options.kill_every and not over.wait(self.options.kill_every * random.uniform(0.5, 1.5)):
                self.cluster.kill_and_restart()
                self.totals["kills"] += 1

        with ThreadPoolExecutor(1) as pool:
            injection = pool.submit(inject)
            try:
                yield
            finally:
                over.set()
            injection.result()

    def try_story(self, story, is_audited=True):
        trial = Trial()
        with self._lane(trial, is_audited) as driver:
            player = Player(driver)
            try:
                player.play(story)
            finally:
                trial.played = story[: player.steps]
                self.totals.update({"operations": player.steps, "series deleted by retention": player.retired})
        return trial

    def try_storm(self, seed):
        trial = Trial()
        with self._lane(trial, is_audited=True) as driver:
            storm(driver, seed, self.options.length)
        return trial

    @contextlib.contextmanager
    def _lane(self, trial, is_audited):
        """Lends a Driver to the `with` block. Then it audits the result, notes any fault in the Trial, and cleans up."""
        lane = self.free_lanes.get()
        driver = Driver(self.cluster, lane)
        try:
            audit.drain(driver)  # This resets the rules of the queues.
            driver.autopilot = None
            meters = audit.read_meters(driver)
            try:
                yield driver
            except Unclear as reason:
                trial.unclear = reason
                self.totals[f"ended early, because {reason}"] += 1
            if is_audited:
                trial.was_audited = True
                audit.drain(driver)
                audit.judge(driver, meters)
                audit.heal(driver)
                audit.judge(driver, meters)
            if not audit.erase(driver, leaves_some_to_retention=self.options.retention == "age"):
                raise Fault("undeletable", [driver.name(view["id"]) for view in driver.roots()])
        except Fault as fault:
            trial.fault, trial.record = fault, self._save(driver, fault)
            audit.erase(driver)
        finally:
            self.totals["jobs"] += len(driver.views)
            self.free_lanes.put(lane)

    def _save(self, driver, fault):
        file = self.cluster.folder / f"story-{driver.label}.json"
        runs = [{"job": run.job, "began": run.began, "payload": run.payload, "how": run.how} for run in driver.runs]
        calls = [call._asdict() for call in driver.calls]
        record = {"fault": str(fault), "ids": driver.ids, "views": driver.views, "calls": calls, "runs": runs}
        file.write_text(json.dumps(record, indent=1))
        return f"{file}, with a kill" if driver.has_met_kill() else str(file)

    def shrink(self, failed, deadline):
        """Leaves out operations and options for as long as the same kind of fault remains, and there is time."""
        story = failed.played

        def still_failing(paths):
            """Returns the played part of the story without these paths, or None unless it has the same fault."""
            if time.monotonic() > deadline:
                return None
            trial = self.try_story(simplified(story, paths), failed.was_audited)
            return trial.played if trial.fault and trial.fault.kind == failed.fault.kind else None

        while True:
            paths = simplifications(story)
            results = self.side_by_side(still_failing, [[path] for path in paths])
            harmless = [path for path, result in zip(paths, results, strict=True) if result]
            if not harmless:
                return story
            # Omissions that are harmless alone may not be so together, so this tries ever smaller sets of them.
            sets = [harmless[: len(harmless) >> shift] for shift in range(len(harmless).bit_length())]
            results += self.side_by_side(still_failing, sets)
            story = min(filter(None, results), key=lambda result: len(json.dumps(result)))
