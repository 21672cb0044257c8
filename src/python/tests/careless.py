"""A handler that mistreats its input, for test_workspace.py. It is both a task and a command."""

import hashlib
import json
import mmap
import os
import subprocess
import sys
from pathlib import Path
from typing import Any


def careless(file: Path, change: str, link: str) -> dict[str, Any]:
    """Describes the file as it has arrived, and then changes it. `link` is a path outside the workspace."""
    outside = Path(link)
    if outside.exists():
        # If the link of an earlier job leads to this job's copy or to the store, this write shows it.
        outside.write_bytes(b"changed")
    before, digest = file.stat(), hashlib.sha256(file.read_bytes()).hexdigest()
    # A new file may get the inode of a deleted one, so its time of birth is needed too.
    copy = subprocess.check_output(["stat", "--format=%i %w", file], text=True)
    match change:
        case "overwrite":
            file.write_bytes(bytes(before.st_size))
        case "map":
            with file.open("r+b") as opened, mmap.mmap(opened.fileno(), 0) as mapped:
                mapped[-1] ^= 1
        case "rename":
            file.rename(outside)
            file.write_bytes(bytes(before.st_size))
        case "hardlink":
            outside.hardlink_to(file)
        case "symlink":
            file.symlink_to(file.rename(outside))
        case "symlink-folder":
            file.parent.symlink_to(file.parent.rename(f"{link}-folder"))
            outside.symlink_to(file.resolve())
        case "chmod":
            file.chmod(0o700)
        case "delete":
            file.unlink()
        case "protect":
            (file.parent / "closed/inner").mkdir(parents=True)
            (file.parent / "closed").chmod(0)
            file.chmod(0o400)
            file.parent.chmod(0o500)
    if change != "nothing" and file.exists():
        os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    return {
        "arrived": [digest, before.st_mode, before.st_nlink],
        "copy": copy,
        "workspace": str(file.parents[1]),
        "writable": os.access(file, os.W_OK),
    }


if __name__ == "__main__":
    file, change, link = sys.argv[1:] or map(json.load(sys.stdin).get, ["file", "change", "link"])
    print(json.dumps(careless(Path(file), change, link)))
