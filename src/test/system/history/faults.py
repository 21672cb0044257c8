"""The faults. A peer, the database, an endpoint and the bucket can each have one at the same time."""

import itertools
import random
import signal
import time

from history.cluster import LEASE

PEER_FAULTS = ["kill", "term", "freeze", "hiccup"]
DATABASE_FAULTS = ["restart", "cut", "stall"]
ENDPOINT_FAULTS = ["unable"]
BUCKET_FAULTS = ["slow", "hang", "crash"]
ALL_FAULTS = PEER_FAULTS + DATABASE_FAULTS + ENDPOINT_FAULTS + BUCKET_FAULTS


class Faults:
    def __init__(self, options, cluster, recorder, over):
        self.options = options
        self.cluster = cluster
        self.recorder = recorder
        self.over = over

    def inject(self, kinds):
        """Injects and heals one random fault after the other, until the run is over."""
        kinds = [kind for kind in kinds if kind in self.options.faults.split(",")]
        dice = random.Random(f"{self.options.seed} {kinds}")
        # A requester is hit twice as often as a worker.
        victims = self.cluster.requesters + ([] if self.options.spare_workers else self.cluster.peers)
        while kinds and not self.over.wait(dice.uniform(3, 12)):
            kind, peer = dice.choice(kinds), dice.choice(victims)
            if kind in DATABASE_FAULTS:
                peer = dice.choice(self.cluster.requesters)
            elif kind in ENDPOINT_FAULTS:
                peer = dice.choice(self.cluster.workers)
            print(time.strftime("%T"), kind, "database" if kind == "restart" else peer.name, flush=True)
            began = time.time()
            self._inject_one(kind, peer, dice)
            self.recorder.record("fault", fault=kind, target=peer.name, began=began)

    def _inject_one(self, kind, peer, dice):
        match kind:
            case "kill":
                self._restart(peer, signal.SIGKILL)
            case "term":
                self._restart(peer, signal.SIGTERM)
            case "freeze":
                self._suspend(peer, 2 * LEASE + 3)
            case "hiccup":
                self._suspend(peer, dice.uniform(2, 7))
            case "restart":
                self.cluster.database.stop(dice.choice(["fast", "immediate"]))
                self.cluster.database.start()
            case "cut" | "stall":
                link = self.cluster.links[peer.name]
                link.state = kind
                time.sleep(dice.choice([0.6, 4, 7, 2 * LEASE]))
                link.state = "open"
            case "unable":
                gate = self.cluster.gates[peer.name]
                gate.is_open = False
                self.over.wait(dice.uniform(2, 10))
                gate.is_open = True

    def inject_into_bucket(self):
        """The bucket is slow before each outage, and the outages take turns, so that a minute has all of them."""
        dice = random.Random(f"{self.options.seed} bucket")
        first, second = dice.sample(["hang", "crash"], 2)
        kinds = [kind for kind in ("slow", first, "slow", second) if kind in self.options.faults.split(",")]
        link, server = self.cluster.bucket_link, self.cluster.bucket
        for kind in itertools.cycle(kinds):
            if self.over.is_set():
                return
            print(time.strftime("%T"), kind, "bucket", flush=True)
            began = time.time()
            match kind:
                case "slow":
                    link.state = "slow"
                    self.over.wait(12)
                case "hang":
                    link.state = "stall"
                    time.sleep(dice.choice([7, 23]))  # A requester gives a read up after 20 seconds.
                case "crash":
                    server.stop()
                    server.start()
                    server.await_ready()
            link.state = "open"
            self.recorder.record("fault", fault=kind, target="bucket", began=began)
            if kind != "slow":
                self.over.wait(3)

    def roll_out(self, jar):
        """Restarts one peer after the other with this jar, spread over half of the run."""
        for peer in self.cluster.peers:
            time.sleep(self.options.seconds / (2 * len(self.cluster.peers)))
            print(time.strftime("%T"), peer.name, "gets", jar, flush=True)
            began = time.time()
            peer.jar = jar
            is_ready = self._restart(peer, signal.SIGTERM)
            assert is_ready, f"{peer.name} does not start with {jar}"
            self.recorder.record("fault", fault="term", target=peer.name, began=began)

    def _restart(self, peer, signal_number):
        peer.stop(signal_number)
        peer.start()
        return self.cluster.await_ready([peer])

    def _suspend(self, peer, seconds):
        peer.process.send_signal(signal.SIGSTOP)
        time.sleep(seconds)
        peer.process.send_signal(signal.SIGCONT)
