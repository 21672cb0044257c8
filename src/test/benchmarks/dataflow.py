#!/usr/bin/env python3
"""Measures the time and the traffic of jobs with files, beside TaskVine.

    shared    forty jobs read the same file
    pipeline  a file is split into twenty parts, which are changed and joined again

One worker with two slots does next to nothing with the files. It is behind the same proxy as in distance.py, so this
needs root, iproute2, both Python packages of Grapevine, and conda-forge's ndcctools for TaskVine.
"""

import argparse
import collections
import contextlib
import json
import os
import tempfile
import time
from pathlib import Path

import figures
import vine_manager
from distance import MB, isolated_link, start_peers
from support.links import MBIT

READERS, PARTS, SLOTS = 40, 20, 2

# The round trip in seconds, the worker's bandwidths down and up, and the size of each scenario's file.
LINKS = {
    "far": (0.04, 100 * MBIT, 40 * MBIT, {"shared": 50 * MB, "pipeline": 30 * MB}),
    "near": (0, 10_000 * MBIT, 10_000 * MBIT, {"shared": 50 * MB, "pipeline": 400 * MB}),
}

TASKS = f"""
import subprocess
from pathlib import Path
from grapevine import fan_out, job, task

def saved(name, content):
    (job.folder / name).write_bytes(content)
    return job.folder / name

@task
def shared(file: Path):
    return fan_out([count_lines.job(file) for _ in range({READERS})])

@task(concurrency={SLOTS})
def count_lines(file: Path) -> int:
    with file.open("rb") as source:
        return int(subprocess.check_output(["wc", "-l"], stdin=source))

@task
def pipeline(file: Path):
    subprocess.check_call(["split", "-d", "-n{PARTS}", file, job.folder / "part"])
    return fan_out([shout.job(part) for part in sorted(job.folder.glob("part??"))], then=join)

@task(concurrency={SLOTS})
def shout(part: Path) -> Path:
    return saved("loud", part.read_bytes().upper())

@task
def join(parts: list[Path]) -> Path:
    return saved("whole", b"".join(map(Path.read_bytes, parts)))
"""


def start_grapevine(link, stack):
    client = start_peers(link, stack, TASKS)
    return lambda scenario, file: client.submit(scenario, file).result(600)


def start_taskvine(link, stack):
    run_stages = vine_manager.start(link, stack)

    def run(scenario, file):
        if scenario == "shared":
            commands = [(f"wc -l <{file.name}", [file.name], [])] * READERS
            return list(map(int, run_stages(file.parent, SLOTS, commands)))
        parts = [f"part{number:02}" for number in range(PARTS)]
        run_stages(
            file.parent,
            SLOTS,
            [(f"split -d -n{PARTS} {file.name} part", [file.name], parts)],
            [(f"tr a-z A-Z <{part} >{part}.loud", [part], [f"{part}.loud"]) for part in parts],
            [("cat *.loud >whole", [f"{part}.loud" for part in parts], ["whole"])],
        )
        return file.with_name("whole")

    return run


SYSTEMS = {"Grapevine": start_grapevine, "TaskVine": start_taskvine}


def measure(run, scenario, size):
    """Returns the seconds from the submission of a new file until the client has the right result."""
    with tempfile.TemporaryDirectory() as folder:
        file, content = Path(folder, "input"), os.urandom(size)
        file.write_bytes(content)
        began = time.monotonic()
        result = run(scenario, file)
        seconds = time.monotonic() - began
        if scenario == "shared":
            assert result == [content.count(b"\n")] * READERS
        else:
            assert (result.read_bytes() if isinstance(result, Path) else result) == content.upper()
    return seconds


def main():
    scenarios = ["shared", "pipeline"]
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--link", choices=LINKS, default="far", help="default: %(default)s")
    parser.add_argument("--only", nargs="+", choices=scenarios, default=scenarios)
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS))
    parser.add_argument("--json", type=Path, help="default: target/dataflow-LINK.json")
    options = parser.parse_args()
    output = options.json or Path(f"target/dataflow-{options.link}.json")
    round_trip, down, up, sizes = LINKS[options.link]
    results = collections.defaultdict(dict)
    figures.print_header("Scenario", "System", "Time, s", "Down, MB", "Up, MB")
    for system in options.systems:
        with contextlib.ExitStack() as stack:
            link = isolated_link(stack)
            run = SYSTEMS[system](link, stack)
            for scenario in options.only:
                measure(run, scenario, 1000)  # The worker has joined once this is done.
                link.down.configure(down, round_trip / 2)
                link.up.configure(up, round_trip / 2)
                runs = [measure(run, scenario, sizes[scenario]) for _ in range(figures.RUNS)]
                traffic = (figures.number(way.bytes / MB / len(runs)) for way in (link.down, link.up))
                figures.print_row(scenario, system, figures.median_and_range(runs), *traffic)
                results[scenario][system] = runs
                output.write_text(json.dumps(results, indent=2))


if __name__ == "__main__":
    main()
