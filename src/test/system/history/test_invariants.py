"""Each invariant rejects a history that breaks it, and accepts those that a slow machine makes look suspicious."""

import pytest

from history import files
from history.events import History
from history.invariants import INVARIANTS, judge
from history.workload import RATE


def violated(events):
    """The invariants that these events break, beside a sound job "a" that ran from second 10 to second 20."""
    violations, _ = judge(History(job("a", 10, 20) + events))
    return {name for name, _ in violations}


def at(second):
    return f"1970-01-01T00:00:{second:02}+00:00"


def job(job_id, start, end, extra=(), **changes):
    """The events of a job that ran once and failed. The changes apply to its final view."""
    view = {
        "id": job_id,
        "status": "FAILED",
        "finishedAt": at(end),
        "delivery": "AT_MOST_ONCE",
        "maxAttempts": 3,
        "labels": {"schedule": "s"} if job_id == "a" else {},
        "attempts": [{"awardedAt": at(start)}],
        "after": [],
        "retryOf": f"before {job_id}",
        "parent": None,
        "children": None,
        "concurrencyKey": "k",
        "concurrencyLimit": 1,
        "callback": None,
        "runAt": at(1),
        "backoff": None,
        "callbackStatus": None,
        "waitsFor": None,
        "failure": None,
        **changes,
    }
    usual = {"end": "EXPIRED", "startedAt": None, "endedAt": at(end), "detail": ""}
    view["attempts"] = [usual | {"award": n, "number": n} | one for n, one in enumerate(view["attempts"], 1)]
    sent = {"at": ord(job_id) / 100, "sent": ord(job_id) / 100, "code": 202, "body": {"concurrencyLimit": 1}}
    return [
        {"job": job_id, "at": 2, "peer": "r0", "payload": {}, "files": {}, **event}
        for event in [
            {"kind": "submit", **sent},
            {"kind": "run", "at": start, "end": end, "status": 500, "worker": "w0"},
            {"kind": "final", "views": [view, view]},
            *extra,
        ]
    ]


def steered(job_id, awarded, start, submitted=()):
    """A job of the queue with rules. `submitted` has the times at which its unique key was sent and answered."""
    answers = [
        {"kind": "steered", "sent": sent, "at": answered, "code": 202, "body": {"uniqueKey": "u"}}
        for sent, answered in submitted
    ]
    return job(job_id, start, 50, answers, type="steered", concurrencyKey=None, attempts=[{"awardedAt": at(awarded)}])


def burst(count, awarded, start):
    return [event for number in range(count) for event in steered(str(number), awarded, start)]


def steer(kind, second, code=200):
    return [{"kind": kind, "sent": second, "at": second + 1, "peer": "r0", "code": code}]


def overtaken(frozen):
    """A job whose first worker, w0, begins after its second one, while the named peer was frozen."""
    return job(
        "b",
        34,
        40,
        [
            {"kind": "run", "at": 33, "end": 40, "status": 200, "worker": "w1"},
            {"kind": "run", "at": 35, "end": 36, "status": None, "worker": "w0"},
            {"kind": "fault", "began": 30, "at": 34, "target": frozen},
        ],
        delivery="AT_LEAST_ONCE",
        concurrencyKey=None,
        attempts=[{"awardedAt": at(30), "workerName": "w0"}, {"awardedAt": at(32), "workerName": "w1"}],
    )


def turned_away(end, number, fault="unable", **changes):
    """A job whose first award has this end at the faulty w1, without a run. Its only run has this number."""
    attempts = [
        {"awardedAt": at(28), "workerName": "w1", "end": end},
        {"awardedAt": at(30), "workerName": "w0", "end": "WORK_FAILED", "number": number},
    ]
    faults = [{"kind": "fault", "fault": fault, "began": 25, "at": 35, "target": "w1"}]
    return job("b", 30, 40, faults, attempts=attempts, **changes)


ONE, TWO = {"request": "p/0"}, {"request": "p/1"}
LAST = {"request": "p/last", "results": [ONE, TWO]}
LIST = {"entries": [{"payload": ONE}, {"payload": TWO}, {"payload": {"request": "p/last"}, "last": True}]}


