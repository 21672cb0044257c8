"""What docs/examples/follow-branch/follow does to its checkout. Shell scripts stand in for uv and the worker."""

import os
import shutil
import subprocess

import pytest

from support import ROOT
from support.waiting import until

WORKER = """#!/bin/sh
echo order >>orders.csv
echo order >>tracked.csv
[ ! -e library/code.py ] || echo order >>library/orders.csv
git rev-parse @ >>../starts
exec sleep 1000
"""


def test_update_keeps_what_tasks_wrote_and_follows_the_submodules(tmp_path, cleanup, monkeypatch):
    if not shutil.which("git"):
        pytest.skip("This test needs git.")
    monkeypatch.setenv("GIT_ALLOW_PROTOCOL", "file")  # The submodule is a local folder.
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    project, library, checkout, starts = (tmp_path / it for it in ("project", "library", "checkout", "starts"))

    def sh(script, folder=project):
        return subprocess.check_output(["sh", "-ec", script], cwd=folder, text=True).strip()

    def commit(change, folder=project):
        author = "-c user.name=Ada -c user.email=ada@example.com"
        return sh(f"{change}; git add -f .; git {author} commit -qm Edit; git rev-parse @", folder)

    def await_start(version):
        until(f"the worker runs {version}", lambda: starts.exists() and version in starts.read_text())

    (project / ".venv/bin").mkdir(parents=True)
    for program, text in (project / ".venv/bin/grapevine", WORKER), (tmp_path / "uv", "#!/bin/sh"):
        program.write_text(text)
        program.chmod(0o755)
    library.mkdir()
    commit("git init -qb main; echo one >code.py", library)
    first = commit("git init -qb main; touch tracked.csv")
    sh("git clone -q project checkout", tmp_path)
    follow = subprocess.Popen(
        ["sh", ROOT / "docs/examples/follow-branch/follow", "checkout", "main", "tasks.py"],
        cwd=tmp_path,
        env=os.environ | {"FOLLOW_SECONDS": "1"},
    )
    cleanup.callback(follow.wait)
    cleanup.callback(follow.terminate)
    await_start(first)

    await_start(commit(f"git submodule -q add '{library}'"))
    assert (checkout / "library/code.py").read_text() == "one\n"

    # The submodule moves to another URL, which alone has its next commit.
    moved = library.rename(tmp_path / "moved")
    commit("echo two >code.py", moved)
    await_start(commit(f"git submodule -q set-url library '{moved}'; git -C library pull -q"))
    assert (checkout / "library/code.py").read_text() == "two\n"

    await_start(commit("git rm -q library"))
    assert not (checkout / "library/code.py").exists()
    assert (checkout / "library/orders.csv").read_text() == "order\n" * 2
    assert (checkout / "orders.csv").read_text() == "order\n" * 4
    assert sh("git show stash:tracked.csv", checkout) == "order"
