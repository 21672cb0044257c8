"""Adds the handler in Mirror.java to the service, so that the benchmarks of short jobs run what users run."""

import functools
import shutil
import subprocess
import zipfile
from pathlib import Path

from support import ROOT
from support.peers import JAR, JAVA

TYPE = "mirror"
FOLDER = ROOT / "target/mirror"
MANIFEST = """Manifest-Version: 1.0
Main-Class: io.grapevine.GrapevineApplication
Class-Path: grapevine.jar
Enable-Native-Access: ALL-UNNAMED
"""


@functools.cache
def jar():
    """Builds a jar that starts like target/grapevine.jar, and returns its path. It needs a JDK."""
    shutil.rmtree(FOLDER, ignore_errors=True)
    extract = ["extract", "--destination", FOLDER, "--application-filename", "grapevine.jar"]
    subprocess.check_call([JAVA, "-Djarmode=tools", "-jar", JAR, *extract])
    javac = Path(shutil.which(JAVA)).resolve().with_name("javac")
    source = Path(__file__).with_name("Mirror.java")
    subprocess.check_call([javac, "-proc:none", "-cp", FOLDER / "lib/*", "-d", FOLDER, source])
    with zipfile.ZipFile(FOLDER / "mirror.jar", "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", MANIFEST)
        imports = "META-INF/spring/org.springframework.boot.autoconfigure.AutoConfiguration.imports"
        archive.writestr(imports, "benchmark.Mirror\n")
        archive.write(FOLDER / "benchmark/Mirror.class", "benchmark/Mirror.class")
    return str(FOLDER / "mirror.jar")
