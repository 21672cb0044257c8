"""Users who type into shells on pseudo-terminals. Each has a machine: a network namespace with a host name.

Use them in a scenario that support.namespaces runs in the folder of the fixture users_folder.
"""

import os
import pty
import re
import select
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from support.namespaces import sh

PATIENCE = 300  # seconds for anything
PYTHON = os.path.realpath(sys.executable)  # Other users cannot reach the virtual environment.


class Machine:
    def __init__(self, name, number):
        self.name, self.user, self.home = name, 62_000 + number, Path(name).resolve()
        holder = subprocess.Popen(
            ["unshare", "--net", "--uts", "sh", "-c", f"hostname {name}; echo; exec sleep 1d"], stdout=subprocess.PIPE
        )
        holder.stdout.readline()
        self.enter = [shutil.which("nsenter"), f"--target={holder.pid}", "--net", "--uts"]
        inside = " ".join(self.enter)
        sh(f"""install -d -o {self.user} -g {self.user} {name}
               echo {name}:x:{self.user}:{self.user}::{self.home}:/bin/bash >>passwd
               ip link add {name} up master lan type veth peer name eth netns {holder.pid}
               {inside} sh -ec 'ip link set lo up; ip link set eth up; ip addr add 192.168.7.{number}/24 dev eth' """)


class Terminal:
    """A window with a shell of the machine's user."""

    def __init__(self, machine):
        self.name, self.unread = machine.name, ""
        work = Path.cwd()
        # uv's own installer has put ~/.local/bin on the PATH.
        variables = {
            "HOME": str(machine.home),
            "USER": machine.name,
            "TERM": "xterm",
            "LANG": "C.UTF-8",
            "PS1": "<$?> ",
            "PATH": f"{machine.home}/.local/bin:{work}/bin",
            "UV_NO_INDEX": "1",
            "UV_OFFLINE": "1",
            "UV_FIND_LINKS": f"{work}/wheels",
            "UV_PYTHON": PYTHON,
        }
        user = [shutil.which("setpriv"), f"--reuid={machine.user}", f"--regid={machine.user}", "--clear-groups"]
        self.shell, self.master = pty.fork()
        if not self.shell:
            signal.signal(
                signal.SIGINT, signal.SIG_DFL
            )  # A script's background jobs ignore Ctrl+C, and so would this shell.
            os.chdir(machine.home)
            os.execve(machine.enter[0], [*machine.enter, *user, "bash", "--norc", "--noediting"], variables)
        os.set_inheritable(self.master, False)  # Another shell would keep this terminal open.
        self.finish()

    def type(self, line):
        os.write(self.master, line.encode() + b"\n")

    def expect(self, pattern):
        """Reads up to the pattern, and returns the text that stays on the screen. A prompt that comes first is a failure."""
        end = time.monotonic() + PATIENCE
        while not (found := re.search(pattern, self.unread)):
            assert not re.search(r"<\d+> ", self.unread), f"{self.name} did not print {pattern}:\n{self.unread}"
            assert select.select([self.master], [], [], max(0, end - time.monotonic()))[0], (
                f"{self.name} hangs:\n{self.unread}"
            )
            self.unread += os.read(self.master, 1 << 16).decode(errors="replace")
        text, self.unread = self.unread[: found.end()], self.unread[found.end() :]
        lines = [re.sub(r"\x1b\[[\d;?]*\w", "", line.split("\r")[-1]) for line in text.split("\r\n")]
        for line in filter(None, lines):
            print(f"{self.name:>6}|", re.sub(r"grapevine-[\w-]{60,}", "grapevine-...", line), flush=True)
        return "\n".join(lines)

    def finish(self, code=0):
        """Waits for the prompt, which has the exit code."""
        return self.expect(f"<{code}> ")

    def do(self, line, expected="", code=0):
        self.type(line)
        said = self.finish(code)
        assert re.search(expected, said.partition("\n")[2], re.MULTILINE), f"{line} did not print {expected}"
        return said

    def interrupt(self):
        """Presses Ctrl+C, and waits for the prompt."""
        os.write(self.master, b"\x03")
        self.finish(r"\d+")


def machines(*names):
    sh("""cp /etc/passwd passwd; mount --bind passwd /etc/passwd; mount -t tmpfs none /run
          ip link add lan up type bridge mcast_snooping 0""")
    return [Machine(name, number) for number, name in enumerate(names, 1)]
