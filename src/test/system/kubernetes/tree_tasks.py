"""A tree of jobs with files, for the workers of test_kubernetes.py."""

import random
import time
from pathlib import Path

from grapevine import fan_out, job, task


@task
def split(seed: int, parts: int, size: int) -> Path:
    source = random.Random(seed)
    files = [job.folder / f"part-{number}" for number in range(parts)]
    for file in files:
        file.write_bytes(source.randbytes(size))
    return fan_out([reverse.job(file) for file in files], then=merge)


@task(concurrency=1)
def reverse(part: Path) -> Path:
    time.sleep(3)  # This stands in for work that is worth a second machine.
    result = job.folder / "reversed"
    result.write_bytes(part.read_bytes()[::-1])
    return result


@task
def merge(parts: list[Path]) -> Path:
    result = job.folder / "merged"
    result.write_bytes(b"".join(part.read_bytes() for part in parts))
    return result
