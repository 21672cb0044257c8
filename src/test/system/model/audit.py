"""Ends a story or a storm, and checks the invariants that hold whatever its operations and their timing were."""

import itertools
import json
import re
import time
from collections import Counter, defaultdict
from datetime import UTC, datetime

from model.driver import NEVER, SLACK, Fault, has_met_slowness, seconds_of
from model.rules import AMPLE, DEAD, FINAL, LONG, SHORT, needed
from support.waiting import wait_for


def drain(driver):
    """Lifts all that holds jobs back, lets each attempt succeed, and waits for the end of all jobs."""

    def succeed(run):
        run.answer("json", "r:" + run.job)

    driver.autopilot = succeed
    driver.call("DELETE", "schedules/s")
    for work_type in "ab":
        driver.send({"do": "queue", "type": work_type, "rules": {"paused": False, "rateLimit": None, "defaults": {}}})
    last, since = None, time.monotonic()
    while unfinished := [view for view in driver.look() if view["status"] not in FINAL]:
        for run in list(driver.runs):
            if run.is_open():
                succeed(run)
        for view in unfinished:
            if view["status"] == "SCHEDULED" and (view["runAt"] or view["retrying"]):
                driver.call("POST", f"jobs/{view['id']}/run")
        state = [(driver.name(view["id"]), view["status"]) for view in unfinished]
        if state != last or driver.cluster.is_down:
            last, since = state, time.monotonic()
        if time.monotonic() - since > 3 * driver.patience():
            view = driver.get("jobs/" + unfinished[-1]["id"]) or {}
            raise Fault("stuck", f"{state}; the last one waits for: {view.get('waitsFor')}")
        time.sleep(0.2)


def heal(driver):
    """Retries each dead job. All attempts succeed now, so a job stays dead only if a deletion has cut it off."""

    def is_accepted(job_id):
        operation = {"do": "retry", "job": job_id, "query": {"timeout": AMPLE, "attemptTimeout": LONG}}
        return driver.send(operation).status < 300

    def dead_jobs():
        return [
            view for view in driver.look() if view["status"] in DEAD and not view["retriedBy"] and not view["parent"]
        ]

    for _ in range(3):  # A retry may die of a slow machine or a kill.
        dead = waiting = [view["id"] for view in dead_jobs()]
        while (refused := [job_id for job_id in waiting if not is_accepted(job_id)]) != waiting:
            waiting = refused
        if waiting == dead:
            break
        drain(driver)
    stored = {view["id"]: view for view in driver.roots()}
    retries = {view["retryOf"]: job_id for job_id, view in stored.items()}

    def has_succeeded(job_id):
        if job_id in retries:
            return has_succeeded(retries[job_id])
        return job_id in stored and stored[job_id]["status"] == "SUCCEEDED"

    for job_id, view in stored.items():
        if view["status"] in DEAD and job_id not in retries and all(map(has_succeeded, needed(view))):
            answers = [call.body.get("detail") for call in driver.calls if call.operation.get("job") == job_id]
            raise Fault("incurable", f"{driver.name(job_id)} is {view['status']}: {view['error']}; {answers[-1:]}")


def erase(driver, leaves_some_to_retention=False):
    """Deletes the jobs of the story. Retention would never take those whose callback stays pending."""

    def is_done():
        driver.call("POST", f"jobs/cancel?label=story={driver.label}")
        views = driver.roots()
        if leaves_some_to_retention:
            views = [view for view in views if view["status"] not in FINAL or "broken" in str(view["callback"])]
        for view in views:
            if not view["retriedBy"]:
                driver.call("DELETE", f"jobs/{view['id']}")
        return not views

    driver.call("DELETE", "schedules/s")
    return wait_for(is_done, 3 * driver.patience(), 0.1)


def read_meters(driver):
    """The numbers of submitted and finished jobs of the story's work types, summed over the requesters."""
    sums = Counter()
    for peer in driver.cluster.requesters:
        text = peer.call("admin", "GET", "/actuator/prometheus")[1].decode()
        for name, tags, value in re.findall(r"^grapevine_jobs_(submitted|finished)_total\{(.*)\} (.*)$", text, re.M):
            labels = dict(re.findall(r'(\w+)="(.*?)"', tags))
            if labels["type"] in driver.types:
                sums[labels.get("outcome", name).upper()] += int(float(value))
    return sums


def group(items, key):
    """Leaves out the items whose key is None."""
    groups = defaultdict(list)
    for item in items:
        groups[key(item)].append(item)
    groups.pop(None, None)
    return groups


