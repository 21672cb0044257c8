"""What happens to machines in their life, for real: each situation is made, and `doctor` has to name it.

    internet 11.0.0.0/24 --+-- server            public, also by IPv6
                           +-- home router       the pc and the laptop are behind it
                           +-- cafe router       has the numbers of the home network; no hole can be punched
                           +-- office router     has other numbers; no hole can be punched

It needs what test_nat.py needs, and faketime for the step `clock`. Each step leaves the network as it found it, so
--step can choose some.
"""

import contextlib
import json
import re
import shutil
import signal
import subprocess
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

from nat.lab import Machine, router, run
from support.namespaces import sh
from support.waiting import PATIENCE, until

# "ct state new" would also match a connection that was opened before the firewall began to track them.
NEW_CONNECTIONS = "tcp dport 4001 tcp flags & (syn | ack) == syn"
# Notes each job, and needs three seconds for it.
ENDPOINT = """
import http.server, sys, time
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open('runs', 'ab') as runs:
            runs.write(self.rfile.read(int(self.headers['Content-Length'])) + b'\\n')
        time.sleep(3)
        self.send_response(204)
        self.end_headers()
http.server.ThreadingHTTPServer(('127.0.0.1', int(sys.argv[1])), Handler).serve_forever()
"""


class Member(Machine):
    def __init__(self, name, network, address, *options):
        super().__init__(name, network, address)
        self.home, self.options = (network, address), options

    def start(self, invitation=None, *options):
        super().start(invitation, *self.options, *options)

    def restart(self, *options):
        self.stop()
        self.start(None, *options)

    def cli(self, *words, text=""):
        done = subprocess.run(
            ["ip", "netns", "exec", self.name, *self.program, *words],
            cwd=self.folder,
            input=text,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=PATIENCE,
        )
        return done.stdout.strip()

    def findings(self):
        return [" ".join(filter(None, one.values())) for one in self.call("doctor")["findings"]]

    def faults(self):
        return [one for one in self.findings() if not one.startswith(("OK", "NOTE"))]

    def finds(self, pattern):
        """Asks once, since the doctor looks anew."""
        findings = self.findings()
        found = [one for one in findings if re.search(pattern, one)]
        assert found, f"{self.name} does not find {pattern}: {findings}"
        print(f"  {self.name}: {found[0]}")

    def is_healthy(self):
        assert not (faults := self.faults()), f"{self.name}: {faults}"

    def await_alone(self):
        until(f"{self.name} is alone", lambda: not self.call("network")["connections"], pause=1)

    def fails_to_join(self, line, pattern):
        for said in self.cli("serve", "--join", text=line), self.cli("doctor"):
            assert re.search(pattern, said), said
        print(f"  join and doctor: {said}")

    def serve(self, port):
        process = subprocess.Popen(
            ["ip", "netns", "exec", self.name, sys.executable, "-c", ENDPOINT, str(port)],
            cwd=self.folder,
            stderr=subprocess.DEVNULL,
        )
        until("the server listens", lambda: sh(f'bash -c ": </dev/tcp/127.0.0.1/{port}"', self.name) == "")
        return process

    @contextlib.contextmanager
    def firewall(self, **rules):
        chains = "".join(
            f"chain {hook} {{ type filter hook {hook} priority 0; {rule} drop; }}; " for hook, rule in rules.items()
        )
        sh("nft -f -", self.name, f"table inet wall {{ {chains} }}")
        try:
            yield
        finally:
            sh("nft delete table inet wall", self.name)

    @contextlib.contextmanager
    def at(self, network, address):
        self.move(network, address)
        try:
            yield
        finally:
            self.move(*self.home)

    @contextlib.contextmanager
    def unplugged(self):
        sh(f"ip link set {self.name}-eth nomaster")
        try:
            yield
        finally:
            sh(f"ip link set {self.name}-eth master {self.home[0]}")


# The steps share one network, which live() builds.
server: Member
pc: Member
laptop: Member
guest: Member
endpoint: subprocess.Popen
used: str  # an invitation with which a machine has joined


def healthy():
    for one, other in (laptop, pc), (pc, laptop), (laptop, server), (pc, server):
        one.reaches(other, "DIRECT")
    for machine in server, pc, laptop:
        until(f"{machine.name} has no fault", lambda machine=machine: not machine.faults())


