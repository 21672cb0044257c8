"""Runs the commands of the guides for operators as they are written, on two bare Debians with systemd.

The machines are containers, and a user with sudo logs in by SSH. The commands come from the pages; only
placeholders are replaced, and a script that runs the jar stands in for the wheel, which ../setup covers. The check
fails if a block on these pages is neither used nor listed in ELSEWHERE. It needs Docker and Debian's packages.

The test of the backup runs on this machine instead, and needs only sqlite3 and rsync.
"""

import gzip
import hashlib
import os
import re
import shlex
import shutil
import subprocess
import textwrap
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support import ROOT, http
from support.peers import JAR, Peer, as_arguments, free_address
from support.waiting import until

NAME = f"grapevine-operate-{os.getpid()}"
PATIENCE = 600  # seconds for anything
GUIDES = "members server network access proxy network-key monitoring maintenance sizing"
PAGES = {name: (ROOT / f"docs/guides/{name}.md").read_text() for name in GUIDES.split()}
# A block marked as console is a transcript, and cannot be run.
UNUSED = {
    (page, textwrap.dedent(text))
    for page in PAGES
    for language, text in re.findall(r"(?ms)^ *```(\w*)\n(.*?)^ *```", PAGES[page])
    if language != "console"
}
BLOCKS = frozenset(UNUSED)
# These blocks need another system.
ELSEWHERE = {
    "network-key": "kubectl|docker",
    "access": "nas:8080",
    "proxy": "oauth2-proxy",
    "monitoring": "scrape_configs|sum by",
}
# What the installer of Debian leaves on a server.
BARE = """FROM {image}
RUN apt-get update && apt-get install -y --no-install-recommends systemd systemd-sysv dbus libpam-systemd sudo openssh-server iproute2
RUN useradd -m -s /bin/bash ada && echo 'ada ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ada && rm -f /usr/sbin/policy-rc.d
RUN su ada -c "ssh-keygen -q -N '' -f ~/.ssh/id_ed25519 && cd ~/.ssh && cp *.pub authorized_keys && echo 'StrictHostKeyChecking no' >config"
CMD umount -R /sys/fs/cgroup; mount -t cgroup2 none /sys/fs/cgroup && exec /lib/systemd/systemd
"""


def block(page, part):
    [found] = [one for one in BLOCKS if one[0] == page and part in one[1]]
    UNUSED.discard(found)
    return found[1]


def inline(page, start):
    return re.search(f"`({re.escape(start)}[^`]*)`", PAGES[page])[1]


def docker(*words, text=""):
    done = subprocess.run(
        ["docker", *words],
        input=text,
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        timeout=3 * PATIENCE,
    )
    if done.returncode:
        raise OSError(f"{words[-1]}\nended with {done.returncode}: {done.stdout[-3000:]}")
    return done.stdout


class Machine:
    def __init__(self, name):
        self.name, self.container = name, f"{NAME}-{name}"
        docker(
            "run",
            "-dt",
            "--name",
            self.container,
            "--hostname",
            name,
            "--network",
            NAME,
            "--network-alias",
            name,
            "-e",
            "container=docker",
            "--cap-add",
            "SYS_ADMIN",
            "--cap-add",
            "NET_ADMIN",
            "--security-opt",
            "apparmor=unconfined",
            "--cgroupns",
            "private",
            "--tmpfs",
            "/run",
            NAME,
        )
        self.until("true")

    def run(self, lines, text=""):
        """Runs commands in a new login. The first that fails ends them."""
        command = "bash -l -e -o pipefail -c " + shlex.quote(lines)
        return docker("exec", "-i", "-u", "ada", self.container, "ssh", "-q", "localhost", command, text=text)

    def do(self, lines, expected=""):
        print(textwrap.indent(re.sub(r"grapevine-[\w-]{50,}", "LINE", lines.strip()), f"{self.name}$ "), flush=True)
        said = self.run(lines)
        assert re.search(expected, said), said
        return said

    def until(self, lines):
        end = time.monotonic() + PATIENCE
        while True:
            try:
                return self.run(lines)
            except OSError:
                if time.monotonic() > end:
                    raise
                time.sleep(2)

    def save(self, file, text):
        self.run(f"{'sudo ' * file.startswith('/')}tee {file}", text)

    def start(self, lines, expected="is ready as peer"):
        """Leaves commands running as a terminal would, and returns what stops them."""
        log = f"~/log-{time.monotonic_ns()}"
        self.do(f"set -m; (\n{lines.strip()}\n) </dev/null >{log} 2>&1 & echo $! >{log}.group")
        self.until(f'grep -q "{expected}" {log} || ! sudo kill -0 -- -$(cat {log}.group)')
        self.run(f'grep -q "{expected}" {log} || {{ cat {log}; false; }}')
        return lambda: self.run(
            f"for one in TERM $(yes 0 | head -n {PATIENCE}); do sudo kill -$one -- -$(cat {log}.group) || break; sleep 1; done"
        )


