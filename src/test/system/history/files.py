"""The files that jobs carry, and the forms in which they travel.

A value names its files in a member such as "files": {"3.14-2000": null}. The bytes of a file follow from its name,
which ends with its size. So the JSON alone says which files have to come with it.
"""

import hashlib
import json
import random
import re

SIZES = [2_000, 100_000, 300_000]  # The first fits into a message, and the last is stored in several pieces.
BOUNDARY = "history-boundary"
FORM = f"multipart/form-data; boundary={BOUNDARY}"
CHILDREN = "application/vnd.grapevine.children"


def content(name):
    return random.Random(name).randbytes(int(name.rpartition("-")[2]))


def digest(data):
    return hashlib.sha256(data).hexdigest()


def choose(dice, request):
    """Returns the member for a payload. Some of its files are its own, and it shares the others with many jobs."""
    owners = dice.choices(["shared", request.replace("/", "_")], k=dice.randint(1, 3))
    return {"files": {f"{owner}-{dice.choice(SIZES)}": None for owner in owners}}


def answer_to(payload):
    """The endpoint repeats a payload, and adds a new file if that has any."""
    if "files" not in payload:
        return payload
    return payload | {"files": payload["files"] | {f"made-of-{min(payload['files'])}": None}}


def named_by(value, place=""):
    """Yields the JSON pointer and the name of each file. Those in `entries` are made only with the children."""
    members = value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else []
    for key, member in members:
        if key == "files":
            yield from ((f"{place}/files/{name}", name) for name in member)
        elif key != "entries":
            yield from named_by(member, f"{place}/{key}")


def expected(value):
    """The digests that the files of a value must have, by their places."""
    return {place: digest(content(name)) for place, name in named_by(value)}


def encode(value, uploaded=()):
    """Returns the media type and the body for a value. It only refers to the files that are uploaded."""
    return _encode("application/json", json.dumps(value), dict(named_by(value)), uploaded)


def encode_children(entries):
    indexes, lines = {}, ""
    for entry in entries:
        files = {place: indexes.setdefault(name, len(indexes)) for place, name in named_by(entry["payload"])}
        lines += json.dumps(entry | {"files": files} if files else entry) + "\n"
    return _encode(CHILDREN, lines, {f"/{index}": name for name, index in indexes.items()})


def _encode(media_type, text, names_by_place, uploaded=()):
    if not names_by_place:
        return media_type, text.encode()
    form = _part(f'name="$"\r\nContent-Type: {media_type}', text.encode())
    for place, name in names_by_place.items():
        headers, data = f'name="{place[1:]}"; filename="{name}"', content(name)
        form += _part(f"{headers}\r\nGrapevine-Digest: {digest(data)}") if name in uploaded else _part(headers, data)
    return FORM, form + f"--{BOUNDARY}--\r\n".encode()


def _part(headers, data=b""):
    return f"--{BOUNDARY}\r\nContent-Disposition: form-data; {headers}\r\n\r\n".encode() + data + b"\r\n"


def decode(media_type, body):
    """Returns the JSON of a request, and the digests of the files that have come with it, by their places."""
    if not (boundary := media_type.partition("boundary=")[2]):
        return json.loads(body), {}
    parts = {}
    for part in body.split(f"--{boundary}".encode())[1:-1]:
        headers, _, data = part.partition(b"\r\n\r\n")
        parts[re.search(r' name="(.*?)"', headers.decode())[1]] = data.removesuffix(b"\r\n")
    value = json.loads(parts.pop("$"))
    return value, {f"/{name}": digest(data) for name, data in parts.items()}
