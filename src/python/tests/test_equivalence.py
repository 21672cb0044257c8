"""A job does what a direct call does, however it is made. Hypothesis generates the signatures and values."""

from datetime import date
from inspect import Parameter, Signature
from pathlib import Path
from types import GenericAlias
from typing import Any

import pytest
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis import strategies as st
from pydantic import BaseModel

from grapevine import Client, JobFailed, fan_out, task
from test_content import FILE, Page, content
from test_models import Cat, Charge, Dog, Refund


class Pair(BaseModel):
    a: int | None = 1
    b: bytes | None = None


# Keys and fields are named like the parameters, so that a value can be mistaken for named arguments.
KEYS = st.sampled_from(["a", "b", "c", "", "$"])
BYTES = st.sampled_from([b"", b"\xff", b"null", b'{"a": 1}'])
FILES = st.just(FILE)
SCALARS = st.none() | st.booleans() | st.integers() | st.floats(-1e30, 1e30) | KEYS
NESTED = st.recursive(
    SCALARS | BYTES | FILES, lambda it: st.lists(it) | st.dictionaries(KEYS, it), max_leaves=3
)
VALUES: dict[Any, st.SearchStrategy[Any]] = {
    # Lone bytes need an annotation in a pipe, because they are otherwise read as the JSON of a command.
    Any: FILES | NESTED.filter(lambda it: not isinstance(it, bytes)),
    dict[str, Any]: st.dictionaries(KEYS, NESTED, max_size=2),
    int | None: st.none() | st.integers(),
    str | bytes: KEYS | BYTES,
    bytes: BYTES,
    Path: FILES,
    Path | None: st.none() | FILES,
    tuple[date, set[int]]: st.tuples(st.dates(), st.sets(st.integers(), max_size=2)),
    Pair: st.builds(Pair) | st.builds(Pair, a=st.none(), b=BYTES),
    list[Page]: st.lists(st.builds(Page, BYTES, st.none() | FILES), max_size=2),
    Dog | Cat: st.sampled_from([Cat(), Dog()]),
    Charge | Refund: st.sampled_from([Charge(1), Refund(1)]),
}
TYPED = st.one_of([st.tuples(st.just(annotation), values) for annotation, values in VALUES.items()])


@st.composite
def calls(draw: st.DrawFn) -> tuple[list[Parameter], Any, dict[str, Any]]:
    """Returns parameters, the first argument, and further arguments for some of the optional parameters."""
    annotation, value = draw(TYPED)
    kind = Parameter.POSITIONAL_ONLY if draw(st.booleans()) else Parameter.POSITIONAL_OR_KEYWORD
    default = draw(st.sampled_from([Parameter.empty, None, "default"]))
    parameters = [Parameter("a", kind, default=default, annotation=annotation)]
    further: dict[str, Any] = {}
    for optional in (
        Parameter("b", Parameter.POSITIONAL_OR_KEYWORD, default="default"),
        Parameter("c", Parameter.KEYWORD_ONLY, default=None),
        Parameter("more", Parameter.VAR_KEYWORD),
    ):
        if draw(st.booleans()):
            annotation, argument = draw(TYPED)
            parameters.append(optional.replace(annotation=annotation))
            further |= {optional.name: argument} if draw(st.booleans()) else {}
    return parameters, value, further


@pytest.mark.usefixtures("inline")
@settings(
    max_examples=200,
    derandomize=True,
    deadline=None,
    phases=[Phase.generate, Phase.shrink],
    suppress_health_check=list(HealthCheck),
)
@given(call=calls())
def test_job_gets_the_arguments_of_a_direct_call_or_is_refused(call: Any) -> None:
    (first, *others), value, further = call
    seen = []

    def declare(name: str, signature: Signature, function: Any) -> Any:
        function.__signature__ = signature
        return task(name=name)(function)

    def recorder(name: str, signature: Signature) -> Any:
        def record(*args: Any, **kwargs: Any) -> None:
            (bound := signature.bind(*args, **kwargs)).apply_defaults()
            seen.append(content(bound.arguments))

        return declare(name, signature, record)

    def in_parent(body: Any) -> None:
        task(name="parent")(body).submit().result()

    source = declare("source", Signature(return_annotation=first.annotation), lambda: value)
    target = recorder("target", Signature([first, *others]))
    last = recorder(
        "last", Signature([first.replace(annotation=GenericAlias(list, first.annotation)), *others])
    )
    ways: dict[str, Any] = {
        "submit": (target, value, further, lambda: target.submit(value, **further).result()),
        "map": (target, value, {}, lambda: list(Client().map(target, [value]))),
        "pipe": (target, value, {}, lambda: source.submit().pipe(target).result()),
        "child": (target, value, further, lambda: in_parent(lambda: fan_out([target.job(value, **further)]))),
        "last": (last, [value], further, lambda: in_parent(lambda: fan_out([source.job()], last, **further))),
    }
    for way, (function, argument, named, run_job) in ways.items():
        seen.clear()
        if Refund(1) in (value, *named.values()):
            with pytest.raises((ValueError, JobFailed), match="would be decoded as a Charge"):
                run_job()
        else:
            function(argument, **named)
            run_job()
            assert seen[1:] == seen[:1], way
