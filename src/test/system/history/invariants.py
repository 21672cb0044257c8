"""The promises of docs/explanation/guarantees.md. Each invariant yields a sentence for each violation in a history."""

import itertools
import json
import math
import re

from history import files
from history.cluster import LEASE, NO_ANSWER
from history.events import FINAL, SLACK, group, seconds
from history.workload import PERIOD, RATE

INVARIANTS = {}


class Note(str):
    """A finding that is no violation, because the documentation allows it after a fault."""


def invariant(check):
    INVARIANTS[check.__name__.removeprefix("check_")] = check
    return check


def judge(history):
    """Returns the violations, each with the name of its invariant, and the notes."""
    findings = [(name, text) for name, check in INVARIANTS.items() for text in check(history)]
    violations = [(name, text) for name, text in findings if not isinstance(text, Note)]
    return violations, [text for _, text in findings if isinstance(text, Note)]


def result_of(payload):
    """The result that a job must have, given that the endpoint repeats each payload without a list of children."""
    if "entries" not in payload:
        return files.answer_to(payload)
    results = [result_of(entry["payload"]) for entry in payload["entries"] if not entry.get("last")]
    last = payload["entries"][-1]
    return files.answer_to(last["payload"] | {"results": results}) if last.get("last") else results


def without_links(value, job_id):
    """Returns the value with None in the place of each link to a file of this job."""
    return json.loads(re.sub(f'"/api/v1/jobs/{job_id}/files/[^"]+"', "null", json.dumps(value)))


@invariant
def check_outcome(history):
    """No job is lost, all observers see the same outcome, and a result comes from a run of that job."""
    for job_id, events in group(history.events, lambda event: event.get("job")).items():
        views = [view for event in events for view in event.get("views", [])]
        outcomes = {one.get("status") for one in events + views} & FINAL
        if not views:
            yield f"{job_id} was accepted or has run, but is not in the store"
        elif len(outcomes) > 1 or len({(view.get("status"), view.get("finishedAt")) for view in views}) > 1:
            yield f"{job_id} has several outcomes: {outcomes}, {[view.get('status') for view in views]}"
        elif outcomes == {"SUCCEEDED"}:
            job, payload = views[0], history.payload(job_id)
            if not history.entries(job_id) and all(run["status"] != 200 for run in history.runs.get(job_id, [])):
                yield f"{job_id} succeeded, but none of its runs did"
            elif not job["parent"] and payload.get("request") != job["labels"].get("request"):
                yield f"{job_id} ran with the payload of another job"
            elif without_links(job["result"]["json"], job_id) != result_of(payload):
                yield f"{job_id} has the result of another job, or not those of its children in their order"


@invariant
def check_once(history):
    """A job that is at-most-once, or has only one attempt, never starts twice."""
    for job_id, job in history.jobs.items():
        if len(history.runs.get(job_id, [])) > 1 and (job["delivery"] == "AT_MOST_ONCE" or job["maxAttempts"] == 1):
            yield f"{job_id} ({job['delivery']}, maxAttempts {job['maxAttempts']}) started {len(history.runs[job_id])} times"


def was_faulty(history, worker, since, until):
    """A worker that was only unable to work has no excuse for a repeated or failed job."""
    return any(
        fault["target"] == worker and fault["began"] < until and since < fault["at"] + LEASE
        for fault in history.of("fault")
        if fault.get("fault") != "unable"
    )


def award_time(history, run):
    """Orders the runs, because a worker that was frozen may begin its attempt after the next one has begun."""
    awards = [
        seconds(attempt["awardedAt"])
        for attempt in history.jobs.get(run["job"], {}).get("attempts", [])
        if attempt.get("workerName") == run["worker"]
    ]
    return max((at for at in awards if at <= run["at"]), default=run["at"])


@invariant
def check_repeats(history):
    """A fault of a requester or of the database alone repeats no attempt, and fails no at-most-once job."""
    for job_id, runs in history.runs.items():
        for run, following in itertools.pairwise(sorted(runs, key=lambda run: award_time(history, run))):
            if run["status"] != 500 and not was_faulty(history, run["worker"], run["at"], following["at"]):
                yield f"{job_id} ran again, although {run['worker']} had no fault and the work answered {run['status']}"
    for job_id, job in history.jobs.items():
        last = job["attempts"][-1] if job["attempts"] else {}
        if (
            last.get("end") in ("CONNECTION_LOST", "HEARTBEATS_MISSED", "DECLINED")
            and job["status"] == "FAILED"
            and not was_faulty(history, last["workerName"], seconds(last["awardedAt"]), history.ended[job_id])
        ):
            yield f"{job_id} failed, although {last['workerName']} had no fault: {last['end']} {last['detail']}"


