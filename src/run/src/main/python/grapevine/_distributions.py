"""Installed distributions, as their installers have recorded them.

`importlib.metadata` takes half a second for what this reads in some hundredths. The launcher uses this module before
any library is installed, so it imports only the standard library.
"""

from __future__ import annotations

import base64
import csv
import hashlib
import os
import re
from collections.abc import Iterable
from functools import cached_property
from pathlib import Path
from typing import TypedDict

_INFO_FOLDER = re.compile(r"([A-Za-z0-9][\w.]*?)(?:-([^-]+)(?:-.*)?)?\.(dist|egg)-info")

#: Scripts and data outside of site-packages depend on the place of the environment.
_ELSEWHERE = ("../", "/", "bin/")

_SAMPLE_FILES = 15

#: A stranger could guess the content of a smaller file.
_SAMPLE_BYTES_MIN = 200


class Pin(TypedDict):
    """One version of a distribution, with the evidence by which a machine recognizes it.

    An installer does not record the index from which a wheel came, and anyone can publish the name of a private
    distribution on PyPI (dependency confusion). Only the content shows that the public wheel is the caller's.
    """

    version: str
    #: The caller's wheel tags. A wheel with the same tags must have the same fingerprint.
    tags: list[str]
    fingerprint: str
    #: The hashes of the largest sources by their paths. Another build of the same release has most of them.
    sample: dict[str, str]


class Distribution:
    """A `.dist-info` or `.egg-info` folder."""

    def __init__(self, name: str, version: str, info: Path) -> None:
        self.name = name
        self.version = version
        self.info = info

    def read(self, name: str) -> str:
        """Returns a file of the metadata, or an empty text if there is none."""
        try:
            return (self.info / name).read_text("utf-8", "replace")
        except OSError:
            return ""

    @cached_property
    def content(self) -> list[str]:
        """The lines of RECORD that no installer changes, sorted. Each has a path, a hash and a size.

        An environment has tens of thousands of them, so they are parsed only where that is needed.
        """
        lines = self.read("RECORD").splitlines()
        changing, metadata = (*_ELSEWHERE, self.info.name + "/"), self.info.name + "/METADATA,"
        kept = [it for it in lines if it[-1:].isdecimal() and (not it.startswith(changing) or it.startswith(metadata))]
        return sorted(it for it in kept if ".pyc," not in it)

    @property
    def paths(self) -> list[str]:
        """Its files in site-packages, without bytecode."""
        paths = (row[0] for row in csv.reader(self.read("RECORD").splitlines()) if row)
        return [path for path in paths if not path.startswith(_ELSEWHERE) and not path.endswith(".pyc")]

    @property
    def modules(self) -> list[str]:
        """The names of its top-level modules and packages, or a guess if they are not recorded."""
        tops = {line.partition("/")[0] for line in self.content}
        names = {re.sub(r"\.(py|(.*\.)?(so|pyd)),.*", "", top) for top in tops}
        names = set(filter(str.isidentifier, names)) or set(self.read("top_level.txt").split())
        return sorted(names) or [self.name.replace("-", "_")]

    @property
    def installer(self) -> str:
        return self.read("INSTALLER").strip()

    def pin(self) -> Pin:
        """Describes this distribution for another machine."""
        sources = [line for line in self.content if ".py,sha" in line]
        # conda rewrites METADATA, so for its builds that file counts only if there is no other evidence.
        if self.installer != "conda" or not sources:
            sources += [line for line in self.content if "/METADATA,sha" in line]
        largest = sorted(sources, key=lambda line: int(line.rpartition(",")[2]))[-_SAMPLE_FILES:]
        rows = (line.rsplit(",", 2) for line in largest)
        sample = {path: digest for path, digest, size in rows if int(size) >= _SAMPLE_BYTES_MIN}
        # conda makes its own builds, under the tags of the public wheels.
        tags = [] if self.installer == "conda" else self._tags()
        return Pin(version=self.version, tags=tags, fingerprint=self._fingerprint(), sample=sample)

    def matches(self, pin: Pin) -> bool:
        """Whether this is the wheel that a pin describes, or another build of the same release."""
        if pin["tags"] == self._tags() or any(tag.endswith("-any") for tag in pin["tags"]):
            return pin["fingerprint"] == self._fingerprint()
        paths = set(self.paths)
        found = sum(path in paths and digest == self._digest(path) for path, digest in pin["sample"].items())
        return found > len(pin["sample"]) / 2

    def _tags(self) -> list[str]:
        return sorted(re.findall(r"^Tag: *(\S+)", self.read("WHEEL"), re.MULTILINE))

    def _fingerprint(self) -> str:
        return hashlib.sha256("\n".join(self.content).encode()).hexdigest()

    def _digest(self, path: str) -> str:
        digest = hashlib.sha256((self.info.parent / path).read_bytes()).digest()
        return "sha256=" + base64.urlsafe_b64encode(digest).rstrip(b"=").decode()


def installed(folders: Iterable[str | Path]) -> dict[str, Distribution]:
    """Returns the distributions in some folders by their normalized names. As on `sys.path`, the first one counts."""
    found: dict[str, Distribution] = {}
    for folder in map(os.path.abspath, folders):
        try:
            entries = sorted(os.listdir(folder))
        except OSError:
            continue
        for match in filter(None, map(_INFO_FOLDER.fullmatch, entries)):
            # setuptools leaves an .egg-info in each source tree that it has built.
            if match[3] == "dist" or folder.endswith("-packages"):
                name = normalize(match[1])
                found.setdefault(name, Distribution(name, match[2] or "", Path(folder, match[0])))
    return found


def normalize(name: str) -> str:
    """Returns the form of a name by which distributions are compared (PEP 503)."""
    return re.sub(r"[-_.]+", "-", name).lower()
