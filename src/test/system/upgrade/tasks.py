"""The tasks of test_upgrade.py, for the Python package of every build. The folder $TRIAL has the files that steer them."""

import os
import time
from pathlib import Path

from grapevine import fan_out, job, task

TRIAL = Path(os.environ["TRIAL"])


def save(name, content):
    (job.folder / name).write_bytes(content)
    return job.folder / name


def count_run(name, file="runs"):
    with (TRIAL / file).open("a") as runs:
        print(name, file=runs)


def quarters(file):
    count_run("split")
    content = file.read_bytes()
    size = len(content) // 4
    return [save(f"part-{number}", content[number * size : (number + 1) * size]) for number in range(4)]


@task
def split(file: Path) -> Path:
    return fan_out([reverse.job(part) for part in quarters(file)], then=merge)


@task
def split_in_halves(file: Path) -> Path:
    parts = quarters(file)
    return fan_out([*map(reverse.job, parts[:2]), *map(reverse_later.job, parts[2:])], then=merge)


@task
def reverse(part: Path) -> Path:
    count_run("reverse")
    return save("reversed", part.read_bytes()[::-1])


@task
def reverse_later(part: Path) -> Path:
    count_run("reverse-later")
    return save("reversed", part.read_bytes()[::-1])


@task
def merge(parts: list[Path]) -> Path:
    return save("whole", b"".join(part.read_bytes() for part in reversed(parts)))


@task
def double(number: int) -> int:
    return 2 * number


@task
def tick(number: int) -> int:
    return number


@task
def hold(number: int) -> int:
    """Only the number 0 finishes before the upgrade."""
    count_run(f"hold-{number}")
    while number and not (TRIAL / "upgraded").exists():
        time.sleep(0.2)
    return number


@task
def broken(number: int) -> int:
    assert (TRIAL / "upgraded").exists()
    return number


@task
def divide(dividend: int, divisor: int) -> int:
    return dividend // divisor


@task
def branch(name: str) -> list:
    """Splits into a good leaf and another branch, which has only a bad leaf."""
    count_run(name, "series-runs")
    if name.endswith("/"):
        return fan_out([leaf.job(f"{name}good"), branch.job(f"{name}bad")])
    return fan_out([leaf.job(name)])


@task
def leaf(name: str) -> str:
    if name.endswith("bad"):
        assert (TRIAL / "upgraded").exists()
    else:
        count_run(name, "series-runs")
    return name