def never_started(attempt):
    return attempt["end"] == "NOT_BEGUN" or (attempt["end"] == "DECLINED" and not attempt["startedAt"])


@invariant
def check_attempts(history):
    """A job spends an attempt only if its handler may have started."""
    for job_id, job in history.jobs.items():
        spent = []
        for attempt in job["attempts"]:
            if attempt["number"] != len(spent) + 1:
                yield f"award {attempt['award']} of {job_id} is attempt {attempt['number']} after {len(spent)} starts"
            if not never_started(attempt):
                spent.append(attempt)
        if (job["failure"] or {}).get("code") == "ATTEMPTS_EXHAUSTED" and len(spent) < job["maxAttempts"]:
            yield f"{job_id} had no attempts left after {len(spent)} of {job['maxAttempts']}"
        # A worker that has answered, and was neither stopped nor frozen, knows whether the work has begun.
        answered = [
            one
            for one in spent
            if one["end"] in ("SUCCEEDED", "WORK_FAILED", "DECLINED")
            and not was_faulty(history, one["workerName"], seconds(one["awardedAt"]), seconds(one["endedAt"]))
        ]
        if len(answered) > (runs := len(history.runs.get(job_id, []))):
            yield f"{job_id} spent {len(answered)} attempts on {runs} runs: {[one['detail'] for one in answered]}"


@invariant
def check_limit(history):
    """No more jobs hold a concurrency key than its limit allows."""
    for key, ids in history.started_by_key.items():
        limit = history.jobs[ids[0]]["concurrencyLimit"]
        runs = [run for job_id in ids for run in history.runs[job_id]]
        for job_id in ids:
            holders = [
                other for other in ids if history.began[other] <= history.began[job_id] < history.ended[other] - SLACK
            ]
            if len(holders) > limit:
                yield f"{holders} held the key {key} at once"
        for run in runs:
            if sum(other["at"] <= run["at"] < other["end"] - SLACK for other in runs) > limit:
                yield Note(f"{run['job']} ran beside an attempt of the key {key} that had been given up")


@invariant
def check_order(history):
    """The jobs of a concurrency key with the limit 1 start in the order of their submission."""
    for key, ids in history.started_by_key.items():
        for first, second in itertools.permutations([job_id for job_id in ids if job_id in history.accepted], 2):
            earlier, later = history.accepted[first], history.accepted[second]
            request = earlier["body"]
            holds_its_place = request["concurrencyLimit"] == 1 and not request.get("delay") and not request.get("after")
            if holds_its_place and earlier["at"] < later["sent"] and history.began[second] < history.began[first]:
                yield f"{second} overtook {first} in the key {key}"


@invariant
def check_time(history):
    """No job starts before it is due, and a failed attempt is followed by the backoff of two seconds."""
    for job_id, job in history.jobs.items():
        due = seconds(job["runAt"]) if job["runAt"] else 0
        if job_id in history.accepted and (delay := history.accepted[job_id]["body"].get("delay")):
            request = history.accepted[job_id]["body"]
            first_sent = min(event["sent"] for event in history.of("submit") if event["body"] == request)
            due = max(due, first_sent + int(delay.removesuffix("s")))
        if job_id in history.runs and history.runs[job_id][0]["at"] < due - SLACK:
            yield f"{job_id} started {due - history.runs[job_id][0]['at']:.2f} s early"
        for failed, following in itertools.pairwise(job["attempts"] if job["backoff"] else []):
            if failed["end"] == "WORK_FAILED" and seconds(following["awardedAt"]) < seconds(failed["endedAt"]) + 1.9:
                yield f"{job_id} skipped its backoff after attempt {failed['number']}"


@invariant
def check_after(history):
    """A job starts only after all of its predecessors have succeeded."""
    for job_id, job in history.jobs.items():
        for other in job["after"] if job_id in history.runs else []:
            if (
                history.jobs.get(other, {}).get("status") != "SUCCEEDED"
                or history.runs[job_id][0]["at"] < history.ended[other] - SLACK
            ):
                yield f"{job_id} started before {other} had succeeded"


