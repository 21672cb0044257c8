"""What the clients do during the faults.

Jobs of the type "work" combine the features of a job at random, and two schedules add more of them. Some end
with a list of children, which may have children too, and some jobs and children carry files. The type "steered"
exercises the rules of a queue: it has a rate limit, is paused now and then, and gets jobs with unique keys.
With a bucket, jobs of the type "duplicate" bring the same new files to both requesters at once.
"""

import base64
import collections
import itertools
import json
import random
import time
from urllib.parse import urlencode

from history import duplicates, files
from history.events import FINAL, seconds
from support import http
from support.waiting import spawn, wait_for

CLIENTS = 5
RATE, PERIOD = 4, 3  # The type "steered" may start RATE attempts in PERIOD seconds.


class Workload:
    def __init__(self, options, cluster, recorder, over):
        self.options = options
        self.cluster = cluster
        self.recorder = recorder
        self.over = over
        self.callback = cluster.endpoint.url + "/hook"
        self.accepted = collections.defaultdict(list)  # the ids of the jobs in each store
        self.uploads = set()  # their digests
        # The rules of a queue hold within one store.
        self.steered_requesters = cluster.sharing_store_with(cluster.requesters[0])

    def start(self):
        """Sets up the schedules and the queue, starts the clients, and returns their threads."""
        first = self.cluster.requesters[0]
        secret = first.insist("GET", "session/callback-secret")["secret"]
        self.cluster.endpoint.secret = base64.b64decode(secret.removeprefix("whsec_"))
        for peer in self.cluster.requesters:
            payload = {"seconds": 1 if peer is first else 0, "failures": 0, "status": 200}
            job = {"type": "work", "callback": self.callback, "payload": payload}
            peer.insist("PUT", f"schedules/{peer.name}", {"cron": "*/2 * * * * *", "job": job})
        queue = first.insist("PUT", "queues/steered", {"rateLimit": {"jobs": RATE, "per": f"{PERIOD}s"}})
        assert queue.get("rateLimit"), f"The rate limit was refused: {queue}"
        clients = [spawn(self._client, number) for number in range(CLIENTS)]
        if self.options.bucket:
            clients.append(spawn(self._duplicating_client))
        return [*clients, spawn(self._steered_client), spawn(self._operator)]

    def drain(self):
        """After the last fault: ends the schedules, waits for all jobs and webhooks, and records the stored jobs."""
        healed = time.time()
        for peer in self.cluster.requesters:
            self._end_schedule(peer, healed)
        wait_for(self._resume_and_see_if_drained, 120 * self.options.slow)
        for owner in self.cluster.one_for_each_store():
            for job in owner.jobs():
                self._record_views(job["id"], self.cluster.sharing_store_with(owner))

    def _record_views(self, job_id, replicas):
        """A requester of another store has only the outcome, unless it was down when that was broadcast."""
        views = {peer: peer.insist("GET", f"jobs/{job_id}") for peer in self.cluster.requesters}
        self.recorder.record("final", job=job_id, views=[views.pop(peer) for peer in replicas])
        for view in views.values():
            if view.get("type") != "/problems/job-not-found":
                self.recorder.record("heard", job=job_id, status=view["status"])

    def download_files(self):
        """Records the files of all payloads and results, as far as the requesters still have them."""
        for peer in self.cluster.one_for_each_store():
            for job in peer.jobs():
                for part in ["payload", "result"] if job["status"] == "SUCCEEDED" else ["payload"]:
                    self._download(peer, job["id"], part)

    def _download(self, peer, job_id, part):
        listed = {"Accept": "application/vnd.grapevine.files+json, */*"}
        answer, digests = peer.insist("GET", f"jobs/{job_id}/{part}", headers=listed), {}
        value, links = (answer["json"], answer["files"]) if "json" in answer else (answer, [])
        for link in links:
            data = peer.insist("GET", f"jobs/{job_id}/files/{link['digest']}", send=http.exchange)
            if b"file-gone" not in data:
                digests[link["place"]] = files.digest(data)
        self.recorder.record("download", job=job_id, part=part, value=value, files=digests)

    def delete_jobs(self):
        """Deletes all jobs, waits for their files to follow, and records those that stay."""
        for peer in self.cluster.one_for_each_store():
            for job in [job for job in peer.jobs() if not job["parent"]]:
                peer.insist("DELETE", f"jobs/{job['id']}")
        # The first look comes before any restart, which would hide a pin that has leaked.
        self._record_leftovers(lambda: [it for it in self.cluster.blobs_in_folders() if it.name not in self.uploads])
        self.cluster.age_files()
        self._record_leftovers(self.cluster.stored_files)

    def _record_leftovers(self, find):
        wait_for(lambda: not find(), 60 * self.options.slow)
        self.recorder.record("leftovers", what=list(map(str, find())))

    def _client(self, number):
        dice = random.Random(f"{self.options.seed} client {number}")
        for turn in itertools.count():
            if self.over.wait(dice.uniform(0, 2)):
                return
            peer = dice.choice(self.cluster.requesters)
            accepted = self.accepted[self.cluster.store_of(peer)]
            [action] = dice.choices(["submit", "cancel", "retry", "read"], [12, 2, 2, 2])
            if action == "submit" or not accepted:
                self._submit(dice, peer, f"{number}.{turn}")
            elif action == "cancel":
                self._request(action, peer, f"jobs/{dice.choice(accepted[-8:])}/cancel")
            elif action == "retry":
                self._request(action, peer, f"jobs/{dice.choice(accepted[-40:])}/retry")
            else:
                self._request(action, peer, f"jobs/{dice.choice(accepted[-40:])}")

    def _submit(self, dice, peer, name):
        """A submission with an idempotency key is repeated after a failure, and sometimes races with a copy."""
        store, replicas = self.cluster.store_of(peer), self.cluster.sharing_store_with(peer)
        job = self._random_job(dice, name, store)
        key = {"Idempotency-Key": name} if dice.random() < 0.6 else {}
        if key and dice.random() < 0.4:
            spawn(self._send_job, dice.choice(replicas), job, key)
        uploaded = self._upload(peer, job["payload"]) if dice.random() < 0.4 else []
        for _ in range(4 if key else 1):
            code, answer = self._send_job(peer, job, key, uploaded)
            if code == 202:
                self.accepted[store].append(answer["id"])
                return
            peer = dice.choice(replicas)

    def _upload(self, peer, payload):
        """Uploads a payload's own files, and one that no job will use. Returns the names of those that are stored."""
        own = [name for name in payload.get("files", []) if not name.startswith("shared")]
        contents = {name: files.content(name) for name in [*own, f"unused-{payload['request']}-2000"]}
        self.uploads.update(map(files.digest, contents.values()))
        return [
            name for name, data in contents.items() if peer.call("PUT", f"files/{files.digest(data)}", data)[0] == 204
        ]

    def _send_job(self, peer, job, headers, uploaded=()):
        """A job with files is sent as a form, with its options in the query."""
        if "files" not in job["payload"]:
            return self._request("submit", peer, "jobs", job, headers)
        query = {
            name: json.dumps(value) if isinstance(value, dict) else value
            for name, value in job.items()
            if name not in ("type", "payload", "labels")
        }
        query["label"] = [f"{name}={value}" for name, value in job["labels"].items()]
        path = f"queues/{job['type']}/jobs?{urlencode(query, doseq=True)}"
        media_type, form = files.encode(job["payload"], uploaded)
        return self._request("submit", peer, path, job, headers | {"Content-Type": media_type}, form)

    def _random_job(self, dice, name, store):
        job = {
            "type": "work",
            "labels": {"request": name, "store": store},
            "maxAttempts": dice.choice([1, 3, 8, 8]),
            "payload": {
                "request": name,
                "seconds": dice.choice([0, 0, 0, 0.2, 0.5, 0.5, 2, 4]),
                "failures": dice.choice([0, 0, 0, 1, 2]),
                "status": dice.choice([200] * 9 + [422]),
            },
        }
        limit, recent = dice.choice([1, 1, 2]), self.accepted[store][-12:]
        features = [
            (0.25, {"delivery": "AT_MOST_ONCE"}),
            (0.25, {"delay": f"{dice.randint(1, 12)}s"}),
            (0.3, {"backoff": {"initial": "2s", "max": "4s"}}),
            (0.5, {"callback": self.callback}),
            (0.35, {"concurrencyKey": f"{store}-{limit}-{dice.randrange(3)}", "concurrencyLimit": limit}),
            (0.25, {"after": dice.sample(recent, min(len(recent), dice.randint(1, 3)))}),
            (0.2, {"priority": dice.choice(["HIGH", "LOW"])}),
        ]
        for probability, feature in features:
            if dice.random() < probability:
                job |= feature
        if dice.random() < 0.2:
            job["payload"]["entries"] = self._random_entries(dice, name)
        if dice.random() < 0.4:
            job["payload"] |= files.choose(dice, name)
        return job

    def _random_entries(self, dice, parent):
        """Returns a list of children. Each has a name of its own, such as "3.14/2/last", to tell copies apart."""
        entries = []
        for place in [*range(dice.randint(1, 4)), *dice.choice([[], ["last"], ["last"]])]:
            payload = {
                "request": f"{parent}/{place}",
                "seconds": dice.choice([0, 0, 0.2, 2]),
                "failures": dice.choice([0, 0, 0, 1]),
                "status": dice.choice([200] * 19 + [422]),
            }
            if dice.random() < 0.4:
                payload |= files.choose(dice, payload["request"])
            entry = {"type": "work", "payload": payload, "maxAttempts": dice.choice([1, 8, 8, 8])}
            if place == "last":
                entry |= {"last": True, "resultsIn": "results"}
            elif "/" not in parent and dice.random() < 0.2:
                payload["entries"] = self._random_entries(dice, payload["request"])
            entries.append(entry)
        return entries

    def _request(self, kind, peer, path, body=None, headers=(), form=None):
        sent = time.time()
        code, answer = peer.call("GET" if kind == "read" else "POST", path, form or body, headers)
        result = {"job": answer["id"], "status": answer["status"]} if code in (200, 202) else {"problem": answer}
        self.recorder.record(kind, sent=sent, peer=peer.name, code=code, body=body, **result)
        return code, answer

    def _steered_client(self):
        """Submits a job at all requesters at once, so that they compete for its unique key and for the rate."""
        dice = random.Random(f"{self.options.seed} steered")
        threads = []
        while not self.over.wait(dice.uniform(0, 2)):
            payload = {"seconds": dice.choice([0, 2]), "failures": dice.choice([0, 0, 0, 1]), "status": 200}
            key = dice.choice([{}, {"uniqueKey": "a"}, {"uniqueKey": "a"}, {"uniqueKey": "b", "delay": "2s"}])
            job = {"type": "steered", "payload": payload, **key}
            threads += [spawn(self._request, "steered", peer, "jobs", job) for peer in self.steered_requesters]
        for thread in threads:
            thread.join()

    def _duplicating_client(self):
        """Each requester stores its own copy of a file, and retention deletes the spare one within seconds.

        These jobs have slots of their own, so that they are already reading by then.
        """
        threads = []
        for size in duplicates.SIZES:
            if self.over.wait(1.5):
                break
            same_files = {f"duplicate-{size}": None}
            for peer in self.cluster.requesters:
                name = f"{peer.name}.{size}"
                payload = {"request": name, "seconds": 0, "failures": 0, "status": 200, "files": same_files}
                job = {"type": "duplicate", "labels": {"request": name}, "payload": payload}
                threads.append(spawn(self._send_job, peer, job, {}))
        for thread in threads:
            thread.join()

    def _operator(self):
        dice = random.Random(f"{self.options.seed} operator")
        peers = self.steered_requesters
        while not self.over.wait(dice.uniform(4, 10)):
            self._steer("pause", dice.sample(peers, len(peers)))
            self.over.wait(dice.uniform(3, 6))
            self._steer("resume", dice.sample(peers, len(peers)))

    def _steer(self, kind, peers):
        """Asks only a requester that answers, because no pause can be judged after a resume has failed."""
        for peer in peers:
            if peer.call("GET", "queues")[0] == 200:
                sent = time.time()
                code, answer = peer.call("PUT", "queues/steered", {"paused": kind == "pause"})
                result = {} if code == 200 else {"problem": answer}
                self.recorder.record(kind, sent=sent, peer=peer.name, code=code, **result)
                return

    def _end_schedule(self, peer, healed):
        def has_ticked_again():
            latest = peer.insist("GET", f"jobs?limit=1&label=schedule={peer.name}")["items"]
            return any(seconds(job["submittedAt"]) > healed for job in latest)

        if not wait_for(has_ticked_again, 60 * self.options.slow):
            self.recorder.record("silent", schedule=peer.name)
        peer.insist("DELETE", f"schedules/{peer.name}")

    def _resume_and_see_if_drained(self):
        # A pause that got no answer may be stored late, so the queue is resumed again and again.
        self._steer("resume", self.steered_requesters)
        time.sleep(3)
        jobs = self.cluster.stored_jobs()
        notified = {event["job"] for event in self.recorder.events() if event["kind"] == "hook"}
        return all(job["status"] in FINAL and (not job["callback"] or job["id"] in notified) for job in jobs)