def join():
    """`serve --join` fails, and no peer runs."""
    with guest.at("lan-office", "192.168.3.20"):
        guest.fails_to_join(pc.invite(), "Nothing answers.*separate private networks")
    with guest.at("lan-cafe", "192.168.1.20"):
        guest.fails_to_join(pc.invite(), "Nothing answers.*separate private networks")
    with guest.at("internet", "2001:db8::20"):
        guest.fails_to_join(pc.invite(), "IPv6 only")
    with guest.firewall(output="tcp dport 4001"):
        guest.fails_to_join(server.invite(), "firewall.*outgoing")
    with pc.firewall(input=NEW_CONNECTIONS):
        guest.fails_to_join(pc.invite(), "a firewall blocks.*incoming TCP port 4001")
    assert "The inviting machine is reachable now" in guest.cli("doctor")
    guest.fails_to_join(used, "already been used.*Run grapevine invite again")
    guest.start()
    guest.finds("ERROR join .*already been used")
    guest.process.kill()


def firewall():
    """A firewall on one side, and then a machine that it cuts off."""
    with pc.firewall(input=NEW_CONNECTIONS):
        pc.finds("WARNING port .*cannot dial this machine.*incoming TCP port 4001 in the firewall of this machine")
        laptop.finds("peer pc .*cannot dial it.*firewall of pc")
    pc.is_healthy()
    with laptop.firewall(output=NEW_CONNECTIONS):
        laptop.finds("peer server .*cannot dial it.*outgoing")
    with pc.firewall(input="tcp dport 4001", output="tcp dport 4001"):
        pc.await_alone()
        pc.finds("WARNING peer laptop .*a firewall blocks")


def travel():
    """The laptop travels, with a relay and without one."""
    with laptop.at("lan-cafe", "192.168.1.12"):
        laptop.reaches(pc, "RELAYED")
        laptop.finds("NOTE peer pc Nothing answers.*through another member.*forwarded port")
        laptop.is_healthy()
    healthy()
    with server.unplugged():
        with laptop.at("lan-office", "192.168.3.10"):
            laptop.await_alone()
            laptop.finds("WARNING peer pc Nothing answers.*laptop itself is no longer at.*VPN")
        with laptop.at("internet", "2001:db8::21"):
            until("the peer has its new address", lambda: "/ip6/" in laptop.call("network")["addresses"][0])
            laptop.finds("WARNING peer pc This machine has IPv6 only")


def announce():
    """The home router has got another address than the one that the pc announces."""
    pc.restart("--grapevine.network.announce=/ip4/11.0.0.99/tcp/4001")
    pc.reaches(pc, "RELAYED")
    pc.finds("WARNING address .*11.0.0.2.*announces 11.0.0.99.*grapevine.network.announce")
    pc.restart()


def clock():
    """The clock of the pc jumps two days ahead, which also ends its invitations."""
    if not shutil.which("faketime"):
        return print("  SKIPPED: faketime is not installed")
    line = pc.invite()
    library = sh("faketime -m now printenv LD_PRELOAD").strip()
    pc.program = [
        "env",
        f"LD_PRELOAD={library}",
        "FAKETIME=+2d",
        "FAKETIME_DONT_FAKE_MONOTONIC=1",
        "FAKETIME_FORCE_MONOTONIC_FIX=0",
        *Member.program,
    ]
    try:
        pc.restart()
        pc.reaches(laptop, "DIRECT")
        pc.finds(r"WARNING clock The clock of this machine is 172\d+ s ahead.*NTP\) here")
        laptop.finds(r"WARNING clock The clock of pc .*NTP\) there")
        guest.fails_to_join(line, "no longer valid.*Run grapevine invite again")
    finally:
        del pc.program
        pc.restart()


def disk():
    """The disk of the laptop fills up."""
    sh(f"mount -o remount,size=$(($(du -sm {laptop.folder}/data | cut -f1) + 20))m {laptop.folder}/data")
    try:
        sh(f"cat /dev/zero >{laptop.folder}/data/filler || true")
        laptop.finds("ERROR disk .* is full.*Free some space")
    finally:
        sh(f"rm {laptop.folder}/data/filler; mount -o remount,size=4g {laptop.folder}/data")


def hang():
    """An endpoint is frozen."""
    endpoint.send_signal(signal.SIGSTOP)
    pc.finds("WARNING work type slow .*does not answer.*restart it")
    endpoint.send_signal(signal.SIGCONT)
    pc.is_healthy()


