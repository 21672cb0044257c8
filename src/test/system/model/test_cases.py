"""Fixed stories about retries and retention. Each states what the model must predict, and then requires the same of the peers."""

import pytest

import model.tester
from model.rules import CONFLICT, LONG, MAX_RETRIES, OK, SHORT, Changes, Model, Refusal

ONE_AT_A_TIME = {"concurrencyKey": "k1", "concurrencyLimit": 1}


class Script:
    """Writes a story down, and returns the model's answer to each operation."""

    def __init__(self):
        self.model = Model()
        self.story = []

    def do(self, kind, job=None, **members):
        self.story.append({"do": kind, **({"job": job} if job else {}), **members})
        answer = self.model.apply(self.story[-1])
        assert answer is not None, f"The model skips {self.story[-1]}."
        return answer

    def submit(self, name, **options):
        self.do("submit", name=name, type="a", options=options)

    def batch(self, name, items, **options):
        self.do("submit", name=name, type="a", options=options, items=items)

    def answer(self, how, *jobs):
        for job in jobs:
            self.do("answer", job, how=how)

    def statuses(self, *jobs):
        return [self.model.jobs[job].status for job in jobs]

    def running(self):
        return [job.name for job in self.model.unfinished() if job.has_open_attempt]

    def play(self, tester, may_end_early=True):
        """A story may end early only with --retention, which can race with its calls."""
        trial = tester.try_story(self.story)
        assert not trial.fault, str(trial)
        is_excused = may_end_early and tester.options.retention
        assert not trial.unclear or is_excused, f"The story has ended early, because {trial.unclear}."


def test_retry_by_filter_runs_a_successor_whose_other_predecessor_was_deleted(tester):
    script = Script()
    script.submit("pack")
    script.submit("pay")
    script.submit("ship", after=["pack", "pay"])
    script.answer("json", "pack")
    script.do("outlive", "pack")  # With --retention=age, retention deletes the job before the client can.
    script.do("delete", "pack")
    script.answer("reject", "pay")
    assert script.do("retry_all", filter={}) == Changes({"pay'", "ship'"})
    script.answer("json", "pay'")
    assert script.running() == ["ship'"]
    script.play(tester)


def test_retry_of_a_cancelled_retry_repeats_only_the_failed_item(tester):
    script = Script()
    script.batch("mails", 3, delivery="AT_MOST_ONCE", **ONE_AT_A_TIME)
    script.answer("json", "mails.1", "mails.2")
    script.answer("reject", "mails.3")
    script.submit("other", **ONE_AT_A_TIME)
    script.do("retry", "mails")
    script.do("cancel", "mails'")
    script.do("cancel", "other")
    script.do("retry", "mails'")
    assert script.running() == ["mails''.3"]
    script.answer("json", "mails''.3")
    assert script.model.jobs["mails''"].result == ["r:mails.1", "r:mails.2", "r:mails''.3"]
    script.play(tester)


def batch_with_a_cancelled_retry():
    script = Script()
    script.batch("batch", 3)
    script.answer("json", "batch.1", "batch.2")
    script.answer("reject", "batch.3")
    script.do("retry", "batch")
    script.do("cancel", "batch'")
    return script


def test_deletion_by_filter_skips_a_cancelled_retry(tester):
    script = batch_with_a_cancelled_retry()
    assert script.do("delete_all", filter={"status": "CANCELLED"}) == Changes(skipped={"batch'"})
    script.play(tester)  # The audit reads the result lines of both batches.


def test_deletion_of_the_latest_job_deletes_its_series(tester):
    script = batch_with_a_cancelled_retry()
    assert script.do("delete", "batch") == Refusal(words=("batch'",))
    assert script.do("delete", "batch'") == OK
    assert not script.model.roots()
    script.play(tester)