class History:
    """What a drained story has left. `present` has the stored jobs, and `jobs` also the deleted ones that were seen to end.

    Retention may delete any job while the checks read it, so with small limits no job counts as present.
    """

    def __init__(self, driver, meters_before):
        self.driver = driver
        self.name = driver.name
        self.calls = list(driver.calls)
        self.meters_before = meters_before
        self.listed = {view["id"]: view for view in driver.look(everywhere=True)}
        self.present = {}
        if not driver.cluster.options.retention:
            self.present = {job_id: driver.get("jobs/" + job_id) for job_id in self.listed}
        self.jobs = {job_id: view for job_id, view in driver.views.items() if view["status"] in FINAL} | self.present
        self.runs = group(driver.runs, lambda run: run.job)
        self.children, self.results = {}, {}
        for job_id, view in self.present.items():
            if view["children"]:
                children = driver.pages(f"jobs?parent={job_id}")
                self.children[job_id] = sorted(children, key=lambda child: child["part"]["number"])
            if view["status"] == "SUCCEEDED":
                self.results[job_id] = driver.result(job_id)

    def names(self, ids):
        return [self.name(job_id) for job_id in ids]

    def awards_of(self, job_id):
        return [seconds_of(attempt["awardedAt"]) for attempt in self.jobs[job_id]["attempts"]]

    def began(self, job_id):
        """The first award of a job, or the creation of the first child that it has not adopted."""
        made = [seconds_of(child["submittedAt"]) for child in self.children.get(job_id, []) if child["id"] > job_id]
        return min([NEVER, *self.awards_of(job_id), *made])

    def ended(self, job_id):
        return seconds_of(self.jobs[job_id]["finishedAt"])

    def accepted(self, *kinds):
        return [call for call in self.calls if call.operation["do"] in kinds and call.status < 300]

    def awards(self, work_type):
        ids = [job_id for job_id, job in self.jobs.items() if job["type"] == work_type]
        return sorted(award for job_id in ids for award in self.awards_of(job_id))

    def periods(self, work_type, rule):
        """Yields each value that a rule of a queue certainly had, with the start and the end of that time."""
        calls = [call for call in self.accepted("queue") if call.operation["type"] == work_type[0]]
        calls = [call for call in calls if rule in call.operation["rules"]]
        for call in calls:
            later = [other.sent for other in calls if other is not call and other.answered > call.sent]
            yield call.operation["rules"][rule], call.answered, min([NEVER, *later])


# Each check yields a sentence for each violation.


def check_kept(history):
    """A job is gone if and only if a client has deleted its series."""
    driver = history.driver
    created = [job for call in history.accepted("submit", "bulk", "retry", "retry_all", "tick") for job in call.jobs]
    earlier = {job["id"]: job.get("retryOf") for job in [*created, *driver.views.values()]}
    named = [driver.id_of(call.operation["job"]) for call in history.accepted("delete")]
    deleted = set()
    for job_id in named + [job["id"] for call in history.accepted("delete_all") for job in call.jobs]:
        while job_id:
            deleted.add(job_id)
            job_id = earlier.get(job_id)
    for job_id in deleted & history.present.keys():
        yield f"{history.name(job_id)} is listed after its deletion"
    # A kill may have swallowed the answer to a deletion.
    if not (driver.has_met_kill() and any(call.operation["do"].startswith("delete") for call in history.calls)):
        for job_id in {job["id"] for job in created} - deleted - history.present.keys():
            yield f"{history.name(job_id)} was accepted, and is gone"


def check_series(history):
    """A series is stored as a whole, and does not fork."""
    roots = {job_id: job for job_id, job in history.listed.items() if not job["parent"]}
    for job_id, job in roots.items():
        if job["retryOf"] and job["retryOf"] not in roots:
            yield f"{history.name(job_id)} is listed without the job that it repeats"
        retry = next((other for other in roots if roots[other]["retryOf"] == job_id), None)
        # The peer reads retriedBy after the list, so it is missing if retention deletes the series in between.
        if job["retriedBy"] != retry and (job["retriedBy"] or job_id in history.present):
            yield f"{history.name(job_id)} names the retry {job['retriedBy']}, and not {retry}"
    for dead, retries in group(history.jobs, lambda job_id: history.jobs[job_id]["retryOf"]).items():
        if len(retries) > 1:
            yield f"{history.name(dead)} has the retries {history.names(retries)}"


