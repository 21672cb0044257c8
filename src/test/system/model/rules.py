"""What the documentation promises about the queue, as a program. This module does no input or output.

An operation is a JSON object whose member `do` names a method of Model. Operations name jobs by symbols: j3 is the job
of operation 3, j3' its retry, j3.2 its second child and j3.L its last step. An operation whose job does not exist is
skipped, so any part of a story is a story too. Payloads and results are lists of tokens, which show their origin.

The model has no clock. A duration is either LONG and never passes, or so short that it passes before the next operation.
"""

from dataclasses import dataclass, field

LONG, SHORT = "PT1H", "PT2S"
AMPLE = "PT24H"  # This time limit also outlasts each LONG backoff. A job would otherwise fail instead of waiting.
DEAD = {"FAILED", "REFUSED", "EXPIRED", "CANCELLED"}
FINAL = DEAD | {"SUCCEEDED"}
MAX_RETRIES = 100
INHERITED_BY_CHILDREN = ["priority"]
INHERITED_BY_ITEMS = ["priority", "maxAttempts", "attemptTimeout", "backoff", "delivery"]
OK = "ok"
BLANK_RESULTS = ["null", "nulls", "empty"]  # These results have no token.


@dataclass(frozen=True)
class Refusal:
    """The peer answers with one of these statuses. If there are words or symbols, its detail has one of them."""

    statuses: tuple = (409,)
    words: tuple = ()


CONFLICT, INVALID, GONE = Refusal(), Refusal((400,)), Refusal((404, 409))


@dataclass
class Changes:
    """The answer to a call by filter, as sets of symbols."""

    items: set = field(default_factory=set)
    skipped: set = field(default_factory=set)


@dataclass
class ChildList:
    """A list of children. A parent shares it with its retries."""

    entries: list  # Each is a pair of a token and options. The token of a last step is None.
    newest: dict = field(default_factory=dict)  # This has the newest child for each place.


@dataclass(eq=False, repr=False)
class Job:
    name: str
    type: str
    options: dict  # These are as in the API, with symbols in place of ids.
    payload: list | None  # This is None until the result of payloadFrom has been piped.
    overrides: dict = field(default_factory=dict)  # These come from the queries of retries.
    child_list: ChildList | None = None
    children: list | None = None  # This is None until the job has become a parent.
    parent: Job | None = None
    retry_of: Job | None = None
    retry: Job | None = None
    status: str = "SCHEDULED"
    result: list | None = None
    attempts: int = 0
    is_delayed: bool = False  # The job waits for its delay or for a backoff.
    holds_key: bool = False
    has_started: bool = False
    is_batch: bool = False
    is_deleted: bool = False
    is_released: bool = False
    is_orphaned: bool = False  # The job was cancelled because a predecessor did not succeed.

    @property
    def is_over(self):
        return self.status in FINAL

    @property
    def has_open_attempt(self):
        return self.status == "RUNNING" and self.children is None

    @property
    def leaves_something(self) -> bool:
        """Says whether the owner of a finished job has a result or a failure to fetch."""
        if self.status == "CANCELLED":
            return any(child.leaves_something for child in self.children or [])
        return self.status != "SUCCEEDED" or bool(self.result)

    @property
    def root(self):
        return self.parent.root if self.parent else self

    @property
    def latest(self):
        return self.retry.latest if self.retry else self

    @property
    def series(self):
        """The first job and all of its retries, the oldest first."""
        members = [self.latest]
        while members[0].retry_of:
            members.insert(0, members[0].retry_of)
        return members

    @property
    def account(self):
        """The outcome under which retention counts the series."""
        outcomes = [job.status for job in self.series if job.status != "CANCELLED"]
        return outcomes[-1] if outcomes else "CANCELLED"


