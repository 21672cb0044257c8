"""A plugin of pytest that points joblib's tests at our backend, and leaves out the tests that do not apply."""

import os
import re
from pathlib import Path

import pytest

#: The tables of this page are the only list of the tests that do not apply.
PAGE = Path(__file__).resolve().parents[5] / "docs/develop/python-suites.md"
SUITE = os.environ["SUITE"]


def listed(heading: str) -> set[str]:
    """The names of tests in the first column of the table below a heading of the page."""
    section = PAGE.read_text("utf-8").split(f"\n### {heading}\n")[1].split("\n#")[0]
    cells = re.findall(r"(?m)^\|([^|]*)\|", section)
    return set(re.findall(r"`(test_\w+)`", " ".join(cells)))


def replace_loky(test: pytest.Function) -> bool:
    """Puts our backend where the parameters of a test name loky, joblib's own process pool. False if none does."""
    from joblib.parallel import BACKENDS, LokyBackend

    parameters = test.callspec.params if hasattr(test, "callspec") else {}
    by_name = {name: "grapevine" for name, value in parameters.items() if isinstance(value, str) and value == "loky"}
    by_instance = {name: BACKENDS["grapevine"]() for name, value in parameters.items() if type(value) is LokyBackend}
    parameters.update(by_name | by_instance)
    return bool(by_name or by_instance)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    tests = [it for it in items if isinstance(it, pytest.Function)]
    if SUITE == "joblib":
        # Some of their lists have every registered backend. Those cases would repeat the ones of loky.
        tests = [it for it in tests if "grapevine" not in it.name and replace_loky(it)]
    left_out, timed = listed(f"Tests of {SUITE} that do not apply"), listed(f"Timed tests of {SUITE}")
    if tests and (unknown := (left_out | timed) - {it.originalname for it in tests}):
        raise pytest.UsageError(f"{PAGE.name} lists tests that {SUITE} does not have: {', '.join(sorted(unknown))}")
    for test in tests:
        if test.originalname in timed:
            test.add_marker(pytest.mark.timed)
    config.hook.pytest_deselected(items=[it for it in tests if it.originalname in left_out])
    items[:] = [it for it in tests if it.originalname not in left_out]
