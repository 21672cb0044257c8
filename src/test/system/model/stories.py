"""Writes random stories, and simplifies those that have failed. This module does no input or output."""

import json
import random
from typing import NamedTuple

from model.rules import AMPLE, BLANK_RESULTS, DEAD, FINAL, LONG, SHORT, Model, names_in

FEATURES = """after afterAny payloadFrom key unique delay timeout attemptTimeout attempts backoff once priority callback
files batch split bulk repeat cancel delete release filters pause rate defaults schedule query inner outlive
blank""".split()
BACKOFFS = [{"initial": LONG}, {"initial": "PT0.01S"}]


class Sight(NamedTuple):
    """What an author knows about a job."""

    name: str
    status: str
    is_child: bool
    is_retried: bool
    has_open_attempt: bool


class Author:
    """Chooses operations. Each story uses only some of the features, and those often, so that they meet."""

    def __init__(self, dice):
        self.dice = dice
        share = dice.choice([0.3, 0.5, 0.8])
        self.features = {feature for feature in FEATURES if dice.random() < share}

    def uses(self, feature, odds=0.35):
        return feature in self.features and self.dice.random() < odds

    def attempt_options(self):
        choices = [
            ("attempts", 0.5, {"maxAttempts": self.dice.choice([1, 2, 3])}),
            ("once", 0.3, {"delivery": "AT_MOST_ONCE"}),
            ("backoff", 0.6, {"backoff": self.dice.choice(BACKOFFS)}),
            ("delay", 0.2, {"delay": LONG}),
            ("timeout", 0.12, {"timeout": SHORT}),
            ("attemptTimeout", 0.08, {"attemptTimeout": SHORT, "maxAttempts": 1}),
        ]
        options = {}
        for feature, odds, more in choices:
            if self.uses(feature, odds):
                options |= more
        return options

    def submission(self, name, predecessors, is_plain=False):
        """A plain submission is neither a batch nor a raw payload, so it fits into a bulk call or a schedule."""
        dice, options = self.dice, self.attempt_options()
        operation = {"do": "submit", "name": name, "type": dice.choice("aab"), "options": options}
        if not is_plain and self.uses("batch", 0.45):
            operation["items"] = dice.randint(1, 3)
        elif predecessors and self.uses("payloadFrom"):
            options["payloadFrom"] = dice.choice(predecessors)
        elif not is_plain and self.uses("files"):
            operation["form"] = dice.choice(["file", "large"])
        for link, odds in ("after", 0.55), ("afterAny", 0.25):
            unused = [other for other in predecessors if other not in names_in(operation)]
            if unused and self.uses(link, odds):
                options[link] = dice.sample(unused, min(len(unused), dice.choice([1, 1, 2])))
        if not names_in(operation) and "items" not in operation and self.uses("unique", 0.5):
            options["uniqueKey"] = "u"
        if self.uses("key", 0.6):
            limit = dice.choice([1, 1, 1, 2])
            options |= {"concurrencyKey": f"k{limit}", "concurrencyLimit": limit}
        if self.uses("priority"):
            options["priority"] = dice.choice(["HIGH", "LOW"])
        if self.uses("callback", 0.6):
            options["callback"] = dice.choice(["steady", "steady", "flaky", "broken"])
        return operation

    def entry(self):
        return {"type": self.dice.choice("ab"), **self.attempt_options()}

    def answer(self, name, depth):
        dice, operation = self.dice, {"do": "answer", "job": name}
        if depth < 2 and self.uses("split"):
            count = dice.choice([0, 1, 2, 2, 2, 3])
            children = [self.entry() | ({"form": "file"} if self.uses("files") else {}) for _ in range(count)]
            if dice.random() < 0.04:
                children.append({"maxAttempts": 0})  # The peer refuses such a list.
            if dice.random() < 0.4:
                operation["last"] = self.entry()
            return operation | {"how": "split", "children": children}
        if self.uses("files", 0.25):
            return operation | {"how": dice.choice(["file", "large"])}
        if self.uses("blank", 0.3):
            return operation | {"how": dice.choice(BLANK_RESULTS)}
        return operation | {"how": dice.choices(["json", "reject", "fail", "defer"], [20, 14, 7, 1])[0]}

    def operation(self, name, jobs, requests):
        """Chooses an operation that mostly fits the jobs, each of which is a Sight."""
        dice = self.dice
        targets = [job for job in jobs if not job.is_child or self.uses("inner", 0.3)]
        running = [job.name for job in jobs if job.has_open_attempt]
        unfinished = [job.name for job in targets if job.status not in FINAL]
        scheduled = [job.name for job in targets if job.status == "SCHEDULED"]
        over = [job.name for job in targets if job.status in FINAL and (not job.is_retried or dice.random() < 0.4)]
        dead = [job.name for job in targets if job.status in DEAD and (not job.is_retried or dice.random() < 0.1)]
        fitting = {
            "retry": dead,
            "cancel": unfinished,
            "run": scheduled if scheduled and dice.random() < 0.8 else unfinished,
            "delete": over,
            "release": over,
            "outlive": over,
        }
        kind = self.kind(len(unfinished) + len(dead), running, fitting, requests)
        if kind in fitting:
            names = fitting[kind][-6:] if dice.random() < 0.95 else [job.name for job in jobs]
            operation = {"do": kind, "job": dice.choice(names)}
            if kind == "retry" and self.uses("query", 0.5):
                operation["query"] = self.retry_query()
            return operation
        if kind == "answer":
            job = dice.choice(running)
            return self.answer(job, job.count("."))
        if kind == "repeat":
            return {"do": kind, "request": dice.choice(requests)}
        if kind in ("submit", "bulk"):
            usual = [job for job in jobs if not (job.is_child or job.status in DEAD) or dice.random() < 0.07]
            predecessors = [job.name for job in usual[-4:]]
            if kind == "submit":
                return self.submission(name, predecessors)
            names = [name + letter for letter in "xyz"[: dice.randint(1, 3)]]
            return {"do": kind, "name": name, "jobs": [self.submission(it, predecessors, True) for it in names]}
        return self.operation_without_job(kind, name)

    def kind(self, open_jobs, running, fitting, requests):
        # Each row has the kind of operation, its weight, the features that it needs, and whether it is possible now.
        rows = [
            ("submit", 14 if open_jobs < 3 else 2, [], True),
            ("answer", 9, [], running),
            ("retry", 6, [], fitting["retry"]),
            ("cancel", 3, ["cancel"], fitting["cancel"]),
            ("run", 2, ["delay"], fitting["run"]),
            ("run", 1, ["backoff"], fitting["run"]),
            ("delete", 3, ["delete"], fitting["delete"]),
            ("release", 2, ["release"], fitting["release"]),
            ("outlive", 0.5, ["outlive"], fitting["outlive"]),
            ("bulk", 1, ["bulk"], True),
            ("repeat", 1, ["repeat"], requests),
            ("retry_all", 2, ["filters"], fitting["retry"]),
            ("cancel_all", 0.5, ["filters", "cancel"], True),
            ("delete_all", 1, ["filters", "delete"], True),
            ("release_all", 1, ["filters", "release"], True),
            ("pause", 2, ["pause"], True),
            ("rate", 0.5, ["rate"], True),
            ("defaults", 0.5, ["defaults"], True),
            ("plan", 0.7, ["schedule"], True),
            ("tick", 1, ["schedule"], True),
        ]
        rows = [row for row in rows if self.features.issuperset(row[2]) and row[3]]
        return self.dice.choices([row[0] for row in rows], [row[1] for row in rows])[0]

    def retry_query(self):
        attempts = {"maxAttempts": self.dice.choice([1, 2, 3])}
        backoff = {"backoff": self.dice.choice(BACKOFFS)}
        return self.dice.choice([{"timeout": AMPLE}, {"attemptTimeout": LONG}, attempts, attempts, backoff])

    def operation_without_job(self, kind, name):
        dice = self.dice
        statuses = {
            "retry_all": ["CANCELLED", "FAILED,CANCELLED"],
            "cancel_all": ["SCHEDULED", "RUNNING"],
            "delete_all": ["SUCCEEDED", "FAILED", "CANCELLED"],
            "release_all": ["SUCCEEDED", "FAILED", "CANCELLED"],
        }
        if kind in statuses:
            filters = [{}, {}, {"type": "a"}, {"concurrencyKey": "k1"}, {"status": dice.choice(statuses[kind])}]
            return {"do": kind, "filter": dice.choice(filters)}
        if kind == "tick":
            return {"do": kind, "name": name}
        if kind == "plan":
            job = self.submission(name, [], True)
            options = {key: value for key, value in job["options"].items() if key not in ("delay", "uniqueKey")}
            return {"do": kind, "type": job["type"], "options": options}
        rules = {
            "pause": {"paused": dice.random() < 0.45},
            "rate": {"rateLimit": dice.choice([None, {"jobs": 2, "per": "PT0.4S"}])},
            "defaults": {"defaults": dice.choice([{}, {"maxAttempts": 1}, {"maxAttempts": 2}])},
        }
        return {"do": "queue", "type": dice.choice("aab"), "rules": rules[kind]}