class Model:
    def __init__(self):
        self.jobs = {}  # These are in the order of their creation, and include deleted ones.
        self.answers = {}  # This has the jobs of each submission, by the name of its operation.
        self.paused = set()
        self.defaults = {}
        self.schedule = None
        self.scheduled_job = None
        self.has_passed_time = False  # A short time limit has passed after the latest operation.
        self.doubt = None  # This says why the documentation allows more than one state after the latest operation.

    def apply(self, operation):
        """Returns OK, a Refusal, Changes or the symbols in the answer. None means that the operation is skipped."""
        self.doubt, self.has_passed_time = None, False
        if not all(name in self.jobs for name in names_in(operation)):
            return None
        unfinished, in_line = self.unfinished(), self.waiting_for_keys()
        method = getattr(self, operation["do"])
        answer = method(operation, self.jobs[operation["job"]]) if "job" in operation else method(operation)
        granted = self.settle()
        rivals = granted.union(self.waiting_for_keys())
        if granted and len(rivals) > 1 and rivals.difference(in_line) and sum(job.is_over for job in unfinished) > 1:
            self.doubt = "several jobs ended, so the order in which others reach their key is open"
        return answer

    def unfinished(self):
        return [job for job in self.jobs.values() if not job.is_over]

    def roots(self, conditions=None):
        """The stored jobs without a parent that match a filter."""
        found = [job for job in self.jobs.values() if not job.parent and not job.is_deleted]
        for name, values in (conditions or {}).items():
            allowed = values.split(",")
            found = [
                job for job in found if {"type": job.type, "status": job.status, **job.options}.get(name) in allowed
            ]
        return found

    def linked(self, job, link):
        return [self.jobs[name] for name in job.options.get(link, [])]

    def needs(self, job):
        return [self.jobs[name] for name in needed(job.options)]

    # The following methods describe what happens by itself.

    def settle(self):
        """Takes steps until none is left, and returns the jobs that have got their concurrency key."""
        granted = set()
        while True:
            before = self.state()
            for job in self.unfinished():
                self.advance(job)
            if self.state() != before:
                continue
            if job := self.next_to_get_key():
                job.holds_key = True
                granted.add(job)
            elif self.pass_time():
                self.has_passed_time = True
            else:
                return granted

    def state(self):
        return [(job.status, job.payload) for job in self.jobs.values()]

    def is_due(self, job):
        return (
            not job.is_delayed
            and all(other.status == "SUCCEEDED" for other in self.needs(job))
            and all(other.is_over for other in self.linked(job, "afterAny"))
        )

    def advance(self, job):
        if job.is_over or job.has_open_attempt:
            return
        if job.payload is None:
            job.payload = self.jobs[job.options["payloadFrom"]].result
        if any(other.status in DEAD for other in self.needs(job)):
            job.status, job.is_orphaned = "CANCELLED", True
        elif job.children is not None:
            self.join(job)
        elif not self.is_due(job) or ("concurrencyKey" in job.options and not job.holds_key):
            job.status = "SCHEDULED"
        elif job.child_list:
            self.expand(job)  # A pause holds only the children, so their parent can expire meanwhile.
        elif job.type in self.paused:
            job.status = "QUEUED"
        else:
            job.status, job.has_started = "RUNNING", True
            job.attempts += 1

    def waiting_for_keys(self):
        keyed = [job for job in self.unfinished() if "concurrencyKey" in job.options]
        return [job for job in keyed if not job.holds_key and self.is_due(job)]

    def next_to_get_key(self):
        held = [job.options["concurrencyKey"] for job in self.unfinished() if job.holds_key]
        for job in self.waiting_for_keys():
            if held.count(job.options["concurrencyKey"]) < job.options["concurrencyLimit"]:
                return job
        return None

    def pass_time(self):
        """Lets one short time limit pass, and returns whether there was one."""
        running = [job for job in self.unfinished() if job.status == "RUNNING"]
        hurried = [job for job in running if SHORT in (job.options.get("timeout"), job.options.get("attemptTimeout"))]
        if len(hurried) > 1 and any(job.children and job.options.get("timeout") == SHORT for job in hurried):
            self.doubt = "a parent and its child time out together"
        for job in hurried:
            if job.options.get("timeout") == SHORT:
                self.stop(job, "EXPIRED")
                return True
            if job.has_open_attempt:
                self.fail_attempt(job)
                return True
        return False

    def fail_attempt(self, job):
        is_last = job.attempts >= job.options["maxAttempts"] or job.options.get("delivery") == "AT_MOST_ONCE"
        job.status = "FAILED" if is_last else "SCHEDULED"
        job.is_delayed = job.options.get("backoff", {}).get("initial") == LONG

    def stop(self, job, status):
        job.status = status
        for child in job.children or []:
            if not child.is_over:
                self.stop(child, "CANCELLED")

    def expand(self, job):
        job.status, job.has_started, job.children = "RUNNING", True, []
        for token, _ in job.child_list.entries:
            if token:
                self.add_child(job, [token])

    def add_child(self, parent, payload):
        """Fills the next place of the list. It adopts the newest child of that place if that has succeeded."""
        place = len(parent.children)
        token, listed = parent.child_list.entries[place]
        child = earlier = parent.child_list.newest.get(place)
        if not earlier or earlier.status != "SUCCEEDED":
            names = INHERITED_BY_ITEMS if parent.is_batch else INHERITED_BY_CHILDREN
            options = {name: parent.options[name] for name in names if name in parent.options} | listed
            name = f"{parent.name}.{place + 1 if token else 'L'}"
            child = self.add(name, listed.get("type", parent.type), options | parent.overrides, payload)
            child.overrides = parent.overrides
            child.child_list = earlier.child_list if earlier else None
        child.parent = parent
        parent.children.append(child)
        parent.child_list.newest[place] = child

    def join(self, job):
        if not all(child.is_over for child in job.children):
            return
        entries = job.child_list.entries
        results = [token for child in job.children for token in child.result or []]
        if any(child.status in DEAD for child in job.children):
            job.status = "FAILED"
        elif len(job.children) < len(entries):
            self.add_child(job, results)
        else:
            has_last_step = entries and entries[-1][0] is None
            job.status, job.result = "SUCCEEDED", job.children[-1].result if has_last_step else results

    def add(self, name, work_type, options, payload):
        options = self.with_defaults(work_type, options)
        self.jobs[name] = Job(name, work_type, options, payload, is_delayed="delay" in options)
        return self.jobs[name]

    def with_defaults(self, work_type, options):
        return {"maxAttempts": 3} | self.defaults.get(work_type, {}) | options

    # The following methods describe series.

    def why_not_retryable(self, job):
        """Returns the Refusal of a first retry of a dead job, or None."""
        if len(job.series) > MAX_RETRIES:
            return CONFLICT
        # A link has recorded the success of the job that it names, so the deletion of that job does not matter.
        open_links = [other.latest for other in self.needs(job) if other.status != "SUCCEEDED"]
        if job.payload is None:
            open_links.append(self.jobs[job.options["payloadFrom"]].latest)
        words = ["deleted" if it.is_deleted else "dead" for it in open_links if it.is_deleted or it.status in DEAD]
        return Refusal(words=tuple(words)) if words else None

    def add_retry(self, dead, query):
        options = {name: value for name, value in dead.options.items() if name not in ("uniqueKey", "payloadFrom")}
        options["after"] = [it.latest.name for it in self.linked(dead, "after") if not it.latest.is_over]
        others = [it.latest for it in self.linked(dead, "afterAny")]
        options["afterAny"] = [it.name for it in others if not it.is_deleted and it.status != "SUCCEEDED"]
        if dead.payload is None:
            options["payloadFrom"] = self.jobs[dead.options["payloadFrom"]].latest.name
        job = self.add(dead.name + "'", dead.type, options | query, dead.payload)
        job.overrides = dead.overrides | query
        job.child_list, job.is_batch = dead.child_list, dead.is_batch
        job.retry_of, dead.retry = dead, job

    def is_source(self, job):
        """Says whether an unfinished job names the series in its payloadFrom."""
        sources = {other.options.get("payloadFrom") for other in self.unfinished()}
        return any(member.name in sources for member in job.series)

    def is_in_use(self, job):
        """Says whether retention must keep the series, whatever its age. A callback to the broken receiver stays pending.

        Unlike DELETE, retention may take the source of a payload, because the successor has its own copy by then.
        """
        return any(not it.is_over or it.options.get("callback") == "broken" for it in job.series)

    def is_protected(self, job: Job) -> bool:
        """Says whether a durable store keeps a finished series for kept-at-least, whatever max-kept says.

        The latest job decides, but the cancellation of a retry does not end the protection of the jobs before it.
        """
        for member in reversed(job.series):
            if member.is_released:
                return False
            if member.leaves_something or member.status != "CANCELLED":
                return member.leaves_something
        return False

    def erase(self, job):
        for member in job.series:
            member.is_deleted = True

    # The following methods are the operations.

    def submit(self, operation):
        answer = self.bulk({"name": operation["name"], "jobs": [operation]})
        if answer != INVALID and "items" in operation:
            job = self.jobs[operation["name"]]
            job.is_batch = True
            job.child_list = ChildList([(f"{job.name}.{index + 1}", {}) for index in range(operation["items"])])
        return answer

    def bulk(self, operation):
        if any(self.jobs[name].is_deleted or self.jobs[name].parent for name in names_in(operation)):
            return INVALID
        self.answers[operation["name"]] = [self.add_unless_duplicate(one).name for one in operation["jobs"]]
        return self.answers[operation["name"]]

    def add_unless_duplicate(self, submission):
        name, options = submission["name"], submission["options"]
        for job in self.unfinished():
            has_same_key = "uniqueKey" in options and job.options.get("uniqueKey") == options["uniqueKey"]
            if has_same_key and job.type == submission["type"] and not job.has_started:
                return job
        return self.add(name, submission["type"], options, None if "payloadFrom" in options else [name])

    def repeat(self, operation):
        """Sends an earlier submission again, with its Idempotency-Key."""
        return self.answers.get(operation["request"])

    def answer(self, operation, job):
        """Lets the handler end the open attempt of a job."""
        if not job.has_open_attempt:
            return None
        how = operation["how"]
        if how == "fail":
            self.fail_attempt(job)
        elif how == "defer":
            job.status = "SCHEDULED"
            job.attempts -= 1
        elif how == "reject":
            job.status = "FAILED"
        elif how in BLANK_RESULTS:
            job.status, job.result = "SUCCEEDED", []
        elif how != "split":
            job.status, job.result = "SUCCEEDED", ["r:" + job.name]
        elif any(entry.get("maxAttempts") == 0 for entry in operation["children"]):
            job.status = "FAILED"  # The list is refused and not kept, so a retry runs the handler again.
        else:
            job.child_list = ChildList(entries_of(job.name, operation))
            self.expand(job)
        return OK

    def cancel(self, _, job):
        if job.root.is_deleted:
            return GONE
        if job.is_over:
            return CONFLICT
        self.stop(job, "CANCELLED")
        return OK

    def run(self, _, job):
        if job.root.is_deleted:
            return GONE
        if job.is_over or job.status == "RUNNING":
            return CONFLICT
        job.is_delayed = False
        return OK

    def release(self, _, job):
        if job.root.is_deleted:
            return GONE
        if not job.is_over or job.parent:
            return CONFLICT
        if not (job.retry and job.retry.is_over):  # A retry that has ended stands for the series.
            job.is_released = True
        return OK

    def delete(self, _, job):
        if job.root.is_deleted:
            return GONE
        if job.retry:
            return Refusal(words=(job.latest.name,))
        if not job.is_over or job.parent or self.is_source(job):
            return CONFLICT
        self.erase(job)
        return OK

    def outlive(self, _, job):
        """Waits until retention has deleted a series, if it has to. The player reports that deletion like any other."""
        return None if job.parent or job.is_deleted or self.is_in_use(job) else OK

    def retry(self, operation, job):
        if job.root.is_deleted:
            return GONE
        if job.status not in DEAD or job.parent:
            return CONFLICT
        if not job.retry:
            if refusal := self.why_not_retryable(job):
                return refusal
            self.add_retry(job, operation.get("query", {}))
        return [job.retry.name]

    def cancel_all(self, operation):
        matches = [job for job in self.roots(operation["filter"]) if not job.is_over]
        for job in matches:
            self.stop(job, "CANCELLED")
        return Changes({job.name for job in matches})

    def delete_all(self, operation):
        matches = [job for job in self.roots(operation["filter"]) if job.is_over]
        for job in matches:
            if not (job.retry_of and job.status == "CANCELLED"):
                self.delete(operation, job)
        deleted = {job.name for job in matches if job.is_deleted}
        return Changes(deleted, {job.name for job in matches} - deleted)

    def release_all(self, operation: dict) -> Changes:
        matches = [job for job in self.roots(operation["filter"]) if job.is_over]
        for job in matches:
            self.release(operation, job)
        return Changes({job.name for job in matches})

    def retry_all(self, operation):
        matches = [job for job in self.roots(operation["filter"]) if job.status in DEAD and not job.retry]
        if "status" not in operation["filter"]:
            matches = [job for job in matches if job.status != "CANCELLED" or job.is_orphaned]
        order = list(self.jobs.values())
        for job in sorted(matches, key=lambda job: order.index(job.series[0])):
            self.retry({}, job)
        return Changes({job.retry.name for job in matches if job.retry}, {job.name for job in matches if not job.retry})

    def queue(self, operation):
        work_type, rules = operation["type"], operation["rules"]
        if rules.get("paused"):
            self.paused.add(work_type)
        elif "paused" in rules:
            self.paused.discard(work_type)
        if "defaults" in rules:
            self.defaults[work_type] = rules["defaults"]
        return OK

    def plan(self, operation):
        """Puts the only schedule of a story. It is paused, so only `tick` makes a job."""
        schedule = operation["type"], self.with_defaults(operation["type"], operation["options"])
        previous = self.scheduled_job
        if schedule != self.schedule and previous and not previous.is_over and not previous.has_started:
            self.stop(previous, "CANCELLED")
        self.schedule = schedule
        return OK

    def tick(self, operation):
        if not self.schedule:
            return GONE
        if self.scheduled_job and not self.scheduled_job.is_over:
            return CONFLICT
        self.scheduled_job = self.add(operation["name"], *self.schedule, ["tick"])
        return [operation["name"]]


def needed(options):
    """The predecessors that must succeed. This also works for a job as the API shows it."""
    source = options.get("payloadFrom")
    return options.get("after", []) + ([source] if source else [])


def names_in(operation):
    """The jobs that an operation refers to."""
    names = [operation["job"]] if "job" in operation else []
    for submission in operation.get("jobs", [operation]):
        options = submission.get("options", {})
        names += needed(options) + options.get("afterAny", [])
    return names


def entries_of(name, operation):
    """The entries of the list with which a handler splits the job of that name."""
    entries = [(f"{name}.{index + 1}", options) for index, options in enumerate(operation["children"])]
    return entries + ([(None, operation["last"])] if "last" in operation else [])
