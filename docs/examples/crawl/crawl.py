"""Crawls one site, and prints a line of JSON for each page. Usage: python crawl.py URL"""

import json
import os
import sys

import httpx

MAX_PAGES = 500
address, key = os.environ.get("GRAPEVINE_URL", "http://localhost:8080"), os.environ.get("GRAPEVINE_KEY")
headers = {"Authorization": f"Bearer {key.strip()}"} if key else {}
api = httpx.Client(base_url=f"{address}/api/v1", headers=headers, timeout=60)


def scrape(urls):
    """Fetches the pages in one batch, reports the failures, and yields the results."""
    batch = api.post("batches", json={"type": "web-scrape", "items": [{"url": url} for url in urls]})
    results = api.get(f"batches/{batch.raise_for_status().json()['id']}/results?follow=true")
    # A proxy can hide that a download was cut, so count the lines that have their line feed.
    lines = [line for line in results.raise_for_status().content.split(b"\n")[:-1] if line]
    if len(lines) != len(urls):
        sys.exit(f"The results are incomplete: {len(lines)} of {len(urls)} pages.")
    for line in map(json.loads, lines):
        if "failure" in line:
            print(urls[line["item"] - 1], line["failure"]["detail"], file=sys.stderr)
        else:
            yield line["result"]


start = httpx.URL(sys.argv[1])
site, level, seen = str(start.join("/")), [str(start.join(start.raw_path.decode()))], set()
while level:
    seen.update(level)
    links = set()
    for page in scrape(level):
        print(json.dumps(page))
        seen.add(page["finalUrl"])
        links.update(link.partition("#")[0] for link in page.get("links", []) if link.startswith(site))
    level = sorted(links - seen)[: max(0, MAX_PAGES - len(seen))]
