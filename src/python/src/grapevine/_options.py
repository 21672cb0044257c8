"""Job options, and their encoding for the REST API."""

import json
import re
from collections.abc import Callable, Mapping
from datetime import timedelta
from typing import Any, Protocol, runtime_checkable

from grapevine._content import to_json
from grapevine._signature import Signature


@runtime_checkable
class Submitted(Protocol):
    """A `Job` or an `AsyncJob`."""

    id: str
    duplicate: bool


class Declared(Protocol):
    """A `Task`."""

    name: str
    _options: dict[str, Any]
    _key: str | None

    @property
    def _client(self) -> Any: ...

    @property
    def _signature(self) -> Callable[[], Signature]: ...


def combined(declared: dict[str, Any], given: dict[str, Any]) -> dict[str, Any]:
    """Merges options. A given option overrides the declared one, except that labels are merged."""
    if declared.get("labels") and given.get("labels"):
        given = {**given, "labels": {**declared["labels"], **given["labels"]}}
    return {**declared, **given}


def checked_key(key: object) -> str | None:
    """Raises unless an idempotency key can be sent as an HTTP header."""
    if key is None or (isinstance(key, str) and re.fullmatch("[ -~]{1,255}", key) and key == key.strip()):
        return key
    raise ValueError(
        "The idempotency_key must be a string of 1 to 255 printable ASCII characters, without a space at"
        " either end. Use a hash of any other text."
    )


def as_members(options: Mapping[str, Any]) -> dict[str, Any]:
    return {
        re.sub("_(.)", lambda match: match[1].upper(), name): _plain(value)
        for name, value in options.items()
        if value is not None
    }


def as_query(options: Mapping[str, Any]) -> dict[str, Any]:
    query = json.loads(to_json(as_members(options)))
    query["label"] = [f"{name}={value}" for name, value in query.pop("labels", {}).items()]
    query["worker"] = query.pop("workers", [])
    return {name: json.dumps(value) if isinstance(value, dict) else value for name, value in query.items()}


def _plain(value: Any) -> Any:
    if isinstance(value, list | tuple):
        return [_plain(element) for element in value]
    if isinstance(value, Mapping):
        return {name: _plain(member) for name, member in value.items()}
    if isinstance(value, timedelta):
        return f"PT{value.total_seconds():f}S"
    return value.id if isinstance(value, Submitted) else value
