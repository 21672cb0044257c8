"""Stamps a logo on a video. Each part of the video is a job of its own, so all workers share the encoding."""

import subprocess
from pathlib import Path

from grapevine import fan_out, job, task


def ffmpeg(*arguments: str | Path) -> Path:
    """Runs FFmpeg in the job's folder, and returns the path of its output, which is the last argument."""
    subprocess.run(["ffmpeg", "-nostdin", "-loglevel", "error", *arguments], cwd=job.folder, check=True)
    return job.folder / arguments[-1]


@task
def watermark(video: Path, logo: Path) -> Path:
    ffmpeg("-i", video, "-c", "copy", "-f", "segment", "-segment_time", "10", "part-%05d.mkv")
    parts = sorted(job.folder.glob("part-*.mkv"))
    return fan_out([stamp.job(part, logo) for part in parts], then=join)


@task
def stamp(part: Path, logo: Path) -> Path:
    return ffmpeg("-i", part, "-i", logo, "-filter_complex", "overlay", "-c:a", "copy", "stamped.mkv")


@task
def join(parts: list[Path]) -> Path:
    (job.folder / "list").write_text("".join(f"file '{part.relative_to(job.folder)}'\n" for part in parts))
    return ffmpeg("-f", "concat", "-safe", "0", "-i", "list", "-c", "copy", "video.mkv")
