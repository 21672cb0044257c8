"""When the answer of the command is used again. A script stands for the command."""

from __future__ import annotations

import json
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from grapevine import GrapevineError, _upload


class UploadTest(unittest.TestCase):
    def setUp(self) -> None:
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.top = Path(temporary.name)
        self.project = self.top / "project"
        for folder in (self.project, self.top / "grapevine-client"):
            folder.mkdir()
        (self.project / "data").touch()
        # With a negative lag, no file seems to have changed during an upload.
        for patch in (
            mock.patch.dict(os.environ, XDG_CACHE_HOME=str(self.top)),
            mock.patch.object(_upload, "_CLOCK_NANOSECONDS", -(10**12)),
        ):
            patch.start()
            self.addCleanup(patch.stop)

    def count_uploads(self, context: str = "peer", may_remember: bool = True) -> int:
        answer = {"payload": {"path": str(self.project)}, "files": [f"{self.project}/data"], "folders": []}
        words = ["sh", "-c", 'echo >>../count; echo "$0"', json.dumps(answer)]
        self.assertEqual(_upload.upload(words, self.project, context, may_remember=may_remember), answer)
        return (self.top / "count").stat().st_size

    def test_cache_ignores_a_relative_xdg_folder(self) -> None:
        with mock.patch.dict(os.environ, XDG_CACHE_HOME="here"):
            self.assertEqual(_upload._cache(), Path.home() / ".cache/grapevine-client")

    def test_command_runs_again_only_after_a_change(self) -> None:
        self.assertEqual([self.count_uploads(), self.count_uploads()], [1, 1])
        (self.project / "new").touch()
        (self.project / "new").replace(self.project / "data")
        self.assertEqual([self.count_uploads(), self.count_uploads()], [2, 2])
        (self.project / ".git").mkdir()
        self.assertEqual(self.count_uploads(), 3)
        self.assertEqual([self.count_uploads("restarted peer"), self.count_uploads(may_remember=False)], [4, 5])

    def test_command_that_prints_no_answer_is_quoted(self) -> None:
        with mock.patch("sys.stderr", None), self.assertRaisesRegex(GrapevineError, "no Java"):
            _upload.upload(["sh", "-c", "echo no Java >&2; exit 1"], self.project, "", may_remember=True)


if __name__ == "__main__":
    unittest.main()
