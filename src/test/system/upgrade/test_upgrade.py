"""An earlier build fills the stores of a requester and an invited worker, and is killed. This build then finishes all its work.

The store has finished, waiting, running and dead jobs, a half-finished batch, half-finished trees of files, paused queues, a
schedule, a member and rewards. One build also stores options that have since been removed, and retries. Each --earlier names a
folder with the grapevine.jar of a build, and with its Python package in the subfolder python. `.ci/nightly upgrade` builds
those. The test needs root and PostgreSQL.
"""

import collections
import contextlib
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest

from support import ROOT, http, namespaces
from support.peers import JAR, Peer, as_arguments
from support.postgres import Postgres
from support.waiting import until

TASKS = Path(__file__).with_name("tasks.py")
TYPES = "split split-in-halves reverse reverse-later merge double tick hold broken divide branch leaf".split()
PAUSED = "reverse-later", "merge", "double"
REWARD = 5
LAST_BUILD_WITH_REMOVED_OPTIONS = "6ae8c2fd2"
LAST_BUILD_WITHOUT_SERIES = "6ae8c2fd2"
READER_KEY = "reader-0123456789"
LARGE_ITEMS = 80 * [{"divisor": 10**900}] + [{"divisor": 2}]
Build = collections.namedtuple("Build", "jar python_path")
CURRENT = Build(JAR, f"{ROOT}/src/python/src:{ROOT}/target/python")


def pytest_generate_tests(metafunc):
    metafunc.parametrize("earlier", metafunc.config.option.earlier, ids=os.path.basename)


@pytest.mark.parametrize("store", ["sqlite", "postgres"])
def test_work_of_an_earlier_build_finishes_after_the_upgrade(earlier, store):
    if reason := namespaces.probe("ip link set lo up"):
        pytest.skip(f"This machine cannot make namespaces: {reason}")
    with tempfile.TemporaryDirectory(prefix="grapevine-upgrade-") as folder:
        try:
            namespaces.run(upgrade, folder, earlier, store)
        except AssertionError:
            subprocess.run(["tail", "-n", "40", "requester/log", "worker/log"], cwd=folder)
            raise


def upgrade(earlier, store):
    """Only a peer that listens beyond loopback has members, so this runs in a network namespace."""
    namespaces.sh("ip link set lo up")
    with contextlib.ExitStack() as cleanup:
        storage = cleanup.enter_context(Postgres(Path.cwd())).peer_settings() if store == "postgres" else {}
        has_removed_options = os.path.basename(earlier) == LAST_BUILD_WITH_REMOVED_OPTIONS
        network = Network(storage | ({"access.keys.rita.key": READER_KEY} if has_removed_options else {}))
        series = Series(network) if os.path.basename(earlier) == LAST_BUILD_WITHOUT_SERIES else None
        with network.running(Build(f"{earlier}/grapevine.jar", f"{earlier}/python")):
            work = (WorkWithRemovedOptions if has_removed_options else Work)(network)
            work.begin()
            if series:
                series.begin()
        Path("upgraded").touch()
        with network.running(CURRENT):
            work.check_state()
            work.finish()
            if series:
                series.finish()
            assert " ERROR " not in network.log(), "A peer has logged an error."


def create_peer(name, words, settings):
    return Peer(Path(name), [*words, *as_arguments(settings | {"name": name, "network.mdns": False})])


def start(peer, build, *arguments, **variables):
    """Starts the peer with an empty log, and in a process group that also holds its Python processes."""
    (peer.folder / "log").write_text("")
    peer.jar = build.jar
    variables |= {"PYTHONPATH": build.python_path, "GRAPEVINE_PYTHON": sys.executable, "TRIAL": os.getcwd()}
    peer.start(*arguments, env=os.environ | variables, start_new_session=True)


