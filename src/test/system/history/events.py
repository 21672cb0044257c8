"""The history is a list of events. Each is a dict with a `kind` and the time `at` which it was observed.

submit, cancel, retry, read   a request that was `sent` to a `peer`, with the `code` of the answer (0 for none)
steered, pause, resume        the same for the work type "steered", whose queue has rules
run                           a `worker` ran a `job` with its `payload` from `at` to `end`; `status` is None if it hung up
                              its `files` are the digests of what came with the payload, by their places
hook                          a webhook has arrived; it is `genuine` if its signature is right
fault                         a `target` was faulty from `began` to `at`
silent, unready               a schedule or a peer has not recovered from the faults
final                         the `views` that the requesters of its store have of a `job` at the end
heard                         the `status` that a requester of another store shows for a `job` at the end
download                      a `part` of a `job` at the end, which is its payload or result: the `value` and its `files`
leftovers                     `what` the stores still have of files after all jobs were deleted
"""

import collections
import math
import time
from datetime import datetime
from typing import NamedTuple

FINAL = {"SUCCEEDED", "FAILED", "REFUSED", "EXPIRED", "CANCELLED"}
SLACK = 0.05  # seconds by which the clocks of two processes may seem to differ


def seconds(timestamp):
    return datetime.fromisoformat(timestamp).timestamp()


def group(items, key):
    """Groups the items in their order, and leaves out those whose key is None."""
    groups = collections.defaultdict(list)
    for item in items:
        groups[key(item)].append(item)
    return {name: members for name, members in groups.items() if name is not None}


class Recorder:
    """Collects the events of all threads."""

    def __init__(self):
        self._events = []

    def record(self, kind, **fields):
        self._events.append({"kind": kind, "at": time.time(), **fields})

    def events(self):
        return list(self._events)


class Award(NamedTuple):
    """The interval in which an award was stored.

    The store applies a queue's rules at that moment, which cannot be seen from outside. But a job's nth award is
    stored after it was made, and before the job's nth run. A slow machine only widens the interval.
    """

    job_id: str
    earliest: float
    latest: float


class History:
    """The events in the order of time, with the indexes that the invariants need. Most are keyed by a job's id."""

    def __init__(self, events):
        self.events = sorted(events, key=lambda event: event["at"])
        self.jobs = {event["job"]: event["views"][0] for event in self.of("final")}
        self.runs = group(self.of("run"), lambda run: run["job"])
        self.children = group(self.jobs, lambda job_id: self.jobs[job_id]["parent"])
        self.ended = {
            job_id: seconds(job["finishedAt"]) if job.get("finishedAt") else math.inf
            for job_id, job in self.jobs.items()
        }
        # A worker that was frozen may begin a job that has ended meanwhile. That is not the job's turn.
        self.began = {
            job_id: runs[0]["at"] for job_id, runs in self.runs.items() if runs[0]["at"] < self.ended.get(job_id, 0)
        }
        # The first submission that was answered with each job.
        self.accepted = {event["job"]: event for event in reversed(self.of("submit")) if "job" in event}
        self.started_by_key = group(self.began, lambda job_id: self.jobs[job_id].get("concurrencyKey"))
        self.steered_awards = [
            Award(job_id, seconds(attempt["awardedAt"]) - SLACK, run["at"] + SLACK)
            for job_id, job in self.jobs.items()
            if job.get("type") == "steered"
            for attempt, run in zip(job["attempts"], self.runs.get(job_id, []), strict=False)
        ]

    def of(self, *kinds):
        return [event for event in self.events if event["kind"] in kinds]

    def lineage(self, job_id):
        """Yields this job, the one that it retries, and so on."""
        while job_id:
            yield job_id
            job_id = self.jobs.get(job_id, {}).get("retryOf")

    def payload(self, job_id):
        """The payload that the endpoint has seen for this job or one that it retries. It is empty if none has run."""
        return next((self.runs[one][0]["payload"] for one in self.lineage(job_id) if one in self.runs), {})

    def family(self, job_id):
        """A parent's children. A retry without a run adopts earlier successes, which name their old parent."""
        own, earlier = self.children.get(job_id, []), self.jobs[job_id].get("retryOf")
        if earlier not in self.jobs or job_id in self.runs:
            return own
        return own + [child for child in self.family(earlier) if self.jobs[child]["status"] == "SUCCEEDED"]

    def entries(self, job_id):
        """The list of children that a run has returned, if any. The retry of a parent reuses it without a run."""
        has_answered = any(run["status"] == 200 for one in self.lineage(job_id) for run in self.runs.get(one, []))
        return self.payload(job_id).get("entries", []) if has_answered else []

    def summary(self):
        kinds = collections.Counter(event["kind"] for event in self.events)
        outcomes = collections.Counter((job["failure"] or {}).get("code", job["status"]) for job in self.jobs.values())
        ends = collections.Counter(attempt["end"] for job in self.jobs.values() for attempt in job["attempts"])
        parents = collections.Counter(job["status"] for job in self.jobs.values() if job["children"])
        files = {kind: sum(len(event["files"]) for event in self.of(kind)) for kind in ("run", "download")}
        counts = {"Events": kinds, "Outcomes": outcomes, "Awards": ends, "Parents": parents, "Files": files}
        return "\n".join(f"{title}: {dict(count)}" for title, count in counts.items())
