"""Tests of declaring and submitting tasks, without a peer. mypy checks each `assert_type` and `ignore`."""

import asyncio
import contextlib
import math
import sys
from collections.abc import Iterator
from typing import Any, assert_type

import pytest

from grapevine import AsyncClient, BadInput, Client, GrapevineError, JobFailed, around_job, job, task

pytestmark = pytest.mark.usefixtures("inline")


def test_submit_and_result_have_the_types_of_the_function(inline: list[Any]) -> None:
    @task(attempt_timeout="30m")
    def repeat(text: str, times: int = 2) -> str:
        return text * times

    assert assert_type(repeat.options(priority="HIGH").submit("a", times=3).result(), str) == "aaa"
    with pytest.raises(JobFailed, match="^text: "):
        repeat.submit(1).result()  # type: ignore[arg-type]
    with pytest.raises(TypeError, match="colour"):
        repeat.submit("a", colour=1)  # type: ignore[call-arg]
    with pytest.raises(TypeError, match="retries is not a job option"):
        repeat.options(retries=1)  # type: ignore[call-arg]
    assert [(it["type"], it["status"]) for it in inline] == [("repeat", "SUCCEEDED"), ("repeat", "FAILED")]


def test_task_can_be_called_directly() -> None:
    @task(concurrency=2)
    def direct(number: int) -> int:
        job.progress(50)
        return number + job.attempt

    assert direct(1) == 2


def test_async_task_runs_inline_within_an_event_loop() -> None:
    @task
    async def double(number: int) -> int:
        assert job.type == "double"
        return 2 * number

    async def main() -> None:
        assert assert_type(await (await double.submit_async(1)).result(), int) == 2
        assert assert_type(double.submit(2).result(), int) == 4
        assert [it async for it in AsyncClient().map("double", [1, 2])] == [2, 4]

    asyncio.run(main())


def test_task_can_submit_another_inline() -> None:
    inner = task(name="inner")(lambda: job.type)
    outer = task(name="outer")(lambda: [inner.submit().result(), job.type])
    assert (outer.submit().result(), job.type) == (["inner", "outer"], "")


def test_failure_cancels_its_successors_inline(inline: list[Any]) -> None:
    with pytest.raises(JobFailed, match="^ZeroDivisionError"):
        task(name="invert")(lambda number: 1 / number).submit(0).pipe("invert").result()
    assert [it["status"] for it in inline] == ["FAILED", "CANCELLED"]


def test_unknown_task_is_an_error_inline() -> None:
    with pytest.raises(LookupError, match="Import its module"):
        Client().submit("unknown")


def test_result_that_contradicts_its_annotation_is_an_error() -> None:
    @task
    def count() -> int:
        return 1.5  # type: ignore[return-value]

    with pytest.raises(GrapevineError, match="does not match the declared type"):
        count.submit().result()


def test_underscores_of_a_given_name_become_hyphens() -> None:
    assert task(name="encode_media")(lambda: job.type).submit().result() == "encode-media"


@pytest.mark.parametrize("name", ["timeout", "attempt_timeout", "delay", "priority"])
def test_number_is_refused_where_an_option_is_a_text(name: str) -> None:
    options: dict[str, Any] = {name: 30}
    with pytest.raises(TypeError, match=f"^{name} must be a string .* not a number"):
        task(name="declared", **options)(lambda: None)
    with pytest.raises(TypeError, match=f"^{name} must be a string .* not a number"):
        task(name="submitted")(lambda: None).options(**options)


def test_two_functions_cannot_have_one_name() -> None:
    @task
    def taken() -> None: ...

    with pytest.raises(ValueError, match="Two functions"):
        task(name="taken")(lambda: None)


@pytest.mark.parametrize("is_async", [False, True])
def test_exit_is_a_success_only_with_zero_or_none(is_async: bool) -> None:
    def leave(code: int | str | None) -> None:
        sys.exit(code)

    async def leave_later(code: int | str | None) -> None:
        await asyncio.to_thread(leave, code)

    function: Any = leave_later if is_async else leave
    script = task(function)
    assert [script.submit(code).result() for code in (0, None)] == [None, None]
    for code in 3, "", "0":
        with pytest.raises(JobFailed, match="^SystemExit"):
            script.submit(code).result()