class Network:
    """A requester and a Python worker, which keep their folders and ports from one build to the next."""

    def __init__(self, settings):
        listen = {"network.listen": f"/ip4/0.0.0.0/tcp/{http.free_port()}"}
        self.requester = create_peer("requester", ["serve"], settings | listen)
        self.worker = create_peer("worker", ["work", TASKS, "--concurrency", "4"], {})
        self.port = self.requester.port

    @contextlib.contextmanager
    def running(self, build):
        start(self.requester, build)
        until("the requester is ready", lambda: http.call(self.port, "GET", "/actuator/health/readiness")[0] == 200)
        if (self.worker.folder / "data").exists():
            start(self.worker, build)
        else:
            invitation = self.call("POST", "network/invitations", {"types": TYPES, "children": True})["line"]
            start(self.worker, build, "--join", GRAPEVINE_INVITATION=invitation)
        yield
        for peer in self.requester, self.worker:
            os.killpg(peer.process.pid, signal.SIGKILL)
            peer.process.wait()

    def log(self):
        return Path("requester/log").read_text() + Path("worker/log").read_text()

    def send(self, method, path, body=None, key=None, headers=()):
        """Returns the status and the body of the response. The default key is the administrator's."""
        key = key or Path("requester/data/access.key").read_text().strip()
        headers = {"Authorization": f"Bearer {key}", **dict(headers)}
        if isinstance(body, bytes):
            headers["Content-Type"] = "application/octet-stream"
        return http.exchange(self.port, method, path, body, headers)

    def exchange(self, method, path, body=None):
        status, answer = self.send(method, path, body)
        assert status < 300, f"{method} {path}: {status} {answer[:500]}"
        return answer

    def call(self, method, path, body=None):
        return json.loads(self.exchange(method, path, body) or "{}")

    def submit(self, work_type, number, **options):
        return self.call("POST", "jobs", {"type": work_type, "payload": number, **options})["id"]

    def status(self, job):
        return self.call("GET", f"jobs/{job}")["status"]

    def await_status(self, job, status):
        until(f"the job {job} is {status}", lambda: self.status(job) == status)

    def retry(self, job):
        return self.call("POST", f"jobs/{job}/retry")["id"]

    def cancel(self, job):
        self.call("POST", f"jobs/{job}/cancel")
        self.await_status(job, "CANCELLED")
        return job

    def delete(self, job):
        until(f"the job {job} is deleted", lambda: self.send("DELETE", f"jobs/{job}")[0] == 204)

    def succeeded(self, work_type):
        return {job["id"] for job in self.call("GET", f"jobs?type={work_type}&status=SUCCEEDED")["items"]}

    def children(self, parent):
        return sorted(job["status"] for job in self.call("GET", f"jobs?parent={parent}")["items"])

    def members(self):
        return {it["peerId"]: (it["name"], it.get("types")) for it in self.call("GET", "network/members")["items"]}

    def rewards(self):
        return sum(row["reward"] for row in self.call("GET", "rewards")["items"])


def runs(file="runs"):
    return collections.Counter(Path(file).read_text().split())


class Work:
    def __init__(self, network):
        self.network = network
        self.results = {}
        # Only the jobs that are killed run twice.
        self.runs = {"split": 3, "reverse": 10, "reverse-later": 2, "hold-0": 1, "hold-1": 2, "hold-2": 2}

    def submit_file(self, work_type):
        file = random.Random(len(self.results)).randbytes(4 * 300_000)
        job = self.network.call("POST", f"queues/{work_type}/jobs", file)["id"]
        self.results[job] = file[::-1]
        return job

    def submit_double(self, number, **options):
        job = self.network.submit("double", number, **options)
        self.results[job] = str(2 * number).encode()
        return job

    def begin(self):
        network = self.network
        network.call("PUT", "queues/reverse", {"reward": REWARD})
        network.call("PUT", "queues/reverse-later", {"reward": REWARD})
        self.dead = network.submit("broken", 1, maxAttempts=1)
        network.await_status(self.dead, "FAILED")
        self.finished = self.submit_file("split")
        network.await_status(self.finished, "SUCCEEDED")

        network.call("PUT", "schedules/tick", {"cron": "*/2 * * * * *", "job": {"type": "tick", "payload": 1}})
        for work_type in PAUSED:
            network.call("PUT", f"queues/{work_type}", {"paused": True})
        until("the schedule has run twice", lambda: len(network.succeeded("tick")) >= 2)

        first, *_ = [self.submit_double(number) for number in range(20)]
        self.submit_double(20, delay="30s")
        self.submit_double(21, after=[first])
        self.unique = self.submit_double(22, uniqueKey="once")
        before_merge, half_done = self.submit_file("split"), self.submit_file("split-in-halves")
        until("one tree waits for its merge", lambda: network.children(before_merge) == ["QUEUED"] + 4 * ["SUCCEEDED"])
        until("the other one is half done", lambda: network.children(half_done) == 2 * ["QUEUED"] + 2 * ["SUCCEEDED"])

        self.batch = network.call("POST", "batches", {"type": "hold", "items": [0, 1, 2]})["id"]
        until("the batch is half done", lambda: network.children(self.batch) == 2 * ["RUNNING"] + ["SUCCEEDED"])
        self.members = network.members()
        assert len(self.members) == 2

    def check_state(self):
        network = self.network
        assert network.members() == self.members
        assert network.rewards() == 10 * REWARD
        assert network.exchange("GET", f"jobs/{self.finished}/result") == self.results[self.finished]
        assert network.status(self.dead) == "FAILED"
        assert network.submit("double", 22, uniqueKey="once") == self.unique
        earlier_ticks = network.succeeded("tick")
        until("the schedule runs again", lambda: len(network.succeeded("tick") - earlier_ticks) >= 3)
        assert not network.succeeded("double"), "The queue is no longer paused."

    def finish(self):
        network = self.network
        for work_type in PAUSED:
            network.call("PUT", f"queues/{work_type}", {"paused": False})
        self.results[network.retry(self.dead)] = b"1"
        for job, result in self.results.items():
            network.await_status(job, "SUCCEEDED")
            assert network.exchange("GET", f"jobs/{job}/result") == result
        network.await_status(self.batch, "SUCCEEDED")
        lines = map(json.loads, network.exchange("GET", f"batches/{self.batch}/results").splitlines())
        assert {line["item"]: line["result"] for line in lines} == {1: 0, 2: 1, 3: 2}
        assert network.rewards() == 12 * REWARD
        assert runs() == self.runs