def check_views(history):
    """A job looks the same by itself, in lists and in its events."""
    for job_id, job in history.present.items():
        for member in "status", "finishedAt", "retryOf", "retriedBy", "parent", "children", "error", "attempts":
            if job[member] != (listed := history.listed[job_id][member]):
                yield f"{member} of {history.name(job_id)} is {job[member]}, but {listed} in the list"
        events = history.driver.get(f"jobs/{job_id}/events")["items"]
        conclusions = [event["status"] for event in events if event["kind"] == "CONCLUDED"]
        if conclusions != [job["status"]] or events[-1]["kind"] != "CONCLUDED":
            yield f"{history.name(job_id)} is {job['status']}, with the events {[event['kind'] for event in events]}"
    roots = [job for job in history.present.values() if not job["parent"]]
    matches = {
        "status=FAILED,EXPIRED": {job["id"] for job in roots if job["status"] in ("FAILED", "EXPIRED")},
        "retried=true": {job["id"] for job in roots if job["retriedBy"]},
        "concurrencyKey=k1": {job["id"] for job in roots if job["concurrencyKey"] == "k1"},
    }
    for condition, expected in matches.items():
        found = {job["id"] for job in history.driver.roots("&" + condition)}
        if found != expected:
            yield f"the filter {condition} gives {history.names(found)}"


def check_predecessors(history):
    """A job that has begun has waited for its predecessors, and a retry also for those of the earlier jobs."""
    retries = {job["retryOf"]: job_id for job_id, job in history.jobs.items() if job["retryOf"]}
    for job_id, job in history.jobs.items():
        began = history.began(job_id)
        if began == NEVER:
            continue
        for other in history.jobs.keys() & {*job["after"], *job["afterAny"]}:
            has_failed = other in job["after"] and history.jobs[other]["status"] != "SUCCEEDED"
            if has_failed or began < history.ended(other) - SLACK:
                yield f"{history.name(job_id)} began without waiting for {history.name(other)}"
        first = job
        while first["retryOf"] in history.jobs:
            first = history.jobs[first["retryOf"]]
        for other in needed(first):
            while other in retries:
                other = retries[other]
            if other in history.present and (
                history.jobs[other]["status"] in DEAD or began < history.ended(other) - SLACK
            ):
                yield f"{history.name(job_id)} began before the series of {history.name(other)} had succeeded"


def check_concurrency_keys(history):
    for key, ids in group(history.jobs, lambda job_id: history.jobs[job_id]["concurrencyKey"]).items():
        for job_id in ids:
            began = history.began(job_id)
            holders = [other for other in ids if history.began(other) <= began < history.ended(other) - SLACK]
            if len(holders) > history.jobs[job_id]["concurrencyLimit"]:
                yield f"{history.names(holders)} held {key} at once"


def check_unique_keys(history):
    if history.driver.has_met_kill():  # A repeated call looks like a duplicate.
        return
    calls = [call for call in history.accepted("submit") if "uniqueKey" in call.operation["options"]]
    for call in calls:
        if call.body.get("duplicate") and any(run.began < call.sent for run in history.runs[call.body["id"]]):
            yield f"{call.operation['name']} was merged with a job that had started"
    originals = [call for call in calls if not call.body.get("duplicate") and call.body["id"] in history.jobs]
    for first, second in itertools.permutations(originals, 2):
        job_id = first.body["id"]
        if first.operation["type"] != second.operation["type"] or history.jobs[job_id]["status"] == "CANCELLED":
            continue
        if first.answered < second.sent and second.answered < min(history.began(job_id), history.ended(job_id)) - SLACK:
            yield f"{second.operation['name']} was not merged with {first.operation['name']}"


def check_idempotency(history):
    first = {call.operation["name"]: [job["id"] for job in call.jobs] for call in history.accepted("submit", "bulk")}
    for call in history.calls:
        if call.operation["do"] == "repeat" and [job["id"] for job in call.jobs] != first[call.operation["request"]]:
            yield f"the repetition of {call.operation['request']} gave {call.status} {str(call.body)[:200]}"


def check_attempts(history):
    for job_id, job in history.jobs.items():
        runs = [run for run in history.runs[job_id] if run.how not in ("defer", None)]
        uncounted = sum(attempt["end"] == "DIAL_FAILED" for attempt in job["attempts"]) + history.driver.has_met_kill()
        if len(runs) > (1 if job["delivery"] == "AT_MOST_ONCE" else job["maxAttempts"] + uncounted):
            yield f"{history.name(job_id)} ran {len(runs)} times"


