import tracemalloc
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from grapevine._decoding import Decoder
from grapevine._errors import Mismatch


@dataclass
class Blur:
    of: Blur | Crop | Path


@dataclass
class Crop:
    of: Blur | Crop | Path


def test_alternatives_of_a_recursive_union_do_not_double_at_each_level() -> None:
    decoder = Decoder(Blur)
    value: Any = "/etc/passwd"
    for _ in range(16):
        value = {"of": value}

    tracemalloc.start()
    try:
        with pytest.raises(Mismatch, match="not a file name"):
            decoder.decode(value, "picture", is_json=True)
        _, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak_bytes < 500_000


def test_long_key_is_cut_before_it_becomes_part_of_the_names_below_it() -> None:
    with pytest.raises(Mismatch, match=r"^files\.n{194}\.0: A Path requires"):
        Decoder(dict[str, list[Path]]).decode({"n" * 50_000: ["/etc/passwd"]}, "files", is_json=True)