@invariant
def check_cancel(history):
    """A job is not awarded to a worker after its cancellation was accepted."""
    for cancel in (event for event in history.of("cancel") if event["code"] == 202):
        job_id = cancel["job"]
        if any(run["at"] > cancel["at"] for run in history.runs.get(job_id, [])):
            awarded = any(seconds(one["awardedAt"]) > cancel["at"] + SLACK for one in history.jobs[job_id]["attempts"])
            if awarded:
                yield f"{job_id} was given to a worker and started after {cancel['peer']} had accepted its cancellation"
            else:
                yield Note(f"{job_id} was on its way to a worker when it was cancelled, and started")


@invariant
def check_ticks(history):
    """A tick of a schedule makes at most one job, and the jobs of a schedule do not overlap."""
    for name, jobs in group(history.jobs.values(), lambda job: job["labels"].get("schedule")).items():
        for earlier, later in itertools.pairwise(sorted(jobs, key=lambda job: seconds(job["runAt"]))):
            if earlier["runAt"] == later["runAt"]:
                yield f"the tick {later['runAt']} of {name} made two jobs"
            elif history.began.get(later["id"], math.inf) < history.ended[earlier["id"]] - SLACK:
                yield f"{later['id']} of {name} started while {earlier['id']} was unfinished"


@invariant
def check_idempotency(history):
    """A submission or a retry makes at most one job, however often it is sent."""
    # Children inherit the label of their parent's request, and check_children counts them.
    for origin, jobs in group(
        history.jobs.values(), lambda job: job["retryOf"] or (None if job["parent"] else job["labels"].get("request"))
    ).items():
        if len(jobs) > 1:
            yield f"the request or retry {origin} made {len(jobs)} jobs"


@invariant
def check_orphans(history):
    """Each child comes from a list that its parent has returned, and has ended by the time that the parent ends."""
    for parent, children in history.children.items():
        listed = {entry["payload"]["request"] for entry in history.entries(parent)}
        for child in children:
            name = history.payload(child).get("request")
            if parent not in history.jobs:
                yield f"the parent {parent} of {child} is not in the store"
            elif not listed or (name and name not in listed):
                yield f"{child} is in no list that its parent {parent} has returned"
            elif history.ended[parent] < history.ended[child] - SLACK:
                yield f"{child} has outlived its parent {parent}"


def families(history):
    """Yields each job that has returned a list, with the ids of its ordinary children and of its last steps."""
    for job_id, job in history.jobs.items():
        if history.entries(job_id):
            children, named = history.family(job_id), (job["children"] or {}).get("lastStep")
            steps = [one for one in children if one == named or "results" in history.payload(one)]
            yield job_id, [one for one in children if one not in steps], steps


@invariant
def check_children(history):
    """No entry of a list becomes two children, and a parent succeeds only if each one has succeeded."""
    for parent, children, _ in families(history):
        listed = sum(not entry.get("last") for entry in history.entries(parent))
        succeeded = sum(history.jobs[child]["status"] == "SUCCEEDED" for child in children)
        if len(children) > listed or (history.jobs[parent]["status"] == "SUCCEEDED" and succeeded < listed):
            yield f"{parent} has listed {listed} children, but has {len(children)}, of which {succeeded} succeeded"
        for name, copies in group(children, lambda child: history.payload(child).get("request")).items():
            if len(copies) > 1:
                yield f"{parent} has made its child {name} more than once: {copies}"


@invariant
def check_last_step(history):
    """A last step is made once, starts after the children have succeeded, and must succeed for its parent to do so."""
    for parent, children, steps in families(history):
        listed = sum(entry.get("last", False) for entry in history.entries(parent))
        outcomes = [history.jobs[step]["status"] for step in steps]
        if len(steps) > listed or (
            history.jobs[parent]["status"] == "SUCCEEDED" and outcomes != ["SUCCEEDED"] * listed
        ):
            yield f"{parent} has listed {listed} last steps, but has {steps}, which are {outcomes}"
        for step, child in itertools.product([step for step in steps if step in history.runs], children):
            if (
                history.jobs[child]["status"] != "SUCCEEDED"
                or history.runs[step][0]["at"] < history.ended[child] - SLACK
            ):
                yield f"the last step {step} started before {child} had succeeded"


def may_be_released(history, download):
    """A child that has succeeded needs its payload no more, nor its result once its parent has succeeded too."""
    job = history.jobs[download["job"]]
    parents = [history.jobs[one] for one in history.jobs if download["job"] in history.family(one)]
    return job["status"] == "SUCCEEDED" and any(
        download["part"] == "payload" or parent["status"] == "SUCCEEDED" for parent in parents
    )


