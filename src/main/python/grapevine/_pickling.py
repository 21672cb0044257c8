"""Pickles calls and results."""

from __future__ import annotations

import io
import marshal
import pickle
import types
from collections.abc import Callable
from typing import Any

import cloudpickle


class _Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """Keeps the file names in code, which cloudpickle drops and tracebacks need."""

    def reducer_override(self, value: object) -> Any:
        if isinstance(value, types.CodeType):
            return marshal.loads, (marshal.dumps(value),)
        return super().reducer_override(value)


def dumps(value: object, buffer_callback: Callable[[pickle.PickleBuffer], Any] | None = None) -> bytes:
    """Pickles a function, arguments or a result with protocol 5. `pickle.loads` reads it."""
    stream = io.BytesIO()
    _Pickler(stream, 5, buffer_callback).dump(value)
    return stream.getvalue()
