"""Tests of downloads that are cut, and of `grapevine map` with a real peer."""

import os
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import httpx
import pytest

from grapevine import Client, GrapevineError
from grapevine._transport import BlockingTransport
from support import PATIENCE, grapevine


def cut_downloads(monkeypatch: pytest.MonkeyPatch, *lengths: int) -> list[int]:
    """Breaks the next responses after so many bytes, and records the status of each."""
    statuses, cuts = [], iter(lengths)

    async def chunks(_: object, response: httpx.Response) -> AsyncIterator[bytes]:
        statuses.append(response.status_code)
        length = next(cuts, None)
        yield response.read()[:length]
        if length is not None:
            raise httpx.ReadError("cut")

    monkeypatch.setattr(BlockingTransport, "chunks", chunks)
    return statuses


@pytest.mark.parametrize("status", [206, 200])
def test_cut_download_continues_even_if_the_range_is_ignored(
    client: Client, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, status: int
) -> None:
    job, send = client.submit("reverse", b"987654321"), httpx.Client.send

    def without_range(pool: httpx.Client, request: httpx.Request, **options: Any) -> httpx.Response:
        request.headers.pop("Range", None)
        return send(pool, request, **options)

    if status == 200:
        monkeypatch.setattr(httpx.Client, "send", without_range)
    statuses = cut_downloads(monkeypatch, 3, 2)
    assert job.save(tmp_path / "out", PATIENCE).read_bytes() == b"123456789"
    assert statuses == [200, status, status]


def test_download_that_fails_leaves_the_earlier_file(
    client: Client, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    job = client.submit("reverse", b"987654321")
    job.result(PATIENCE)
    (tmp_path / "out").write_text("earlier")
    cut_downloads(monkeypatch, 3)
    monkeypatch.setattr("grapevine._async_client.RETRY_SECONDS", 0)
    with pytest.raises(GrapevineError, match="was lost: cut"):
        job.save(tmp_path / "out")
    assert [it.read_text() for it in tmp_path.iterdir()] == ["earlier"]


def test_map_command_repeats_only_the_file_that_has_failed(client: Client, tmp_path: Path) -> None:
    (tmp_path / "in/book").mkdir(parents=True)
    (tmp_path / "in/book/a.png").write_text("one")
    (tmp_path / "in/blank.png").touch()
    access = {name: os.environ[name] for name in ("GRAPEVINE_URL", "GRAPEVINE_KEY")}
    words = "map", "read-page", "in", "page=@{}", "lang=deu", "--save", "out"

    with grapevine(tmp_path, *words, **access) as command:
        assert command.await_end() == 1
        assert "empty" in command.expect("blank.png: ")
    with grapevine(tmp_path, "jobs", "--dead", **access) as command:
        command.expect("blank.png")
    (tmp_path / "in/blank.png").write_text("two")
    with grapevine(tmp_path, *words, **access) as command:
        assert command.await_end() == 0
        command.expect("1 saved, 1 already done")

    assert (tmp_path / "out/book/a.json").read_text() == '"one .png deu"'
    assert (tmp_path / "out/blank.json").read_text() == '"two .png deu"'
