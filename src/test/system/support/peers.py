"""Peers as processes of the packaged jar. The environment variables JAR, and JAVA or JAVA_HOME, choose the program."""

import os
import re
import signal
import subprocess
from pathlib import Path

from support import ROOT
from support.http import free_port


def _find_java_home():
    for home in [Path(os.environ.get("JAVA_HOME", "/")), *Path("/usr/lib/jvm").glob("*")]:
        if (home / "release").exists() and 'JAVA_VERSION="25' in (home / "release").read_text():
            return home
    return None


JAVA_HOME = _find_java_home()
JAVA = os.environ.get("JAVA", f"{JAVA_HOME}/bin/java" if JAVA_HOME else "java")
JAR = os.path.abspath(os.environ.get("JAR", ROOT / "target/grapevine.jar"))
IMAGE_OPTIONS = re.findall(r'"(-XX:(?!AOTCache)[^"]+)"', (ROOT / "Dockerfile").read_text())
QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")


def free_address():
    return f"/ip4/127.0.0.1/tcp/{free_port()}"


def as_arguments(settings):
    return [f"--grapevine.{name}={value}" for name, value in settings.items()]


def processor_seconds(pid):
    """The processor time of a process and of those of its children that have ended. Linux only."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


class Peer:
    """A peer with a new folder for its data and its log. It runs during its `with` block, and can be restarted."""

    def __init__(self, folder, arguments, jvm_options=QUICK_START):
        self.name = folder.name
        self.folder = folder
        self.port = free_port()
        self.jar = JAR
        self.arguments = [*arguments, f"--server.port={self.port}"]
        self.jvm_options = jvm_options
        folder.mkdir(mode=0o700)

    def start(self, *arguments, **popen_options):
        command = [JAVA, *self.jvm_options, "-jar", self.jar, *self.arguments, *arguments]
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(command, cwd=self.folder, stdout=log, stderr=log, **popen_options)

    def stop(self, signal_number=signal.SIGKILL):
        self.process.send_signal(signal_number)
        self.process.wait()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()