@invariant
def check_files(history):
    """No file that a job names is missing or damaged, neither in a run nor at the end."""
    for run in history.of("run"):
        if run["files"] != files.expected(run["payload"]):
            yield f"{run['job']} ran with the files {run['files']}, and not with {files.expected(run['payload'])}"
    for download in history.of("download"):
        # What a run has seen counts too, in case that the answer has lost its JSON together with the files.
        payload = history.payload(download["job"])
        seen = payload if download["part"] == "payload" else result_of(payload)
        for place, digest in (files.expected(download["value"]) | files.expected(seen)).items():
            found = download["files"].get(place)
            if found != digest and (found or not may_be_released(history, download)):
                yield f"{place} in the {download['part']} of {download['job']} is {'damaged' if found else 'missing'}"
    for job_id, job in history.jobs.items():
        for end in [job["failure"] or {}, *job["attempts"]]:
            if re.search("is (damaged|missing)", end.get("detail") or ""):
                yield f"{job_id} has lost data: {end['detail']}"


@invariant
def check_leftovers(history):
    """No file stays in a store once all jobs are deleted."""
    for event in history.of("leftovers"):
        yield from (f"all jobs are deleted, but this is left: {what}" for what in event["what"])


@invariant
def check_pause(history):
    """No job is awarded while its queue is paused."""
    for pause in (event for event in history.of("pause") if event["code"] == 200):
        # A request to resume that failed may still be stored at any later time, so no pause after it is judged.
        resumes = [resume for resume in history.of("resume") if resume["code"] != 200 or resume["at"] > pause["sent"]]
        end = min((resume["sent"] for resume in resumes), default=math.inf)
        for job_id, earliest, latest in history.steered_awards:
            if pause["at"] < earliest and latest < end:
                yield f"{job_id} was given to a worker and started after {pause['peer']} had paused its queue"


@invariant
def check_rate(history):
    """All requesters of a store together keep the rate limit of a queue."""
    for _, since, _ in history.steered_awards:
        ids = [
            job_id
            for job_id, earliest, latest in history.steered_awards
            if since <= earliest and latest < since + PERIOD
        ]
        if len(ids) > RATE:
            yield f"{len(ids)} attempts were awarded and started within {PERIOD} s: {ids}"


@invariant
def check_unique(history):
    """At most one job waits with a unique key, and a job that has started no longer has the key.

    A job certainly has its key from the first answer that names it until its first award, and not after its start.
    """
    answers = [event for event in history.of("steered") if event.get("job") in history.jobs]
    for key, events_of_key in group(answers, lambda event: event["body"].get("uniqueKey")).items():
        taken = {event["job"]: event["at"] for event in reversed(events_of_key)}
        freed = {
            job_id: min(
                [history.ended[job_id], *(seconds(one["awardedAt"]) for one in history.jobs[job_id]["attempts"])]
            )
            for job_id in taken
        }
        for a, b in itertools.combinations(taken, 2):
            if max(taken[a], taken[b]) < min(freed[a], freed[b]) - SLACK:
                yield f"{a} and {b} waited with the unique key {key} at once"
        for event in events_of_key:
            if any(run["at"] < event["sent"] for run in history.runs.get(event["job"], [])):
                yield f"{event['peer']} answered a submission of the unique key {key} with {event['job']}, which had started"


@invariant
def check_answers(history):
    """A peer may be unavailable, but it answers no valid request with another error."""
    for event in history.of("submit", "cancel", "retry", "read", "steered", "pause", "resume"):
        is_conflict = event["code"] == 409 and event["kind"] in ("cancel", "retry")
        if event["code"] not in (NO_ANSWER, 200, 202, 503) and not is_conflict:
            yield f"{event['peer']} answered a {event['kind']} with {event['problem']}"


@invariant
def check_webhooks(history):
    """Each finished job with a callback delivers a signed webhook."""
    arrived = {event["job"] for event in history.of("hook") if event["genuine"]}
    for job_id, job in history.jobs.items():
        if job["callback"] and job["status"] in FINAL and job_id not in arrived:
            yield f"{job_id} sent no webhook with a valid signature: {job['callbackStatus']}"


@invariant
def check_progress(history):
    """After the faults, all jobs finish, the schedules continue, and all peers are ready."""
    for job_id, job in history.jobs.items():
        if job["status"] not in FINAL:
            yield f"{job_id} is still {job['status']}: {job['waitsFor']}"
    for event in history.of("silent"):
        yield f"the schedule {event['schedule']} makes no more jobs"
    if history.of("unready"):
        yield "a peer is not ready after all faults were healed"
