"""Runs docs/examples/video with a real peer and FFmpeg."""

import shutil
import subprocess
from pathlib import Path

import pytest

from grapevine import Client
from support import ON_LOOPBACK, PATIENCE, TESTS, grapevine

ROOT = TESTS.parents[2]
EXAMPLE = ROOT / "docs/examples/video/tasks.py"


@pytest.mark.skipif(not shutil.which("ffmpeg"), reason="This test needs FFmpeg.")
def test_example_stamps_every_frame_and_keeps_the_order_and_the_sound(tmp_path: Path) -> None:
    def ffmpeg(arguments: str) -> bytes:
        return subprocess.check_output(
            ["ffmpeg", "-nostdin", "-v", "error", *arguments.split()], cwd=tmp_path
        )

    def brightness(file: str, place: str) -> list[int]:
        return list(ffmpeg(f"-i {file} -vf format=gray,crop=1:1:{place} -fps_mode passthrough -f rawvideo -"))

    # Each frame is brighter than the one before it.
    ffmpeg("-f lavfi -i color=gray:64x64:5,fade=in:d=25 -f lavfi -i sine -t 25 -g 5 talk.mp4")
    ffmpeg("-f lavfi -i color=white:16x16 -frames:v 1 logo.png")

    with grapevine(tmp_path, "work", str(EXAMPLE), "--server.port=0", *ON_LOOPBACK) as peer:
        peer.expect("The web UI is at")
        address, key = ((tmp_path / "data" / name).read_text() for name in ("address", "access.key"))
        with Client(address, key) as client:
            job = client.submit("watermark", {"video": tmp_path / "talk.mp4", "logo": tmp_path / "logo.png"})
            (tmp_path / "video.mkv").write_bytes(job.result(PATIENCE))
            assert [child["type"] for child in job.children()] == ["join", "stamp", "stamp", "stamp"]

    assert brightness("video.mkv", "8:8") == pytest.approx([255] * 125, abs=5)
    assert brightness("video.mkv", "40:40") == pytest.approx(brightness("talk.mp4", "40:40"), abs=5)
    assert ffmpeg("-i video.mkv -vn -c copy -f adts -") == ffmpeg("-i talk.mp4 -vn -c copy -f adts -")


def test_readme_shows_the_tasks_as_they_are() -> None:
    source = EXAMPLE.read_text().replace("\n\n\n", "\n\n")

    assert source[source.index("@task") :] in (ROOT / "README.md").read_text()
