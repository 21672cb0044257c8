"""Users who upload a scan, watch its page and download the result. They repeat nothing, so each error fails the check."""

import random
import re
import time
from pathlib import Path
from typing import NamedTuple
from urllib.error import HTTPError

from application.deployment import PATIENCE

USERS = 3
SECONDS_BETWEEN_UPLOADS = 8  # of all users together; a slow machine gets fewer, since each user waits for the result
BOUNDARY = "the-scan-of-a-user"


class Upload(NamedTuple):
    job: str
    scan: Path
    began: float
    page: bytes


class Document(NamedTuple):
    job: str
    scan: str
    began: float
    ended: float
    machines: list[str]  # as the application shows them for the pages


def use(sites, seed, number, documents, over):
    dice = random.Random(f"{seed} user {number}")
    due = time.time() + number * SECONDS_BETWEEN_UPLOADS
    while not over.wait(due - time.time()):
        due = time.time() + USERS * SECONDS_BETWEEN_UPLOADS
        documents.append(convert(sites, dice.choice(scans())))


def scans():
    """Lists the scans from the shortest to the longest."""
    return sorted(Path("scans").iterdir())


def convert(sites, scan):
    return download(sites, upload(sites, scan))


def upload(sites, scan):
    head = f'--{BOUNDARY}\r\nContent-Disposition: form-data; name="pdf"; filename="{scan.name}"\r\n\r\n'
    form = head.encode() + scan.read_bytes() + f"\r\n--{BOUNDARY}--\r\n".encode()
    began = time.time()
    url, page = browse(sites, "/documents", form, {"Content-Type": f"multipart/form-data; boundary={BOUNDARY}"})
    return Upload(url.rpartition("/")[2], scan, began, page)


def download(sites, uploaded):
    job, scan, began, page = uploaded
    while b'http-equiv="refresh"' in page and time.time() < began + PATIENCE:
        time.sleep(1)
        _, page = browse(sites, f"/documents/{job}")
    link = re.search(r'href="(.*?)">Download', page.decode())
    assert link, f"The document {job} has no result after {time.time() - began:.0f} s:\n{page.decode()}"
    Path(f"downloads/{job}.pdf").write_bytes(browse(sites, link[1])[1])
    return Document(job, scan.stem, began, time.time(), re.findall(r"<td>succeeded<td>(.*?)</tr>", page.decode()))


def browse(sites, path, *request):
    site = random.choice(sites)
    try:
        with site.lock:
            return site.browse(path, *request)
    except HTTPError as error:
        raise AssertionError(f"{site.name} has answered {error.url} with {error}:\n{error.read().decode()}") from None
