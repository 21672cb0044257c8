import asyncio
from pathlib import Path
from typing import Any

from embedding import vectors
from grapevine import Client, fan_out, task


@task
def short(text: str) -> str:
    return text


@task(jobs_per_slot=100)
async def waiting(text: str) -> str:
    await asyncio.sleep(0.5)
    return text


@task(max_batch_size=64)
def embed(sentences: list[str]) -> list[list[float]]:
    return vectors(sentences)


@task
def split(count: int) -> list[str]:
    return fan_out(short.job(str(number)) for number in range(count))


@task
def copy(file: Path) -> Path:
    with file.open("ab") as end:  # The result must be a new file.
        end.write(b".")
    return file


def run_all(name: str, texts: list[str]) -> list[Any]:
    return list(Client().map(name, texts))


def run_one(text: str) -> str:
    return short.submit(text).result()
