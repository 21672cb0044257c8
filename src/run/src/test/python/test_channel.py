"""Channels and HTTP connections, against a stub of the peer."""

from __future__ import annotations

import http.server
import os
import socket
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from grapevine import Executor, GrapevineError
from grapevine._channel import Channel, listen
from grapevine._peer import Peer, PeerError, _Endpoint

PATIENCE = 60


def read_all(channel: Channel) -> bytes:
    data, buffer = b"", bytearray(50_000)
    while count := channel.recv_into(buffer):
        data += buffer[:count]
    return data


class ChannelTest(unittest.TestCase):
    def setUp(self) -> None:
        own, self.peer = socket.socketpair()
        self.peer.settimeout(PATIENCE)
        self.channel = Channel(own, 1)
        self.addCleanup(self.peer.close)
        self.addCleanup(self.channel.close)

    def test_channel_joins_fragments_answers_a_ping_and_ends_at_an_empty_message(self) -> None:
        self.peer.sendall(b"\x02\x01a" + b"\x89\x01p" + b"\x80\x00" + b"\x8a\x00" + b"\x82\x7e\x00\x01b" + b"\x82\x00")

        self.assertEqual(read_all(self.channel), b"ab")
        self.assertEqual(self.peer.recv(99), b"\x8a\x81\0\0\0\0p")

    def test_channel_sends_no_empty_message_and_cuts_a_long_one(self) -> None:
        def send() -> None:
            for size in 0, 126, 65_537:
                self.channel.sendall(b"x" * size)
            self.channel.close()

        threading.Thread(target=send, daemon=True).start()
        with self.peer.makefile("rb") as received:
            frames = received.read().replace(b"x", b"")

        self.assertEqual(frames, bytes.fromhex("82fe007e 00000000 82ff0000000000010000 00000000 8281 00000000"))

    def test_error_of_the_peer_is_raised_with_its_text(self) -> None:
        self.peer.sendall(b'\x81\x12{"detail":"Lost."}')

        self.assertRaisesRegex(ConnectionError, "^Lost.$", read_all, self.channel)

    def test_lost_connection_is_an_error_and_no_end(self) -> None:
        self.peer.sendall(b"\x82\x05abc")
        self.peer.close()

        self.assertRaises(ConnectionError, read_all, self.channel)

    def test_close_wakes_the_reader(self) -> None:
        with ThreadPoolExecutor(1) as thread:
            reading = thread.submit(read_all, self.channel)
            self.channel.close()

            self.assertIsInstance(reading.exception(PATIENCE), OSError)

    @unittest.skipUnless(os.path.isdir("/proc/self/fd"), "only Linux runs commands")
    def test_command_listens_again_at_a_path_of_any_length(self) -> None:
        with tempfile.TemporaryDirectory("x" * 150) as folder:
            for _ in range(2):
                with mock.patch.dict(os.environ, GRAPEVINE_SOCKET=folder + "/s"), listen():
                    self.assertEqual(os.listdir(folder), ["s"])


class Stub(http.server.BaseHTTPRequestHandler):
    """Answers with the number of requests that its connection has carried."""

    protocol_version = "HTTP/1.1"
    requests = 0

    def do_GET(self) -> None:
        self.requests += 1
        if "/early/" in self.path:
            self.wfile.write(b'HTTP/1.1 503 \r\nContent-Length: 21\r\n\r\n{"detail":"Not yet."}')
        elif "/channel" in self.path:
            self.wfile.write(b"HTTP/1.1 101 \r\nConnection: upgrade\r\nGrapevine-Attempt: 2\r\n\r\n\x82\x02hi\x82\x00")
        else:
            self.wfile.write(b"HTTP/1.1 200 \r\nContent-Length: 1\r\n\r\n%d" % self.requests)
        self.close_connection = not self.path.endswith("/keep")


class PeerTest(unittest.TestCase):
    def setUp(self) -> None:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Stub)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        with mock.patch.dict(os.environ, GRAPEVINE_URL=""):
            self.peer = Peer()
        endpoint = _Endpoint(f"http://127.0.0.1:{server.server_port}", None)
        located = mock.patch.object(Peer, "_locate", return_value=endpoint)
        located.start()
        self.addCleanup(located.stop)

    def test_executor_refuses_a_peer_that_a_url_names(self) -> None:
        with mock.patch.dict(os.environ, GRAPEVINE_URL="http://nas:8080"):
            self.assertRaisesRegex(GrapevineError, "Unset GRAPEVINE_URL, and start your own", Executor, 1)

    def test_peer_keeps_its_connection_and_replaces_one_that_was_closed(self) -> None:
        counts = [self.peer.json("GET", path, patience=0) for path in ("keep", "keep", "close", "keep")]

        self.assertEqual(counts, [1, 2, 3, 1])

    def test_channel_has_the_bytes_that_came_with_the_handshake(self) -> None:
        channel = self.peer.open_channel("job", "socket")
        self.addCleanup(channel.close)

        self.assertEqual((channel.attempt, read_all(channel)), (2, b"hi"))

    def test_channel_that_is_refused_for_now_says_so(self) -> None:
        with self.assertRaisesRegex(PeerError, "Not yet.") as refused:
            self.peer.open_channel("early", "socket")

        self.assertTrue(refused.exception.is_temporary)


if __name__ == "__main__":
    unittest.main()
