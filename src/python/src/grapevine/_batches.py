"""Runs one call of a task with `max_batch_size`, which takes the arguments of several jobs as a list."""

import shutil
import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

from grapevine._forms import JSON, Body, Layout
from grapevine._messages import Call, Cause, Failure
from grapevine._running import Finish, checked, failure_of, result_of, within_hooks
from grapevine._signature import Signature, elements_of


async def run_batch(signature: Signature, calls: list[Call], finish: Finish) -> list[Body | Failure]:
    """Returns the outcome of each job."""
    first, is_shared = calls[0], len(calls) > 1
    # A shared call belongs to no job. The first job's folder is kept until the call has ended.
    whole = Call(first.task, "", 1, first.folder / "shared", Body(JSON, [])) if is_shared else first
    outcomes: dict[Call, Body | Failure] = {}
    arguments: dict[Call, Any] = {}

    def bind() -> Callable[[], Any]:
        for call in calls:
            try:
                arguments[call] = signature.argument(call.payload, call.folder)
            except Exception as error:
                outcomes[call] = failure_of(error, has_started=False)
        return lambda: signature.function(list(arguments.values())) if arguments else []

    def encode(value: Any) -> dict[Call, Body | Failure]:
        elements = elements_of(value, len(arguments))
        if any(all(children is not it for it in elements) for children, _ in whole.fan_outs):
            raise ValueError("Each value of fan_out must be returned unchanged, or its children never run.")
        return {call: _outcome(it, signature, whole) for call, it in zip(arguments, elements, strict=True)}

    ended = await within_hooks(whole, bind, finish, encode)
    if isinstance(ended, Failure):
        failure = hidden(ended, calls)
        return [outcomes.get(call, failure) for call in calls]
    for call, outcome in ended.items():
        outcomes[call] = _with_own_files(checked(outcome), call, calls)
    return [outcomes[call] for call in calls]


def hidden(failure: Failure, calls: list[Call]) -> Failure:
    """Keeps the error of a shared call from its jobs, since it may be about another customer's."""
    if len(calls) == 1:
        return failure
    jobs = " ".join(it.job for it in calls)
    print(f"A call of {calls[0].task} failed for the jobs {jobs}:", file=sys.stderr)
    print(failure.trace or failure.error, file=sys.stderr)
    return Failure("A call that this job shared with others has failed. The worker's output has the error.")


def _outcome(element: Any, signature: Signature, whole: Call) -> Body | Failure:
    if isinstance(element, Exception):
        failure = failure_of(element)
        return replace(failure, cause=Cause.RETURNED_ERROR) if failure.cause is Cause.EXCEPTION else failure
    try:
        return result_of(element, signature, [it for it in whole.fan_outs if it[0] is element])
    except Exception as error:
        return failure_of(error)


def _with_own_files(outcome: Body | Failure, call: Call, calls: list[Call]) -> Body | Failure:
    """Copies result files out of the other jobs' folders, which the worker deletes when those jobs end."""
    if isinstance(outcome, Failure) or len(calls) == 1:
        return outcome
    layout = Layout(call.folder)
    try:
        for number, file in enumerate(outcome.all_files().values()):
            path = file.pieces[0]
            if isinstance(path, Path) and any(path.resolve().is_relative_to(it.folder) for it in calls):
                file.pieces = [Path(shutil.copyfile(path, layout.new_path(str(number))))]
    except OSError as error:
        return failure_of(error)
    return outcome
