"""Builds the jar for the wheel. With GRAPEVINE_JAR=from-target, the existing jar is packaged instead."""

import os
import subprocess
from pathlib import Path

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class JarBuildHook(BuildHookInterface):
    def initialize(self, version, build_data):
        if os.environ.get("GRAPEVINE_JAR") != "from-target":
            command = ["./mvnw", "-B", "-q", "package", "-Dmaven.test.skip=true", "-pl", "src/app", "-am"]
            subprocess.run(command, cwd=Path(self.root).parents[2], check=True)