def check_causes(history):
    """A job dies only of something that the story has done."""
    for job_id, job in history.jobs.items():
        was_told_to_fail = any(run.how in ("fail", "reject", "split") for run in history.runs[job_id])
        may_fail = was_told_to_fail or job["attemptTimeout"] == SHORT or job["children"]
        is_excused = has_met_slowness(job) or history.driver.has_met_kill()
        if (job["status"] == "REFUSED" or (job["status"] == "FAILED" and not may_fail)) and not is_excused:
            yield f"{history.name(job_id)} is {job['status']}: {job['failure']}"
        # A job may end at once if its backoff would outlast its timeout.
        is_early = history.ended(job_id) < seconds_of(job["submittedAt"]) + 2 - SLACK and not job["backoff"]
        if job["status"] == "EXPIRED" and (is_early or job["timeout"] != SHORT):
            yield f"{history.name(job_id)} has expired early: {job['failure']}"


def check_cancellations(history):
    for call in history.accepted("cancel", "cancel_all"):
        for job_id in history.jobs.keys() & {job["id"] for job in call.jobs}:
            if any(award > call.answered + SLACK for award in history.awards_of(job_id)):
                yield f"{history.name(job_id)} was awarded after its cancellation"


def check_pauses(history):
    for work_type in history.driver.types:
        expired = [job for job in history.jobs.values() if job["type"] == work_type and job["status"] == "EXPIRED"]
        for is_paused, start, end in history.periods(work_type, "paused"):
            if not is_paused:
                continue
            for award in history.awards(work_type):
                if start + SLACK < award < end - SLACK:
                    yield f"a job of {work_type} was awarded {award - start:.3f} s after the pause had been accepted"
            for job in expired:
                attempts = [(seconds_of(it["awardedAt"]), seconds_of(it["endedAt"])) for it in job["attempts"]]
                has_run = job["children"] or any(awarded < end and ended > start - 1 for awarded, ended in attempts)
                has_waited = seconds_of(job["submittedAt"]) < end and not has_run and not job["backoff"]
                if has_waited and start + 1 < (ended := history.ended(job["id"])) < end + 2 - SLACK:
                    yield f"{history.name(job['id'])} waited during a pause, and expired {ended - end:.2f} s after it"


def check_rate_limits(history):
    for work_type in history.driver.types:
        for limit, start, end in history.periods(work_type, "rateLimit"):
            awards = [award - start for award in history.awards(work_type) if start < award < end]
            if limit and any(late - early < 0.2 for early, late in zip(awards, awards[limit["jobs"] :], strict=False)):
                yield f"{work_type} has exceeded its rate limit by far: {[round(award, 2) for award in awards]}"


def check_results(history):
    for job_id, result in history.results.items():
        job = history.jobs[job_id]
        allowed = [run.result for run in history.runs[job_id]]
        if job["children"]:
            last_step = job["children"]["lastStep"]
            ids = [last_step] if last_step else [child["id"] for child in history.children[job_id]]
            parts = [history.results.get(part) for part in ids]
            allowed = [sum(parts, [])] if all(isinstance(part, list) for part in parts) else [result]
        is_spent = job["parent"] and result in (404, 410)  # A child loses its files when its parent succeeds.
        if not is_spent and (result not in allowed or isinstance(result, int)):
            yield f"{history.name(job_id)} has the result {result}, and not {allowed}"
        source = history.results.get(job["payloadFrom"])
        for run in history.runs[job_id]:
            if isinstance(source, list) and sorted(run.payload) != sorted(source):
                yield f"{history.name(job_id)} got {run.payload}, and not {source}"


def check_children(history):
    for job_id, children in history.children.items():
        job, name = history.jobs[job_id], history.name(job_id)
        counts = job["children"]
        statuses = [child["status"] for child in children if child["id"] != counts["lastStep"]]
        seen = statuses.count("SUCCEEDED"), sum(status in DEAD for status in statuses), 0
        if not job["retriedBy"] and (counts["succeeded"], counts["failed"], counts["running"]) != seen:
            yield f"{name} counts {counts}, but has {statuses}"
        if job["status"] == "SUCCEEDED" and statuses != ["SUCCEEDED"] * counts["total"]:
            yield f"{name} has succeeded with {statuses}"
        status, content = history.driver.call("GET", f"batches/{job_id}/results")
        lines = [json.loads(line) for line in content.splitlines() if line] if status == 200 else []
        failures = sum("failure" in line for line in lines)
        if (len(lines) - failures, failures) != (counts["succeeded"], counts["failed"]):
            yield f"{name} counts {counts}, but its result lines are {status} {str(lines)[:600]}"


