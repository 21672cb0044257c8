"""The tasks of the peer that the tests of both clients share."""

import mmap
from pathlib import Path
from typing import Any

from gate import wait_at
from grapevine import BadInput, fan_out, job, task


@task(concurrency=2)
def mirror(value: Any) -> Any:
    """Returns its ${payload}."""
    return value


@task
def reverse(file: Path) -> bytes:
    print(file.name)
    return file.read_bytes()[::-1]


@task(keep_slot=True)
def invert(number: float) -> float:
    print("attempt", job.attempt, "of", job.id)
    if number < 0:
        raise BadInput("negative")
    return 1 / number


@task
def wait(port: int) -> str:
    print("before")
    job.progress(40, "waiting")
    wait_at(port)
    print("after")
    return "released"


@task(attempt_timeout="30m", max_attempts=5)
def read_page(page: Path, lang: str = "eng") -> str:
    if not page.stat().st_size:
        raise BadInput("empty")
    return f"{page.read_text()} {page.suffix} {lang}"


@task
def spread(values: list[Any]) -> list[Any]:
    """Mirrors each value in a child, and each list in a child that has children."""
    return fan_out(spread.job(it) if isinstance(it, list) else mirror.job(it) for it in values)


@task
def bind(texts: list[str], cover: Path | None = None, glue: str = "+") -> str:
    if cover and not cover.stat().st_size:
        raise BadInput(f"{cover.name} is empty")
    return glue.join([cover.read_text(), *texts] if cover else texts)


@task
def scan(pages: list[Path], cover: Path | None = None) -> str:
    return fan_out([read_page.job(page, "deu") for page in pages], bind, cover, glue="|")


@task
def invert_all(numbers: list[float]) -> list[float]:
    return fan_out(invert.options(max_attempts=1).job(number) for number in numbers)


@task(backoff={"initial": "7s"})
def tune(options: dict[str, Any]) -> list[Any]:
    """Returns one child with these options."""
    return fan_out([mirror.options(**options).job(1)])


@task
def store(data: Any = "nothing", table: str = "imports") -> dict[str, Any]:
    return {"data": data, "table": table}


@task
def store_all(values: list[Any]) -> dict[str, Any]:
    return fan_out(map(mirror.job, values), store, table="all")


@task
def trace(depth: int) -> str:
    return fan_out([trace.job(depth - 1)], bind) if depth else job.traceparent


@task
def locate(files: list[Path]) -> list[str]:
    """Returns the folder of the job, followed by the paths of the files."""
    return [str(it) for it in (job.folder, *files)]


_kept_mapped: list[mmap.mmap] = []


@task
def log_to_all(text: str) -> Path:
    """Like a library that never unmaps its files, this also writes to the files of earlier jobs."""
    with (job.folder / "log").open("w+b") as file:
        file.truncate(200_000)
        _kept_mapped.append(mmap.mmap(file.fileno(), 0, trackfd=False))
    for mapped in _kept_mapped:
        mapped[:] = text.encode() * 200_000
    return job.folder / "log"
