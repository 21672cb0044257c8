"""The peers that all tests of this folder share."""

import contextlib
import shutil
import tempfile
from pathlib import Path

import pytest

from model.cluster import Cluster
from model.tester import Tester


@pytest.fixture(scope="package")
def tester(options, request):
    """The folder with the logs and the records of faults is kept after a failure."""
    folder = Path(tempfile.mkdtemp(prefix="model-"))  # The user of PostgreSQL could not enter tmp_path.
    print(f"the logs are in {folder}", flush=True)
    with contextlib.ExitStack() as cleanup:
        yield Tester(Cluster(options, folder, cleanup))
    if not request.session.testsfailed:
        shutil.rmtree(folder)
