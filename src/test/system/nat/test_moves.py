"""Two machines that multicast does not connect find each other again after their addresses have changed.

    VLAN 10.1.0.0/24 (laptop) -- router without NAT -- VLAN 10.2.0.0/24 (box)

In the last step both also get an interface like that of a VPN: one address in 100.64.0.0/10, a route, and no multicast.
A second test has the opposite case, in which multicast DNS alone connects the machines of one LAN.
Both need what test_nat.py needs.
"""

from nat.lab import Machine, cable, run
from support.namespaces import sh
from support.waiting import until


def await_stored(machine, address):
    until(
        f"{machine.name} stores {address}",
        lambda: bytes(map(int, address.split("."))) in (machine.folder / "data/network.keys").read_bytes(),
    )


def move_machines():
    sh(
        "mount -t tmpfs none /run; echo 1 >/proc/sys/net/ipv4/ip_forward; ip link add name vpn up type bridge; ip link add name cafe up type bridge"
    )
    for number in 1, 2:
        sh(f"ip link add name vlan{number} up type bridge; ip addr add 10.{number}.0.1/24 dev vlan{number}")
    laptop, box = Machine("laptop", "vlan1", "10.1.0.10"), Machine("box", "vlan2", "10.2.0.10")
    laptop.start()
    box.start(laptop.invite())
    laptop.job(box, "joined")

    print("The box moves. Later the laptop restarts with a new address of its own.")
    box.move("vlan2", "10.2.0.11")
    await_stored(laptop, "10.2.0.11")
    laptop.stop()
    laptop.move("vlan1", "10.1.0.11")
    laptop.start()
    laptop.reaches(box, "DIRECT", "10.2.0.11")

    print("Both move at once. Both doctors give the same advice, and it works.")
    sh("ip link set vlan1 down")
    box.move("vlan2", "10.2.0.12")
    laptop.move("vlan1", "10.1.0.12")
    sh("ip link set vlan1 up")
    for machine in laptop, box:
        until(f"{machine.name} is alone", lambda machine=machine: not machine.call("network")["connections"])
        [finding] = [one for one in machine.call("doctor")["findings"] if one["subject"].startswith("peer ")]
        print(" ", *finding.values())
        assert (
            "NAT" not in finding["message"]
            and "--member on laptop, and grapevine serve --join on box" in finding["advice"]
        )
    box.stop()
    box.start(laptop.invite())
    laptop.reaches(box, "DIRECT", "10.2.0.12")

    print("A VPN comes up while they are connected. Then the laptop restarts where only the VPN reaches the box.")
    for number, machine in enumerate((laptop, box), 1):
        cable(machine.name, "tun", "vpn")
        sh(
            f"ip link set tun multicast off; ip addr add 100.64.0.{number}/32 dev tun; ip route add 100.64.0.0/10 dev tun",
            machine.name,
        )
    await_stored(laptop, "100.64.0.2")
    for machine in laptop, box:
        machine.stop()
    laptop.move("cafe", "192.168.9.10")
    for machine in laptop, box:
        machine.start()
    laptop.reaches(box, "DIRECT", "100.64.0.2")
    laptop.job(box, "through the VPN")


def test_machines_meet_again_at_new_addresses(nat_folder):
    run(move_machines, nat_folder)


def meet_on_one_lan():
    sh("mount -t tmpfs none /run; ip link add name lan up type bridge")
    quiet, pc, laptop = (
        Machine(name, "lan", f"192.168.1.{number}") for number, name in enumerate(("quiet", "pc", "laptop"), 10)
    )
    # An open network needs no invitation, which would contain an address.
    # The quiet machine starts first, so that the others have the most time to find it.
    quiet.start(None, "--grapevine.network.open=true", "--grapevine.network.mdns=false")
    for machine in pc, laptop:
        machine.start(None, "--grapevine.network.open=true")

    laptop.reaches(pc, "DIRECT", "192.168.1.11")
    laptop.job(pc, "found")
    assert not quiet.call("network")["connections"]


def test_machines_on_one_lan_find_each_other_unless_mdns_is_off(nat_folder):
    run(meet_on_one_lan, nat_folder)
