"""The crawl example and the shell function of the batch guide notice a cut list of result lines."""

import json
import os
import re
import shutil
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from support import PATIENCE, TESTS

DOCS = TESTS.parents[2] / "docs"
SITE = "http://site.invalid/"
FIRST, SECOND = (json.dumps({"item": n, "result": {"finalUrl": f"{SITE}{n}"}}) + "\n" for n in (1, 2))
WHOLE = FIRST + "\n" + SECOND
CUTS = {
    "empty": "",
    "at the end of a line": FIRST,
    "after a keep-alive": FIRST + "\n",
    "inside a line": FIRST + SECOND[:15],
    "after an inner brace": FIRST + SECOND[:-2],
}


@contextmanager
def proxy(*downloads: str, job: object = None) -> Iterator[str]:
    """Yields the address of a server that passes these downloads on as complete, one for each request."""
    left = list(downloads)

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            self.answer('{"id":"batch"}')

        def do_GET(self) -> None:
            self.answer(left.pop(0) if "/results" in self.path else json.dumps(job))

        def answer(self, text: str) -> None:
            self.send_response(200)
            self.end_headers()
            self.wfile.write(text.encode())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def run(url: str, *command: str | Path) -> subprocess.CompletedProcess[str]:
    environment = os.environ | {"GRAPEVINE_URL": url, "no_proxy": "*"}
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=PATIENCE)


def crawl(second_download: str) -> subprocess.CompletedProcess[str]:
    start = json.dumps({"item": 1, "result": {"finalUrl": SITE, "links": [f"{SITE}1", f"{SITE}2"]}}) + "\n"
    with proxy(start, second_download) as url:
        return run(url, sys.executable, DOCS / "examples/crawl/crawl.py", SITE)


def results(download: str, folder: Path, total: int | None = 2) -> subprocess.CompletedProcess[str]:
    if not all(map(shutil.which, ["bash", "curl", "jq"])):
        pytest.skip("needs bash, curl and jq")
    [function] = re.findall(r"^results\(\) \{$.*?^\}$", (DOCS / "guides/batches.md").read_text(), re.M | re.S)
    script = f'api() {{ curl -sS "$GRAPEVINE_URL/$1"; }}\n{function}\nresults batch "$0"'
    with proxy(download, job={"children": {"total": total}} if total else {"status": 404}) as url:
        return run(url, "bash", "-c", script, folder / "results.ndjson")


def test_crawl_accepts_a_whole_list() -> None:
    done = crawl(WHOLE)

    assert (done.returncode, len(done.stdout.splitlines())) == (0, 3), done.stderr


@pytest.mark.parametrize("cut", CUTS)
def test_crawl_fails_for_a_cut_list(cut: str) -> None:
    done = crawl(CUTS[cut])

    assert done.returncode == 1
    assert "The results are incomplete" in done.stderr


def test_guide_saves_a_whole_list_unchanged(tmp_path: Path) -> None:
    assert results(WHOLE, tmp_path).returncode == 0
    assert (tmp_path / "results.ndjson").read_text() == WHOLE


@pytest.mark.parametrize("cut", CUTS)
def test_guide_fails_for_a_cut_list(cut: str, tmp_path: Path) -> None:
    done = results(CUTS[cut], tmp_path)

    assert done.returncode == 1
    assert "The results are incomplete" in done.stderr


def test_guide_fails_for_a_deleted_batch(tmp_path: Path) -> None:
    assert results("", tmp_path, total=None).returncode == 1
