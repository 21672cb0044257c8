"""Python tasks that take and return a record with files, and a lone string."""

from pathlib import Path

from grapevine import job, task
from pydantic import BaseModel


class Pages(BaseModel):
    count: int
    note: str | None
    pages: list[Path]


@task
def split(text: Path, prefix: str = "page") -> Pages:
    """Saves each line of a text as a page."""
    lines = text.read_text().splitlines()
    pages = [job.folder / f"{prefix}-{number}.txt" for number in range(len(lines))]
    for page, line in zip(pages, lines, strict=True):
        page.write_text(line)
    return Pages(count=len(pages), note=None, pages=pages)


@task
def greet(name: str) -> str:
    return f"Hello, {name}"
