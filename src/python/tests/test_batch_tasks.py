"""Tasks with `max_batch_size` outside a worker. mypy checks each `assert_type`."""

from collections.abc import Iterator
from typing import Any, assert_type

import pytest

from grapevine import BadInput, Client, JobFailed, _tasks, around_job, fan_out, job, task


def lengths_of(words: list[str]) -> list[int | Exception]:
    return [len(it) if it else BadInput("empty") for it in words]


async def lengths_later(words: list[str]) -> list[int | Exception]:
    return lengths_of(words)


def total_of(lists: list[list[int]]) -> list[int]:
    return [sum(it) for it in lists]


either_kind = pytest.mark.parametrize("function", [lengths_of, lengths_later])


@pytest.fixture(autouse=True)
def forget_tasks() -> Iterator[None]:
    yield
    for name in "lengths", "total", "count":
        _tasks.declared.pop(name, None)


def declare(function: Any, name: str = "lengths") -> Any:
    return task(name=name, max_batch_size=8)(function)


@pytest.mark.usefixtures("inline")
def test_direct_call_takes_a_list_and_a_job_has_one_element() -> None:
    lengths = task(max_batch_size=8)(lengths_of)
    assert lengths(["a", "bc"]) == [1, 2]
    assert assert_type(lengths.submit("abc").result(), int) == 3
    assert list(Client().map(lengths, ["a", "bc"])) == [1, 2]
    with pytest.raises(JobFailed, match="valid string"):
        lengths.submit(["a"]).result()  # type: ignore[arg-type]


@either_kind
def test_element_that_is_an_exception_fails_its_job_inline(inline: list[Any], function: Any) -> None:
    lengths = declare(function)
    assert lengths.submit("ab").result() == 2
    with pytest.raises(JobFailed, match="^BadInput: empty"):
        lengths.submit("").result()
    assert inline[-1]["failure"]["code"] == "INPUT_REJECTED"


@pytest.mark.usefixtures("inline")
@pytest.mark.parametrize(
    ("value", "error"),
    [([], "0 results for a list of 1"), ([1, 2], "2 results"), ("a", "must return a list")],
)
def test_list_of_the_wrong_length_fails_the_job_inline(value: Any, error: str) -> None:
    with pytest.raises(JobFailed, match=error):
        declare(lambda items: value).submit(1).result()


@pytest.mark.usefixtures("inline")
def test_array_counts_as_its_rows_and_a_hook_surrounds_the_call_inline() -> None:
    numpy, seen = pytest.importorskip("numpy"), []

    @around_job
    def hook() -> Iterator[None]:
        seen.append(job.type)
        yield

    assert declare(lambda items: numpy.ones((len(items), 2))).submit("a").result() == [1, 1]
    assert seen == ["lengths"]


@pytest.mark.usefixtures("inline")
@either_kind
@pytest.mark.parametrize("is_direct", [False, True])
def test_batch_task_can_be_a_child_and_a_last_step(function: Any, is_direct: bool) -> None:
    lengths, total = declare(function), declare(total_of, "total")

    @task
    def count(words: list[str]) -> Any:
        return fan_out(map(lengths.job, words), total)

    def call(words: list[str]) -> Any:
        return count(words) if is_direct else count.submit(words).result()

    assert call(["a", "bc"]) == 3
    with pytest.raises(BadInput if is_direct else JobFailed, match="empty"):
        call(["a", ""])


@either_kind
def test_replay_runs_one_job_and_raises_its_element(client: Client, function: Any) -> None:
    lengths = declare(function)
    good, bad = lengths.submit("abc"), lengths.submit("")  # No worker takes them.
    assert lengths.replay(good.id) == 3
    with pytest.raises(BadInput, match="empty"):
        lengths.replay(bad.id)
    good.cancel(), bad.cancel()
