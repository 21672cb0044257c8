"""Runs Python calls on the machines of a Grapevine network.

>>> from grapevine import Executor
>>> with Executor(gpu=1) as pool:
...     scores = list(pool.map(train, rates))

Results are unpickled here, so each machine that lends to this one can run code in this process.
"""

import sys

if sys.platform == "win32":
    raise ImportError("On Windows, use this package in WSL 2, which also has the sandbox.")

from ._call import RemoteTraceback
from ._executor import Executor
from ._peer import GrapevineError

__all__ = ["Executor", "GrapevineError", "RemoteTraceback"]
