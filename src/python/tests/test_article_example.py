"""Runs docs/examples/article against a page with a menu."""

import runpy

import httpx
import pytest

from support import TESTS

DOCS = TESTS.parents[2] / "docs"
EXAMPLE = DOCS / "examples/article/article.py"
TEXT = "Vines climb by tendrils, which coil around whatever they touch. " * 8
PAGE = f"""<html><head><title>How vines climb</title><meta name="author" content="Ada Green"></head><body>
<nav><a href="/shop">Visit our shop</a></nav><article><h1>How vines climb</h1>
<p>{TEXT}</p></article></body></html>"""


def test_example_returns_the_article_without_its_menu(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("grapevine._tasks.declared", {})
    monkeypatch.setattr(
        httpx, "get", lambda url, **_: httpx.Response(200, html=PAGE, request=httpx.Request("GET", url))
    )

    found = runpy.run_path(str(EXAMPLE))["article"]("https://example.org/vines")

    assert (found["title"], found["author"]) == ("How vines climb", "Ada Green")
    assert TEXT.strip() in found["text"]
    assert "shop" not in found["text"]


def test_guide_shows_the_example_as_it_is() -> None:
    assert EXAMPLE.read_text() in (DOCS / "guides/scraping.md").read_text()
