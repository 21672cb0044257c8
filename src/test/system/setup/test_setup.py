"""Two new users without Java get from the wheel's file to a job that one of them submits and the other does.

It builds both wheels with target/grapevine.jar, unless --wheel names them.

Each user has a machine: a network namespace with a host name, and no way out. The lines are typed into shells on
pseudo-terminals. Then both peers are stopped with Ctrl+C and started again, and jobs must work without a new
invitation.

It needs root, `ip`, util-linux, curl, uv and pip, and is skipped without them. It runs in its own mount and PID
namespaces, so it adds no user to this machine, and leaves no process behind.
"""

import json
import re
import time
from pathlib import Path

from support import namespaces
from support.terminals import PATIENCE, Terminal, machines


def run_job(terminal, worker):
    """Submits a job at the terminal's peer, and waits until that worker has done it."""
    job = {
        "type": "echo",
        "payload": {"delay": "1s"},
        "requirements": {"hard": [{"attribute": "name", "is": "EQUALS", "value": worker}]},
    }
    call = r"""curl -fsS -w '\n' -H "Authorization: Bearer $(cat data/access.key)" -H 'Prefer: wait=20' 127.0.0.1:8080/api/v1/jobs"""
    line, end = f"{call} -H 'Content-Type: application/json' -d '{json.dumps(job)}'", time.monotonic() + PATIENCE
    while not job.get("finishedAt"):
        assert time.monotonic() < end, f"the job does not end: {job}"
        job = json.loads(re.search(r"(?m)^\{.*\}$", terminal.do(line))[0])
        line = f"{call}/{job['id']}"
    assert (job["status"], job["workerName"]) == ("SUCCEEDED", worker), job


def install_and_join():
    [wheel] = Path("wheels").resolve().glob("grapevine_server-*.whl")
    both = machines("laptop", "box")
    laptop_peer, box_peer = map(Terminal, both)
    laptop, box = map(Terminal, both)
    box.do("command -v java", code=1)

    laptop_peer.type(f"uv tool install {wheel} && grapevine serve")
    box_peer.type(f"uv tool install {wheel} && grapevine serve --join")
    laptop_peer.expect("laptop is ready as peer")
    said = laptop.do("grapevine invite --member", "outside-addresses")  # The laptop has only a private address.
    box_peer.expect("Paste the invitation")
    box_peer.type(re.search(r"grapevine-[\w-]{60,}", said)[0])
    box_peer.expect("box is ready as peer")
    run_job(laptop, "box")
    laptop.do("grapevine members", "^box +connected")

    for peer in laptop_peer, box_peer:
        peer.interrupt()
    laptop.do("grapevine members", "grapevine serve", code=1)
    for peer in laptop_peer, box_peer:
        peer.type("grapevine serve")
        peer.expect(f"{peer.name} is ready as peer")
    run_job(box, "laptop")
    laptop.do("grapevine remove box", "was removed")


def test_new_users_get_from_the_wheel_to_a_job(users_folder):
    namespaces.run(install_and_join, users_folder)
