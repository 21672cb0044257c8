#!/usr/bin/env python3
"""Measures the processor time that one short job costs the requesters, the workers, an uninvolved peer and PostgreSQL.

64 callers, spread over the requesters, submit jobs of 1 KiB and wait for their results. The times of the requesters and
of the workers are sums over all of them. The uninvolved peer is a worker for another work type.

The largest cluster is started and warmed up once, and each further one is made by stopping peers. Workers that stop
together share a process. The peers run with C1 only, since C2 in so many JVMs would keep a small machine busy for the
whole run; a peer that C2 has warmed up needs less time. It needs wrk and the programs of PostgreSQL.
"""

import argparse
import contextlib
import itertools
import signal
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import figures
import mirror
from neighbours import CALLERS, GrapevineServer
from support import http
from support.peers import JAR, QUICK_START, Peer, as_arguments, free_address, processor_seconds
from support.waiting import until
from throughput import JOB, assert_all_succeeded, postgres, wrk


class Cluster:
    def __init__(self, sizes, jvm_options, stack):
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.database = stack.enter_context(postgres())
        addresses = [free_address() for _ in range(sizes[0][0])]

        def start(name, settings, jar=JAR):
            common = {
                "name": name,
                "access.open": True,
                "network.open": True,
                "network.mdns": False,
                "network.listen": free_address(),
                "network.bootstrap": ",".join(addresses),
            }
            peer = Peer(folder / name, as_arguments(common | settings), jvm_options)
            peer.jar = jar
            return stack.enter_context(peer)

        requester = {"roles": "requester", **self.database.peer_settings()}
        self.requesters = [
            start(f"requester-{number}", requester | {"network.listen": address})
            for number, address in enumerate(addresses)
        ]
        self.uninvolved = start("uninvolved", {"roles": "worker", "worker.work-types": "web-scrape"})
        # Each process brings the number of workers up to its key. Its own peer is one of them.
        self.workers = {
            total: start(f"workers-{total}", {"roles": "worker", "local.workers": total - fewer - 1}, mirror.jar())
            for fewer, total in itertools.pairwise(sorted({0, *(workers for _, workers in sizes)}))
        }

    def shrink(self, requesters, workers):
        def sees_all(peer):
            known = http.call(peer.port, "GET", "workers")[1].get("items", [])
            has_uninvolved = any(one["name"] == self.uninvolved.name for one in known)
            return has_uninvolved and sum(mirror.TYPE in one["workTypes"] for one in known) == workers

        while len(self.requesters) > requesters:
            self.requesters.pop().stop(signal.SIGTERM)
        while max(self.workers) > workers:
            self.workers.popitem()[1].stop(signal.SIGTERM)
        until(f"each requester sees {workers} workers", lambda: all(map(sees_all, self.requesters)), 300, pause=1)

    def processor_seconds(self):
        roles = self.requesters, self.workers.values(), [self.uninvolved]
        peers = [sum(processor_seconds(peer.process.pid) for peer in role) for role in roles]
        return [*peers, self.database.processor_seconds()]

    def load(self, seconds):
        """Returns the jobs a second, and then the microseconds for each job in each role."""
        callers, before = CALLERS // len(self.requesters), self.processor_seconds()
        with ThreadPoolExecutor(len(self.requesters)) as threads:
            jobs = sum(threads.map(lambda peer: wrk(peer.port, seconds, "jobs", JOB, callers), self.requesters))
        used = [end - start for start, end in zip(before, self.processor_seconds(), strict=True)]
        return [jobs / seconds, *(1e6 * role / jobs for role in used)]


def size(text):
    requesters, workers = text.split("x")
    return int(requesters), int(workers)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("sizes", nargs="*", type=size, help="REQUESTERSxWORKERS (default: 3x24 3x12 3x3 2x3 1x3)")
    parser.add_argument("--warm-up", type=int, default=30, metavar="SECONDS", help="default: %(default)s")
    parser.add_argument("--seconds", type=int, default=5, help="of each of the three runs (default: %(default)s)")
    parser.add_argument("--c2", action="store_true", help="use the JVM options of the image; raise --warm-up with it")
    options = parser.parse_args()
    sizes = sorted(options.sizes, reverse=True) or [(3, 24), (3, 12), (3, 3), (2, 3), (1, 3)]
    if any(later[1] > earlier[1] for earlier, later in itertools.pairwise(sizes)):
        parser.error("A cluster with fewer requesters has more workers. Measure it in a separate run.")
    roles = "Requesters", "Workers", "Uninvolved peer", "PostgreSQL"
    figures.print_header("Requesters", "Workers", "Jobs/s", *(f"{role}, µs/job" for role in roles))
    with contextlib.ExitStack() as stack:
        cluster = Cluster(sizes, GrapevineServer.options if options.c2 else QUICK_START, stack)
        for one in sizes:
            cluster.shrink(*one)
            # After the first size, the load only has to move to the remaining peers.
            cluster.load(options.warm_up if one == sizes[0] else options.seconds)
            runs = [cluster.load(options.seconds) for _ in range(figures.RUNS)]
            figures.print_row(*one, *map(figures.median_and_range, zip(*runs, strict=True)))
        assert_all_succeeded(cluster.database.query)


if __name__ == "__main__":
    main()
