"""The types that a user's type checker sees. mypy checks this file: src/test/system/python/lint."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future
from typing import TYPE_CHECKING

from grapevine import Executor

if TYPE_CHECKING:
    from typing_extensions import assert_type

    def length(text: str, *, extra: int = 0) -> int:
        return len(text) + extra

    def submit_and_map_have_the_type_of_the_function(pool: Executor) -> None:
        assert_type(pool.submit(length, "a", extra=1), Future[int])
        assert_type(pool.map(length, ["a"]), Iterator[int])

    def submit_checks_the_arguments(pool: Executor) -> None:
        # In strict mode, a comment that ignores no error is an error itself.
        pool.submit(length, 1)  # type: ignore[arg-type]

    def with_block_keeps_the_type() -> None:
        with Executor() as pool:
            assert_type(pool, Executor)
