"""Four real peers behind real NATs, in network namespaces: a laptop travels, and sends jobs of 16 MB from each place.

    internet 11.0.0.0/24 --+-- server, backup    public; they relay
                           +-- home router       keeps ports; the pc is behind it
                           +-- cafe router       picks a random port for each destination, so no hole can be punched
                           +-- office router     keeps ports

It needs root, ip, nft and curl, and is skipped without them. No packet leaves the namespaces, and they end with
this process.
"""

import secrets
import statistics
from concurrent.futures import ThreadPoolExecutor

from nat.lab import GO_PEER, Machine, router, run
from support.namespaces import sh
from support.waiting import until


def large_text():
    """Each call gives another 16 MB, since a worker caches them. Their echo does not travel back."""
    return secrets.token_hex(8_000_000)


def measure(title, requester, worker, relay):
    """Prints what jobs cost, and returns the bytes that a large one brought to the relay."""
    requester.job(worker, large_text())
    small = statistics.median(requester.job(worker, "hello") for _ in range(9))
    before, used = relay.received(), relay.processor()
    large = statistics.median(requester.job(worker, large_text()) for _ in range(3))
    carried, used = (relay.received() - before) / 3, (relay.processor() - used) / 3
    print(
        f"{title}: small job {small * 1000:.0f} ms, 16 MB {large:.2f} s; {relay.name} got {carried / 1e6:.1f} MB, used {used:.2f} s"
    )
    return carried


def travel(laptop, network, address, worker):
    print(f"The laptop moves to {network}: its next job ends after ", end="")
    laptop.move(network, address)
    print(f"{laptop.job(worker, 'hello'):.1f} s")


def interrupt(title, laptop, pc, relays, fault):
    """Breaks the relay while a payload passes it, and returns that relay."""
    relay = relays[laptop.reach(pc)["relayName"]]
    before = relay.received()
    with ThreadPoolExecutor() as threads:
        job = threads.submit(laptop.job, pc, large_text())
        until("the payload is under way", lambda: relay.received() - before > 2e6, pause=0.002)
        fault(relay)
        print(f"{title} in the middle of a job: the job ends after {job.result():.1f} s")
    assert laptop.reach(pc)["relayName"] not in (None, relay.name)
    return relay


def punch_with_go():
    router("hotel", "11.0.0.6", "192.168.6")
    relay = Machine("gorelay", "internet", "11.0.0.12").start_go(relay="limited", outer="11.0.0.12")
    theirs, ours = Machine("go", "lan-hotel", "192.168.6.10"), Machine("guest", "lan-office", "192.168.3.11")
    theirs.start_go(relay="client", outer="11.0.0.6")
    ours.start(None, "--grapevine.network.open=true", f"--grapevine.network.bootstrap={relay}")
    peer = ours.call("network")["peerId"]

    def is_punched(outbound):
        return any(
            one["address"].startswith("/ip4/11.0.0.6/") and one["outbound"] == outbound
            for one in ours.call("network")["connections"]
        )

    until("our peer reserves", lambda: ours.reach(ours).get("way") == "RELAYED")
    theirs.command("dial", address=f"{relay}/p2p-circuit/p2p/{peer}")
    until("our peer leads the punch", lambda: is_punched(False))
    theirs.command("reserve", address=relay)
    theirs.command("hangUp", peerId=peer)
    until("our peer dials again, and go-libp2p leads the punch", lambda: is_punched(True))
    theirs.command("ping", peerId=peer)
    print("Holes are punched with go-libp2p, through its relay, led by either side")


def journey():
    sh("mount -t tmpfs none /run; ip link add name internet up type bridge")
    router("home", "11.0.0.2", "192.168.1")
    router("cafe", "11.0.0.3", "192.168.1", "fully-random")
    router("office", "11.0.0.4", "192.168.3")
    server, backup = Machine("server", "internet", "11.0.0.10"), Machine("backup", "internet", "11.0.0.11")
    pc, laptop = Machine("pc", "lan-home", "192.168.1.10"), Machine("laptop", "lan-home", "192.168.1.11")
    relays = {one.name: one for one in (server, backup)}
    for number, relay in enumerate(relays, 10):
        sh(f"ip addr add 2001:db8::{number}/64 nodad dev eth; ip route add default dev eth", relay)
    server.start()
    with ThreadPoolExecutor() as threads:
        list(threads.map(Machine.start, (backup, pc, laptop), [server.invite() for _ in range(3)]))

    for machine, other in (laptop, pc), (laptop, server), (laptop, backup), (pc, backup):
        machine.reaches(other, "DIRECT")
    server.reaches(server, "DIRECT", "internet")
    pc.reaches(pc, "RELAYED", "NAT at 11.0.0.2")
    assert measure("LAN", laptop, pc, server) < 1e6
    measure("NAT to public", laptop, server, backup)
    server.job(pc, large_text())

    travel(laptop, "lan-cafe", "192.168.1.12", pc)
    laptop.reaches(pc, "RELAYED")
    assert measure("NAT to NAT through a member", laptop, pc, relays[laptop.reach(pc)["relayName"]]) > 16e6
    pc.job(laptop, large_text())
    silent = interrupt(
        "The relay falls silent", laptop, pc, relays, lambda one: sh(f"ip link set {one.name}-eth nomaster")
    )
    sh(f"ip link set {silent.name}-eth master internet")
    for machine in laptop, pc:
        machine.reaches(silent, "DIRECT")
    interrupt("The relay is killed", laptop, pc, relays, lambda one: one.process.kill())

    travel(laptop, "lan-office", "192.168.3.10", pc)
    laptop.reaches(pc, "DIRECT", "simultaneously")
    # A busy stream stays on the relay until the direct connection is five seconds old.
    until("the jobs leave the relay", lambda: measure("NAT to NAT after the punch", laptop, pc, silent) < 8e6)

    travel(laptop, "internet", "2001:db8::20", silent)
    laptop.reaches(silent, "DIRECT", "/ip6/")
    laptop.job(pc, large_text())
    print("With IPv6 only, the laptop reaches the pc, which has IPv4 only")
    for machine in server, backup, pc, laptop:
        machine.process.kill()
    if GO_PEER.exists():
        punch_with_go()
    else:
        print("SKIPPED go-libp2p: its peer is not built")


def test_laptop_reaches_its_workers_from_behind_each_nat(nat_folder):
    run(journey, nat_folder)