def test_hook_sees_an_exit_with_zero_as_a_success() -> None:
    seen = []

    @around_job
    def session() -> Iterator[None]:
        yield
        seen.append("commit")

    task(name="script")(lambda: sys.exit(0)).submit().result()
    assert seen == ["commit"]


def test_hook_surrounds_each_job_and_cannot_suppress_its_error() -> None:
    seen = []

    @around_job
    def session() -> Iterator[None]:
        seen.append(job.type)
        try:
            yield
            seen.append("commit")
        except ZeroDivisionError:
            seen.append("rollback")

    invert = task(name="invert")(lambda number: 1 / number)
    assert invert.submit(2).result() == 0.5
    with pytest.raises(JobFailed, match="^ZeroDivisionError"):
        invert.submit(0).result()
    assert seen == ["invert", "commit", "invert", "rollback"]


@pytest.mark.parametrize(("is_bad", "error"), [(False, "^OSError: no commit"), (True, "^BadInput")])
def test_failing_hook_fails_the_job_but_hides_no_error(is_bad: bool, error: str) -> None:
    @around_job
    @contextlib.contextmanager
    def session() -> Iterator[None]:
        try:
            yield
        finally:
            raise OSError("no commit")

    @task
    def check() -> None:
        if is_bad:
            raise BadInput

    with pytest.raises(JobFailed, match=error):
        check.submit().result()


def test_option_or_payload_that_a_call_would_drop_is_refused(inline: list[Any]) -> None:
    echo, client = task(name="echo")(lambda value: value), Client()
    with pytest.raises(TypeError, match="for a single job"):
        list(client.map(echo.options(idempotency_key="a"), [1]))
    with pytest.raises(TypeError, match="for a single job"):
        client.schedule("daily", "0 3 * * *", echo, idempotency_key="a")
    with pytest.raises(TypeError, match="different client"):
        client.submit(echo.options(client=Client("http://elsewhere.invalid")), 1)
    with pytest.raises(TypeError, match="either a payload"):
        client.submit(echo, 1, payload_from="a")
    assert not inline


async def takes_list(items: list[int]) -> list[int]:
    return items


@pytest.mark.parametrize(
    ("options", "error"),
    [
        *(({"jobs_per_slot": it}, "jobs_per_slot .* from 1 to 1000") for it in (0, 1001, 1.5, "2")),
        *(({"max_batch_size": it}, "max_batch_size .* from 1 to 500") for it in (0, 501, 1.5, "2")),
        *(({"gpus": it}, "whole number, or a fraction") for it in (-1, 1.5, "1", math.nan, math.inf)),
        ({"max_batch_size": 2, "jobs_per_slot": 2}, "cannot have both"),
        ({"max_batch_size": 2, "max_attempts": 1}, "must allow a second attempt"),
        ({"max_batch_size": 2, "delivery": "AT_MOST_ONCE"}, "must allow a second attempt"),
    ],
    ids=str,
)
def test_task_with_impossible_options_is_refused_and_not_declared(options: Any, error: str) -> None:
    with pytest.raises(ValueError, match=error):
        task(**options)(takes_list)
    with pytest.raises(LookupError):
        Client().submit("takes-list")


def test_only_an_async_task_can_share_its_process() -> None:
    with pytest.raises(TypeError, match="must be async"):
        task(name="blocking", jobs_per_slot=2)(lambda: None)
    assert task(jobs_per_slot=2, gpus=0.5)(takes_list).submit([1]).result() == [1]


@pytest.mark.parametrize(
    "function", [lambda: [], lambda a, b: a, lambda a=(): a, lambda *a: a, lambda *, a: a, lambda **a: a]
)
def test_batch_task_must_take_just_one_list(function: Any) -> None:
    with pytest.raises(TypeError, match="must take just one list"):
        task(name="batch", max_batch_size=2)(function)
