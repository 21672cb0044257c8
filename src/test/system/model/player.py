"""Plays a story. After each operation, it compares the answer with the model's, and waits until all jobs match too.

The model cannot predict when retention runs. So with --retention, the player learns from the peer which series are
gone, checks that retention was allowed to delete them, and then deletes them in the model.

Only --retention=protection protects finished jobs from eviction. With `age`, kept-for is shorter than kept-at-least,
and with `count`, the store is temporary or kept-at-least is zero.
"""

import time
from typing import NamedTuple

from model.cluster import DEAD_KEPT_FOR, KEPT_AT_LEAST, KEPT_FOR
from model.driver import SLACK, Fault, Unclear, has_met_slowness, seconds_of
from model.rules import FINAL, OK, SHORT, Changes, Job, Model, Refusal, needed
from support.waiting import PATIENCE, wait_for


class Difference(NamedTuple):
    kind: str
    detail: str
    is_lasting: bool = True  # Waiting longer cannot remove it.


class Player:
    def __init__(self, driver):
        self.driver = driver
        self.retention = driver.cluster.options.retention
        self.model = Model()
        self.steps = 0  # This counts the operations that have begun.
        self.retired = 0  # This counts the series that retention has deleted.
        self.checked_results = set()
        self.evictable = []  # Retention was free to delete these series before the current operation.
        self.step_began = time.time()

    def play(self, story):
        for operation in story:
            self.steps += 1
            self.evictable, self.step_began = self.certainly_evictable(), time.time()
            stored = [job.name for job in self.model.roots()]
            expected = self.model.apply(operation)
            if expected is None:
                continue
            if operation["do"] == "answer":
                for run in self.driver.open_runs(self.driver.id_of(operation["job"])):
                    self.driver.answer(run, operation, operation["job"])
            elif operation["do"] == "outlive":
                self.outlive(operation["job"])
            else:
                self.send(operation, expected, stored)
            self.await_agreement()

    def send(self, operation, expected, stored):
        mark = self.driver.cluster.mark()
        call = self.driver.send(operation)
        if self.is_expected(call, expected):
            return
        if mark != self.driver.cluster.disruptions:
            raise Unclear("a call was repeated after a kill")
        if self.retention and self.has_raced_with_retention(call, stored):
            raise Unclear("retention raced with a call")
        verb = "refused" if call.status >= 400 else "accepted" if isinstance(expected, Refusal) else "answered"
        jobs = [self.driver.name(job["id"]) for job in call.jobs]
        skipped = [(self.driver.name(job["id"]), job["detail"]) for job in call.body.get("skipped", [])]
        answer = call.body.get("detail") if call.status >= 400 else f"{jobs}, with {skipped} skipped"
        raise Fault(f"{operation['do']} {verb}", f"expected {expected}, and got {call.status}: {answer}")

    def is_expected(self, call, expected):
        driver = self.driver
        if isinstance(expected, Refusal):
            words = [driver.ids.get(word, word) for word in expected.words or [""]]
            return call.status in expected.statuses and any(word in call.body["detail"] for word in words)
        if call.status >= 400 or expected == OK:
            return call.status < 400
        if isinstance(expected, Changes):
            self.bind(call.jobs)
            items = {driver.name(job["id"]) for job in call.jobs}
            return Changes(items, {driver.name(job["id"]) for job in call.body["skipped"]}) == expected
        for name, job in zip(expected, call.jobs, strict=False):
            if job["id"] not in driver.ids.values():
                driver.ids.setdefault(name, job["id"])
        return [driver.name(job["id"]) for job in call.jobs] == expected

    def bind(self, views):
        """Gives symbols to new retries and children, and returns the jobs that the model does not have."""
        names = {job_id: name for name, job_id in self.driver.ids.items()}
        strangers = []
        for view in views:
            if view["id"] in names:
                continue
            job = None
            if parent := self.model.jobs.get(names.get(view["parent"])):
                job = dict(enumerate(parent.children or [], 1)).get(view["part"]["number"])
            elif not view["parent"] and view["retryOf"] in names:
                job = self.model.jobs[names[view["retryOf"]]].retry
            if job and job.name not in self.driver.ids:
                self.driver.ids[job.name] = view["id"]
                names[view["id"]] = job.name
            else:
                strangers.append(view)
        return strangers

    def await_agreement(self):
        driver, last, since, pause = self.driver, None, time.monotonic(), 0.03
        mark = driver.cluster.mark()
        while found := list(self.differences()):
            if found != last or driver.cluster.is_down:
                last, since = found, time.monotonic()
            lasting = [difference for difference in found if difference.is_lasting]
            if lasting or time.monotonic() - since > driver.patience():
                if any(map(has_met_slowness, driver.views.values())):
                    raise Unclear("the machine was too slow")
                if mark != driver.cluster.disruptions and self.model.has_passed_time:
                    raise Unclear("a kill met a short time limit")
                if self.model.doubt:
                    raise Unclear(self.model.doubt)
                first = (lasting + found)[0]
                raise Fault(first.kind, first.detail)
            pause = min(0.7, pause * 1.5)
            time.sleep(pause)

    def differences(self):
        driver = self.driver
        views = driver.look()
        for view in self.bind(views):
            origin = f"the parent {driver.name(view['parent'])}, and repeats {driver.name(view['retryOf'])}"
            yield Difference("extra job", f"it has {origin}")
        listed = {driver.name(view["id"]) for view in views}
        if self.retention:
            yield from self.follow_retention(listed)
        for name, job in self.model.jobs.items():
            if not job.parent and (name in listed) == job.is_deleted:
                yield Difference("listing", f"{name} is {'still' if job.is_deleted else 'not'} listed", False)
            if job.root.is_deleted:
                continue
            if view := driver.views.get(driver.ids.get(name)):
                yield from self.differences_of_state(job, view)
                yield from self.differences_of_options(job, view)
                yield from self.differences_of_links(job, view)
            elif not (job.parent and job.status == "CANCELLED"):  # A parent may stop before it has made a child.
                yield Difference("missing job", name, False)

    def differences_of_state(self, job, view):
        status = view["status"]
        if status != job.status:
            yield Difference(f"{status} instead of {job.status}", f"{job.name}: {view['error']}", status in FINAL)
        payloads = [sorted(run.payload) for run in self.driver.open_runs(view["id"])]
        if payloads != ([sorted(job.payload)] if job.has_open_attempt else []):
            detail = f"{job.name} has open attempts with {payloads}, and should be {job.status} with {job.payload}"
            yield Difference("attempt", detail, False)
        if status == job.status == "SUCCEEDED" and not job.parent and job not in self.checked_results:
            result = self.driver.result(view["id"])
            if result == job.result:
                self.checked_results.add(job)
            else:
                may_be_deleted = bool(self.retention) and isinstance(result, int)
                yield Difference("result", f"{job.name} has {result}, and not {job.result}", not may_be_deleted)

    def differences_of_options(self, job, view):
        defaults = {"priority": "NORMAL", "delivery": "AT_LEAST_ONCE", "concurrencyKey": None, "backoff": None}
        seen = view | {"backoff": view["backoff"] and {"initial": view["backoff"]["initial"]}}
        for option in "maxAttempts", "timeout", "attemptTimeout", *defaults:
            expected = (defaults | job.options).get(option, "the default")
            if seen[option] != expected and (expected != "the default" or seen[option] == SHORT):
                yield Difference(option, f"{job.name} has {seen[option]}, and not {expected}")
        # The runAt of a schedule's job lies in the past, which means the same as none.
        if (
            job.retry_of
            and "delay" in job.options
            and view["runAt"] != self.driver.views.get(view["retryOf"], view)["runAt"]
        ):
            yield Difference("runAt", f"{job.name} has {view['runAt']}, unlike the job that it repeats")

    def differences_of_links(self, job, view):
        """A retry drops the links that have passed. A predecessor may have ended or been deleted just before that."""
        name_of, jobs = self.driver.name, self.model.jobs
        seen, expected = set(map(name_of, needed(view))), set(needed(job.options))
        if not {name for name in expected if jobs[name].status != "SUCCEEDED"} <= seen <= expected:
            yield Difference("after", f"{job.name} needs {seen}, and not {expected}")
        seen, expected = seen.union(map(name_of, view["afterAny"])), expected.union(job.options.get("afterAny", []))
        kept = {name for name in expected if jobs[name].status != "SUCCEEDED" and not jobs[name].is_deleted}
        if not kept <= seen <= expected:
            yield Difference("afterAny", f"{job.name} waits for {seen}, and not {expected}")

    # The following methods deal with retention.

    def follow_retention(self, listed):
        """Deletes the series that the peer no longer lists, and yields each reason why it should have kept one."""
        latest = [job for job in self.model.roots() if not job.retry]
        rivals = [job for job in self.certainly_evictable() if job in self.evictable and job.name in listed]
        for job in latest:
            missing = [member.name for member in job.series if member.name not in listed]
            if not missing:
                continue
            if len(missing) < len(job.series):
                yield Difference("retention split a series", f"of the series of {job.name}, only {missing} are gone")
            elif self.model.is_in_use(job):
                yield Difference("retention deleted a series in use", f"the series of {job.name} is gone")
            else:
                yield from self.objections_to_deletion(job, rivals)
                self.model.erase(job)
                self.retired += 1

    def objections_to_deletion(self, job, rivals):
        finished = self.finished_at(job)
        # The player has seen each end that preceded the current operation.
        if self.is_protected(job) and (age := time.time() - (finished or self.step_began)) < KEPT_AT_LEAST - SLACK:
            yield Difference("retention ignored a protection", f"the series of {job.name} is gone after {age:.1f} s")
        if finished is None:
            return
        age, limit = time.time() - finished, KEPT_FOR if job.account == "SUCCEEDED" else DEAD_KEPT_FOR
        if self.retention == "age" and age < limit - SLACK:
            yield Difference("retention was early", f"the series of {job.name} is gone after {age:.1f} s")
        for rival in rivals:
            if rival.account == job.account and self.finished_at(rival) < finished - SLACK:
                yield Difference("retention was out of order", f"{job.name} is gone, and the older {rival.name} is not")
        for member in job.series:
            calls = {"steady": 1, "flaky": 2}.get(member.options.get("callback"), 0)
            if len(self.driver.cluster.endpoint.hooks.get(self.driver.ids[member.name], [])) < calls:
                yield Difference("retention dropped a callback", f"{member.name} is gone")

    def finished_at(self, job):
        """Returns None if the job was deleted before its end was seen."""
        timestamp = self.driver.views.get(self.driver.ids[job.name], {}).get("finishedAt")
        return seconds_of(timestamp) if timestamp else None

    def is_protected(self, job: Job) -> bool:
        """Says whether the series is safe from eviction for KEPT_AT_LEAST after its end."""
        return self.retention == "protection" and self.model.is_protected(job)

    def certainly_evictable(self):
        """The latest jobs of the series that nothing keeps. The model does not know when a callback is delivered."""
        latest = [job for job in self.model.roots() if not job.retry and "callback" not in job.options]
        return [job for job in latest if not self.model.is_in_use(job) and not self.is_protected(job)]

    def has_raced_with_retention(self, call, stored):
        """Says whether a job has vanished since the last look, other than by this call."""
        accounted = {self.driver.name(view["id"]) for view in self.driver.roots()}
        if call.operation["do"] == "delete_all":
            for view in call.jobs:
                if job := self.model.jobs.get(self.driver.name(view["id"])):
                    accounted.update(member.name for member in job.series)
        is_deletion = call.operation["do"] == "delete" and call.status < 300
        return not is_deletion and not accounted.issuperset(stored)

    def must_vanish(self, job: Job) -> bool:
        """Says whether a series will soon be too old, or whether the story's newer series alone fill max-kept."""
        if self.retention in (None, "age"):
            return self.retention == "age"
        evictable = [other for other in self.certainly_evictable() if other.account == job.account]
        if job not in evictable:
            return False
        newer = [other for other in evictable if self.finished_at(other) > self.finished_at(job)]
        return len(newer) >= self.driver.cluster.max_kept

    def outlive(self, name):
        def is_gone():
            self.await_agreement()
            return self.model.jobs[name].is_deleted

        seconds = PATIENCE * self.driver.cluster.options.slow
        if self.must_vanish(self.model.jobs[name].latest) and not wait_for(is_gone, seconds):
            raise Fault("retention was late", f"{name} is still listed")