def write_story(seed, length):
    dice = random.Random(seed)
    author, model, story = Author(dice), Model(), []
    for number in range(1, length + 1):
        jobs = [
            Sight(job.name, job.status, bool(job.parent), bool(job.retry), job.has_open_attempt)
            for job in model.jobs.values()
            if not job.root.is_deleted or dice.random() < 0.1
        ]
        operation = author.operation(f"j{number}", jobs, list(model.answers))
        if model.apply(operation) is not None:
            story.append(operation)
    return story


def as_json(story):
    return "[" + ",\n ".join(map(json.dumps, story)) + "]"


def simplifications(story):
    """The paths of all that can be left out of a story: each operation but the last, and each option."""
    paths = [(step,) for step in range(len(story) - 1)]
    for step, operation in enumerate(story):
        paths += _optional_parts(operation, (step,))
    return paths


def _optional_parts(value, path):
    if not isinstance(value, dict | list):
        return
    for key, member in value.items() if isinstance(value, dict) else enumerate(value):
        is_optional = path[-1] in ("options", "query", "children") or key in ("form", "query", "last")
        if (is_optional and key != "concurrencyLimit") or (path[-1] == "jobs" and key > 0):
            yield (*path, key)
        yield from _optional_parts(member, (*path, key))


def simplified(story, paths):
    """Leaves out the parts at these paths, and the operations that have thereby lost their jobs."""
    omitted = set(paths) | {(*path[:-1], "concurrencyLimit") for path in paths if path[-1] == "concurrencyKey"}

    def rest(value, path):
        if isinstance(value, list):
            return [rest(member, (*path, key)) for key, member in enumerate(value) if (*path, key) not in omitted]
        if isinstance(value, dict):
            return {key: rest(member, (*path, key)) for key, member in value.items() if (*path, key) not in omitted}
        return value

    model = Model()
    return [operation for operation in rest(story, ()) if model.apply(operation) is not None]
