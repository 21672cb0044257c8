"""Sends the operations of one story to the peers, and records all that it sees."""

import json
import random
import re
import time
import urllib.parse
import uuid
from datetime import datetime
from typing import NamedTuple

from model.cluster import NO_ANSWER
from model.endpoint import pack, tokens
from model.rules import FINAL, SHORT, entries_of
from support.waiting import PATIENCE

NEVER = float("inf")
SLACK = 0.02  # The clocks of two processes may seem to differ by this many seconds.


class Fault(Exception):
    """The product has broken a rule. Shrinking preserves the `kind`."""

    def __init__(self, kind, detail):
        super().__init__(f"{kind}: {detail}")
        self.kind = kind


class Unclear(Exception):
    """The documentation allows what has happened, but the model cannot follow it."""


class Call(NamedTuple):
    operation: dict
    sent: float
    answered: float
    status: int
    body: dict

    @property
    def jobs(self):
        """The jobs in the answer."""
        return self.body.get("items", [self.body] if "id" in self.body else [])


def seconds_of(timestamp):
    return datetime.fromisoformat(timestamp).timestamp() if timestamp else NEVER


def has_met_slowness(view):
    """Says whether a worker has missed one of the peer's fixed time limits, as it may on a very busy machine."""
    if view["status"] == "REFUSED" and view["timeout"] == SHORT:
        return True
    return any(attempt["end"] in ("DIAL_FAILED", "HEARTBEATS_MISSED") for attempt in view["attempts"])


def query(values):
    values = {name: json.dumps(value) if isinstance(value, dict) else value for name, value in values.items()}
    return "?" + urllib.parse.urlencode(values, doseq=True)


