"""Converts jobs and their outcomes to and from messages.

The worker places an attempt's input files in the attempt's folder, and collects the result files from disk. A
message therefore contains only their paths. The Java counterpart is SlotValues.java.
"""

import contextlib
import os
from pathlib import Path
from typing import Any
from urllib.parse import unquote_to_bytes

from grapevine._forms import JSON, PIPED, Body, Layout, place_of, pointer_of
from grapevine._messages import Call, Failure, Message
from grapevine._running import failure_of

MAX_ERROR_LENGTH = 2000
MAX_TRACE_LENGTH = 50_000


def read_job(head: dict[str, Any], body: bytes) -> Call:
    value = head["payload"]
    files = {
        place_of(it["place"]): Body(it["mediaType"], [_path(it["path"])], it["name"]) for it in value["files"]
    }
    payload = Body(value["mediaType"], [_path(value["body"]) if value["body"] else body], files=files)
    if lone := files.get(()):
        lone.media_type += PIPED if payload.media_type.endswith(PIPED) else ""
    folder = _path(head["folder"])
    return Call(
        head["task"], head["job"], head["attempt"], folder, lone or payload, head["traceparent"], head["id"]
    )


def add_suffixes(call: Call) -> None:
    """Gives unnamed inputs the extension of their media type. The worker names them all input.bin."""
    for file in call.payload.files.values() or [call.payload]:
        if file.is_nameless and isinstance(path := file.pieces[0], Path) and path.name != file.name_on_disk:
            file.pieces = [path.rename(Layout(call.folder).new_path(file.name_on_disk))]


def write_outcome(call: Call, outcome: Body | Failure, max_body: int) -> Message:
    """Returns the message that ends a job, after writing what it cannot hold to the job's folder."""
    try:
        _link_open_files(call.folder)
        if isinstance(outcome, Body):
            value, body = _write_result(outcome, call.folder, max_body)
            return {"is": "result", "id": call.id, "value": value}, body
    except Exception as error:
        outcome = failure_of(error)
    texts = {"error": outcome.error[:MAX_ERROR_LENGTH], "trace": outcome.trace[-MAX_TRACE_LENGTH:]}
    return {"is": "failure", "id": call.id, "cause": outcome.cause.value, **texts}, b""


def _write_result(result: Body, folder: Path, max_body: int) -> tuple[dict[str, Any], bytes]:
    layout, files = Layout(folder), []

    def saved(content: Body, name: str) -> str:
        with (path := layout.new_path(name)).open("xb") as file:
            file.writelines(content)
        return path.as_uri()

    for number, (place, file) in enumerate(result.all_files().items()):
        path = it.as_uri() if isinstance(it := file.pieces[0], Path) else saved(file, str(number))
        files.append(
            {"place": pointer_of(place), "name": file.name, "mediaType": file.media_type, "path": path}
        )
    text = Body(JSON, []) if result.name else result
    value = {"mediaType": text.media_type, "files": files}
    if text.size() > max_body:
        return value | {"body": saved(text, "body")}, b""
    return value, b"".join(text)


def _link_open_files(folder: Path) -> None:
    """Adds a hard link to each file that this process still has open or mapped, such as a cached model.

    The extra link tells the worker that the file may still change. The worker then copies such an output, and
    does not reuse such an input for another job. This works only on Linux.
    """
    if not os.access(folder, os.F_OK):
        return
    paths, layout = set(), Layout(folder)
    with contextlib.suppress(OSError):
        paths |= {os.path.realpath(it) for it in Path("/proc/self/fd").iterdir() if it.exists()}
        mappings = Path("/proc/self/maps").read_bytes().splitlines()
        paths |= {os.fsdecode(line.split(maxsplit=5)[-1]) for line in mappings}
    for number, path in enumerate(it for it in paths if it.startswith(f"{folder}{os.sep}")):
        with contextlib.suppress(OSError):
            os.link(path, layout.new_path(str(number)))


def _path(uri: str) -> Path:
    return Path(os.fsdecode(unquote_to_bytes(uri.removeprefix("file://"))))