@pytest.fixture
def machines(options):
    try:
        docker("build", "-t", NAME, "-", text=BARE.format(image=options.debian_image))
        docker("network", "create", NAME)
        yield Machine("laptop"), Machine("other-machine")
    finally:
        for words in (
            ["rm", "-f", f"{NAME}-laptop", f"{NAME}-other-machine"],
            ["network", "rm", NAME],
            ["rmi", "--no-prune", NAME],
        ):
            subprocess.run(["docker", *words], capture_output=True)


def test_guides_for_operators_work_as_they_are_written(machines):
    first, other = machines
    install(first, other)
    stop_first = first.start(block("members", "grapevine serve"))
    join_and_remove(first, other)
    run_as_service(first, other)
    run_behind_proxy(first)
    stop_first()
    start_with_other_settings(first)
    give_keys_to_clients(first)
    missed = [one for one in UNUSED if one[0] not in ELSEWHERE or not re.search(ELSEWHERE[one[0]], one[1])]
    assert not missed, f"These blocks are not checked: {missed}"


def install(first, other):
    with ThreadPoolExecutor() as threads:
        list(
            threads.map(
                lambda one: one.do("sudo apt-get install -y openjdk-25-jre-headless curl openssl sqlite3 rsync"),
                (first, other),
            )
        )

    for one in first, other:
        docker("cp", JAR, f"{one.container}:/home/ada/grapevine.jar")
        one.save(
            "/usr/local/bin/grapevine",
            '#!/bin/sh\nexec java -XX:TieredStopAtLevel=1 -jar /home/ada/grapevine.jar "$@"\n',
        )
        one.run("sudo chmod 755 /usr/local/bin/grapevine")


def invitation(first):
    return re.search(r"grapevine-[\w-]{50,}", first.do(block("members", "grapevine invite --member\n")))[0]


def join_and_remove(first, other):
    stop = other.start(f"GRAPEVINE_INVITATION={invitation(first)} grapevine serve --join")
    first.until('grapevine members | grep "other-machine *connected"')

    first.do(block("network", "doctor"), "connected to one other peer")
    first.do(block("access", "KEY=$(cat"), "items")
    first.do(block("monitoring", "curl"), "grapevine_connections")
    first.save("backup.sh", block("maintenance", "sqlite3"))
    first.do(
        inline("maintenance", "sh backup") + '; sqlite3 ~/grapevine-backup/grapevine.db "SELECT name FROM peer_names"',
        other.name,
    )
    first.do(block("network-key", "printf") + "cat new.key", "[0-9a-f]{64}")
    first.do("grapevine appoint other-machine", "is an administrator")
    first.do("grapevine remove other-machine", "was removed")
    stop()


def run_as_service(first, other):
    other.do(block("server", "useradd"))
    other.save("/etc/systemd/system/grapevine.service", block("server", "[Unit]"))
    other.save("/etc/default/grapevine", block("server", "GRAPEVINE_NAME"))
    other.start(
        block("server", "sudo -u grapevine java -jar /opt/grapevine/grapevine.jar serve --join").replace(
            "INVITATION", invitation(first)
        )
    )()
    other.start(block("server", "daemon-reload"))()
    other.do(inline("server", "sudo cat") + " | wc -c", r"\d\d")
    other.do(block("maintenance", "sudo install"))
    other.until('test $(sudo journalctl -u grapevine | grep -c "gpu-box is ready") = 2')
    first.until("grapevine appoint gpu-box")
    other.until(block("server", "grapevine.jar invite"))
    assert not re.search("WARN|ERROR|Failed", log := other.run("sudo journalctl -u grapevine")), log
    docker("restart", other.container)
    other.until(
        'cd /var/lib/grapevine && sudo -u grapevine java -jar /opt/grapevine/grapevine.jar members | grep "laptop *connected"'
    )
    first.do("grapevine remove gpu-box; grapevine doctor", "was removed")
    other.run("sudo systemctl stop grapevine")


def run_behind_proxy(first):
    first.run("sudo apt-get install -y --no-install-recommends nginx postgresql")
    first.save("/etc/nginx/sites-enabled/default", f"server {{ listen 80; {block('proxy', 'location')} }}")
    first.run("sudo systemctl restart nginx")
    first.until('curl -fsS -H "Authorization: Bearer $(cat data/access.key)" 127.0.0.1/work/api/v1/jobs')


def start_with_other_settings(first):
    first.run('''echo 127.0.0.1 db | sudo tee -a /etc/hosts; sudo ip addr add 100.101.102.104/32 dev lo
                 sudo -u postgres psql -c "CREATE USER grapevine PASSWORD 'secret'" -c "CREATE DATABASE grapevine OWNER grapevine"''')
    first.start(block("maintenance", "jdbc:postgresql").replace("…", "secret"))()
    query = shlex.quote(block("monitoring", "job_overview"))
    first.do(f"psql postgresql://grapevine:secret@db/grapevine -c {query}", "worker_name")
    first.start(block("network", "network.listen"), "ready as peer.*100.101.102.104")()
    first.start(block("sizing", "java"))()
    first.start(block("network", "network.announce"), "ready as peer.*203.0.113.7")()
    for page, part in ("proxy", "allowed-hosts"), ("proxy", "issuer-uri"), ("monitoring", "otlp"):
        first.start(block(page, part))()