class Driver:
    """A *view* is a job as the API shows it. All jobs of a story have the same label."""

    def __init__(self, cluster, lane):
        self.cluster = cluster
        self.lane = lane
        self.label = uuid.uuid4().hex[:12]
        self.types = [f"a{lane}", f"b{lane}"]
        self.began = time.time()
        self.mark = cluster.mark()
        self.ids = {}  # This has the id for each symbol.
        self.requests = {}  # This has the request of each accepted submission, by the name of its operation.
        self.views = {}  # This has the latest view for each id, also of deleted jobs.
        self.calls = []
        self.runs = []
        self.autopilot = None  # This function answers each Run. Without it, a Run stays open.
        for work_type in self.types:
            cluster.endpoint.listeners[work_type] = self.on_run

    def on_run(self, run):
        self.runs.append(run)
        if autopilot := self.autopilot:
            autopilot(run)

    def has_met_kill(self):
        return self.cluster.disruptions != self.mark

    def patience(self):
        """The seconds without a change after which the peers count as settled."""
        return 10 * self.cluster.options.slow * (6 if self.has_met_kill() else 1)

    def call(self, method, path, body=None, headers=(), client=None):
        """Repeats the call while a requester is down, as a careful client would."""
        deadline = time.monotonic() + PATIENCE
        while True:
            assert not self.cluster.stopped.is_set(), "The test was interrupted."
            mark, peer = self.cluster.mark(), random.choice(self.cluster.requesters)
            status, content = peer.call(client or f"c{self.lane}", method, path, body, headers)
            if NO_ANSWER < status < 500:
                return status, content
            if status not in (NO_ANSWER, 503) or mark == self.cluster.disruptions or time.monotonic() > deadline:
                raise Fault(f"HTTP {status}", f"{method} {path}: {content[:400]}")
            time.sleep(0.2)

    def get(self, path):
        status, content = self.call("GET", path)
        return json.loads(content) if status == 200 else None

    def pages(self, path):
        items, cursor = [], ""
        while page := self.get(f"{path}&limit=200{cursor}"):
            items += page["items"]
            if not page["nextCursor"]:
                break
            cursor = "&cursor=" + page["nextCursor"]
        return items

    def roots(self, conditions=""):
        """Lists the story's jobs that have no parent, the oldest first."""
        return self.pages(f"jobs?label=story={self.label}{conditions}")[::-1]

    def look(self, everywhere=False):
        """Lists the story's jobs, with children after their parent. It skips the children of jobs that were over before."""
        known = dict(self.views)  # The copy precedes the first request, because the other clients of a storm look too.
        found = self.roots()
        for view in found:  # The list grows meanwhile.
            before = known.get(view["id"], {})
            was_over = before.get("status") in FINAL
            if was_over and (before["status"], before["finishedAt"]) != (view["status"], view["finishedAt"]):
                raise Fault(
                    "second outcome", f"{self.name(view['id'])} was {before['status']}, and is {view['status']}"
                )
            if view["children"] and (everywhere or not was_over):
                found.extend(self.pages(f"jobs?parent={view['id']}")[::-1])
        for view in found:
            if view["status"] in FINAL or self.views.get(view["id"], {}).get("status") not in FINAL:
                self.views[view["id"]] = view
        return found

    def name(self, job_id):
        return next((name for name, known in list(self.ids.items()) if known == job_id), job_id)

    def id_of(self, name):
        """A storm has no symbols, and names its jobs by their ids."""
        if name in self.views:
            return name
        if name not in self.ids:
            raise Unclear("a child was stopped before it was made")
        return self.ids[name]

    def open_runs(self, job_id):
        return [run for run in self.runs if run.job == job_id and run.is_open()]

    def result(self, job_id):
        """The tokens of a result and its files, or else the status with which a part of it was refused."""
        status, content = self.call("GET", f"jobs/{job_id}/result")
        if status != 200:
            return status
        for link in re.findall(rb"/api/v1/jobs/[\w-]+/files/\w+", content):
            status, file = self.call("GET", link.decode())
            if status != 200:
                return status
            content = content.replace(link, file)
        return tokens(content)

    def answer(self, run, operation, name):
        entries = entries_of(name, operation) if operation["how"] == "split" else []
        run.answer(operation["how"], "r:" + name, [(token, self.in_lane(options)) for token, options in entries])

    def send(self, operation):
        """Sends an operation, and returns its Call."""
        request, sent = self.request(operation), time.time()
        status, content = self.call(*request, client="admin" if operation["do"] == "queue" else None)
        call = Call(operation, sent, time.time(), status, json.loads(content or "{}"))
        self.calls.append(call)
        if status < 300 and operation["do"] in ("submit", "bulk"):
            self.requests[operation["name"]] = request
        return call

    def request(self, operation):
        """The method, path, body and headers of an operation."""
        kind, label = operation["do"], {"label": f"story={self.label}"}
        work_type = self.in_lane(operation).get("type")
        once = {"Idempotency-Key": f"{self.label} {operation.get('name')}"}
        match kind:
            case "repeat":
                return self.requests[operation["request"]]
            case "bulk":
                jobs = [self.submission(one, one["name"]) for one in operation["jobs"]]
                return "POST", "jobs/bulk", {"jobs": jobs}, once
            case "submit" if "items" in operation:
                items = [{"v": f"<{operation['name']}.{index + 1}>"} for index in range(operation["items"])]
                path = "batches" + query(self.options(operation) | label)
                return "POST", path, {"type": work_type, "items": items}, once
            case "submit" if "form" in operation:
                body, headers = pack(operation["name"], operation["form"])
                return "POST", f"queues/{work_type}/jobs" + query(self.options(operation) | label), body, headers | once
            case "submit":
                return "POST", "jobs", self.submission(operation, operation["name"]), once
            case "retry_all" | "cancel_all" | "delete_all" | "release_all":
                return "POST", f"jobs/{kind.removesuffix('_all')}" + query(self.in_lane(operation["filter"]) | label)
            case "queue":
                return "PUT", f"queues/{work_type}", operation["rules"]
            case "plan":
                job = self.submission(operation, "tick")
                return (
                    "PUT",
                    "schedules/s",
                    {"cron": "* * * * * *", "paused": operation.get("paused", True), "job": job},
                )
            case "tick":
                return "POST", "schedules/s/run"
            case "delete":
                return "DELETE", f"jobs/{self.id_of(operation['job'])}"
        return "POST", f"jobs/{self.id_of(operation['job'])}/{kind}" + query(operation.get("query", {}))

    def in_lane(self, members):
        """Replaces the story's work type, which is a or b, with that of the lane."""
        return members | {"type": f"{members['type']}{self.lane}"} if "type" in members else members

    def submission(self, operation, token):
        job = {"type": operation["type"], "labels": {"story": self.label}, **self.options(operation)}
        if "payloadFrom" not in job:
            job["payload"] = {"v": f"<{token}>"}
        return self.in_lane(job)

    def options(self, operation):
        options = dict(operation["options"])
        for link in options.keys() & {"after", "afterAny"}:
            options[link] = [self.id_of(name) for name in options[link]]
        if "payloadFrom" in options:
            options["payloadFrom"] = self.id_of(options["payloadFrom"])
        if "callback" in options:
            options["callback"] = f"{self.cluster.endpoint.url}/hook/{options['callback']}"
        return options
