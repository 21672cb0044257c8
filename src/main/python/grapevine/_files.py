"""The files that go along with calls, and their upload as a tree (docs/protocol.md)."""

from __future__ import annotations

import hashlib
import io
import os
import struct
import sys
import warnings
from pathlib import Path, PurePosixPath

import cloudpickle

from ._peer import GrapevineError, Peer

#: The folder of a run that has this package, the calls and their results.
OWN = ".grapevine"

_CHUNK_SIZE = 1 << 20
_PARTS_MAX = 1024
_REFERENCE = struct.Struct(">32sqi")
_FILES_MAX = 50_000
_CHECKED_MAX = 2000
_PROJECT_FILES = ["pyproject.toml", "uv.lock", ".python-version", "requirements.txt"]


class Project:
    """The user's modules, the files that the user names, and this package."""

    def __init__(self, peer: Peer, named) -> None:
        self._peer = peer
        self._folder = Path.cwd()
        #: By their paths in the run's folder.
        self.files: dict[str, Path] = {}
        #: The folders that modules are imported from, each with its path in the run's folder.
        self.roots: dict[str, str] = {}
        imported = _imported_folders()
        for root in _roots(self._folder):
            is_inside = root.is_relative_to(self._folder)
            place = root.relative_to(self._folder).as_posix() if is_inside else OWN + "/script"
            self.roots[str(root)] = place
            rules = _Rules(peer, self._folder if is_inside else root)
            self._add(root, place, rules, _is_module, lambda it: it in imported or (it / "__init__.py").exists())
        self._add(self._folder, ".", _Rules(peer, self._folder), lambda it: it.name in _PROJECT_FILES, lambda _: False)
        for name in [named] if isinstance(named, (str, os.PathLike)) else named:
            self._add_named(name)
        for package in (Path(__file__).parent, Path(cloudpickle.__file__).parent):
            self.files.update((f"{OWN}/lib/{package.name}/{file.name}", file) for file in package.glob("*.py"))

    def _add_named(self, name) -> None:
        path = Path(os.path.abspath(name))
        if not path.exists():
            raise FileNotFoundError(f"files names {name}, which does not exist. Check the path.")
        place = path.relative_to(self._folder).as_posix() if path.is_relative_to(self._folder) else path.name
        real = path.resolve()
        if (path.is_dir() or path.is_symlink()) and _Rules(self._peer, real.parent).is_secret(real):
            raise GrapevineError(f"files names {name}, which leads to the secret {real}. Name each such file itself.")
        if path.is_dir():
            self._add(real, place, _Rules(self._peer, real), lambda _: True, lambda _: True)
        else:
            self.files[place] = path

    def _add(self, top: Path, place: str, rules: _Rules, wants, enters) -> None:
        """Walks over a folder one level at a time, so that the peer is asked once for each level."""
        level = [top]
        while level:
            entries = [path for folder in level for path in folder.iterdir() if os.access(path, os.R_OK)]
            level = []
            for path in rules.allowed(entries):
                if not (enters(path) if path.is_dir() else path.is_file() and wants(path)):
                    continue
                if path.is_symlink() and not rules.allowed([path.resolve()]):
                    warnings.warn(f"{path} is a symlink to something that stays here. To send it, name it in files.")
                elif not path.is_dir():
                    self.files[PurePosixPath(place, *path.relative_to(top).parts).as_posix()] = path
                elif not path.parent.resolve().is_relative_to(path.resolve()):
                    level.append(path)
            if len(self.files) + len(level) > _FILES_MAX:
                raise GrapevineError("More than 50 000 files would go along. Leave some out in .grapevineignore.")


class _Rules:
    """Asks the peer what the rules of grapevine run say about the paths below a folder."""

    def __init__(self, peer: Peer, root: Path) -> None:
        self._peer = peer
        self._root = root

    def allowed(self, paths: list[Path]) -> list[Path]:
        """Drops caches, secrets, what .grapevineignore names, and all that is outside the folder."""
        inside = [path for path in paths if path.is_relative_to(self._root) and path != self._root]
        left_out = {self._root / name for name in self._ask(inside)}
        return [path for path in inside if left_out.isdisjoint([path, *path.parents])]

    def is_secret(self, path: Path) -> bool:
        return "a secret" in self._ask([path]).values()

    def _ask(self, paths: list[Path]) -> dict[str, str]:
        """Returns the reason for each path that must stay."""
        folders = {it for parent in {path.parent for path in paths} for it in (parent, *parent.parents)}
        texts = {
            self._name(folder): (folder / ".grapevineignore").read_text("utf-8", "replace")
            for folder in folders
            if folder.is_relative_to(self._root) and (folder / ".grapevineignore").is_file()
        }
        names = [self._name(path) + ("/" if path.is_dir() else "") for path in paths]
        reasons = {}
        for at in range(0, len(names), _CHECKED_MAX):
            question = {"paths": names[at : at + _CHECKED_MAX], "ignoreFiles": texts}
            reasons.update(self._peer.json("POST", "file-rules/check", question)["leftOut"])
        return reasons

    def _name(self, path: Path) -> str:
        return "/".join(path.relative_to(self._root).parts)


def _is_module(path: Path) -> bool:
    return path.suffix == ".py"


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