def test_failed_series_with_a_cancelled_retry_is_retained_as_a_failure(tester):
    """With --retention=count, this series must be deleted before newer failures. Random stories have too few of them."""
    script = Script()
    script.submit("old")
    script.answer("reject", "old")
    script.do("retry", "old")
    script.do("cancel", "old'")
    assert script.model.jobs["old'"].account == "FAILED"
    for number in range(tester.options.lanes + 1):  # The limit of retention is the number of lanes.
        script.submit(f"new{number}")
        script.answer("reject", f"new{number}")
    for name in "first", "second":  # A store in memory applies retention while these jobs expire.
        script.submit(name, timeout=SHORT)
    script.play(tester)


def test_options_of_a_retry_reach_a_child_although_its_parent_had_them(tester):
    script = Script()
    script.submit("book")
    script.do("answer", "book", how="split", children=[{"attemptTimeout": SHORT, "maxAttempts": 1}])
    assert script.statuses("book") == ["FAILED"]
    defaults = {"attemptTimeout": "PT10M", "maxAttempts": 3}
    script.do("retry", "book", query=defaults)
    script.do("cancel", "book'")
    script.do("retry", "book'")
    assert script.model.jobs["book'.1"].options == script.model.jobs["book''.1"].options == defaults
    script.play(tester)


def test_retry_keeps_the_time_of_a_job_or_batch_that_was_run_early(tester):
    script = Script()
    script.submit("job", delay=LONG)
    script.batch("batch", 1, delay=LONG)
    for name, failing in ("job", "job"), ("batch", "batch.1"):
        script.do("run", name)
        script.answer("reject", failing)
        script.do("retry", name)
    assert script.statuses("job'", "batch'") == ["SCHEDULED", "SCHEDULED"]
    script.play(tester)


def test_series_has_at_most_a_hundred_retries(tester):
    """Random stories are too short for this rule."""
    script = Script()
    script.submit("job", delay=LONG)
    for retries in range(MAX_RETRIES + 1):
        script.do("cancel", "job" + "'" * retries)
        answer = script.do("retry", "job" + "'" * retries)
    assert answer == CONFLICT
    script.do("delete", "job" + "'" * MAX_RETRIES)
    script.play(tester)


def test_eviction_spares_exactly_the_protected_series(tester: model.tester.Tester) -> None:
    """The protected series are the oldest, so a peer without protection would evict them first."""
    if tester.options.retention != "protection":
        pytest.skip("This case needs --retention=protection.")
    script = Script()
    protected = ["unread", "failed", "retried", "mixed", "stopped"]
    successes, failures = ["null", "nulls", "empty", "blanks", "by_id"], ["by_filter"]
    for name in "unread", "failed", "retried", "null", "nulls", "empty", "by_id", "newest", "newest_failure":
        script.submit(name)
    script.submit("by_filter", **ONE_AT_A_TIME)
    for name in "mixed", "stopped", "blanks":
        script.batch(name, 2)
    script.answer("json", "unread", "mixed.1", "stopped.1")
    script.answer("reject", "failed", "retried")
    script.answer("null", "mixed.2")
    script.do("cancel", "stopped")
    script.do("retry", "retried")
    script.do("cancel", "retried'")
    script.do("release", "retried")  # This has no effect, because the job is not the latest of its series.
    for name in "null", "nulls", "empty":
        script.answer(name, name)
    script.answer("null", "blanks.1", "blanks.2")
    script.answer("json", "by_id")
    script.answer("reject", "by_filter", "newest_failure")
    script.answer("null", "newest")
    script.do("release", "by_id")
    script.do("release", "newest_failure")
    assert script.do("release_all", filter={"concurrencyKey": "k1"}) == Changes({"by_filter"})
    assert {job.name for job in script.model.roots() if script.model.is_protected(job)} == {*protected, "retried'"}
    for name in successes + failures:
        script.do("outlive", name)
    script.play(tester, may_end_early=False)


def test_store_without_protection_evicts_an_unread_result(tester: model.tester.Tester) -> None:
    """The store is temporary, or its kept-at-least is zero."""
    if tester.options.retention != "count":
        pytest.skip("This case needs --retention=count.")
    script = Script()
    for number in range(tester.cluster.max_kept + 1):
        script.submit(f"job{number}")
        script.answer("json", f"job{number}")
    script.do("outlive", "job0")
    script.play(tester, may_end_early=False)
