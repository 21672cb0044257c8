"""A worker follows a branch with docs/examples/follow-branch/follow, through good and bad commits.

The project is made with the commands of docs/guides/install.md. It needs git, uv, PyPI, and the wheels in target.
"""

import contextlib
import os
import re
import shutil
import signal
import subprocess

import pytest

from support import ROOT
from support.http import call
from support.peers import JAR, JAVA, QUICK_START, Peer, as_arguments, free_address
from support.waiting import until

TASKS = """
import time
from pathlib import Path
from grapevine import task

@task
def read(gate: str) -> dict:
    Path(gate).touch()
    while Path(gate).exists():
        time.sleep(0.05)
    return {"edition": Path("edition").read_text().strip(), "library": Path("library/edition").read_text().strip()}
"""


def test_worker_follows_a_branch_and_drains_before_each_change(tmp_path, cleanup, monkeypatch):
    monkeypatch.setenv("PATH", f"{ROOT}/target/python/bin", prepend=":")
    wheels = list(ROOT.glob("target/grapevine_*.whl"))
    if not (wheels and shutil.which("uv") and shutil.which("git")):
        pytest.skip("This test needs git, uv and the wheels.")
    monkeypatch.setenv("JAVA_TOOL_OPTIONS", " ".join(QUICK_START))
    monkeypatch.setenv("UV_CACHE_DIR", str(tmp_path / "cache"))
    monkeypatch.setenv("XDG_CACHE_HOME", os.devnull)  # The launcher would train its cache in the background.
    monkeypatch.setenv("GIT_ALLOW_PROTOCOL", "file")  # The submodule is a local folder.
    library = tmp_path / "library"
    project, checkout, gate, log = (tmp_path / name for name in ("project", "checkout", "gate", "log"))
    network = {"network.listen": free_address(), "network.secret-file": "secret", "network.mdns": "false"}
    network["network.outside-addresses"] = network["network.listen"]
    arguments = ["serve", "--grapevine.roles=requester", *as_arguments(network)]
    server = cleanup.enter_context(Peer(tmp_path / "server", arguments))

    def sh(script, folder=project):
        return subprocess.check_output(["sh", "-ec", script], cwd=folder, text=True).strip()

    def commit(change, folder=project):
        author = "-c user.name=Ada -c user.email=ada@example.com"
        return sh(f"{change}; git add .; git {author} commit -qm Edit; git rev-parse @", folder)

    def api(path, body=None):
        key = (server.folder / "data/access.key").read_text().strip()
        status, answer = call(server.port, "POST" if body else "GET", path, body, {"Authorization": f"Bearer {key}"})
        assert status < 300, answer
        return answer

    def logged(text, times=1):
        until(f"{log} says {text}", lambda: log.read_text().count(text) >= times)

    def begin_job(version):
        hard = [{"attribute": "code-version", "is": "EQUALS", "value": version}]
        job = api("jobs", {"type": "read", "payload": str(gate), "requirements": {"hard": hard}})
        until("the job runs", gate.exists)
        return f"jobs/{job['id']}"

    def finish_job(job):
        gate.unlink()  # A second attempt would close the gate again, and never end.
        until("the job succeeds", lambda: api(job)["status"] == "SUCCEEDED")
        return api(f"{job}/result")

    (project / "wheels").mkdir(parents=True)
    for wheel in wheels:
        shutil.copy(wheel, project / "wheels")
    (project / "tasks.py").write_text(TASKS)
    sh(re.search(r"(?s)```sh\n(uv init.*?)source ", (ROOT / "docs/guides/install.md").read_text())[1])
    library.mkdir()
    commit("git init -qb main; echo one >edition; touch __init__.py", library)
    sh(f"git init -qb main; git config core.compression 0; git submodule -q add '{library}'")
    first = commit(f"echo one >edition; git submodule -q add '{library}' colorama")
    sh(
        f"git clone -q --recurse-submodules project checkout; cp '{ROOT}/docs/examples/follow-branch/follow' .",
        tmp_path,
    )
    until("the server answers", lambda: api("workers"))
    invitation = sh(f"'{JAVA}' -jar '{JAR}' invite read", server.folder)
    loopback = {"network.listen": free_address(), "network.mdns": "false"}
    follow = subprocess.Popen(
        ["./follow", "checkout", "main", "tasks.py", *as_arguments(loopback)],
        cwd=tmp_path,
        env=os.environ | {"GRAPEVINE_INVITATION": invitation, "FOLLOW_SECONDS": "1"},
        stdout=cleanup.enter_context(log.open("w")),
        stderr=subprocess.STDOUT,
        start_new_session=True,
    )

    @cleanup.callback
    def kill_what_is_left():
        with contextlib.suppress(ProcessLookupError):
            os.killpg(follow.pid, signal.SIGKILL)

    # A failing fetch leaves the worker running.
    job = begin_job(first)
    sh("git branch -m away")
    logged("The fetch failed", times=2)
    assert "follow: Draining" not in log.read_text()

    # The running job still sees its own files, and a stale lock file starts no worker.
    stale = commit("git branch -m main; echo two >edition; git rm -q colorama; uv add --frozen colorama")
    logged(f"Draining {first}")
    assert finish_job(job) == {"edition": "one", "library": "one"}
    logged(f"Could not install {stale}", times=2)
    assert f"Starting {stale}" not in log.read_text()

    # A failed start is repeated, and the mended commit gets its new library and its new submodule.
    broken = commit("uv lock; echo 'import missing' >>tasks.py")
    logged(f"Starting {broken}", times=2)
    commit("echo two >edition", library)
    mended = commit("sed -i s/missing/colorama/ tasks.py; git -C library pull -q")
    job = begin_job(mended)
    assert not (checkout / "colorama/__init__.py").exists(), "the removed submodule hides the installed library"

    # Even a second SIGTERM lets the job finish.
    follow.terminate()
    logged(f"Draining {mended}")
    follow.terminate()
    assert finish_job(job) == {"edition": "two", "library": "two"}
    until("the script ends", lambda: follow.poll() == 0)
    assert (tmp_path / "data/peer.key").exists() and not (checkout / "data").exists()
