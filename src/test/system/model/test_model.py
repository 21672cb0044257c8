"""Plays random stories and storms. Then it checks that the peers have logged no error, and have kept nothing."""

import json
import time

from model.stories import as_json, write_story
from support.waiting import PATIENCE, wait_for


def test_stories_agree_with_the_model(options, tester):
    def try_seed(seed):
        story = json.loads(options.replay.read_text()) if options.replay else write_story(seed, options.length)
        return tester.try_story(story)

    failed = try_seeds(tester, "stories", 1 if options.replay else options.stories, options.seconds, try_seed)
    deadline = time.monotonic() + options.shrink_seconds
    shortest = {trial.fault.kind: trial for trial in sorted(failed.values(), key=lambda trial: -len(trial.played))}
    for kind, trial in shortest.items() if options.shrink_seconds else []:
        print(f"The shortest story for '{kind}':\n{as_json(tester.shrink(trial, deadline))}", flush=True)
    assert not failed, "\n".join(f"seed {seed}: {trial}" for seed, trial in failed.items())


def test_storms_keep_the_invariants(options, tester):
    failed = try_seeds(tester, "storms", 0 if options.replay else options.storms, options.seconds, tester.try_storm)
    assert not failed, "\n".join(f"seed {seed}: {trial}" for seed, trial in failed.items())


def test_store_is_empty_after_all_jobs_are_deleted(options, tester):
    wait_for(lambda: not tester.cluster.leaks(), PATIENCE * options.slow)
    assert not tester.cluster.leaks()


def test_peers_have_logged_no_error(tester):
    errors = tester.cluster.logged("ERROR")
    assert not errors, "\n".join(errors[:20])


def try_seeds(tester, what, count, seconds, try_seed):
    """Begins seeds until the count or the time is reached, and returns the Trial of each one that has failed."""
    if not count:
        return {}
    began, first, trials = time.monotonic(), tester.options.seed, {}

    def try_in_time(seed):
        if time.monotonic() - began < seconds:
            trials[seed] = try_seed(seed)
            if trials[seed].fault:
                print(f"seed {seed}: {trials[seed]}", flush=True)

    tester.totals.clear()
    with tester.kills():
        tester.side_by_side(try_in_time, range(first, first + count))
    print(f"\n{len(trials)} {what} from seed {first} in {time.monotonic() - began:.0f} s: {dict(+tester.totals)}")
    # A story that ends early is still audited. But if many do, the model has checked too little.
    unclear = sum(bool(trial.unclear) for trial in trials.values())
    assert unclear <= 2 + len(trials) / 4, f"{unclear} of {len(trials)} {what} have ended early."
    return {seed: trial for seed, trial in trials.items() if trial.fault}
