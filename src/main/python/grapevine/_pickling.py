"""Pickles calls and results."""

from __future__ import annotations

import io
import marshal
import types
from typing import Any

import cloudpickle

from ._buffers import Split


class _Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """Keeps the file names in code, which cloudpickle drops and tracebacks need."""

    def reducer_override(self, value: object) -> Any:
        if isinstance(value, types.CodeType):
            return marshal.loads, (marshal.dumps(value),)
        return super().reducer_override(value)


def dumps(value: object) -> bytes:
    """Pickles a value with all of its buffers. `pickle.loads` reads it."""
    stream = io.BytesIO()
    _Pickler(stream, 5).dump(value)
    return stream.getvalue()


def split(value: object) -> Split:
    """Pickles a function, arguments or a result, and leaves its large buffers where they are."""
    parts = Split()
    _Pickler(parts, 5, parts.stays_in_band).dump(value)
    return parts
