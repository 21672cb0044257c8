"""The folder with the files that go along with a pool."""

from __future__ import annotations

import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from grapevine import _staging


class StagingTest(unittest.TestCase):
    def test_cache_ignores_a_relative_xdg_folder(self) -> None:
        with mock.patch.dict(os.environ, XDG_CACHE_HOME="here"):
            self.assertEqual(_staging._cache(), Path.home() / ".cache/grapevine-client")

    def test_folder_is_used_again_only_for_the_same_files(self) -> None:
        with tempfile.TemporaryDirectory() as cache, mock.patch.dict(os.environ, XDG_CACHE_HOME=cache):
            first, same, other = (_staging.stage({"a/b": content}) for content in (b"1", b"1", b"2"))

            self.assertEqual(first, same)
            self.assertEqual([(it / "a/b").read_bytes() for it in (first, other)], [b"1", b"2"])


if __name__ == "__main__":
    unittest.main()