def member(job_id, start, end, payload, answer=200, **changes):
    """A job of a tree, by default a child of "p" that has succeeded. Without an answer, it has never run."""
    usual = {"parent": "p", "status": "SUCCEEDED", "result": {"json": payload}, "concurrencyKey": None}
    _, run, final = job(job_id, start, end, **usual | changes)
    return [run | {"status": answer, "payload": payload}, final] if answer else [final]


def parent(job_id="p", **changes):
    """A job that returns LIST at second 25, and ends at second 45."""
    return member(job_id, 25, 45, LIST, **{"parent": None, "result": {"json": LAST}} | changes)


WITH_FILE = {"files": {"a-10": None}}
SOUND, DAMAGED, MISSING = files.expected(WITH_FILE), {"/files/a-10": files.digest(b"other")}, {}


def run_with(found):
    """A job whose payload names a file, and whose run has got these."""
    submit, run, final = job("b", 30, 40)
    return [submit, run | {"payload": WITH_FILE, "files": found}, final]


def download(job_id, part, found, value=WITH_FILE):
    return [{"kind": "download", "at": 55, "job": job_id, "part": part, "value": value, "files": found}]


FIRST, SECOND, STEP = member("c", 30, 32, ONE), member("d", 30, 35, TWO), member("e", 40, 41, LAST)
TREE = parent() + FIRST + SECOND + STEP
PAUSED = steer("resume", 5) + steer("pause", 25) + steer("resume", 35)
VIOLATING = {
    "attempts": turned_away("WORK_FAILED", 2),
    "limit": job("b", 15, 40),
    "order": job("b", 3, 5),
    "outcome": job("b", 30, 40, [{"kind": "hook", "status": "SUCCEEDED", "genuine": True}]),
    "once": job("b", 30, 40, [{"kind": "run", "at": 35, "end": 36, "status": 500, "worker": "w0"}]),
    "repeats": job(
        "b", 30, 40, attempts=[{"awardedAt": at(30), "end": "CONNECTION_LOST", "detail": "", "workerName": "w0"}]
    ),
    "time": job("b", 30, 40, runAt=at(35)),
    "after": job("b", 30, 40, after=["a"]),
    "cancel": job("b", 30, 40, [{"kind": "cancel", "code": 202}]),
    "ticks": job("b", 30, 40, labels={"schedule": "s"}),
    "idempotency": job("b", 30, 40, retryOf="before a"),
    "answers": job("b", 30, 40, [{"kind": "read", "code": 404, "problem": {}}]),
    "webhooks": job("b", 30, 40, callback="url"),
    "progress": job("b", 30, 40, status="QUEUED"),
    "orphans": FIRST,
    "children": parent(status="FAILED") + FIRST + member("f", 30, 32, ONE),
    "last_step": TREE + member("f", 42, 43, LAST),
    "files": run_with(MISSING),
    "leftovers": [{"kind": "leftovers", "at": 59, "what": ["2 rows of blobs at r0"]}],
    "pause": PAUSED + steered("b", 30, 31),
    "rate": burst(RATE + 1, 30, 31),
    "unique": steered("b", 30, 31, [(2, 3)]) + steered("c", 40, 41, [(4, 5)]),
}


@pytest.mark.parametrize("name", INVARIANTS)
def test_invariant_is_the_only_one_to_reject_its_violation(name):
    assert violated(VIOLATING[name]) == {name}


def test_jobs_may_run_one_after_the_other():
    assert not violated(job("b", 30, 40))


@pytest.mark.parametrize("end", ["DECLINED", "NOT_BEGUN"])
def test_unstarted_award_must_cost_neither_a_number_nor_an_attempt(end):
    assert not violated(turned_away(end, 1))
    assert violated(turned_away(end, 2)) == {"attempts"}
    assert violated(turned_away(end, 1, maxAttempts=2, failure={"code": "ATTEMPTS_EXHAUSTED"})) == {"attempts"}


def test_killed_worker_may_cost_an_attempt_without_a_run():
    assert not violated(turned_away("WORK_FAILED", 2, "kill"))


def test_frozen_worker_may_begin_after_its_successor():
    assert not violated(overtaken("w0"))