def give_keys_to_clients(first):
    keys = {
        name: first.run(inline("access", "openssl rand")).strip() for name in ("YOUR-KEY-1", "YOUR-KEY-2", "YOUR-KEY")
    }
    settings = block("access", "build-server") + "---\n" + block("monitoring", "right: metrics")
    first.run("cat >application.yaml", re.sub("|".join(keys), lambda name: keys[name[0]], settings))
    first.start(block("access", "chmod"))
    first.do(
        f'curl -fsS -H "Authorization: Bearer {keys["YOUR-KEY"]}" 127.0.0.1:8080/actuator/prometheus',
        "grapevine_connections",
    )
    first.do(
        f"""curl -fsS -H "Authorization: Bearer {keys["YOUR-KEY-2"]}" -H 'Content-Type: application/json' -H 'Prefer: wait=20' \\
                 -d '{{"type": "echo", "payload": "hello"}}' 127.0.0.1:8080/api/v1/jobs""",
        "echo",
    )


class PeerWithFiles(Peer):
    """A lone peer whose jobs compress a file."""

    def __init__(self, folder):
        network = {"network.listen": free_address(), "network.mdns": False}
        super().__init__(folder, ["serve", *as_arguments(network | {"process.commands.compress.arguments": "gzip"})])

    def await_ready(self):
        until("the peer is ready", lambda: self.call("GET", "/actuator/health/readiness")[0] == 200)

    def call(self, method, path, body=None, send=http.call):
        key = (self.folder / "data/access.key").read_text().strip()
        headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/octet-stream"}
        return send(self.port, method, path, body, headers | {"Content-Disposition": 'attachment; filename="a.bin"'})

    def compress(self, file):
        """Returns the path of a job that has succeeded."""
        job = "jobs/" + self.call("POST", "queues/compress/jobs", file)[1]["id"]
        until("the job succeeds", lambda: self.call("GET", job)[1]["status"] == "SUCCEEDED")
        return job

    def await_deletion(self, file):
        blob = self.folder / "data/grapevine-files" / hashlib.sha256(file).hexdigest()
        until("the file is deleted", lambda: not blob.exists())

    def await_retention(self):
        """Waits for a whole pass. Each pass begins by releasing the uploads that a job has taken over."""
        uploads = ["sqlite3", self.folder / "data/grapevine.db", "SELECT 1 FROM file_uses WHERE role = 'UPLOAD'"]
        for file in os.urandom(10), os.urandom(10):
            assert self.call("PUT", f"files/{hashlib.sha256(file).hexdigest()}", file)[0] == 204
            self.compress(file)
            until("the upload is released", lambda: not subprocess.check_output(uploads))


@pytest.mark.skipif(not all(map(shutil.which, ["sqlite3", "rsync"])), reason="This test needs sqlite3 and rsync.")
def test_backup_restores_the_files_of_jobs_that_were_deleted_while_it_ran(tmp_path):
    with PeerWithFiles(tmp_path / "original") as peer:
        peer.await_ready()
        jobs = {peer.compress(file): file for file in map(os.urandom, [2_000, 300_000, 3_000_000])}
        # A job pins its files for some seconds after its end. Those pins are gone once a later file could be deleted.
        peer.call("DELETE", peer.compress(b"later"))
        peer.await_deletion(b"later")

        # The script pauses at the worst moment, when it has copied the database but no file.
        script = 'sqlite3() { command sqlite3 "$@"; echo copied; cat; }\n' + block("maintenance", "sqlite3")
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        with subprocess.Popen(
            ["sh", "-c", script], cwd=peer.folder, env=os.environ | {"HOME": str(tmp_path)}, **pipes
        ) as backup:
            assert backup.stdout.readline() == b"copied\n"
            for job in jobs:
                assert peer.call("DELETE", job)[0] == 204
            peer.await_retention()
            backup.stdin.close()
            while backup.poll() is None:  # The blob of a refused upload appears and vanishes in spite of the mark.
                assert peer.call("PUT", "files/" + "0" * 64, os.urandom(200_000))[0] == 400
        assert backup.returncode == 0
        for file in jobs.values():
            peer.await_deletion(file)

    assert all(len(blob.name) == 64 for blob in (tmp_path / "grapevine-backup/grapevine-files").iterdir())
    restored = PeerWithFiles(tmp_path / "restored")
    shutil.copytree(tmp_path / "grapevine-backup", restored.folder / "data")
    with restored:
        restored.await_ready()
        for job, file in jobs.items():
            assert restored.call("GET", f"{job}/payload", send=http.exchange) == (200, file)
            assert gzip.decompress(restored.call("GET", f"{job}/result", send=http.exchange)[1]) == file
