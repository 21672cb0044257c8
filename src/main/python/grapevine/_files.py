"""The files that go along with calls, and their upload as a tree (docs/protocol.md)."""

from __future__ import annotations

import hashlib
import io
import os
import re
import struct
import sys
from pathlib import Path, PurePosixPath

import cloudpickle

from ._peer import GrapevineError, Peer

#: The folder of a run that has this package, the calls and their results.
OWN = ".grapevine"

_CHUNK_SIZE = 1 << 20
_PARTS_MAX = 1024
_REFERENCE = struct.Struct(">32sqi")
_FILES_MAX = 50_000
_ALWAYS_LEFT_OUT = {".git", ".venv", ".env", "node_modules", "__pycache__"}
_KEYS = {"peer.key", "access.key", "network.keys"}
_PROJECT_FILES = ["pyproject.toml", "uv.lock", ".python-version", "requirements.txt"]
_WILDCARDS = {"**/": "(?:.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]"}


class Project:
    """The user's modules, the files that the user names, and this package."""

    def __init__(self, named) -> None:
        self._folder = Path.cwd()
        self._rules = _rules(self._folder / ".grapevineignore")
        #: By their paths in the run's folder.
        self.files: dict[str, Path] = {}
        #: The folders that modules are imported from, each with its path in the run's folder.
        self.roots: dict[str, str] = {}
        imported = _imported_folders()
        for root in _roots(self._folder):
            is_inside = root.is_relative_to(self._folder)
            place = root.relative_to(self._folder).as_posix() if is_inside else OWN + "/script"
            self.roots[str(root)] = place
            self._add(root, place, ".py", lambda it: it in imported or (it / "__init__.py").exists())
        self.files.update((name, self._folder / name) for name in _PROJECT_FILES if self._is_sent(name))
        for name in [named] if isinstance(named, (str, os.PathLike)) else named:
            self._add_named(name)
        for package in (Path(__file__).parent, Path(cloudpickle.__file__).parent):
            self.files.update((f"{OWN}/lib/{package.name}/{file.name}", file) for file in package.glob("*.py"))

    def _is_sent(self, name: str) -> bool:
        return (self._folder / name).is_file() and not self._is_left_out(name)

    def _add_named(self, name) -> None:
        path = Path(os.path.abspath(name))
        if not path.exists():
            raise FileNotFoundError(f"files names {name}, which does not exist. Check the path.")
        place = path.relative_to(self._folder).as_posix() if path.is_relative_to(self._folder) else path.name
        if path.is_dir():
            self._add(path, place, "", lambda _: True)
        else:
            self.files[place] = path

    def _add(self, folder: Path, place: str, suffix: str, enters) -> None:
        for path in folder.iterdir():
            name = PurePosixPath(place, path.name).as_posix()
            if self._is_left_out(name) or not os.access(path, os.R_OK):
                continue
            if path.is_file() and name.endswith(suffix):
                self.files[name] = path
            elif path.is_dir() and enters(path) and not folder.resolve().is_relative_to(path.resolve()):
                self._add(path, name, suffix, enters)
            if len(self.files) > _FILES_MAX:
                raise GrapevineError("More than 50 000 files would go along. Leave some out in .grapevineignore.")

    def _is_left_out(self, path: str) -> bool:
        name = PurePosixPath(path).name
        verdicts = (leaves_out for pattern, leaves_out in reversed(self._rules) if pattern.match(path))
        return name in _KEYS or next(verdicts, name.lower() in _ALWAYS_LEFT_OUT)


def _rules(file: Path):
    rules = []
    for line in map(str.strip, file.read_text("utf-8", "replace").splitlines() if file.is_file() else []):
        pattern = line.removeprefix("!").rstrip("/")
        if pattern and not pattern.startswith("#"):
            signs = re.findall(r"\*\*/|\*\*|.", re.sub(r"^\.?/", "", pattern))
            body = "".join(_WILDCARDS.get(sign) or re.escape(sign) for sign in signs)
            rules.append((re.compile(("" if "/" in pattern else "(?:.*/)?") + body + "(?:/|$)"), line[0] != "!"))
    return rules


def _is_installed(path: Path) -> bool:
    return bool({"site-packages", "dist-packages"} & set(path.parts)) or path.is_relative_to(Path(os.__file__).parent)


