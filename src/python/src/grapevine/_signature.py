"""Converts a task's arguments to a payload, and a payload back to arguments.

With one parameter, the payload is the argument itself. With several, it is an object keyed by parameter name.
A job may have been submitted before its task gained more parameters, so any other payload is passed as the
first argument. For example, `"a"` and `{"text": "a"}` both match `def count(text: str, lang: str = "en")`.
Likewise, a caller may know more parameters than the worker. So an object that has the first parameter's name
is read as named arguments, even if that is the only parameter. The result of another job is always passed as
the first argument.
"""

import contextlib
import functools
import inspect
import json
import operator
from annotationlib import Format
from collections.abc import Callable, Iterable, Sequence
from inspect import Parameter
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Optional, Union, get_args, get_origin, get_type_hints

from pydantic import PydanticUserError, TypeAdapter

from grapevine._content import encode, encode_arguments, is_open_file
from grapevine._decoding import Decoder, Field, Upload, as_upload, parse
from grapevine._errors import Mismatch
from grapevine._forms import ARGUMENTS, BINARY, JSON, PIPED, Body, Layout
from grapevine._schema import PayloadSchema, ResultSchema, public_default

# Raised by an annotation whose type is imported only for type checkers, or is not installed.
_UNDEFINED = NameError, AttributeError, ImportError