def test_sound_worker_must_not_be_overtaken():
    assert violated(overtaken("r0")) == {"repeats"}


def test_started_job_must_not_keep_its_unique_key():
    assert violated(steered("b", 30, 31, [(2, 3), (32, 33)])) == {"unique"}


def test_award_before_a_pause_may_start_late():
    assert not violated(PAUSED + steered("b", 24, 31))


def test_award_may_be_stored_after_a_pause():
    assert not violated(PAUSED + steered("b", 34, 36))


def test_unanswered_resume_may_be_stored_late():
    assert not violated(steer("resume", 20, 0) + PAUSED + steered("b", 30, 31))


def test_burst_may_use_the_whole_rate():
    assert not violated(burst(RATE, 30, 31))


def test_awards_of_several_periods_may_start_together():
    assert not violated(burst(RATE + 1, 20, 31))


def test_unique_key_may_be_freed_before_the_start():
    assert not violated(steered("b", 20, 31, [(2, 3), (21, 33)]) + steered("c", 40, 41, [(24, 25)]))


def test_file_must_be_sound_in_a_run_and_at_the_end():
    assert not violated(run_with(SOUND) + download("b", "payload", SOUND))
    assert violated(run_with(DAMAGED)) == {"files"}
    assert violated(download("a", "payload", DAMAGED)) == {"files"}
    assert violated(download("a", "payload", MISSING)) == {"files"}
    assert violated(run_with(SOUND) + download("b", "payload", MISSING, {"status": 404})) == {"files"}


def test_job_must_not_fail_for_a_lost_file():
    assert violated(job("b", 30, 40, failure={"detail": "the file 9f86d081 is missing"})) == {"files"}


def test_tree_may_release_only_the_files_that_it_needs_no_more():
    assert not violated(TREE + download("c", "payload", MISSING) + download("c", "result", MISSING))
    assert violated(TREE + download("c", "result", DAMAGED)) == {"files"}
    assert violated(TREE + download("p", "result", MISSING)) == {"files"}
    failed = parent(status="FAILED") + FIRST + member("d", 30, 35, TWO, 500, status="FAILED")
    assert not violated(failed + download("c", "payload", MISSING))
    assert violated(failed + download("c", "result", MISSING)) == {"files"}
    assert violated(failed + download("d", "payload", MISSING)) == {"files"}


def test_tree_may_succeed():
    assert not violated(TREE)


def test_retry_of_a_parent_may_succeed_without_a_run():
    assert not violated(parent("o", status="FAILED") + parent(answer=None, retryOf="o") + FIRST + SECOND + STEP)


def test_failed_attempt_must_leave_no_child():
    assert violated(parent(status="FAILED", answer=500) + FIRST) == {"orphans"}


def test_child_must_be_in_the_list_of_its_parent():
    assert violated(parent(status="FAILED") + member("c", 30, 32, {"request": "q/0"})) == {"orphans"}


def test_child_must_not_outlive_its_parent():
    assert violated(parent(status="CANCELLED") + member("c", 30, 50, ONE)) == {"orphans"}


def test_copy_of_a_child_is_found_even_if_it_has_never_run():
    copy = member("f", 30, 32, ONE, answer=None, status="CANCELLED")
    assert violated(parent(status="CANCELLED") + FIRST + SECOND + copy) == {"children"}


def test_parent_must_not_succeed_without_a_child_or_its_last_step():
    assert violated(parent() + FIRST + STEP) == {"children"}
    assert violated(parent() + FIRST + SECOND) == {"last_step"}


def test_last_step_must_wait_for_all_children():
    assert violated(parent() + FIRST + SECOND + member("e", 33, 41, LAST)) == {"last_step"}


def test_outcome_must_be_the_same_at_a_requester_of_another_store():
    assert violated(job("b", 30, 40, [{"kind": "heard", "status": "FAILED"}])) == set()
    assert violated(job("b", 30, 40, [{"kind": "heard", "status": "SUCCEEDED"}])) == {"outcome"}


def test_results_of_children_must_keep_their_order():
    assert violated(parent(result={"json": LAST | {"results": [TWO, ONE]}}) + FIRST + SECOND + STEP) == {"outcome"}
