"""The example on five machines, each of which is a network namespace. All peers keep their default limits and timeouts.

    PostgreSQL --2 ms-- web-1, web-2 ---+--- near
                                        +--- NAT --slow links-- far-1, far-2

The working directory has the installation in `venv`, and the application in `example`.
"""

import contextlib
import os
import shutil
import subprocess
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from nat import lab
from support.links import MBIT, Link, Wire
from support.namespaces import sh
from support.peers import as_arguments
from support.postgres import Postgres
from support.waiting import until

PATIENCE = 300  # seconds for anything
TYPES = ["scan", "read-page", "merge"]
BROWSER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def together(*functions):
    with ThreadPoolExecutor(len(functions)) as threads:
        for future in [threads.submit(function) for function in functions]:
            future.result()


def host_of(worker_name):
    """A requester adds a part of the peer id to a name that it has seen before."""
    return (worker_name or "").partition(" ")[0]


class Host(lab.Machine):
    """A machine with the application, and one small disk for the peer's data and all temporary files."""

    def __init__(self, name, network, address):
        super().__init__(name, network, address)
        self.address, self.disk, self.invitation = address, self.folder / "disk", ""
        self.lock = threading.Lock()
        shutil.copytree("example", self.folder, dirs_exist_ok=True)
        sh(f"""cd {name}; touch log; mkdir disk data; mount -t tmpfs -o size=400m none disk
               mkdir -m 700 disk/data disk/tmp; mount --bind disk/data data""")

    def launch(self, *command, log="log"):
        variables = {
            "PATH": f"{Path.cwd()}/venv/bin:{os.environ['PATH']}",
            "HOME": self.folder,
            "XDG_CACHE_HOME": Path.cwd() / "cache",
            "TMPDIR": self.disk / "tmp",
            "JAVA_TOOL_OPTIONS": f"-Djava.io.tmpdir={self.disk}/tmp",
            "GRAPEVINE_INVITATION": self.invitation,
        }
        with open(self.folder / log, "a") as output:
            command = ["ip", "netns", "exec", self.name, *command]
            # Linux shares the processors between sessions, so one busy machine does not starve the others.
            return subprocess.Popen(
                command, cwd=self.folder, env=variables, stdout=output, stderr=output, start_new_session=True
            )

    def start_peer(self, *arguments):
        def starts():
            return (self.folder / "log").read_text().count("is ready as peer")

        before, join = starts(), ["--join"] if self.invitation else []
        self.process = self.launch("grapevine", *arguments, *join, f"--grapevine.name={self.name}")
        until(f"{self.name} starts", lambda: starts() > before or self.process.poll() is not None, PATIENCE)
        assert self.process.poll() is None, f"{self.name} has ended during its start"

    def processes(self):
        """Returns the name of each living process by its id."""
        namespace, found = os.stat(f"/run/netns/{self.name}").st_ino, {}
        for pid in filter(str.isdecimal, os.listdir("/proc")):
            with contextlib.suppress(OSError):  # It has ended.
                if os.stat(f"/proc/{pid}/ns/net").st_ino == namespace:
                    found[int(pid)] = Path(f"/proc/{pid}/comm").read_text().strip()
        return found


class Site(Host):
    """A requester and the web application. While its lock is held, requests wait as they would at a load balancer."""

    def __init__(self, name, address, database):
        super().__init__(name, "internet", address)
        self.settings = database.peer_settings() | {"roles": "requester"}
        link = Link(name, database.port)
        for direction in link.up, link.down:
            direction.configure(float("inf"), 0.001)

    def start(self):
        self.start_application()
        self.start_peer("serve", *as_arguments(self.settings))

    def start_application(self):
        self.application = self.launch("flask", "run", f"--host={self.address}", log="flask.log")
        until(f"Flask starts on {self.name}", lambda: self.browse("/"), PATIENCE)

    def stop_application(self):
        self.application.terminate()
        self.application.wait(PATIENCE)

    def browse(self, path, content=None, headers=()):
        request = urllib.request.Request(f"http://{self.address}:5000{path}", content, dict(headers))
        with BROWSER.open(request, timeout=PATIENCE) as response:
            return response.url, response.read()


class Worker(Host):
    """Its lock keeps two faults from hitting it at once."""

    def start(self):
        self.start_peer("work", "tasks.py")


class PoolWorker(Worker):
    def __init__(self, name, address, round_trip, down, up):
        self.wire = Wire(f"to-{name}", "lan-nat", round_trip, down, up)
        super().__init__(name, f"to-{name}", address)

    def start(self):
        """It has no volume, so it joins as a new machine. Its temporary files stay, as in a pod's emptyDir."""
        sh(f"find {self.name}/data -mindepth 1 -delete")
        super().start()


class Deployment:
    def __init__(self):
        # Java names files in /tmp after process ids, which other PID namespaces have too.
        sh("""mount -t tmpfs none /run; mount -t tmpfs none /tmp; ip link set lo up
              ip link add name internet address 02:00:00:00:00:01 up type bridge; ip addr add 11.0.0.1/24 dev internet""")
        lab.router("nat", "11.0.0.2", "192.168.1")
        self.database = Postgres(Path.cwd())
        self.sites = [Site(f"web-{number}", f"11.0.0.1{number}", self.database) for number in (1, 2)]
        self.near = Worker("near", "internet", "11.0.0.20")
        self.pool = [
            PoolWorker("far-1", "192.168.1.11", round_trip=0.04, down=16 * MBIT, up=4 * MBIT),
            PoolWorker("far-2", "192.168.1.12", round_trip=0.1, down=6 * MBIT, up=1 * MBIT),
        ]
        self.workers = [self.near, *self.pool]
        self.hosts = self.sites + self.workers

    def start(self):
        first, second = self.sites
        self.database.start()
        first.start()
        second.invitation = first.invite()
        self.near.invitation = first.call("network/invitations", {"types": TYPES, "children": True})["line"]
        invitation = first.call("network/invitations", {"types": TYPES, "pool": "far", "children": True})["line"]
        for worker in self.pool:
            worker.invitation = invitation
        together(*(host.start for host in self.hosts[1:]))

    def stop(self):
        together(*(site.stop_application for site in self.sites), *(host.stop for host in self.hosts))
        self.database.stop("fast")

    def tree(self, job):
        """Returns the states of a job and of its children."""
        return [self.sites[0].call(f"jobs/{job}"), *self.sites[0].call(f"jobs?limit=200&parent={job}")["items"]]