def sleep():
    """The laptop sleeps while the pc finishes its jobs: just past their lease, and until all connections are dead."""
    runs = pc.folder / "runs"
    for seconds, timeout in (8, "PT10M"), (13, "PT10S"), (60, "PT10S"):
        runs.write_text("")
        jobs = [
            laptop.call(
                "jobs", {"type": "slow", "payload": delivery, "delivery": delivery, "timeout": timeout}, wait=0
            )["id"]
            for delivery in ("AT_LEAST_ONCE", "AT_MOST_ONCE")
        ]
        until(
            "both jobs run",
            lambda jobs=jobs: (
                runs.read_text().count("ONCE") == 2
                and all(laptop.call(f"jobs/{job}")["status"] == "RUNNING" for job in jobs)
            ),
        )
        laptop.process.send_signal(signal.SIGSTOP)
        with laptop.unplugged():
            time.sleep(seconds)
        laptop.process.send_signal(signal.SIGCONT)
        took = until("both jobs end", lambda jobs=jobs: all(laptop.call(f"jobs/{job}")["finishedAt"] for job in jobs))
        for job in (laptop.call(f"jobs/{job}") for job in jobs):
            assert (job["status"], len(job["attempts"])) == ("SUCCEEDED", 1), json.dumps(job)
        assert runs.read_text().count("ONCE") == 2
        print(f"  asleep for {seconds} s, timeout {timeout}: each job ran once, and succeeded {took:.1f} s after that")
        healthy()


def off():
    """One machine is removed, one is closed, one is shut down: no fault, also after a restart of the last one."""
    shutil.rmtree(guest.folder / "data", ignore_errors=True)
    guest.start(server.invite())
    pc.reaches(guest, "DIRECT")
    lines = len((pc.folder / "log").read_text().splitlines())
    server.cli("remove", "guest")
    guest.await_alone()
    guest.finds("ERROR network This machine was removed.*invite")
    pc.is_healthy()
    guest.process.kill()

    def last_seen():
        return {one["name"]: one["lastSeen"] and one["lastSeen"][:19] for one in pc.call("network/members")["items"]}

    with laptop.unplugged():
        pc.is_healthy()
        server.stop()
        pc.await_alone()
        pc.is_healthy()
        before, log = last_seen(), (pc.folder / "log").read_text().splitlines()[lines:]
        pc.restart()
        pc.is_healthy()
        assert last_seen() == before and before["laptop"] and before["server"] and "guest" not in before, (
            before,
            last_seen(),
        )
        assert pc.call("../../actuator/health")["status"] == "UP"
        assert not (
            warnings := [
                line for line in log + (pc.folder / "log").read_text().splitlines() if re.search("WARN|ERROR", line)
            ]
        ), warnings
        print(pc.cli("members"), pc.cli("doctor"), sep="\n")
    server.start()


def live(*chosen):
    global server, pc, laptop, guest, endpoint, used
    sh("mount -t tmpfs none /run; ip link add name internet up type bridge")
    router("home", "11.0.0.2", "192.168.1")
    router("cafe", "11.0.0.3", "192.168.1", "fully-random")
    router("office", "11.0.0.4", "192.168.3", "fully-random")
    server, guest = Member("server", "internet", "11.0.0.10"), Member("guest", "lan-home", "192.168.1.20")
    laptop = Member("laptop", "lan-home", "192.168.1.11")
    pc = Member(
        "pc",
        "lan-home",
        "192.168.1.10",
        "--grapevine.http.endpoints.slow.url=http://127.0.0.1:9000",
        "--grapevine.http.endpoints.slow.concurrency=2",
    )
    sh("ip addr add 2001:db8::10/64 nodad dev eth; ip route add default dev eth", "server")
    sh("mkdir laptop/data; mount -t tmpfs -o size=4g,mode=700 none laptop/data")
    endpoint = pc.serve(9000)
    server.start()
    server.is_healthy()
    used = server.invite()
    with ThreadPoolExecutor() as threads:
        list(threads.map(Member.start, (pc, laptop), (used, server.invite())))
    server.reaches(pc, "DIRECT")
    server.cli("appoint", "pc")
    failed = []
    for step in (one for one in STEPS if one.__name__ in chosen or not chosen):
        healthy()
        print(f"{step.__name__}: {step.__doc__}")
        try:
            step()
        except AssertionError, OSError:
            traceback.print_exc()
            failed.append(step.__name__)
    assert not failed, failed


STEPS = [join, firewall, travel, disk, hang, sleep, announce, clock, off]


def test_doctor_names_each_situation(nat_folder, options):
    assert set(options.step) <= {step.__name__ for step in STEPS}
    run(live, nat_folder, *options.step)
