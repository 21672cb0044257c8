"""Encodes the payloads and results exchanged between a peer and its Python processes.

The peer places an attempt's input files in the attempt's folder, and collects the result files from disk. A
message therefore contains only their paths, as one line of JSON, followed by the value itself. The Java
counterpart is PathMessages.java.
"""

import contextlib
import json
import os
from pathlib import Path
from urllib.parse import unquote_to_bytes

from grapevine._forms import JSON, Body, Layout, place_of, pointer_of

PATHS = "application/vnd.grapevine.paths"


def read_payload(message: bytes) -> tuple[Path, Body]:
    """Returns the attempt's folder and payload."""
    line, _, rest = message.partition(b"\n")
    head = json.loads(line)
    files = {
        place_of(it["place"]): Body(it["mediaType"], [_path(it["path"])], it["name"]) for it in head["files"]
    }
    body = _path(head["body"]) if head["body"] else rest
    return _path(head["folder"]), files.get(()) or Body(head["mediaType"], [body], files=files)


def add_suffixes(payload: Body, folder: Path) -> None:
    """Gives unnamed inputs the extension of their media type. The peer names them all input.bin."""
    layout = Layout(folder)
    for file in payload.files.values() or [payload]:
        if file.is_nameless and isinstance(path := file.pieces[0], Path) and path.name != file.name_on_disk:
            file.pieces = [path.rename(layout.new_path(file.name_on_disk))]


def write_result(result: Body, folder: Path) -> Body:
    """Returns the message for a result with files, writing any in-memory files to disk first."""
    layout, files = Layout(folder), []
    for number, (place, file) in enumerate(result.all_files().items()):
        (content,) = file.pieces
        if isinstance(content, bytes):
            (path := layout.new_path(str(number))).write_bytes(content)
        else:
            path = content
        about = {"place": pointer_of(place), "name": file.name, "mediaType": file.media_type}
        files.append(about | {"path": path.as_uri()})
    if not files:
        return result
    line = json.dumps({"mediaType": JSON if result.name else result.media_type, "files": files})
    return Body(PATHS, [line.encode(), b"\n", *([] if result.name else result.pieces)])


def link_open_files(folder: Path) -> None:
    """Adds a hard link to each file that this process still has open or mapped, such as a cached model.

    The extra link tells the peer that the file may still change. The peer then copies such an output, and
    does not reuse such an input for another job. This works only on Linux.
    """
    paths, layout = set(), Layout(folder)
    with contextlib.suppress(OSError):
        if os.listdir(folder):
            paths |= {os.path.realpath(it) for it in Path("/proc/self/fd").iterdir() if it.exists()}
            mappings = Path("/proc/self/maps").read_bytes().splitlines()
            paths |= {os.fsdecode(line.split(maxsplit=5)[-1]) for line in mappings}
    for number, path in enumerate(it for it in paths if it.startswith(f"{folder}{os.sep}")):
        with contextlib.suppress(OSError):
            os.link(path, layout.new_path(str(number)))


def _path(uri: str) -> Path:
    return Path(os.fsdecode(unquote_to_bytes(uri.removeprefix("file://"))))