class WorkWithRemovedOptions(Work):
    """Adds jobs and a schedule with readers, preferredWorker and policy, and batches with common members."""

    def submit_with_key(self, **options):
        job = {"type": "double", "payload": 23, "labels": {"order": "7"}, **options}
        status, answer = self.network.send("POST", "jobs", job, headers={"Idempotency-Key": "order-7"})
        return status, json.loads(answer)

    def submit_batch(self, work_type, query=""):
        batch = {"type": work_type, "common": {"dividend": 6}, "items": [{"divisor": 2}, {"divisor": 0}]}
        return self.network.call("POST", f"batches?maxAttempts=1{query}", batch)["id"]

    def submit_large_batch(self, **members):
        """Its items are a file, and it has an idempotency key."""
        path, key = f"batches?after={self.keyed}", {"Idempotency-Key": "large"}
        return json.loads(self.network.send("POST", path, {"type": "divide", **members}, headers=key)[1])["id"]

    def results_of(self, batch):
        lines = self.network.exchange("GET", f"batches/{batch}/results").splitlines()
        return [json.loads(line).get("result") for line in lines]

    def reader_sees(self, job):
        return self.network.send("GET", f"jobs/{job}/payload", key=READER_KEY)[0] == 200

    def awards(self, job):
        events = self.network.call("GET", f"jobs/{job}/events")["items"]
        return [event.get("choice") for event in events if event["kind"] == "AWARDED"]

    def scheduled_jobs(self):
        return {job["id"] for job in self.network.call("GET", "jobs?label=from=shared&status=SUCCEEDED")["items"]}

    def begin(self):
        super().begin()
        network = self.network
        [worker] = [peer for peer, (name, _) in self.members.items() if name == "worker"]
        self.options = {"readers": ["rita"], "preferredWorker": worker, "policy": "FAIR"}

        self.keyed = self.submit_with_key(**self.options)[1]["id"]
        self.results[self.keyed] = b"46"
        assert self.reader_sees(self.keyed)
        job = {"type": "divide", "payload": {"dividend": 1, "divisor": 1}, "labels": {"from": "shared"}}
        network.call("PUT", "schedules/shared", {"cron": "*/2 * * * * *", "job": job | self.options})

        self.failed_batch = self.submit_batch("divide")
        network.await_status(self.failed_batch, "FAILED")
        self.batch_results = network.exchange("GET", f"batches/{self.failed_batch}/results")
        assert [json.loads(line).get("result") for line in self.batch_results.splitlines()].count(3) == 1
        self.expanded_batch = self.submit_batch("unserved")
        until("the batch has its children", lambda: network.children(self.expanded_batch) == 2 * ["QUEUED"])
        self.unexpanded_batch = self.submit_batch("divide", f"&after={self.keyed}")
        self.large_batch = self.submit_large_batch(common={"dividend": 6}, items=LARGE_ITEMS)

        self.awarded = network.submit("hold", 3, **self.options)
        self.results[self.awarded] = b"3"
        self.runs["hold-3"] = 2
        until("the preferred worker runs the job", lambda: runs()["hold-3"])
        assert set(self.awards(self.awarded)) == {"PREFERRED"}

    def check_state(self):
        super().check_state()
        network = self.network
        assert not self.reader_sees(self.keyed)
        assert self.awards(self.awarded)[0] is None

        assert self.submit_with_key(**self.options)[0] == 400
        status, problem = self.submit_with_key()
        assert status == 409 and self.keyed in str(problem), problem
        assert [job["id"] for job in network.call("GET", "jobs?label=order=7")["items"]] == [self.keyed]

        assert network.call("GET", "schedules/shared")["job"]["type"] == "divide"
        earlier_jobs = self.scheduled_jobs()
        until("the schedule with removed options runs again", lambda: self.scheduled_jobs() - earlier_jobs)

        assert network.exchange("GET", f"batches/{self.failed_batch}/results") == self.batch_results
        self.retried_batch = network.call("POST", f"jobs/{self.failed_batch}/retry")["id"]
        assert network.children(self.expanded_batch) == 2 * ["QUEUED"]
        network.call("POST", f"jobs/{self.expanded_batch}/cancel")
        assert self.submit_large_batch(items=[{"dividend": 6, **it} for it in LARGE_ITEMS]) == self.large_batch

    def finish(self):
        super().finish()
        for batch in self.retried_batch, self.unexpanded_batch:
            self.network.await_status(batch, "FAILED")
            assert sorted(self.network.children(batch)) == ["FAILED", "SUCCEEDED"]
            assert 3 in self.results_of(batch)
        self.network.await_status(self.large_batch, "SUCCEEDED")
        assert sorted(self.results_of(self.large_batch)) == 80 * [0] + [3]


