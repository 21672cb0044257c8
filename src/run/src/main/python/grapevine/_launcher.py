"""Enters the caller's environment on the machine of a worker, and has it built first if it is not there.

The environments of a borrower are in `~/.cache/grapevine/environments`, each in a folder that is named by the hash of
its description:

    venv/        the virtual environment
    ready.json   written last, so a build that was killed counts as absent; it names what the index did not have
    failure.txt  the error of the last build, for the workers that waited for it
    build.lock   held during a build
    use.lock     shared by all workers in the environment, which keeps it from being removed

The locks are `flock`s, which end with their processes. This module imports only the standard library.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import shutil
import sys
import time
from pathlib import Path
from typing import NoReturn

from ._description import REPORT_VARIABLE, Description, Report, this_platform
from ._distributions import installed
from ._uv import BuildError, build

#: The most recently used environments stay, unless they are older than this.
_KEPT_MAX = 5
_KEPT_SECONDS_MAX = 30 * 24 * 3600

_DIFFERENCES_MAX = 5


def main() -> NoReturn:
    """Replaces this process with the Python of the environment, or else with the machine's own.

    The arguments are the folder of the environment, and then those of that Python.
    """
    own, folder = Path(sys.argv[0]).absolute(), Path(sys.argv[1])
    description: Description = json.loads((own / "description.json").read_bytes())
    python, refused, note = sys.executable, {}, ""
    if not _is_ready(folder) and not shutil.which("uv"):
        remedy = "Install uv there, and your libraries come along."
        if differences := _differences(description):
            note = f"{differences} {remedy}"
    else:
        try:
            refused = _enter(folder, description)
        except (BuildError, OSError) as failed:
            remedy = f"Your environment could not be built there: {failed}"
            note = f"The machine's own libraries are used. {remedy}\n{_differences(description)}".rstrip()
        else:
            remedy = "The pool did not get it when it took the project. Install or import it, and call restart()."
            python = str(folder / "venv/bin/python")
            _prepend("PATH", folder / "venv/bin")
    if (own / "site").is_dir():
        _prepend("PYTHONPATH", own / "site")
        if description["platform"] != this_platform():
            note = f"{note}\n{_compiled(own / 'site', description['platform'])}".strip()
    report = Report(description=str(own / "description.json"), refused=refused, remedy=remedy, note=note)
    os.environ[REPORT_VARIABLE] = json.dumps(report)
    os.execv(python, [python, *sys.argv[2:]])


def _enter(folder: Path, description: Description) -> dict[str, str]:
    """Makes sure that the environment exists and stays. Returns why distributions are not in it, by their names."""
    began = time.time_ns()
    _hold(folder)
    if not _is_ready(folder):
        with open(folder / "build.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not _is_ready(folder):
                _build(folder, description, lock.fileno(), began)
    refused: dict[str, str] = json.loads((folder / "ready.json").read_bytes())
    return refused


def _is_ready(folder: Path) -> bool:
    """The link to the interpreter is broken if the owner has removed that Python."""
    return (folder / "ready.json").exists() and (folder / "venv/bin/python").exists()


def _hold(folder: Path) -> None:
    """Takes the shared lock for the life of this process, and records the time of use."""
    while True:
        folder.mkdir(parents=True, exist_ok=True)
        try:
            lock = os.open(folder / "use.lock", os.O_RDWR | os.O_CREAT, 0o600)
            fcntl.flock(lock, fcntl.LOCK_SH)
            if os.path.samestat(os.fstat(lock), os.stat(folder / "use.lock")):
                os.utime(folder)
                os.set_inheritable(lock, True)
                return
        except FileNotFoundError:
            pass  # Another process has just removed the folder.


def _build(folder: Path, description: Description, lock: int, began: int) -> None:
    failure = folder / "failure.txt"
    if failure.exists() and failure.stat().st_mtime_ns > began:
        raise BuildError(failure.read_text("utf-8"))
    (folder / "ready.json").unlink(missing_ok=True)
    remove_old(folder.parent)
    contents = f"Python {description['python']} and {len(description['pins'])} libraries"
    print(f"grapevine: uv builds your environment, with {contents}. It is kept.", file=sys.stderr, flush=True)
    try:
        refused = build(folder / "venv", description, lock)
    except BuildError as failed:
        shutil.rmtree(folder / "venv", ignore_errors=True)
        failure.write_text(str(failed), "utf-8")
        raise
    (folder / "ready.tmp").write_text(json.dumps(refused))
    (folder / "ready.tmp").replace(folder / "ready.json")


def remove_old(environments: Path) -> None:
    """Removes failed builds and the least recently used environments beyond the limits, unless they are in use."""
    used = {}
    for folder in environments.iterdir():
        with contextlib.suppress(OSError):
            is_remnant = folder.suffix or not (folder / "ready.json").exists()
            used[folder] = 0 if is_remnant else folder.stat().st_mtime
    for rank, folder in enumerate(sorted(used, key=used.__getitem__, reverse=True)):
        if rank >= _KEPT_MAX or time.time() - used[folder] > _KEPT_SECONDS_MAX:
            with contextlib.suppress(OSError), open(folder / "use.lock", "a") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                if os.path.samestat(os.fstat(lock.fileno()), os.stat(folder / "use.lock")):
                    # After the rename, no worker can find half an environment.
                    shutil.rmtree(folder.rename(folder.with_suffix(f".removed-{time.time_ns()}")))


def _differences(description: Description) -> str:
    """Names the libraries of which the machine's own Python has another version than the caller."""
    there = installed(sys.path)
    found = [
        f"{name} {there[name].version} (yours is {version})"
        for name, version in description["versions"].items()
        if name in there and version and there[name].version not in (version, "")
    ]
    more = len(found) - _DIFFERENCES_MAX
    listed = ", ".join(found[:_DIFFERENCES_MAX]) + (f" and {more} more" if more > 0 else "")
    return listed and f"Other versions are installed there: {listed}."


def _compiled(site: Path, platform: str) -> str:
    """Names the libraries that came along as files and have code that was compiled for the caller's platform."""
    files = (it for it in site.rglob("*") if it.suffix in (".so", ".pyd", ".dylib", ".dll"))
    names = ", ".join(sorted({it.relative_to(site).parts[0] for it in files}))
    return names and f"Built for {platform}, and of no use on {this_platform()}: {names}. Choose machines with on=."


def _prepend(variable: str, folder: Path) -> None:
    os.environ[variable] = os.pathsep.join(filter(None, [str(folder), os.environ.get(variable)]))
