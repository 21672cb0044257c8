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

_BLOCK_SIZE = 4 << 20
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
    blocks = _Blocks(peer)
    folders = {str(parent) for name in files for parent in PurePosixPath(name).parents} - {"."}
    tree = [b"GVT\1", os.urandom(32)]
    for name in sorted({*files, *folders}, key=lambda it: it.encode("utf-16-be", "surrogatepass")):
        source = files.get(name)
        kind = 2 if source is None else int(isinstance(source, Path) and bool(source.stat().st_mode & 0o100))
        path = name.encode("utf-8", "surrogateescape")
        tree.append(struct.pack(">BH", kind, len(path)) + path)
        if source is not None:
            with open(source, "rb") if isinstance(source, Path) else io.BytesIO(source) as stream:
                digest, size = blocks.add_blob(stream)
            modified = int(source.stat().st_mtime * 1000) if isinstance(source, Path) else 0
            tree.append(struct.pack(">qq", modified, size) + digest)
    digest, size = blocks.add_blob(io.BytesIO(b"".join(tree)))
    blocks.flush()
    return f"{digest.hex()}-{size}"


class _Blocks:
    """Blocks on their way to the peer, some megabytes at a time."""

    def __init__(self, peer: Peer) -> None:
        self._peer = peer
        self._unsent: dict[bytes, bytes] = {}
        self._size = 0

    def add_blob(self, stream) -> tuple[bytes, int]:
        digests, size = [], 0
        while block := stream.read(_BLOCK_SIZE):
            digests.append(self._add(block))
            size += len(block)
        return digests[0] if len(digests) == 1 else self._add(b"".join(digests)), size

    def _add(self, block: bytes) -> bytes:
        digest = hashlib.sha256(block).digest()
        self._unsent[f"{digest.hex()}-{len(block)}".encode()] = block
        self._size += len(block)
        if self._size > 2 * _BLOCK_SIZE or len(self._unsent) >= 5000:
            self.flush()
        return digest

    def flush(self) -> None:
        missing = self._peer.request("POST", "blocks/missing", b"\n".join(self._unsent), "text/plain")[0].split()
        if missing:
            body = b"".join(name + b"\n" + self._unsent[name] for name in missing)
            self._peer.request("POST", "blocks", body, "application/octet-stream")
        self._unsent.clear()
        self._size = 0
