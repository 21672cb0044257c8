"""Links with a delay and a limited bandwidth. They run in this process, because not every kernel has netem."""

import contextlib
import ctypes
import fcntl
import os
import queue
import socket
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from support.namespaces import sh
from support.waiting import spawn

MBIT = 10**6 / 8  # bytes
BUFFER_SECONDS = 0.02  # The proxy reads this far ahead, so that a late wake-up does not leave the link idle.
TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x2, 0x1000


class Direction:
    """One direction of the link, whose bandwidth is shared by its connections."""

    def __init__(self):
        self.lock = threading.Lock()
        self.busy_until = 0
        self.configure(float("inf"), 0)

    def configure(self, bandwidth, delay):
        with self.lock:
            self.bandwidth, self.delay, self.bytes = bandwidth, delay, 0

    def forward(self, source, target):
        in_flight = queue.SimpleQueue()
        delivery = spawn(self.deliver, in_flight, target)
        with contextlib.suppress(OSError):
            while chunk := source.recv(65536):
                with self.lock:
                    self.bytes += len(chunk)
                    departure = max(self.busy_until, time.monotonic()) + len(chunk) / self.bandwidth
                    self.busy_until = departure
                in_flight.put((departure + self.delay, chunk))
                sleep_until(departure - BUFFER_SECONDS)
        in_flight.put(None)
        delivery.join()

    @staticmethod
    def deliver(in_flight, target):
        with contextlib.suppress(OSError):
            for arrival, chunk in iter(in_flight.get, None):
                sleep_until(arrival)
                target.sendall(chunk)
            target.shutdown(socket.SHUT_WR)


def sleep_until(moment):
    time.sleep(max(0, moment - time.monotonic()))


class Link:
    """A TCP proxy from a port on the loopback of a network namespace to the same port on ours."""

    def __init__(self, namespace, port):
        self.namespace, self.port = namespace, port
        self.down, self.up = Direction(), Direction()
        with ThreadPoolExecutor(1) as thread:
            spawn(self.accept, thread.submit(self.listen_inside).result())

    def listen_inside(self):
        """Moves the calling thread into the namespace for good."""
        with open(f"/run/netns/{self.namespace}") as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0):
                raise OSError(ctypes.get_errno(), "setns has failed")
        listener = socket.create_server(("127.0.0.1", self.port))
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 256 * 1024)
        return listener

    def accept(self, listener):
        while True:
            spawn(self.connect, listener.accept()[0])

    def connect(self, client):
        with contextlib.suppress(OSError), client, socket.create_connection(("127.0.0.1", self.port)) as server:
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            upload = spawn(self.up.forward, client, server)
            self.down.forward(server, client)
            upload.join()


class Tap:
    """A port of a bridge. Its Ethernet frames are read and written with the methods of a socket."""

    def __init__(self, name, bridge):
        self.descriptor = os.open("/dev/net/tun", os.O_RDWR)
        self.is_cut = False
        fcntl.ioctl(self.descriptor, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
        sh(f"ip link set {name} txqueuelen 100 master {bridge} up")

    def recv(self, size):
        return os.read(self.descriptor, size)

    def sendall(self, frame):
        if not self.is_cut:
            os.write(self.descriptor, frame)


class Wire:
    """Joins a new bridge to another one. It carries packets, so TCP itself meets the delay and the losses."""

    def __init__(self, name, bridge, round_trip, down, up):
        sh(f"ip link add name {name} up type bridge")
        self.inner, self.outer = Tap(f"{name}-in", name), Tap(f"{name}-out", bridge)
        for bandwidth, source, target in (down, self.outer, self.inner), (up, self.inner, self.outer):
            direction = Direction()
            direction.configure(bandwidth, round_trip / 2)
            spawn(direction.forward, source, target)

    def set_cut(self, is_cut):
        self.inner.is_cut = self.outer.is_cut = is_cut
