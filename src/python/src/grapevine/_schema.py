"""Generates the JSON Schemas that a worker publishes for its tasks."""

from enum import Enum
from typing import Any

from pydantic.json_schema import GenerateJsonSchema, NoDefault


def public_default(default: object) -> int | float | None:
    """Returns a default that is a number or a boolean, and None for any other.

    Every key that may read the work types sees the schemas. A string may be a secret, as in
    `token: str = os.environ["TOKEN"]`, and a list or a model may contain one.
    """
    value = default.value if isinstance(default, Enum) else default
    return value if isinstance(value, int | float) else None


class PayloadSchema(GenerateJsonSchema):
    def get_default_value(self, schema: Any) -> Any:
        default = super().get_default_value(schema)
        return NoDefault if public_default(default) is None else default


class ResultSchema(PayloadSchema):
    def datetime_schema(self, schema: Any) -> dict[str, Any]:
        """Omits the date-time format, because it requires an offset and `datetime.now()` has none."""
        return {"type": "string"}
