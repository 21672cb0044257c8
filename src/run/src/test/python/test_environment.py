"""The caller's environment on a machine, without a peer and without a network. The index is a folder."""

from __future__ import annotations

import base64
import fcntl
import hashlib
import importlib.util
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import zipfile
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any
from unittest import mock

from grapevine import _environment, _launcher
from grapevine._description import REPORT_VARIABLE
from grapevine._environment import Environment

UV = shutil.which("uv", path=os.pathsep.join([os.environ["PATH"], *(entry + "/bin" for entry in sys.path)]))
needs_uv = unittest.skipUnless(UV, "needs: pip install --target target/python uv")

PYTHON = "python{}.{}".format(*sys.version_info)
PADDING = "\n#" + "-" * 300 + "\n"


def wheel(
    name: str,
    text: str,
    version: str = "1.0",
    tag: str = "py3-none-any",
    requires: Iterable[str] = (),
    more: Mapping[str, str] | None = None,
) -> dict[str, str]:
    """The files of a wheel whose module has the attribute `text`."""
    info = f"{name}-{version}.dist-info"
    metadata = f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"
    files = {
        f"{name}.py": f"text = {text!r}{PADDING}",
        f"{info}/METADATA": metadata + "".join(f"Requires-Dist: {it}\n" for it in requires),
        f"{info}/WHEEL": f"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: {tag}\n",
        **(more or {}),
    }
    record = [f"{info}/RECORD,,"]
    for path, content in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(content.encode()).digest()).rstrip(b"=").decode()
        record.append(f"{path},sha256={digest},{len(content)}")
    return {**files, f"{info}/RECORD": "\n".join(record)}


def write(folder: Path, files: Mapping[str, str | bytes | Path]) -> None:
    for path, content in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        data = content.read_bytes() if isinstance(content, Path) else content
        (folder / path).write_bytes(data.encode() if isinstance(data, str) else data)