def check_work_done_once(history):
    """Retries never repeat work that has succeeded. Only piped payloads, those of last steps and ticks can be equal."""

    def own_token(job_id):
        payload = history.runs[job_id][-1].payload
        return payload[0] if len(payload) == 1 and not payload[0].startswith(("r:", "tick")) else None

    done = [job["id"] for job in history.jobs.values() if job["status"] == "SUCCEEDED" and not job["children"]]
    for token, ids in group([job_id for job_id in done if history.runs[job_id]], own_token).items():
        if len(ids) > 1:
            yield f"the work {token} has succeeded as {history.names(ids)}"


def check_webhooks(history):
    hooks = history.driver.cluster.endpoint.hooks
    due = [job_id for job_id, job in history.present.items() if job["callback"]]
    wait_for(lambda: all(job_id in hooks for job_id in due), 90, 0.2)
    for job_id, job in history.jobs.items():
        said = set(hooks.get(job_id, []))
        if said != ({job["status"]} if job["callback"] else set()) and (said or job_id in history.present):
            yield f"{history.name(job_id)} is {job['status']}, but its webhooks said {said}"


def check_ledger(history):
    driver = history.driver
    since = datetime.fromtimestamp(driver.began, UTC).isoformat().replace("+00:00", "Z")

    def read():
        outcomes = [it for work_type in driver.types for it in driver.pages(f"outcomes?type={work_type}&since={since}")]
        return group(outcomes, lambda outcome: outcome["jobId"])

    # Only the requester that got a parent's list publishes its outcome, and a kill may lose the latest outcomes.
    is_alone = len(driver.cluster.requesters) == 1
    published = {job["id"] for job in history.jobs.values() if not job["children"] or (job["attempts"] and is_alone)}
    wait_for(lambda: driver.has_met_kill() or published <= read().keys(), 30, 0.5)
    outcomes = read()
    for job_id, job in history.jobs.items():
        said = [outcome["status"] for outcome in outcomes[job_id]]
        if said != [job["status"]] and (said or (job_id in published and not driver.has_met_kill())):
            yield f"{history.name(job_id)} is {job['status']}, but the ledger has {said}"


def check_queue_counts(history):
    driver = history.driver
    latest = [job for job in history.present.values() if not job["retriedBy"] and not job["parent"]]
    dead = Counter(job["type"] for job in latest if job["status"] in DEAD - {"CANCELLED"})

    def read():
        queues = [driver.get("queues/" + work_type) for work_type in driver.types]
        return [[queue[count] for count in ("waiting", "scheduled", "running", "dead")] for queue in queues]

    if not wait_for(lambda: read() == [[0, 0, 0, dead[work_type]] for work_type in driver.types], 30, 0.5):
        yield f"the queues count {read()} as waiting, scheduled, running and dead, but the dead are {dict(dead)}"


def check_meters(history):
    seen = Counter(job["status"] for job in history.jobs.values()) + Counter(SUBMITTED=len(history.jobs))
    has_seen_all = not history.accepted("delete", "delete_all") and history.jobs.keys() == history.present.keys()

    def read():
        return read_meters(history.driver) - history.meters_before

    def do_agree():
        counted = read()
        return counted == seen if has_seen_all else counted >= seen and counted.total() == 2 * counted["SUBMITTED"]

    if not wait_for(lambda: history.driver.has_met_kill() or do_agree(), 10, 0.5):
        yield f"the meters count {dict(read())}, but the jobs are {dict(seen)}"


CHECKS = [
    check_series,
    check_predecessors,
    check_concurrency_keys,
    check_unique_keys,
    check_idempotency,
    check_attempts,
    check_causes,
    check_cancellations,
    check_pauses,
    check_rate_limits,
    check_work_done_once,
    check_webhooks,
    check_ledger,
]
CHECKS_OF_STORED_JOBS = [check_kept, check_views, check_results, check_children, check_queue_counts, check_meters]


def judge(driver, meters_before):
    history = History(driver, meters_before)
    for check in CHECKS if driver.cluster.options.retention else CHECKS + CHECKS_OF_STORED_JOBS:
        for violation in check(history):
            raise Fault(check.__name__.removeprefix("check_"), violation)
