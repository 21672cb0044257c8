"""Runs shell commands with TaskVine, on one worker behind a link.

TaskVine is conda-forge's ndcctools, in the environment that runs the benchmark. It uses TLS and brings each output
home, but has no durable queue.
"""

import functools
import multiprocessing
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from makespan import Program

CORES = 4  # A task claims its share of these, which sets the number of slots.


class Manager:
    """Needs a process of its own, because it holds Python's lock and would stop the proxy."""

    @classmethod
    def start(cls, port, folder):
        from ndcctools import taskvine

        os.chdir(folder)
        certify = "openssl req -new -x509 -noenc -subj /CN=manager -keyout tls.key -out tls.crt"
        subprocess.run(certify.split(), check=True, capture_output=True)
        cls.library, cls.manager = taskvine, taskvine.Manager(port, ssl=("tls.key", "tls.crt"))
        # The worker gets four tasks for each slot, as with Celery. By default, files travel only once a slot is free.
        cls.manager.tune("resource-submit-multiplier", 4)
        cls.manager.tune("proportional-resources", 0)

    @classmethod
    def run(cls, folder, slots, *stages):
        """A stage has commands with the names of their inputs and outputs. Returns what the last stage has printed."""
        declared = functools.cache(lambda name: cls.manager.declare_file(str(folder / name), cache="workflow"))
        for stage in stages:
            for command, inputs, outputs in stage:
                task = cls.library.Task(command, cores=CORES // slots, memory=100, disk=1000)
                for name in inputs:
                    task.add_input(declared(name), name)
                for name in outputs:
                    task.add_output(declared(name), name)
                cls.manager.submit(task)
            printed = [cls.manager.wait(600).output for _ in stage]
        return printed


def start(link, stack):
    """Starts the manager and its worker, and returns a function that calls Manager.run."""
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    manager = stack.enter_context(ProcessPoolExecutor(1, multiprocessing.get_context("spawn")))
    manager.submit(Manager.start, link.port, folder).result()
    worker = [Path(sys.executable).with_name("vine_worker"), "--ssl", f"--cores={CORES}", "--workspace=space"]
    stack.enter_context(Program("ip", "netns", "exec", link.namespace, *worker, "127.0.0.1", link.port))
    return lambda *arguments: manager.submit(Manager.run, *arguments).result()