class Series:
    """Series of batches and of nested trees, some with a deleted member, and successors of deleted jobs."""

    def __init__(self, network):
        self.network = network
        self.members = {}

    def failed(self, job):
        self.network.await_status(job, "FAILED")
        return job

    def submit(self, kind, name):
        """Returns a job with two leaves, of which one fails until the upgrade."""
        if kind == "tree":
            return self.network.submit("branch", f"{name}/", concurrencyKey=name)
        batch = {"type": "leaf", "items": [f"{name}/good", f"{name}/bad"]}
        return self.network.call("POST", f"batches?concurrencyKey={name}", batch)["id"]

    def add_failed_retries(self, name, deleted=None):
        members = self.members[name]
        for _ in range(2):
            members.append(self.failed(self.network.retry(members[-1])))
        if deleted is not None:
            self.network.delete(members.pop(deleted))

    def add_retry_that_never_begins(self, name, is_cancelled):
        """A job in a paused queue holds the concurrency key until after the upgrade."""
        self.network.submit("double", 0, concurrencyKey=name)
        retry = self.network.retry(self.members[name][-1])
        self.members[name].append(self.network.cancel(retry) if is_cancelled else retry)

    def begin(self):
        network = self.network
        network.call("PUT", "queues/leaf", {"defaults": {"maxAttempts": 1}})
        for kind in "batch", "tree":
            for story in "whole", "no-first", "no-middle", "no-last", "cancelled", "waiting":
                self.members[f"{kind}-{story}"] = [self.failed(self.submit(kind, f"{kind}-{story}"))]
            self.add_failed_retries(f"{kind}-whole")
            self.add_failed_retries(f"{kind}-no-first", deleted=0)
            self.add_failed_retries(f"{kind}-no-middle", deleted=1)
            self.add_failed_retries(f"{kind}-no-last", deleted=2)
            self.add_retry_that_never_begins(f"{kind}-cancelled", is_cancelled=True)
            self.add_retry_that_never_begins(f"{kind}-waiting", is_cancelled=False)

        success = network.submit("tick", 1)
        self.after_success = self.failed(network.submit("broken", 1, maxAttempts=1, after=[success]))
        failure = network.submit("broken", 1, maxAttempts=1, delay="1h")
        self.after_failure = network.submit("tick", 1, after=[failure])
        network.cancel(failure)
        network.await_status(self.after_failure, "CANCELLED")
        network.delete(success)
        network.delete(failure)
        self.runs = runs("series-runs")

    def check_refusal(self, method, path, reason):
        status, problem = self.network.send(method, path)
        assert status == 409 and reason in problem.decode(), problem

    def finish(self):
        network = self.network
        network.await_status(network.retry(self.after_success), "SUCCEEDED")
        self.check_refusal("POST", f"jobs/{self.after_failure}/retry", "deleted")

        for name, members in self.members.items():
            if name.endswith("no-last"):
                self.check_refusal("POST", f"jobs/{members[-1]}/retry", "deleted")
            else:
                self.finish_series(name, members)
            self.check_refusal("DELETE", f"jobs/{members[0]}", members[-1])
            network.delete(members[-1])
            assert {network.send("GET", f"jobs/{job}/events")[0] for job in members} == {404}
        assert runs("series-runs") == self.runs, "A job that had succeeded has run again."

    def finish_series(self, name, members):
        network = self.network
        if not name.endswith("waiting"):
            members.append(network.retry(members[-1]))
        network.await_status(members[-1], "SUCCEEDED")
        if name.endswith("no-middle"):
            # The gap has cut the series in two, and the later part must keep the children that it has adopted.
            network.delete(members.pop(0))
        path = f"jobs/{members[-1]}/result" if name.startswith("tree") else f"batches/{members[-1]}/results"
        results = network.exchange("GET", path).decode()
        assert f"{name}/good" in results and f"{name}/bad" in results
