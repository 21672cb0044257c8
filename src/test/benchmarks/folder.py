#!/usr/bin/env python3
"""Measures the time that `grapevine map` needs for a folder, beside GNU parallel over SSH with --trc.

One worker compresses each file with gzip. It is behind the links of dataflow.py, so this needs root, iproute2 and both
Python packages of Grapevine. GNU parallel needs the packages parallel, rsync and openssh-server.
"""

import argparse
import collections
import contextlib
import gzip
import json
import os
import subprocess
import tempfile
import time
from pathlib import Path

import figures
from dataflow import LINKS
from distance import GRAPEVINE, KB, MB, isolated_link, start_requester_and_worker
from makespan import Program
from support.waiting import until

SLOTS = 4

# The empty home keeps the user's .bashrc from slowing each session down.
SSHD_CONFIG = """
ListenAddress 127.0.0.1:{port}
HostKey {folder}/key
AuthorizedKeysFile {folder}/key.pub
AuthenticationMethods publickey
StrictModes no
PidFile none
MaxSessions 100
SetEnv HOME={folder}
"""

SSH_CONFIG = """
HostName 127.0.0.1
Port {port}
IdentityFile {folder}/key
UserKnownHostsFile {folder}/known_hosts
StrictHostKeyChecking accept-new
BatchMode yes
ControlPath {folder}/master
"""


def start_grapevine(link, stack, options):
    """Returns the command that turns the folder `in` into `out`, and the directions to and from the worker."""
    compress = ["sh", "-c", 'gzip -1 <"$0" >"$1"', "{input}", "{output}.gz"]
    url = start_requester_and_worker(link, stack, "--type", "compress", "--concurrency", SLOTS, "--", *compress)
    return ["env", f"GRAPEVINE_URL={url}", GRAPEVINE, "map", "compress", "in", "--save", "out"], link.down, link.up


def start_parallel(link, stack, options):
    """Like start_grapevine. SSH dials the worker, so here the client is in the namespace, and the link is reversed."""
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    for name, text in {"sshd_config": SSHD_CONFIG, "ssh_config": SSH_CONFIG}.items():
        (folder / name).write_text(text.format(folder=folder, port=link.port))
    subprocess.check_call(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / "key"])
    Path("/run/sshd").mkdir(exist_ok=True)
    server = stack.enter_context(Program("/usr/sbin/sshd", "-D", "-e", "-f", folder / "sshd_config"))
    server.await_output("Server listening")
    inside, ssh = ["ip", "netns", "exec", link.namespace], ["ssh", "-F", f"{folder}/ssh_config"]
    stack.enter_context(Program(*inside, *ssh, "-o", "ControlMaster=yes", "-N", "worker"))
    until("SSH has connected", (folder / "master").exists)
    parallel = [
        *("parallel", "--plain", "--ssh", " ".join(ssh), "--sshlogin", f"{options.parallel_slots}/worker"),
        # By default rsync compresses, which only costs time with these files.
        *("--workdir", folder, "--rsync-opts", "-rlDR", "--trc", "out/{/.}.gz", "gzip -1 <{} >out/{/.}.gz"),
    ]
    # The cleanup removes empty folders, even if another job is about to use them.
    for name in "in", "out":
        (folder / name / "keep").mkdir(parents=True)
    return [*inside, "env", f"HOME={folder}", "sh", "-c", '"$@" ::: in/*', "sh", *parallel], link.up, link.down


SYSTEMS = {"Grapevine": start_grapevine, "parallel": start_parallel}


def measure(command, files, size):
    """Returns the seconds that the command runs for a folder of new files, and checks its outputs."""
    contents = {str(number): os.urandom(size) for number in range(files)}
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "in").mkdir()
        for name, content in contents.items():
            Path(folder, "in", f"{name}.raw").write_bytes(content)
        began = time.monotonic()
        ended = subprocess.run(command, cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, check=False)
        seconds = time.monotonic() - began
        assert ended.returncode == 0, ended.stderr.decode()
        assert {file.stem: gzip.decompress(file.read_bytes()) for file in Path(folder).glob("out/*.gz")} == contents
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--links", nargs="+", choices=LINKS, default=list(LINKS))
    parser.add_argument("--systems", nargs="+", choices=SYSTEMS, default=list(SYSTEMS))
    parser.add_argument("--files", type=int, default=60, help="default: %(default)s")
    parser.add_argument("--kilobytes", type=int, default=200, help="the size of each file, default: %(default)s")
    parser.add_argument("--parallel-slots", type=int, default=SLOTS, help="default: %(default)s, as Grapevine has")
    parser.add_argument("--json", type=Path, default="target/folder.json", help="default: %(default)s")
    options = parser.parse_args()
    results = collections.defaultdict(dict)
    figures.print_header("Link", "System", "Time, s", "Down, MB", "Up, MB")
    for system in options.systems:
        with contextlib.ExitStack() as stack:
            command, to_worker, from_worker = SYSTEMS[system](isolated_link(stack), stack, options)
            measure(command, 1, KB)  # The worker has joined once this is done.
            for name in options.links:
                round_trip, down, up, _ = LINKS[name]
                to_worker.configure(down, round_trip / 2)
                from_worker.configure(up, round_trip / 2)
                runs = [measure(command, options.files, options.kilobytes * KB) for _ in range(figures.RUNS)]
                traffic = (figures.number(way.bytes / MB / len(runs)) for way in (to_worker, from_worker))
                figures.print_row(name, system, figures.median_and_range(runs), *traffic)
                results[name][system] = runs
                options.json.write_text(json.dumps(results, indent=2))


if __name__ == "__main__":
    main()
