"""Tests of how a client without an address and a key finds the peer of this machine."""

import shutil
from pathlib import Path

import pytest

from grapevine import Client, GrapevineError, _local_peer
from support import PATIENCE, Program


@pytest.fixture(autouse=True)
def new_user(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("GRAPEVINE_URL", raising=False)
    monkeypatch.delenv("GRAPEVINE_KEY", raising=False)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def last_peer(peer: Program, tmp_path: Path) -> Path:
    file = tmp_path / "grapevine/last-peer"
    file.parent.mkdir()
    file.touch(0o600)
    file.write_text(str(peer.folder / "data/access.key"))
    return file


def test_client_waits_for_the_peer_of_its_folder(peer: Program, monkeypatch: pytest.MonkeyPatch) -> None:
    client = Client()
    assert client.url == "http://localhost:8080"
    Path("data").mkdir()
    Path("data/peer.key").touch()
    monkeypatch.setattr("time.sleep", lambda _: monkeypatch.chdir(peer.folder))
    assert client.submit("mirror", 1).result(PATIENCE) == 1


def test_last_peer_is_used_unless_others_may_have_named_it(last_peer: Path) -> None:
    assert Client().submit("mirror", 1).result(PATIENCE) == 1
    last_peer.chmod(0o666)
    with pytest.raises(GrapevineError, match="another user may have written"):
        Client().submit("mirror", 1)


def test_last_peer_is_forgotten_with_its_folder(tmp_path: Path) -> None:
    Path("grapevine").mkdir()
    Path("grapevine/last-peer").touch(0o600)
    Path("grapevine/last-peer").write_text(str(tmp_path / "deleted/data/access.key"))
    assert _local_peer.find() is None


def test_address_of_a_stopped_peer_is_not_called(peer: Program, last_peer: Path) -> None:
    Path("data").mkdir()
    for name in ("access.key", "address", "address.token"):
        shutil.copy(peer.folder / "data" / name, "data")
    with pytest.raises(GrapevineError, match="is not running"):
        Client(timeout=0).submit("mirror", 1)


def test_given_address_never_gets_the_local_token(last_peer: Path) -> None:
    with pytest.raises(GrapevineError, match="GRAPEVINE_KEY"):
        Client(Client().url).submit("mirror", 1)
