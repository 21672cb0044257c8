"""Verifies that Pydantic models and dataclasses survive a round trip through JSON.

JSON does not record a value's class. A sender that has the task's code therefore decodes its own payload as
the receiver will, and compares the outcome with the original.
"""

import dataclasses
from collections import deque
from collections.abc import Iterator, Mapping, Set
from pathlib import Path
from typing import Any, Literal, get_args, get_origin

from pydantic import BaseModel, RootModel
from pydantic.fields import FieldInfo

SCALARS = {str, int, float, bool, type(None)}


def is_model(value: Any) -> bool:
    return isinstance(value, BaseModel) or (dataclasses.is_dataclass(value) and not isinstance(value, type))


def _members(value: Any) -> dict[Any, Any]:
    """Returns the fields or elements of a value by their names, keys or indexes."""
    if isinstance(value, BaseModel):
        names = [*type(value).model_fields, *(value.model_extra or {})]
        return {name: member for name, member in value if name in names}
    if is_model(value):
        return {it.name: getattr(value, it.name, None) for it in dataclasses.fields(value)}
    if isinstance(value, Mapping):
        return dict(value)
    return dict(enumerate(value)) if isinstance(value, list | tuple | deque) else {}


def unset_fields(value: Any, tags: Set[str]) -> dict[Any, Any]:
    """Returns the unset fields that the receiver will restore identically, in Pydantic's `exclude` format.

    `exclude_unset` is not enough, because it would also drop a generated id, a default list that was appended
    to, and a union's tag. `tags` are the names of the discriminator fields.
    """
    if type(value) in SCALARS:
        return {}
    if isinstance(value, RootModel):
        return unset_fields(value.root, tags)
    fields = type(value).model_fields if isinstance(value, BaseModel) else {}
    fields = {name: it for name, it in fields.items() if name not in tags}
    found = {
        name: (name in fields and name not in value.model_fields_set and _is_default(member, fields[name]))
        or unset_fields(member, tags)
        for name, member in _members(value).items()
    }
    return {name: it for name, it in found.items() if it}


def _is_default(value: Any, field: FieldInfo) -> bool:
    if field.default_factory:
        return field.default_factory in (list, dict, set) and not value
    is_constant = get_origin(field.annotation) is Literal and len(get_args(field.annotation)) == 1
    return not is_constant and not isinstance(value, Path) and _is_equal(value, field.default)


def _is_equal(one: Any, other: Any) -> bool:
    try:
        return bool(one == other)
    except ValueError:  # NumPy arrays compare element by element.
        return bool((one == other).all())


def require_same(sent: Any, arrived: Any, name: str) -> None:
    """Raises ValueError if a model in the value is decoded as another class, or with different fields."""
    if type(sent) in SCALARS:
        return
    if isinstance(arrived, Iterator):
        arrived = list(arrived)
    if isinstance(sent, Set) or isinstance(arrived, Set):
        kinds = set(map(_class_of, arrived)) if isinstance(arrived, Set | list | tuple) else set()
        for lost in (it for it in sent if is_model(it) and _class_of(it) not in kinds):
            raise ValueError(f"{name}: a {type(lost).__name__} would be decoded as another class")
        return
    if is_model(sent) and _class_of(sent) is not _class_of(arrived):
        raise ValueError(
            f"{name}: a {type(sent).__name__} would be decoded as a {type(arrived).__name__}. Add its class"
            " to the annotation, and give the classes of a union a Literal discriminator field"
        )
    before, after = _members(sent), _members(arrived)
    if isinstance(sent, Mapping) and isinstance(arrived, Mapping) and before.keys() != after.keys():
        after = dict(zip(before, after.values(), strict=False))  # JSON turns keys into strings.
    for key, member in before.items():
        if is_model(sent) and (type(member) in SCALARS or _was_not_read(arrived, key)):
            if not _is_equal(member, after.get(key)):
                raise ValueError(
                    f"{name}: the field {key} of a {type(sent).__name__} would be lost or changed"
                )
        elif key in after:
            require_same(member, after[key], f"{name[:200]}.{key}")


def _class_of(value: Any) -> type:
    """Returns the value's class without type arguments, so that `Page[int]` counts as `Page`."""
    return getattr(value, "__pydantic_generic_metadata__", {}).get("origin") or type(value)


def _was_not_read(model: Any, field: str) -> bool:
    if isinstance(model, BaseModel):
        return field not in model.model_fields_set
    return not model.__dataclass_fields__[field].init