class Signature:
    """If the function `takes_lists`, this is the signature of one job, which has one element of each list."""

    def __init__(self, function: Callable[..., Any], takes_lists: bool = False) -> None:
        self.function, self._takes_lists = function, takes_lists
        # An annotation may name a class that is imported only for type checkers.
        self._signature = inspect.signature(function, annotation_format=Format.FORWARDREF)
        self._decoders: dict[str, Decoder] = {}
        self._required: list[str] = []
        self._others: Decoder | None = None  # The decoder for **kwargs.
        for name, parameter in self._signature.parameters.items():
            if parameter.kind is Parameter.VAR_KEYWORD:
                self._others = self._decoder_of(parameter)
            else:
                self._decoders[name] = self._decoder_of(parameter)
                self._required += [name] if parameter.default is Parameter.empty else []
        self._first = next(iter(self._decoders), "")
        self._is_single = len(self._decoders) == 1 and not self._others
        self.result = Decoder(Any)
        # Some return types, such as a NumPy array, have no schema. The caller then gets plain JSON.
        with contextlib.suppress(*_UNDEFINED, PydanticUserError):
            returned = self._resolve(self._signature.return_annotation)
            self.result = Decoder(_without_errors(_element_of(returned) or Any) if takes_lists else returned)

    def _decoder_of(self, parameter: Parameter) -> Decoder:
        where = f"The parameter {parameter.name} of the task {self.function.__name__}"
        if parameter.kind is Parameter.VAR_POSITIONAL:
            raise TypeError(f"{where} is variadic, but arguments are sent by name. Use a list.")
        try:
            annotation = self._resolve(parameter.annotation)
            if self._takes_lists and not (annotation := _element_of(annotation)):
                raise TypeError(f"{where} must be a list, such as list[str], since it has max_batch_size.")
            return Decoder(Optional[annotation] if parameter.default is None else annotation)  # noqa: UP045
        except _UNDEFINED as error:
            raise TypeError(f"{where} has an undefined type. Import it at run time. ({error})") from None
        except PydanticUserError as error:
            reason = str(error).split(". ")[0]
            raise TypeError(
                f"{where} cannot be read from JSON. Pass an id or plain data. ({reason})"
            ) from None

    def _resolve(self, annotation: Any) -> Any:
        holder = SimpleNamespace(__annotations__={"it": Any if annotation is Parameter.empty else annotation})
        function = inspect.unwrap(self.function)
        generics = {it.__name__: it for it in getattr(function, "__type_params__", ())}
        return get_type_hints(holder, function.__globals__, generics, include_extras=True)["it"]

    def schema(self) -> dict[str, Any]:
        """Returns the JSON Schema of the payload."""
        if self._is_single:
            only = self._decoders[self._first]
            file = {"contentMediaType": BINARY, "format": "binary"}
            return file if only.is_file else only.schema | self._default_of(self._first)
        schemas, definitions = TypeAdapter.json_schemas(
            [(name, "validation", it.adapter) for name, it in self._decoders.items() if it.schema],
            schema_generator=PayloadSchema,
        )
        return {
            "type": "object",
            "properties": {
                name: schemas.get((name, "validation"), {}) | self._default_of(name)
                for name in self._decoders
            },
            "required": self._required,
            "additionalProperties": self._others is not None,
            **definitions,
        }

    def schema_errors(self) -> list[Exception]:
        """Returns the reasons why parameters or the result have no schema."""
        return [it.schema_error for it in (*self._decoders.values(), self.result) if it.schema_error]

    def _default_of(self, name: str) -> dict[str, Any]:
        default = public_default(self._signature.parameters[name].default)
        return {} if default is None else {"default": default}

    def result_schema(self) -> dict[str, Any]:
        """Returns the JSON Schema of the result, which is empty without an annotation."""
        if not self.result.schema:
            return {}
        return self.result.adapter.json_schema(mode="serialization", schema_generator=ResultSchema)

    def payload(self, /, *args: Any, **kwargs: Any) -> Body:
        """Encodes a call. Defaults are omitted, so that a worker lacking a new parameter accepts it."""
        return self._payload(self._named(*args, **kwargs))

    def _payload(self, named: dict[str, Any]) -> Body:
        if not named or not self._is_single:
            body, first = self._encode(named), self._decoders.get(self._first)
            if named and first and first.may_be_object and named.get(self._first) is None:
                body.media_type = ARGUMENTS  # An older worker could take this object for its first argument.
            return body
        value, only = named[self._first], self._decoders[self._first]
        if only.may_be_file and (isinstance(value, Path | bytes) or is_open_file(value)):
            return encode(value)
        body = self._encode(named)
        if body.files:
            return body
        plain = json.loads(b"".join(body))[self._first]
        # These values would be misinterpreted unless they are wrapped with their parameter's name.
        may_be_arguments = not self._required and (plain is None or isinstance(plain, dict))
        is_ambiguous = only.is_file or self._looks_named(plain) or may_be_arguments
        return Body(ARGUMENTS, body.pieces) if is_ambiguous else encode(plain)

    def further_arguments(self, /, *args: Any, **kwargs: Any) -> tuple[Body, str | None]:
        """Encodes the arguments after the first. If there are any, also returns the first one's name."""
        first = self._signature.parameters.get(self._first)
        if not first or first.kind is first.KEYWORD_ONLY:
            raise TypeError(f"The task {self.function.__name__} needs a first parameter for the results.")
        named = self._named(None, *args, **kwargs)
        del named[self._first]
        return self._encode(named), self._first if named else None

    def whole_payload(self, value: Any) -> Body:
        """Encodes a payload given to a client: either named arguments, or the value of the first one."""
        first = self._decoders.get(self._first)
        if (
            first
            and value is not None
            and (self._is_single or (first.has_models and not isinstance(value, dict)))
        ):
            return self._payload({self._first: value})
        return self._payload(value) if value and self._looks_named(value) else encode(value)

    def _encode(self, named: dict[str, Any]) -> Body:
        if not named:
            return encode(None)
        return encode_arguments(named, lambda name: self._decoders.get(name) or self._others or Decoder(Any))

    def _named(self, /, *args: Any, **kwargs: Any) -> dict[str, Any]:
        named: dict[str, Any] = {}
        for name, value in self._signature.bind(*args, **kwargs).arguments.items():
            more = {name: value} if name in self._decoders else dict(sorted(value.items()))
            if name not in self._decoders and (clashes := more.keys() & self._decoders.keys()):
                raise TypeError(
                    f"The keyword {min(clashes)} clashes with a parameter, since arguments are sent by name."
                )
            named |= more
        return named

    def call(self, payload: Body, folder: Path) -> Callable[[], Any]:
        """Binds the function to the payload's arguments, saving files in the folder. Raises `Mismatch`."""
        named = self._arguments(payload, Layout(folder))
        parameters = self._signature.parameters.values()
        leading = [
            named.pop(it.name, it.default)
            for it in parameters
            if it.kind is not it.KEYWORD_ONLY and it.name in self._decoders
        ]
        return lambda: self.call_for_one(*leading, **named)

    def argument(self, payload: Body, folder: Path) -> Any:
        """Returns one job's element for a function that takes lists. Raises `Mismatch`."""
        return self._arguments(payload, Layout(folder))[self._first]

    def call_for_one(self, /, *args: Any, **kwargs: Any) -> Any:
        """Calls the function with the arguments of one job."""
        if not self._takes_lists:
            return self.function(*args, **kwargs)

        def only(value: Any) -> Any:
            if isinstance(element := elements_of(value, 1)[0], Exception):
                raise element
            return element

        async def awaiting(value: Any) -> Any:
            return only(await value)

        return awaiting(value) if inspect.isawaitable(value := self.function(list(args))) else only(value)

    def _arguments(self, payload: Body, layout: Layout) -> dict[str, Any]:
        first, is_json = self._decoders.get(self._first), not payload.is_form
        if first and (
            first.takes_raw(payload) or (first.is_file and self._is_single and is_json and self._required)
        ):
            return self._decode({self._first: as_upload(payload, layout)}, is_json=False)
        if first and first.is_untyped and payload.name and payload.essence != JSON:
            return self._decode({self._first: as_upload(payload, layout)}, is_json=False)
        value: Any = parse(payload, layout) if payload.size() else None
        if first and (files := self._only_files(value)):
            return self._decode({self._first: files}, is_json=False)
        if payload.media_type.endswith(PIPED):
            if first and first.is_file and is_json:
                value, is_json = as_upload(payload, layout), False
            if not first and value is not None:
                raise Mismatch("payload: The task has no parameter for the result of another job")
            return self._decode({self._first: value} if first else {}, is_json)
        if value is None and not self._required:
            return {}
        if value == {} and not self._required and first and not _accepts(first, value, is_json):
            return {}  # The job was submitted before the task had any parameters.
        if payload.essence == ARGUMENTS:
            return self._decode(value, is_json)
        if first and self._is_single and is_json and not (isinstance(value, dict) and self._first in value):
            return {self._first: first.decode(value, "payload", is_json)}
        if not first or self._looks_named(value):
            try:
                return self._decode(value, is_json)
            except Mismatch:
                # The first parameter may be a model that has a field of the same name.
                if first and self._first in value and not _accepts(first, value[self._first], is_json):
                    with contextlib.suppress(Mismatch):
                        return self._decode({self._first: value}, is_json)
                raise
        if first.is_file and is_json:
            return self._decode({self._first: as_upload(payload, layout)}, is_json=False)
        try:
            return self._decode({self._first: value}, is_json)
        except Mismatch:
            if self._is_single or not isinstance(value, dict):
                raise
        return self._decode(value, is_json)  # Raises an error that lists unknown or missing arguments.

    def _only_files(self, form: Any) -> Field | None:
        """Returns a form's only field, whatever its name, if it holds files for the first parameter."""
        if not isinstance(form, dict) or len(form) != 1:
            return None
        ((name, field),) = form.items()
        first = self._decoders[self._first]
        fits = first.may_be_file or first.is_untyped or first.schema.get("type") == "array"
        are_files = isinstance(field, Field) and all(isinstance(it, Upload) for it in field.values)
        return field if fits and are_files and name not in self._decoders and not self._others else None

    def _looks_named(self, value: Any) -> bool:
        if not isinstance(value, dict):
            return False
        has_known_names = self._others is not None or value.keys() <= self._decoders.keys()
        return self._first in value or (has_known_names and not self._required)

    def _decoder_for(self, name: str, value: Any) -> Decoder | None:
        """Form fields are strings, so an unannotated parameter's type is inferred from its default."""
        parameter = self._signature.parameters.get(name)
        is_text = isinstance(value, Field) and isinstance(value.values[0], str)
        if is_text and parameter and parameter.annotation is Parameter.empty:
            kind = type(parameter.default)
            if kind in (bool, int, float, list, tuple, dict):
                return Decoder(int | float if kind is int else kind)
        return self._decoders.get(name, self._others)

    def _decode(self, named: Any, is_json: bool) -> dict[str, Any]:
        if not isinstance(named, dict):
            raise Mismatch("payload: The task does not accept this value")
        errors = [f"{name}: The argument is missing" for name in self._required if name not in named]
        arguments = {}
        for name, value in named.items():
            if decoder := self._decoder_for(name, value):
                arguments[name] = decoder.decode(value, name, is_json)
            else:
                errors.append(f"{name}: The task has no such parameter")
        if errors:
            raise Mismatch("; ".join(errors[:5]))
        return arguments


def _accepts(decoder: Decoder, value: Any, is_json: bool) -> bool:
    try:
        decoder.decode(value, "", is_json)
    except Mismatch:
        return False
    return True


def elements_of(value: Any, count: int) -> Sequence[Any]:
    """Checks what a function that takes lists has returned. An array or a tensor counts as its rows."""
    elements = value.tolist() if hasattr(value, "tolist") else value
    if not isinstance(elements, list | tuple):
        raise TypeError(f"A task with max_batch_size must return a list, not {type(value).__name__}.")
    if len(elements) != count:
        raise ValueError(f"The task has returned {len(elements)} results for a list of {count}.")
    return elements


def _element_of(annotation: Any) -> Any:
    """Returns the type of a list's elements, or None if this is not the type of a list."""
    if get_origin(annotation) in (list, Sequence, Iterable):
        return next(iter(get_args(annotation)), Any)
    return Any if annotation in (Any, list, Sequence, Iterable) else None


def _without_errors(annotation: Any) -> Any:
    members = get_args(annotation) if isinstance(annotation, Union) else [annotation]  # type: ignore[arg-type]
    values = [it for it in members if not (isinstance(it, type) and issubclass(it, Exception))]
    return functools.reduce(operator.or_, values) if values else Any
