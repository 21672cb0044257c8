"""Extracts the article of a web page. Usage: grapevine work article.py

This task has no protection against server-side request forgery (SSRF), and ignores robots.txt. A client can make it
read any address that the worker reaches, so accept its jobs only from clients that you trust.
"""

import httpx
import trafilatura

from grapevine import BadInput, task


@task
def article(url: str) -> dict[str, str | None]:
    """Returns the title, author, date and text of the article, without menus and comments."""
    page = httpx.get(url, follow_redirects=True, timeout=20).raise_for_status()
    found = trafilatura.bare_extraction(page.content, url=url, with_metadata=True, include_comments=False)
    if found is None:
        raise BadInput(f"{url} has no article.")
    return {"title": found.title, "author": found.author, "date": found.date, "text": found.text}
