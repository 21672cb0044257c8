"""Runs `grapevine --upload` (see UploadCommand.java), and remembers its answer while no file changes.

The command takes a third of a second, and a `stat` for each file takes far less.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path, PurePosixPath
from typing import Any

from ._modules import stamp
from ._peer import GrapevineError, base_directory

#: The peer keeps an upload for an hour.
_ANSWER_SECONDS = 1800
_STAGED_SECONDS = 7 * 86400

#: The times of files come from a clock that lags by up to a tick.
_CLOCK_NANOSECONDS = 10**7


def find_command() -> str | None:
    """A notebook's kernel or a service often lacks the folder of the command in its PATH.

    The wheel grapevine-run puts it among the scripts of this Python, or with `pip install --user` among the user's.
    """
    schemes = [it for it in sysconfig.get_scheme_names() if it.endswith("_user")]
    scripts = [sysconfig.get_path("scripts"), *(sysconfig.get_path("scripts", it) for it in schemes)]
    folders = [os.environ.get("PATH", ""), os.path.dirname(sys.executable), *scripts]
    folders.append(os.path.expanduser("~/.local/bin"))
    return shutil.which("grapevine", path=os.pathsep.join(filter(None, folders)))


def upload(words: list[str], folder: Path, context: object, *, may_remember: bool) -> Any:
    """Returns the answer of the command that these words start in this folder.

    Args:
        context: What else the answer depends on, such as the peer. It is compared by its `repr`.
        may_remember: Whether an earlier answer will do, if all that it has sent is unchanged.

    Raises:
        GrapevineError: The command has failed.
    """
    file = _cache() / f"{_digest((words, folder, context))}.json"
    with contextlib.suppress(OSError, ValueError):
        if may_remember and 0 <= time.time() - file.stat().st_mtime < _ANSWER_SECONDS:
            answer, times = json.loads(file.read_bytes())
            if _change_times(answer) == times:
                return answer
    began = time.time_ns()
    answer = _run(words, folder)
    times = _change_times(answer)
    # A file that changed during the upload may have been sent in either state.
    if max(changed for changed, _ in times) < began - _CLOCK_NANOSECONDS:
        with contextlib.suppress(OSError):
            file.write_text(json.dumps([answer, times]))
    return answer


def _change_times(answer: Any) -> list[list[int]]:
    """A folder changes with the names in it, and git's own with each commit, checkout or change of the index."""
    git = Path(answer["payload"]["path"], ".git")
    if git.is_file():
        git = git.parent / os.fsdecode(git.read_bytes()).partition("gitdir:")[2].strip()
    times = []
    for path in [*answer["files"], *answer["folders"], git, git / "refs/tags"]:
        try:
            stat = os.stat(path)
            # On Windows, ctime is the time of creation.
            times.append([stat.st_mtime_ns if sys.platform == "win32" else stat.st_ctime_ns, stat.st_ino])
        except OSError:
            times.append([0, 0])
    return times


def _run(words: list[str], folder: Path) -> Any:
    """At a terminal the command shows its progress, and asks whether to trust a new machine."""
    is_terminal = getattr(sys.stderr, "isatty", bool)()
    errors = None if is_terminal else subprocess.PIPE
    ended = subprocess.run(
        words, cwd=folder, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors, check=False
    )
    try:
        answer = json.loads(ended.stdout.splitlines()[-1])
    except (IndexError, ValueError):
        answer = {"message": f"{words[0]} failed. {(ended.stderr or b'').decode(errors='replace')}".strip()}
    if ended.returncode or "payload" not in answer:
        raise GrapevineError("The files were not sent: " + answer["message"].replace("--with ", ""))
    return answer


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
