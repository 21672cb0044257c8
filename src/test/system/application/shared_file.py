"""Gives the example a file that all pages need, as they might need a model. Each page verifies its content."""

import hashlib
import random
from pathlib import Path

from application.faults import edit

SIZE = 400_000  # This is far more than all other traffic for a page, and too much to travel inside an award.


def add(seed):
    content = random.Random(seed).randbytes(SIZE)
    file = Path("model.bin").resolve()
    file.write_bytes(content)
    verification = f"""\
    if hashlib.sha256(model.read_bytes()).hexdigest() != "{hashlib.sha256(content).hexdigest()}":
        raise BadInput("The shared file is damaged.")  # No retry may hide this.
    model.write_bytes(b"")  # An attempt may change its copy, and the next page must not see that.
"""
    tasks = {
        "import os\n": "import hashlib\nimport os\n",
        "scan(pdf: Path": "scan(model: Path, pdf: Path",
        "read_page.job(": "read_page.job(model, ",
        "read_page(page: Path": "read_page(model: Path, page: Path",
        "    picture = ": verification + "    picture = ",
    }
    application = {
        "from flask": "from pathlib import Path\nfrom flask",
        "scan.submit(": f'scan.submit(Path("{file}"), ',
    }
    edit(Path("example/tasks.py"), tasks)
    edit(Path("example/app.py"), application)


def judge(workers, documents):
    """Counts all bytes at the workers' network interfaces. A new worker or a full disk makes the file travel again."""
    per_page = sum(it.received() for it in workers) // sum(len(it.machines) for it in documents)
    print(line := f"The workers have received {per_page} bytes for each page, and the shared file has {SIZE}.")
    if per_page > SIZE / 2:
        yield f"The shared file was sent too often. {line}"
