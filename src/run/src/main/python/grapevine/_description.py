"""What the caller tells the launcher about its environment, and what the launcher tells the worker. Both are JSON."""

from __future__ import annotations

import platform
import sys
from typing import TypedDict

from ._distributions import Pin

#: The environment variable in which a worker finds the report.
REPORT_VARIABLE = "GRAPEVINE_ENVIRONMENT"


class Description(TypedDict):
    """The caller's environment. Distributions have their normalized names. It holds no URL and no absolute path."""

    #: Major and minor version, such as "3.13".
    python: str
    platform: str
    #: The distributions that may come from the index.
    pins: dict[str, Pin]
    #: The distributions that travel as files.
    local: list[str]
    #: Why each of the others stays behind, as a clause that can follow "since".
    refused: dict[str, str]
    #: The versions in uv.lock, which has the dependencies for other platforms too.
    locked: dict[str, str]
    #: The version and the top-level modules of each pinned or refused distribution.
    versions: dict[str, str]
    modules: dict[str, list[str]]


class Report(TypedDict):
    """How the environment of a worker differs from the caller's."""

    #: The path of the description.
    description: str
    #: Why pinned distributions were left out on this machine.
    refused: dict[str, str]
    #: What to do about a missing module that belongs to no refused distribution.
    remedy: str
    #: What the user should know even if no call fails; usually nothing.
    note: str


def this_platform() -> str:
    """The system and the processor type, on which the dependencies of a distribution can depend."""
    return f"{sys.platform}-{platform.machine()}"
