"""Runs docs/examples/crawl against a small site."""

import json
import subprocess
import sys
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from grapevine import Client
from support import ON_LOOPBACK, PATIENCE, TESTS, api, grapevine

DOCS = TESTS.parents[2] / "docs"
EXAMPLE = DOCS / "examples/crawl/crawl.py"
LINKS = {
    "/": ["/a", "/a#top", "/b", "/forbidden", "/missing", "/notes.txt", "http://localhost:{port}/elsewhere"],
    "/a": ["/", "/b", "/deep#end"],
    "/b": ["/deep", "/forbidden"],
    "/deep": ["/a"],
}
TEXTS = {"/robots.txt": "User-agent: *\nDisallow: /forbidden\n", "/notes.txt": "One line\u2028and another"}


@pytest.fixture
def site() -> Iterator[tuple[str, list[str]]]:
    """The address of the site, and the paths that it was asked for."""
    requested: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            requested.append(self.path)
            page = "".join(f'<a href="{link}">More</a>' for link in LINKS.get(self.path, []))
            self.send_response(200 if self.path in LINKS or self.path in TEXTS else 404)
            self.send_header("Content-Type", f"text/{'html' if page else 'plain'}; charset=utf-8")
            self.end_headers()
            self.wfile.write(TEXTS.get(self.path, page).format(port=server.server_port).encode())

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", requested
        server.shutdown()


@pytest.fixture
def scraper(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Client]:
    """A client of a peer that offers web-scrape. The shared peer offers only its Python tasks."""
    settings = (
        "--server.port=0",
        "--grapevine.scraper.enabled=true",
        "--grapevine.web-scrape.allowed-networks=127.0.0.1/32",
        "--grapevine.web-scrape.interval=0",
    )
    with grapevine(tmp_path, "serve", *settings, *ON_LOOPBACK) as peer:
        peer.expect("The web UI is at")
        monkeypatch.setenv("GRAPEVINE_URL", (tmp_path / "data/address").read_text())
        monkeypatch.setenv("GRAPEVINE_KEY", (tmp_path / "data/access.key").read_text())
        with Client() as client:
            yield client


def test_example_fetches_each_page_once_with_one_batch_for_each_level(
    scraper: Client, site: tuple[str, list[str]]
) -> None:
    url, requested = site

    done = subprocess.run([sys.executable, EXAMPLE, url], capture_output=True, text=True, timeout=PATIENCE)

    assert done.returncode == 0, done.stderr
    paths = ["/", "/a", "/b", "/deep", "/missing", "/notes.txt"]
    pages = [(page["finalUrl"], page["statusCode"]) for page in map(json.loads, done.stdout.splitlines())]
    assert sorted(pages) == [(url + path, 404 if path == "/missing" else 200) for path in paths]
    assert sorted(path for path in requested if path != "/robots.txt") == paths
    assert [line.split()[0] for line in done.stderr.splitlines()] == [f"{url}/forbidden"]
    assert [it["children"]["total"] for it in api(scraper, "GET", "jobs").json()["items"]] == [1, 5, 1]
