"""Tests that a model or dataclass arrives as it was sent, or is refused."""

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Annotated, Any, Literal
from uuid import UUID, uuid4

import pytest
from pydantic import BaseModel, Field

from grapevine import Client, JobFailed, fan_out, task

pytestmark = pytest.mark.usefixtures("inline")


@dataclass(frozen=True)
class Charge:
    order: int


@dataclass(frozen=True)
class Refund:
    order: int


class Mail(BaseModel):
    to: str | None = None
    copies: list[str] = []
    attachment: bytes | Path | None = None
    token: str = Field(default="", exclude=True)


class Invoice(Mail):
    amount: int = 0


class Outbox(BaseModel):
    mails: dict[int, list[Mail]]
    id: UUID = Field(default_factory=uuid4)


class Cat(BaseModel):
    kind: Literal["cat"] = "cat"


class Dog(BaseModel):
    kind: Literal["dog", "puppy"] = "dog"


def arrival(annotation: Any, value: Any) -> Any:
    seen = []

    def receive(value: Any) -> None:
        seen.append(value)

    receive.__annotations__["value"] = annotation
    task(receive).submit(value).result()
    return seen[0]


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Charge | Refund, Refund(1)),
        (set[Charge | Refund], {Charge(1), Refund(2)}),
        (Iterable[Charge | Refund], [Refund(1)]),
        (Mail, Invoice(amount=5)),
        (Mail, Invoice(attachment=b"a")),
        (list[Mail], [Invoice(attachment=Path(__file__))]),
        (Outbox, Outbox(mails={1: [Mail(), Invoice()]})),
        (Mail, Mail(token="a")),
    ],
)
def test_model_that_would_change_is_refused(annotation: Any, value: Any) -> None:
    def send(first: Any = None, second: Any = None) -> Any:
        return value

    send.__annotations__ = dict.fromkeys(("first", "second", "return"), annotation)
    sender, error = task(send), "would be decoded as|would be lost"
    calls: list[Any] = [
        sender.submit,
        sender.job,
        lambda it: Client().submit(sender, it),
        lambda it: Client().submit(sender, {"first": it}),
        lambda it: Client().submit_many(sender, [it]),
    ]
    for call in calls:
        with pytest.raises(ValueError, match=error):
            call(value)
    with pytest.raises(JobFailed, match=f"second.*({error})"):
        task(name="parent")(lambda: fan_out([], sender, value)).submit().result()
    with pytest.raises(JobFailed, match=f"result cannot be sent.*({error})"):
        sender.submit().result()


def test_long_key_is_cut_in_the_name_of_a_model_that_is_refused() -> None:
    with pytest.raises(ValueError, match=r"\.n{1,200}\.0: a Refund would be decoded as a Charge"):
        arrival(dict[str, list[Charge | Refund]], {"n" * 5_000: [Refund(1)]})


def test_model_without_an_annotation_is_refused_as_argument_and_is_json_as_result() -> None:
    with pytest.raises(ValueError, match="a Charge would be decoded as a dict"):
        arrival(Any, iter([Charge(1)]))
    result: Any = task(name="charge")(lambda: Charge(1)).submit().result()
    assert result == {"order": 1}


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (Charge | Refund, Charge(1)),
        (Mail | Invoice, Invoice(amount=5)),
        (Dog | Cat, Cat()),
        (Annotated[Cat | Dog, Field(discriminator="kind")], Dog()),
    ],
)
def test_member_of_a_union_arrives_if_its_fields_identify_it(annotation: Any, value: Any) -> None:
    assert arrival(annotation, value) == value


@pytest.mark.parametrize("mail", [Mail(), Mail(to=None), Mail(attachment=b"a")])
def test_unset_fields_stay_unset(mail: Mail) -> None:
    for arrived in arrival(Mail, mail), arrival(Outbox, Outbox(mails={1: [mail]})).mails[1][0]:
        assert (arrived, arrived.model_fields_set) == (mail, mail.model_fields_set)


def test_default_that_was_generated_or_has_grown_keeps_its_value() -> None:
    outbox = Outbox(mails={1: [Mail()]})
    outbox.mails[1][0].copies.append("a")
    assert arrival(Outbox, outbox).model_dump() == outbox.model_dump()
