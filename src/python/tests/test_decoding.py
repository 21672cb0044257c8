from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from grapevine import _decoding
from grapevine._decoding import Decoder
from grapevine._errors import Mismatch


@dataclass
class Blur:
    of: "Blur | Crop | Path"


@dataclass
class Crop:
    of: "Blur | Crop | Path"


def test_alternatives_of_a_recursive_union_do_not_double_at_each_level(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    counts, members = [], _decoding._members

    def counted(options: list[Any], key: str) -> list[Any]:
        counts.append(len(options))
        return members(options, key)

    monkeypatch.setattr(_decoding, "_members", counted)
    value: Any = "/etc/passwd"
    for _ in range(10):
        value = {"of": value}

    with pytest.raises(Mismatch, match="never the name"):
        Decoder(Blur).decode(value, "picture", is_json=True)
    assert max(counts) == 4  # These are the two classes, and the Path of each.


def test_long_key_is_cut_before_it_becomes_part_of_the_names_below_it() -> None:
    with pytest.raises(Mismatch, match=r"^files\.n{194}\.0: A Path takes"):
        Decoder(dict[str, list[Path]]).decode({"n" * 50_000: ["/etc/passwd"]}, "files", is_json=True)