def _roots(folder: Path) -> list[Path]:
    """The folder of the script, and the entries of sys.path in the current folder."""
    script = getattr(sys.modules["__main__"], "__file__", None)
    beside = Path(script).resolve().parent if script else None
    paths = dict.fromkeys(Path(entry).resolve() for entry in sys.path)
    return [it for it in paths if it.is_dir() and (it == beside or it.is_relative_to(folder)) and not _is_installed(it)]


def _imported_folders() -> set[Path]:
    """A folder without __init__.py counts as a package only if a module was imported from it."""
    files = (getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values()))
    folders = {os.path.dirname(file) for file in files if isinstance(file, str)}
    return {it for path in map(Path, folders) if not _is_installed(path) for it in (path, *path.parents)}


def upload(peer: Peer, files: dict[str, Path | bytes]) -> str:
    """Gives the peer the blocks that it lacks, and returns the id of the tree."""
    top: dict = {}
    for path, source in files.items():
        *parents, name = PurePosixPath(path).parts
        folder = top
        for parent in parents:
            folder = folder.setdefault(parent, {})
        folder[name] = source
    blocks = _Blocks(peer)
    root = b"GVT\2" + os.urandom(32) + _directory(blocks, top)[0]
    digest = blocks.add(root)
    blocks.flush()
    return f"{digest.hex()}-{len(root)}"


def _directory(blocks: _Blocks, folder: dict) -> tuple[bytes, int]:
    """Adds all that is in a folder, and returns the folder's own block and the size of its files."""
    entries = []
    for name in sorted(folder, key=lambda it: it.encode("utf-16-be", "surrogatepass")):
        source = folder[name]
        if isinstance(source, dict):
            block, size = _directory(blocks, source)
            kind, mode, rest = 1, 0o755, _REFERENCE.pack(blocks.add(block), size, len(block))
        else:
            stat = source.stat() if isinstance(source, Path) else None
            with open(source, "rb") if stat else io.BytesIO(source) as stream:
                digest, size, index_size = blocks.add_blob(stream)
            kind, mode = 0, stat.st_mode & 0o777 if stat else 0o644
            rest = struct.pack(">q", stat.st_mtime_ns if stat else 0) + _REFERENCE.pack(digest, size, index_size)
        text = name.encode("utf-8", "surrogateescape")
        entries.append((struct.pack(">BHB", kind, mode, len(text)) + text + rest, size))
    pages = [
        (b"\0" + b"".join(entry for entry, _ in page), sum(size for _, size in page))
        for page in _slices(entries) or [[]]
    ]
    if len(pages) == 1:
        return pages[0]
    references = (_REFERENCE.pack(blocks.add(page), size, len(page)) for page, size in pages)
    return b"\1" + b"".join(references), sum(size for _, size in pages)


def _slices(items: list) -> list[list]:
    return [items[at : at + _PARTS_MAX] for at in range(0, len(items), _PARTS_MAX)]


class _Blocks:
    """Blocks on their way to the peer, some megabytes at a time."""

    def __init__(self, peer: Peer) -> None:
        self._peer = peer
        self._unsent: dict[bytes, bytes] = {}
        self._size = 0

    def add_blob(self, stream) -> tuple[bytes, int, int]:
        """Returns the digest, the size and the index's size. It cuts at fixed offsets, which is fast in Python."""
        parts = []
        while chunk := stream.read(_CHUNK_SIZE):
            parts.append((self.add(chunk), len(chunk), 0))
        while len(parts) > 1:
            parts = [self._add_index(some) for some in _slices(parts)]
        return parts[0] if parts else (self.add(b""), 0, 0)

    def _add_index(self, parts: list) -> tuple[bytes, int, int]:
        index = b"".join(_REFERENCE.pack(*part) for part in parts)
        return self.add(index), sum(size for _, size, _ in parts), len(index)

    def add(self, block: bytes) -> bytes:
        digest = hashlib.sha256(block).digest()
        self._unsent[f"{digest.hex()}-{len(block)}".encode()] = block
        self._size += len(block)
        if self._size > 8 * _CHUNK_SIZE or len(self._unsent) >= 5000:
            self.flush()
        return digest

    def flush(self) -> None:
        missing = self._peer.request("POST", "blocks/missing", b"\n".join(self._unsent), "text/plain")[0].split()
        if missing:
            body = b"".join(name + b"\n" + self._unsent[name] for name in missing)
            self._peer.request("POST", "blocks", body, "application/octet-stream")
        self._unsent.clear()
        self._size = 0
