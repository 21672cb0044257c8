"""How a slot imports the tasks, and which code it then runs. No worker takes part."""

import contextlib
import os
import sys
from pathlib import Path

import pytest

from scripts import SCRIPT, TYPED
from slot_driver import Slot, Start


@pytest.mark.parametrize(
    ("source", "error"),
    [
        ("import missing_library", 'tasks.py", line 1'),
        ("", "has no tasks"),
        ("from grapevine import task\n@task\ndef add(*a): ...", "Use a list"),
        ("from grapevine import task\n@task\ndef Add(a): ...", "Rename the task 'Add'"),
        (f"{SCRIPT}@task(max_batch_size=2)\ndef add(a: int): ...", "must be a list"),
        (f"{SCRIPT}@task(max_batch_size=2, max_attempts=1)\ndef add(a): ...", "a second attempt"),
    ],
    ids=lambda it: it[-30:],
)
def test_failed_import_ends_the_slot_with_its_reason(start: Start, source: str, error: str) -> None:
    slot = start(source)
    assert error in slot.refusal()
    assert slot.loaded.head["lacksLibrary"] == ("missing_library" in source)


def test_only_refuses_an_unknown_task(start: Start) -> None:
    assert "There is no task scrip. The tasks are script." in start(SCRIPT, only=["scrip"]).refusal()


def test_version_is_that_of_the_imported_sources_which_further_slots_keep(
    start: Start, tmp_path: Path
) -> None:
    source = f"{SCRIPT}import helper"
    (elsewhere := tmp_path / "elsewhere").mkdir()
    (elsewhere / "unused.py").touch()
    (elsewhere / "helper.py").write_bytes(b"SIDE = 1\r\n")
    (tmp_path / "helper.py").write_text("SIDE = 1\n")
    first = start(source)
    with contextlib.closing(Slot(elsewhere, source)) as other:
        assert first.version == other.version

    (tmp_path / "helper.py").write_text("SIDE = 2\n")
    further, reloaded = start(source, code=first.loaded.body), start(source)
    assert further.version == first.version != reloaded.version
    assert [it.run("return helper.SIDE").result for it in (further, reloaded)] == [1, 2]


@pytest.mark.parametrize(
    "source",
    [
        "def scaler(by):\n @task\n def scale(n): return n * by\nscaler(2), scaler(3)",
        "class A:\n @task\n def scale(n): return 1\nclass B:\n @task\n def scale(n): return 2",
        "class By(int):\n def scale(self, n): return self * n\ntask(By(2).scale), task(By(3).scale)",
        "@task\ndef scale(n): return 1\n@task\ndef scale(n): return 2",
        "for by in 2, 3: task(name='scale')(lambda n, by=by: n * by)",
    ],
)
def test_slot_refuses_two_functions_of_one_name(start: Start, source: str) -> None:
    assert "Two functions share the task name scale" in start(SCRIPT + source).refusal()


def test_module_can_be_imported_under_two_names(start: Start) -> None:
    source = f"{SCRIPT}import runpy\nif __name__ == 'tasks': runpy.run_path(__file__)"
    assert list(start(source).tasks) == ["script"]


@pytest.mark.parametrize("module", ["shop.tasks", "shop/tasks.py"])
def test_module_has_its_dotted_name_and_only_selects_its_task(
    start: Start, tmp_path: Path, module: str
) -> None:
    (shop := tmp_path / "shop").mkdir()
    (shop / "__init__.py").write_text("PRICE = 7")
    (shop / "tasks.py").write_text(
        "from grapevine import task\nfrom . import PRICE\n@task\ndef add_up(n): return n * PRICE, __name__"
    )
    slot = start(SCRIPT, module, only=["add_up"])
    assert list(slot.tasks) == ["add-up"]
    assert slot.call("add-up", 2).result == [14, "shop.tasks"]


@pytest.mark.skipif(sys.prefix == sys.base_prefix, reason="needs a virtual environment")
def test_task_finds_the_programs_of_its_virtual_environment(start: Start) -> None:
    slot = start(SCRIPT, PATH=os.defpath)
    body = "return subprocess.check_output(['python3', '-c', 'import sys; print(sys.prefix)'], text=True)"
    assert slot.run(body).result.strip() == sys.prefix


@pytest.mark.parametrize("imports", ["", "import secrets, queue, email, types"])
def test_modules_of_a_project_may_have_standard_names(start: Start, tmp_path: Path, imports: str) -> None:
    for name in "secrets", "queue", "email", "types":
        (tmp_path / f"{name}.py").write_text(f"OWN = {name[0]!r}")
    # These libraries need the standard modules.
    slot = start(f"{SCRIPT}{imports}\nimport smtplib, multiprocessing.pool\n{TYPED}")
    assert slot.call("double-price", {"price": 2}).result["price"] == 4
    body = """
        import numpy.random, secrets, queue, email, types
        return secrets.OWN + queue.OWN + email.OWN + types.OWN
    """
    assert slot.run(body).result == "sqet"


@pytest.mark.parametrize("module", ["prices", "shop.prices"])
def test_late_import_of_changed_code_fails_until_a_reload(start: Start, tmp_path: Path, module: str) -> None:
    (tmp_path / "shop").mkdir()
    (file := tmp_path / f"{module.replace('.', '/')}.py").write_text("PRICE = 4")
    slot = start(SCRIPT)
    body = f"try: from {module} import PRICE\nexcept ImportError: PRICE = 0\nreturn PRICE"
    assert slot.run(body).result == 4

    file.write_text("PRICE = 400")
    replacement = start(None, code=slot.loaded.body)
    assert "prices.py has changed since this worker loaded its code" in replacement.run(body).error()
    assert start(None).run(body).result == 400


def test_django_is_set_up_and_a_dead_connection_is_replaced(start: Start, tmp_path: Path) -> None:
    database = {"ENGINE": "django.db.backends.sqlite3", "NAME": "db", "CONN_MAX_AGE": None}
    (tmp_path / "settings.py").write_text(
        f"DATABASES = dict(default={database})\nINSTALLED_APPS = ['django.contrib.contenttypes']"
    )
    source = f"{SCRIPT}\nimport django.contrib.contenttypes.models\nfrom django.db import connection"
    slot = start(source, DJANGO_SETTINGS_MODULE="settings")
    body = """
        row = connection.cursor().execute("SELECT 1").fetchone()
        connection.connection.close()
        connection.is_usable = lambda: False  # A driver for a database server finds this out by itself.
        return row
    """
    assert [slot.run(body).result for _ in range(2)] == [[1], [1]]


def test_pool_of_django_is_checked_before_each_job(start: Start, tmp_path: Path) -> None:
    database = {"ENGINE": "django.db.backends.sqlite3", "NAME": "db"}
    (tmp_path / "settings.py").write_text(f"DATABASES = dict(default={database})")
    slot = start(SCRIPT, DJANGO_SETTINGS_MODULE="settings")
    body = """
        from unittest.mock import Mock
        from django.db import connections
        # SQLite has no pool, so this one is put where the backend for PostgreSQL keeps its own.
        pools = vars(connections["default"]).setdefault("_connection_pools", {"default": Mock()})
        return pools["default"].check.call_count
    """
    assert [slot.run(body).result for _ in range(3)] == [0, 1, 2]
