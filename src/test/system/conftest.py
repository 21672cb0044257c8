"""The options and the shared fixtures of the system tests."""

import contextlib
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from history.faults import ALL_FAULTS
from support import ROOT, namespaces
from support.terminals import PYTHON


def pytest_addoption(parser):
    add = parser.getgroup("system", "System tests").addoption
    add("--step", action="append", default=[], help="run only this step of a test that has steps; may be repeated")
    add("--wheel", action="append", default=[], help="install this wheel instead of building it; name both of them")
    add("--debian-image", default="debian:13", help="the image of the operator's machines (default: %(default)s)")
    add(
        "--earlier", action="append", default=[], type=os.path.abspath, metavar="FOLDER", help="a build to upgrade from"
    )
    add("--model-servers", type=os.path.abspath, metavar="PROGRAM", help="the program that starts model servers")

    add = parser.getgroup(
        "history", "The history checker; the check of the application shares --seed and --seconds"
    ).addoption
    add("--seed", type=int, default=1, help="fixes the choices of clients and faults, but not their timing")
    add("--seconds", type=int, default=120, help="how long the clients submit jobs (default: %(default)s)")
    add("--slow", type=int, default=1, help="multiplies the time that peers get to start and to finish their jobs")
    add("--faults", default=",".join(ALL_FAULTS), help="default: %(default)s")
    add("--sqlite", action="store_true", help="give each requester a store of its own")
    add("--bucket", action="store_true", help="keep files in a SeaweedFS that is slow, hangs and restarts")
    add("--spare-workers", action="store_true", help="never stop or freeze a worker")
    add("--pooler", choices=["session", "transaction"], help="put a PgBouncer in this mode before the database")
    add("--next", type=os.path.abspath, metavar="JAR", help="upgrade the peers to this jar, and roll them back")
    add("--check", type=Path, metavar="FILE", help="judge a recorded history.json instead of recording one")

    add = parser.getgroup("model", "The model-based tester, which shares --seed, --seconds and --slow").addoption
    add("--stories", type=int, default=100, help="the most stories to begin within --seconds (default: %(default)s)")
    add("--storms", type=int, default=5, help="the most storms to begin within --seconds (default: %(default)s)")
    add("--length", type=int, default=30, help="operations in a story, or of each client in a storm")
    add("--lanes", type=int, default=20, help="stories that run side by side (default: %(default)s)")
    add("--replay", type=Path, metavar="FILE", help="play only this story, such as a shrunk one")
    add("--shrink-seconds", type=int, default=300, help="time for shrinking failed stories (default: %(default)s)")
    add(
        "--retention",
        choices=["age", "count", "protection"],
        help="keep finished jobs only for seconds, only a few of them, or only the protected ones",
    )
    add("--postgres", action="store_true", help="store the jobs in PostgreSQL instead of SQLite")
    add("--requesters", type=int, default=1, help="more than one need --postgres")
    add("--remote-worker", action="store_true", help="run the handlers in a peer that is not a requester")
    add("--kill-every", type=float, metavar="SECONDS", help="the mean time between two kills of a requester")

    add = parser.getgroup("application", "The check of the example application").addoption
    add("--release", type=Path, default=ROOT / "target", metavar="FOLDER", help="has the wheels (default: target)")
    add("--picture", type=os.path.abspath, metavar="FILE", help="save a picture of the web UI instead of checking")

    add = parser.getgroup("kubernetes", "The test of the Helm chart").addoption
    add("--helm", type=shlex.split, metavar="OPTIONS", help="options for helm, such as the image; may be empty")
    add("--rate", type=float, default=5, help="jobs per second (default: %(default)s)")
    add("--postgres-image", default="postgres:17", help="default: %(default)s")
    add("--seaweedfs-image", default="chrislusf/seaweedfs:4.18", help="default: %(default)s")
    add("--tasks-image", help="the image of docs/examples/python-worker")
    add("--keep", action="store_true", help="do not delete the namespace")


def pytest_configure():
    # A terminated run ends as after Ctrl+C, so that the fixtures stop what they have started.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


@pytest.fixture(scope="session")
def options(pytestconfig):
    return pytestconfig.option


@pytest.fixture
def cleanup():
    """An ExitStack that is closed after the test."""
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def nat_folder(tmp_path):
    """The working directory for a scenario of nat/lab.py. Skips the test on a machine that cannot build a NAT."""
    if reason := namespaces.probe(
        "curl --version; ip link add name one type veth peer name two; nft add table inet filter"
    ):
        pytest.skip(f"This machine cannot make network namespaces with NAT: {reason}")
    return tmp_path


@pytest.fixture(scope="session")
def user_software(options, tmp_path_factory):
    """What users without Java and without internet get: `bin` has their programs, and `wheels` their packages."""
    uv = shutil.which("uv", path=f"{ROOT}/target/python/bin:{os.environ['PATH']}")
    if not uv or os.geteuid() != 0 or not all(map(shutil.which, ["curl", "ip", "unshare", "nsenter", "setpriv"])):
        pytest.skip("This test needs root, uv, curl, ip and util-linux.")
    if reason := namespaces.probe("ip link add lan type bridge"):
        pytest.skip(f"This machine cannot make namespaces: {reason}")
    if namespaces.probe(f"setpriv --reuid=62000 --regid=62000 --clear-groups sh -c '{PYTHON} -c pass'"):
        pytest.skip(f"This test needs a Python that every user can run, unlike {PYTHON}.")

    os.umask(0o022)
    folder = tmp_path_factory.mktemp("software")
    (folder / "bin").mkdir()
    programs = {file.name: file for place in ("/bin", "/usr/bin") for file in Path(place).iterdir()}
    programs["python3"] = Path(PYTHON)
    for name, program in programs.items():
        if not name.startswith(("java", "uv")):
            (folder / "bin" / name).symlink_to(program)
    shutil.copy(uv, folder / "bin")
    sources = options.wheel or [ROOT / "src/python", ROOT / "src/python/launcher"]
    sources = [*sources, "colorama"]  # uv locks for all platforms, and tqdm needs this on Windows.
    pip = [sys.executable, "-m", "pip"]
    environment = os.environ | {"GRAPEVINE_JAR": "from-target"}
    subprocess.run([*pip, "wheel", "-q", "--wheel-dir", folder / "wheels", *sources], env=environment, check=True)
    return folder


@pytest.fixture
def users_folder(user_software):
    """The working directory for a scenario of support/terminals.py. Unlike tmp_path, other users can read it."""
    with tempfile.TemporaryDirectory(prefix="grapevine-setup-", dir="/var/tmp") as folder:
        shutil.copytree(user_software, folder, symlinks=True, dirs_exist_ok=True)
        os.chmod(folder, 0o755)
        yield Path(folder)
