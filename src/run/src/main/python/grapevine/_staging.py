"""Keeps the files that go along with a pool, although they are not in its project, in a folder of their own."""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path, PurePosixPath

from ._modules import stamp
from ._peer import base_directory

_STAGED_SECONDS = 7 * 86400


def stage(files: Mapping[str, bytes | Path]) -> Path:
    """Returns a folder with these files. It is kept, so that the next upload finds it unchanged and sends nothing."""
    stamps = sorted((path, it if isinstance(it, bytes) else (str(it), stamp(str(it)))) for path, it in files.items())
    cache = _cache()
    folder = cache / _digest(stamps)
    with contextlib.suppress(FileNotFoundError):
        os.utime(folder)
        return folder
    cache.mkdir(0o700, parents=True, exist_ok=True)
    for old in cache.iterdir():
        with contextlib.suppress(OSError):
            if old.stat().st_mtime < time.time() - _STAGED_SECONDS:
                shutil.rmtree(old) if old.is_dir() else old.unlink()
    with tempfile.TemporaryDirectory(dir=cache) as temporary:
        draft = Path(temporary, "draft")
        for path, content in files.items():
            file = draft.joinpath(*PurePosixPath(path).parts)
            file.parent.mkdir(parents=True, exist_ok=True)
            if isinstance(content, bytes):
                file.write_bytes(content)
            else:
                shutil.copy2(content, file)
        try:
            draft.rename(folder)
        except OSError:
            if not folder.is_dir():  # Otherwise another process was faster.
                raise
    return folder


def _cache() -> Path:
    return base_directory("XDG_CACHE_HOME", ".cache") / "grapevine-client"


def _digest(value: object) -> str:
    return hashlib.sha256(ascii(value).encode()).hexdigest()[:32]
