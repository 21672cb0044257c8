"""The sources of the tasks that the tests of slots and workers load."""

import textwrap

# A process is slow to start, so most tests send the body of their function to the one task `script`.
SCRIPT = """
from __future__ import annotations
import asyncio, ctypes, logging, multiprocessing, os, signal, subprocess, sys
from pathlib import Path
from gate import connect, wait_at
from grapevine import BadInput, job, task

VERSION = "old"

def square(number):
    return number * number

async def pause_at(port):
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    try:
        await reader.read(1)
    finally:
        writer.close()

@task
def script(source: str):
    exec(source, globals())
    return body()
"""

TYPED = '''
from typing import Any
from pydantic import BaseModel

class Order(BaseModel):
    price: float
    note: Any = None

@task
async def double_price(order: Order):
    """Doubles the price
    of an order.

    This paragraph is not part of the description.
    """
    await asyncio.sleep(0)
    return Order(price=2 * order.price)

@task
def copy(file: Path):
    return file

@task
def locate(file: Path):
    return str(file)

@task
def count(pages: list[Path]):
    return len(pages)

@task
def reverse(data: bytes):
    return data[::-1]

@task(keep_slot=True)
def kept(source: str):
    return script(source)
'''

BUFFERING = """
import atexit, gzip, threading
unflushed = []

def buffer(folder, port):
    text, packed = open(f"{folder}/text", "a"), gzip.open(f"{folder}/packed", "at")
    unflushed.extend([text, packed])
    text.write("paid"), packed.write("paid")
    atexit.register(Path(folder, "batch").write_text, "paid")
    connect(port).detach()  # A raw descriptor stays open until the process has ended.
"""

# While the file `database` names a port, each import waits there, and fails unless it is released.
DATABASE = """
if Path("database").exists():
    assert connect(int(Path("database").read_text())).recv(1), "no database"
"""

ONE_SLOT = SCRIPT + TYPED + BUFFERING + DATABASE


def function(body: str, keyword: str = "def") -> str:
    return f"{keyword} body():\n{textwrap.indent(textwrap.dedent(body), ' ')}"