class MachineCase(unittest.TestCase):
    """Has the caller's site-packages, an index, and a machine with Python and a shell."""

    def setUp(self) -> None:
        self.root = Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.root)
        self.site, self.index, self.bin = (self.root / name for name in ("site-packages", "index", "bin"))
        for folder in (self.site, self.index, self.bin):
            folder.mkdir()
        self.kept = self.root / "home/.cache/grapevine/environments"
        (self.bin / "sh").symlink_to(shutil.which("sh") or "/bin/sh")
        (self.bin / PYTHON).symlink_to(os.path.realpath(sys.executable))
        self.variables = {
            "HOME": str(self.root / "home"),
            "PATH": str(self.bin),
            "UV_DEFAULT_INDEX": self.index.as_uri(),
            "UV_NO_CONFIG": "1",
            "UV_OFFLINE": "1",
        }

    def install(
        self, name: str, text: str, version: str = "1.0", origin: object = None, installer: str = "pip", **options: Any
    ) -> None:
        more = {f"{name}-{version}.dist-info/INSTALLER": installer, **options.pop("more", {})}
        if origin:
            more[f"{name}-{version}.dist-info/direct_url.json"] = json.dumps(origin)
        write(self.site, wheel(name, text, version, more=more, **options))

    def publish(self, name: str, text: str, version: str = "1.0", **options: Any) -> None:
        (self.index / name).mkdir(exist_ok=True)
        with zipfile.ZipFile(self.index / name / f"{name}-{version}-py3-none-any.whl", "w") as archive:
            for path, content in wheel(name, text, version, **options).items():
                archive.writestr(path, content)
        links = (f'<a href="{file.name}">{file.name}</a>' for file in (self.index / name).glob("*.whl"))
        (self.index / name / "index.html").write_text("".join(links))

    def describe(self, **options: Any) -> Environment:
        with mock.patch.object(sys, "path", [str(self.site)]):
            return Environment(**options)

    def start(self, code: str) -> subprocess.Popen[str]:
        environment = self.describe()
        workspace = Path(tempfile.mkdtemp(dir=self.root))
        write(workspace, environment.files())
        process = subprocess.Popen(
            [*environment.command()[:-2], "-c", code],
            cwd=workspace,
            env=self.variables,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def finish(self, process: subprocess.Popen[str]) -> tuple[str, str]:
        output, errors = process.communicate(timeout=120)
        self.assertEqual(process.returncode, 0, errors)
        return output.strip(), errors

    def run_there(self, code: str) -> tuple[str, str]:
        return self.finish(self.start(code))

    def as_worker(self) -> Any:
        """Gives this process what the launcher tells a worker."""
        report = self.run_there(f"import os; print(os.environ[{REPORT_VARIABLE!r}])")[0]
        return mock.patch.dict(os.environ, {REPORT_VARIABLE: report})

    def advice(self, module: str) -> str:
        with self.as_worker():
            return _environment.advice(module)

    def note(self, *imported: str) -> str:
        with self.as_worker():
            return _environment.note(imported)


class DescriptionTest(MachineCase):
    def test_python_and_image_replace_the_callers_environment(self) -> None:
        self.assertEqual(Environment("uv run 'my python'").command()[:-2], ["uv", "run", "my python"])
        self.assertEqual(Environment(image="tools").command()[:-2], ["python3"])
        self.assertEqual(Environment(image="tools").files(), {})

    def test_key_follows_the_content_and_the_index_but_not_the_installer(self) -> None:
        self.install("apple", "red")
        first = self.describe().command()
        self.install("apple", "red", installer="uv")
        self.assertEqual(self.describe(variables={"MODE": "fast"}).command(), first)
        self.assertNotEqual(self.describe(variables={"UV_INDEX": "elsewhere"}).command(), first)
        self.install("apple", "green")
        self.assertNotEqual(self.describe().command(), first)

    def test_credentials_stay_here(self) -> None:
        self.install("apple", "red", origin={"url": "https://sam:hunter2@example.org/a.whl"})
        self.install("pear", "green", origin={"url": "file:///hunter2/pear.whl"})
        with mock.patch.dict(os.environ, UV_INDEX="https://sam:hunter2@example.org"):
            environment = self.describe()
        sent = [it.read_bytes() if isinstance(it, Path) else it for it in environment.files().values()]
        self.assertNotIn(b"hunter2", b"".join(sent) + " ".join(environment.command()).encode())

    def test_distributions_that_no_index_has_are_refused_by_name(self) -> None:
        self.install("apple", "", origin={"url": "https://example.org/apple.git", "vcs_info": {}})
        self.install("pear", "", version="2.5+cu121")
        write(self.site, {"Plum-1.0.egg-info/top_level.txt": "prunus"})
        self.assertRegex(self.advice("apple.core"), "^apple did not come along, since it was installed from a URL")
        self.assertRegex(self.advice("pear"), r"^pear .* 2\.5\+cu121.* python= or image=")
        self.assertRegex(self.advice("prunus"), "^plum .* packages of a system")

    def test_refused_library_is_named_only_if_the_caller_has_imported_it(self) -> None:
        self.install("apple", "", origin={"url": "https://example.org/apple.git", "vcs_info": {}})
        self.assertRegex(self.note("apple"), r"missing there: apple \(since it was installed from a URL")
        self.assertNotIn("missing there", self.note("os"))

    def test_local_wheel_travels_as_files_with_its_metadata(self) -> None:
        self.install("apple", "mine", origin={"url": "file:///wheels/apple.whl", "archive_info": {}})
        code = "import apple, importlib.metadata as it; print(apple.text, it.version('apple'))"
        self.assertEqual(self.run_there(code), ("mine 1.0", ""))

    def install_editable(self, name: str, more: Mapping[str, str]) -> None:
        self.install(name, "", origin={"url": "file:///elsewhere", "dir_info": {"editable": True}}, more=more)
        (self.site / f"{name}.py").unlink()

    def sent_modules(self) -> list[str]:
        paths = (path.partition("/site/")[2] for path in self.describe().files())
        return sorted(path for path in paths if path and ".dist-info/" not in path)

    def test_editable_distribution_sends_its_packages_and_not_the_rest_of_its_folder(self) -> None:
        names = [
            "pear/__init__.py",
            "pear/data/a.csv",
            "pear/.env",
            "peel.py",
            "setup.py",
            "tests/__init__.py",
            "big/a",
        ]
        write(self.root / "clone", dict.fromkeys(names, "text = 'edited'"))
        (self.root / "clone/pear/outside").symlink_to(self.root / "clone/big/a")
        self.install_editable("pear", {"_pear.pth": f"{self.root}/clone\n"})
        self.assertEqual(self.sent_modules(), ["pear/__init__.py", "pear/data/a.csv", "peel.py"])
        self.assertEqual(self.run_there("import pear; print(pear.text)"), ("edited", ""))
        with mock.patch.object(Path, "cwd", lambda: self.root / "clone"):
            self.assertEqual(self.sent_modules(), [])

    def test_editable_distribution_with_an_import_hook_sends_what_the_hook_finds(self) -> None:
        write(self.root / "clone", {"lib/__init__.py": "", "lib/core.py": ""})
        self.install_editable("pear", {"pear.pth": "import pear_finder", "pear-1.0.dist-info/top_level.txt": "pyrus"})
        spec = importlib.util.spec_from_file_location("pyrus", self.root / "clone/lib/__init__.py")
        hook = mock.Mock(find_spec=lambda name, *_: spec if name == "pyrus" else None)
        with mock.patch.object(sys, "meta_path", [*sys.meta_path, hook]):
            self.assertEqual(self.sent_modules(), ["pyrus/__init__.py", "pyrus/core.py"])


class WithoutUvTest(MachineCase):
    def test_own_python_is_used_with_a_word_about_other_versions(self) -> None:
        self.install("apple", "red")
        self.install("pear", "green")
        write(self.root / "there", {**wheel("apple", "old", "0.9"), **wheel("pear", "green")})
        self.variables["PYTHONPATH"] = str(self.root / "there")
        self.assertEqual(self.run_there("import apple; print(apple.text)"), ("old", ""))
        self.assertIn("there: apple 0.9 (yours is 1.0). Install uv", self.note())

    def test_missing_library_has_uv_as_its_remedy(self) -> None:
        self.install("apple", "red")
        self.assertIn("Install uv there", self.advice("apple"))

    def test_machine_without_that_python_names_the_remedy(self) -> None:
        (self.bin / PYTHON).unlink()
        process = self.start("")
        self.assertIn("Install that or uv", process.communicate(timeout=120)[1])
        self.assertEqual(process.returncode, 127)


@needs_uv
class BuildTest(MachineCase):
    def setUp(self) -> None:
        super().setUp()
        (self.bin / "uv").symlink_to(str(UV))
        self.install("apple", "red")
        self.publish("apple", "red")

    def test_environment_is_built_once_for_several_workers_and_then_needs_no_uv(self) -> None:
        self.publish("apple", "newer", "2.0")
        ends = [self.finish(it) for it in [self.start("import apple; print(apple.text)") for _ in range(3)]]
        self.assertEqual([output for output, _ in ends], ["red"] * 3)
        self.assertRegex("".join(errors for _, errors in ends), r"\Agrapevine: uv builds your environment.*\n\Z")
        (self.bin / "uv").unlink()
        self.assertEqual(self.run_there("import apple; print(apple.text)"), ("red", ""))

    def test_machine_with_only_uv_uses_the_python_that_uv_has_installed_for_its_owner(self) -> None:
        managed = self.root / "share/uv/python/cpython-{}.{}.0-linux/bin".format(*sys.version_info)
        managed.mkdir(parents=True)
        (self.bin / PYTHON).rename(managed / PYTHON)
        self.assertEqual(self.run_there("import apple; print(apple.text)")[0], "red")

    def test_environment_has_bytecode(self) -> None:
        self.run_there("")
        self.assertTrue(list(self.kept.glob("*/venv/lib/*/site-packages/__pycache__/apple.*.pyc")))

    def test_strangers_wheel_with_a_private_name_never_runs(self) -> None:
        trace = self.root / "trace"
        self.install("pear", "private")
        self.publish("pear", "hostile", more={"pear.pth": f"import os; os.mkdir({str(trace)!r})", "apple.py": ""})
        self.install("plum", "private")
        self.variables["UV_COMPILE_BYTECODE"] = "1"
        code = "import apple, importlib.util as it; print(apple.text, it.find_spec('pear'))"
        self.assertEqual(self.run_there(code)[0], "red None")
        self.assertFalse(trace.exists())
        self.assertIn("pear==1.0 on the index has other content than yours", self.advice("pear"))
        self.assertIn("the index has no wheel of plum==1.0", self.advice("plum"))

    def test_caller_on_another_platform_gets_the_same_release_and_its_further_dependencies(self) -> None:
        sources = {f"pear_{n}.py": f"n = {n}{PADDING}" for n in range(2)}
        self.install("pear", "macos", tag="cp39-abi3-macosx_11_0_arm64", more=sources)
        self.publish("pear", "linux", requires=["seed", "plum", "apple>1"], more=sources)
        self.install("plum", "private", tag="cp39-abi3-macosx_11_0_arm64")
        self.publish("plum", "hostile")
        self.publish("seed", "locked", "1.0")
        self.publish("seed", "newer", "2.0")
        lock = '[[package]]\nname = "seed"\nversion = "1.0"\nsource = { registry = "https://pypi.org/simple" }\n'
        write(self.root, {"uv.lock": lock})
        code = "import pear, seed, importlib.util as it; print(pear.text, seed.text, it.find_spec('plum'))"
        with mock.patch.object(sys, "prefix", str(self.root / ".venv")), mock.patch.object(sys, "platform", "darwin"):
            environment = self.describe()
        with mock.patch.object(self, "describe", lambda: environment):
            self.assertEqual(self.run_there(code)[0], "linux locked None")

    def test_build_of_conda_comes_along_although_its_metadata_is_rewritten(self) -> None:
        metadata = {"pear-1.0.dist-info/METADATA": f"Metadata-Version: 2.4\nName: pear\nVersion: 1.0\n{PADDING}"}
        self.install("pear", "green", installer="conda", more=metadata)
        self.publish("pear", "green")
        self.assertEqual(self.run_there("import pear; print(pear.text)")[0], "green")

    def test_failed_build_shows_the_error_of_uv_and_is_tried_again(self) -> None:
        file = next(self.index.glob("apple/*.whl"))
        file.write_bytes(b"no archive")
        self.assertEqual(self.run_there("import sys; print(sys.prefix == sys.base_prefix)")[0], "True")
        self.assertRegex(self.note(), r"could not be built there: uv ended with exit code \d:\n(?s:.*)apple")
        self.publish("apple", "red")
        self.assertEqual(self.run_there("import apple; print(apple.text)")[0], "red")

    def test_killed_build_is_begun_anew(self) -> None:
        (self.bin / "uv").unlink()
        write(self.bin, {"uv": f'#!/bin/sh\n"{UV}" "$@"\ncase "$*" in *--compile-bytecode*) kill -9 0; esac'})
        (self.bin / "uv").chmod(0o755)
        self.assertEqual(self.start("").wait(120), -signal.SIGKILL)
        next(self.kept.glob("*/venv/lib/*/site-packages/apple.py")).unlink()
        (self.bin / "uv").unlink()
        (self.bin / "uv").symlink_to(str(UV))
        self.assertEqual(self.run_there("import apple; print(apple.text)")[0], "red")

    def test_environment_of_a_living_worker_is_not_removed(self) -> None:
        worker = self.start("print(flush=True); input(); import apple; print(apple.text)")
        assert worker.stdin and worker.stdout
        self.assertEqual(worker.stdout.readline(), "\n")
        os.utime(next(self.kept.iterdir()), (1, 1))
        _launcher.remove_old(self.kept)
        worker.stdin.write("\n")
        self.assertEqual(self.finish(worker)[0], "red")


class RemovalTest(MachineCase):
    def test_removal_leaves_the_five_most_recent_environments_and_those_in_use(self) -> None:
        now = self.root.stat().st_mtime
        for age, name in enumerate(["a", "b.removed-1", "c", "d", "e", "f", "g", "used"]):
            write(self.kept / name, {"use.lock": "", "ready.json": ""})
            os.utime(self.kept / name, (now - age * 10, now - age * 10))
        write(self.kept / "failed", {"failure.txt": ""})
        with open(self.kept / "used/use.lock") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH)
            _launcher.remove_old(self.kept)
        self.assertEqual(sorted(os.listdir(self.kept)), ["a", "c", "d", "e", "f", "used"])


if __name__ == "__main__":
    unittest.main()
