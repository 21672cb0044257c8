"""Machines, routers and NATs in network namespaces, for the checks in this folder.

In the environment, PEER_COMMAND replaces `java -jar grapevine.jar`, and PEER_OPTIONS are further options for each peer.
Times are printed and not asserted, since the machine may be busy.
"""

import json
import os
import re
import shlex
import subprocess
import time
from pathlib import Path

from support import ROOT, namespaces
from support.namespaces import sh
from support.peers import JAR, JAVA, QUICK_START, processor_seconds
from support.waiting import PATIENCE, until

GO_PEER = ROOT / "target/interop/go-peer"  # built by the tests in io.grapevine.interop


def cable(name, interface, network):
    sh(
        f"ip link add {name}-{interface} type veth peer name {interface} netns {name}; ip link set {name}-{interface} master {network} up"
    )
    sh(f"ip link set lo up; ip link set {interface} up", name)


def router(name, outer, lan, ports=""):
    sh(f"ip netns add {name}; ip link add name lan-{name} up type bridge")
    cable(name, "wan", "internet")
    cable(name, "lan", f"lan-{name}")
    sh(f"ip addr add {outer}/24 dev wan; ip addr add {lan}.1/24 dev lan; ip route add default dev wan", name)
    sh(
        "echo 1 >/proc/sys/net/ipv4/ip_forward; nft -f -",
        name,
        f"""
        table inet filter {{
          chain incoming {{ type filter hook input priority 0; iifname wan drop; }}
          chain passing {{ type filter hook forward priority 0; iifname wan ct state new drop; }}
          chain after {{ type nat hook postrouting priority 100; oifname wan masquerade {ports}; }}
        }}""",
    )


class Machine:
    program = shlex.split(os.environ.get("PEER_COMMAND", "")) or [JAVA, *QUICK_START, "-jar", JAR]

    def __init__(self, name, network, address):
        self.name, self.folder = name, Path(name).resolve()
        self.folder.mkdir()
        sh(f"ip netns add {name}")
        cable(name, "eth", network)
        self.move(network, address)

    def move(self, network, address):
        sh("ip addr flush dev eth scope global", self.name)
        sh(f"ip link set {self.name}-eth master {network}")
        route = "" if network == "internet" else f"ip route replace default via {address.rsplit('.', 1)[0]}.1"
        sh(f"ip addr add {address}/{'64 nodad' if ':' in address else 24} dev eth; {route}", self.name)

    def start(self, invitation=None, *options):
        words = [
            "serve",
            *(["--join"] if invitation else []),
            f"--grapevine.name={self.name}",
            *options,
            *os.environ.get("PEER_OPTIONS", "").split(),
        ]
        with open(self.folder / "log", "w") as log:
            self.process = subprocess.Popen(
                ["ip", "netns", "exec", self.name, *self.program, *words],
                cwd=self.folder,
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                text=True,
            )
        self.process.stdin.write(f"{invitation or ''}\n")
        self.process.stdin.close()
        until(f"{self.name} starts", lambda: self.call("workers"), pause=1)

    def stop(self):
        self.process.terminate()
        self.process.wait(PATIENCE)

    def start_go(self, **options):
        """Starts a peer of go-libp2p, and returns its address."""
        self.process = subprocess.Popen(
            ["ip", "netns", "exec", self.name, GO_PEER, json.dumps(options | {"gossip": "none"})],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            bufsize=1,
        )
        return json.loads(self.process.stdout.readline())["addresses"][0]

    def command(self, name, **parameters):
        print(json.dumps({"id": 1, "command": name, **parameters}), file=self.process.stdin)
        answer = next(line for line in map(json.loads, self.process.stdout) if "id" in line)
        if not answer["ok"]:
            raise OSError(answer["error"])

    def call(self, path, body=None, wait=PATIENCE):
        return json.loads(self.text(path, body, wait))

    def text(self, path, body=None, wait=PATIENCE):
        key = (self.folder / "data/access.key").read_text().strip()
        post = "" if body is None else f'-H "Content-Type: application/json" -H "Prefer: wait={wait}" --data-binary @-'
        line = f'curl -sS --fail-with-body --noproxy "*" -H "Authorization: Bearer {key}" {post} "127.0.0.1:8080/api/v1/{path}"'
        return sh(line, self.name, json.dumps(body))

    def invite(self):
        return self.call("network/invitations", {"member": True})["line"]

    def reach(self, other):
        return next((one["reach"] for one in self.call("workers")["items"] if one["name"] == other.name), None) or {}

    def reaches(self, other, way, detail=""):
        until(
            f"{self.name} reaches {other.name}: {way} {detail}",
            lambda: (reach := self.reach(other)).get("way") == way and detail in reach["detail"],
        )

    def job(self, worker, payload):
        """Runs a job on one worker, checks its result, and returns the seconds that it took."""
        began = time.monotonic()
        there = {"hard": [{"attribute": "name", "is": "EQUALS", "value": worker.name}]}
        job = self.call(
            "jobs", {"type": "echo", "payload": payload, "requirements": there, "timeout": f"PT{PATIENCE}S"}
        )
        if job["status"] not in ("SUCCEEDED", "REFUSED", "FAILED", "EXPIRED"):
            until("the job ends", lambda: job.update(self.call(f"jobs/{job['id']}")) or job["finishedAt"])
        seconds = time.monotonic() - began
        assert (job["status"], job["workerName"]) == ("SUCCEEDED", worker.name), json.dumps(job)[:3000]
        assert self.call(f"jobs/{job['id']}/result") == payload
        return seconds

    def received(self):
        """Bytes that have arrived at this machine."""
        return int(re.search(r"eth: *(\d+)", Path(f"/proc/{self.process.pid}/net/dev").read_text())[1])

    def processor(self):
        """Seconds of processor time that the peer has used."""
        return processor_seconds(self.process.pid)


def run(scenario, folder, *arguments):
    """Runs a scenario in namespaces. After a failure it prints the last 30 lines of each log, or $LOG_LINES."""
    try:
        namespaces.run(scenario, folder, *arguments)
    except AssertionError:
        subprocess.run('tail -n "${LOG_LINES:-30}" */log', shell=True, cwd=folder)
        raise
