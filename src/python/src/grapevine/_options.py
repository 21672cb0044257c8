"""The options of a job, and their forms in the REST API."""

import json
import re
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, Literal, Protocol, TypedDict, runtime_checkable

from grapevine._content import to_json


@runtime_checkable
class Submitted(Protocol):
    """A `Job` or an `AsyncJob`."""

    id: str
    duplicate: bool


class Declared(Protocol):
    """A `Task`."""

    name: str
    _options: dict[str, Any]


def resolve(type: str | Declared, options: dict[str, Any]) -> tuple[str, dict[str, Any]]:
    """Returns the name of a type, and the options together with those that its task declares."""
    return (type, options) if isinstance(type, str) else (type.name, {**type._options, **options})


class Options(TypedDict, total=False):
    """The options of the REST API in snake case. A duration is a `timedelta`, or a text such as "30s"."""

    timeout: str | timedelta
    attempt_timeout: str | timedelta
    max_attempts: int
    backoff: Mapping[str, str | timedelta]
    delivery: Literal["AT_LEAST_ONCE", "AT_MOST_ONCE"]
    priority: Literal["HIGH", "NORMAL", "LOW"]
    delay: str | timedelta
    run_at: str | datetime
    after: Sequence[str | Submitted]
    after_any: Sequence[str | Submitted]
    unique_key: str
    concurrency_key: str
    concurrency_limit: int
    labels: Mapping[str, str]
    requirements: Mapping[str, Any]
    policy: str
    workers: Sequence[str]
    preferred_worker: str
    readers: Sequence[str]
    callback: str


def as_members(options: Mapping[str, Any]) -> dict[str, Any]:
    return {
        re.sub("_(.)", lambda match: match[1].upper(), name): _plain(value)
        for name, value in options.items()
        if value is not None
    }


def as_query(options: Mapping[str, Any]) -> dict[str, Any]:
    query = json.loads(to_json(as_members(options)))
    query["label"] = [f"{name}={value}" for name, value in query.pop("labels", {}).items()]
    query["worker"], query["reader"] = query.pop("workers", []), query.pop("readers", [])
    return {name: json.dumps(value) if isinstance(value, dict) else value for name, value in query.items()}


def _plain(value: Any) -> Any:
    if isinstance(value, list | tuple):
        return [_plain(element) for element in value]
    if isinstance(value, Mapping):
        return {name: _plain(member) for name, member in value.items()}
    if isinstance(value, timedelta):
        return f"PT{value.total_seconds():f}S"
    return value.id if isinstance(value, Submitted) else value
