"""The main process of a worker, over its socket and without a peer. Its runner executes each body as source code."""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from grapevine import _protocol as protocol
from grapevine._protocol import Message, Session, Setup

PATIENCE = 60
NEVER = 3600

#: Holds the GIL for days.
SPIN = "print(os.getpid(), flush=True); sum(range(1 << 60))"

WORKER = """
import os, signal, socket, sys, time
from grapevine import _protocol as protocol, _runner, _supervisor

def serve(supervisor):
    decoder = protocol.Decoder()
    while data := supervisor.recv(1 << 16):
        for message, _, _ in decoder.feed(data):
            exec(message.body)
            kind = protocol.READY if message.kind == protocol.SETUP else protocol.RETURNED
            supervisor.sendall(*protocol.encode(protocol.Message(kind, message.fields[:1])))

_runner.serve = serve
limits = _supervisor.Limits(**eval(sys.argv[3]))
_supervisor.Supervisor(socket.socket(fileno=int(sys.argv[1])), sys.argv[2], limits).serve()
"""


class SupervisorTest(unittest.TestCase):
    def start(self, initializer: str = "", calls_max: int | None = None, **limits: float) -> None:
        folder = tempfile.TemporaryDirectory(dir="/tmp")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.session = Session()
        self.session.send(Message(protocol.SETUP, (Setup(None, b"", calls_max=calls_max),), initializer.encode()))
        self.arrived: list[Message] = []
        limits = {"idle": NEVER, "turn": NEVER, "queued": NEVER, "lease": NEVER, **limits}
        with socket.create_server(f"{self.folder}/socket", family=socket.AF_UNIX) as listener:
            self.connect()
            self.process = subprocess.Popen(
                [sys.executable, "-B", "-c", WORKER, str(listener.fileno()), f"{self.folder}/wanted", repr(limits)],
                pass_fds=[listener.fileno()],
                start_new_session=True,
            )
        self.addCleanup(self.kill)

    def kill(self) -> None:
        if self.process.poll() is None:
            os.killpg(self.process.pid, 9)
            self.process.wait(PATIENCE)

    def connect(self) -> None:
        self.connection = socket.socket(socket.AF_UNIX)
        self.addCleanup(self.connection.close)
        self.connection.settimeout(PATIENCE)
        self.connection.connect(f"{self.folder}/socket")
        self.session.reconnect()
        self.send()

    def send(self, *messages: Message) -> None:
        for message in messages:
            self.session.send(message)
        while self.session.outbox:
            self.connection.sendall(self.session.outbox.take())

    def call(self, *sources: str) -> None:
        self.send(*(Message(protocol.CALL, (number, b"", None), it.encode()) for number, it in enumerate(sources)))

    def expect(self, kind: str) -> Message:
        """Returns the next message of this kind, and leaves the others in `arrived`."""
        while not (found := [it for it in self.arrived if it.kind == kind]):
            data = self.connection.recv(1 << 16)
            self.assertTrue(data, "The worker has closed the connection.")
            self.arrived += self.session.receive(data)
        self.arrived.remove(found[0])
        return found[0]

    def printed(self) -> str:
        return "".join(it.fields[1] for it in self.arrived if it.kind == protocol.PRINTED)

    def test_output_of_a_subprocess_arrives_before_the_result(self) -> None:
        self.start()
        self.call("os.system('echo hello')")
        self.expect(protocol.RETURNED)
        self.assertEqual(self.printed(), "hello\n")

    def test_crash_fails_only_the_running_call_and_repeats_the_initializer(self) -> None:
        self.start("os.write(1, b'i')")
        self.call("os.write(2, b'!'); os.kill(os.getpid(), signal.SIGKILL)", "")
        self.assertEqual(self.expect(protocol.CRASHED).fields, (0, -9, "!"))
        self.assertEqual((self.expect(protocol.RETURNED).fields, self.printed()), ((1,), "i!i"))

    def test_runner_is_replaced_after_its_last_call_and_repeats_the_initializer(self) -> None:
        self.start("os.write(1, b'i')", calls_max=2)
        self.call(*["os.write(1, b'c')"] * 5)
        self.assertEqual([self.expect(protocol.RETURNED).fields[0] for _ in range(5)], [0, 1, 2, 3, 4])
        self.assertEqual(self.printed(), "icciccic")

    def test_crash_is_seen_although_a_child_of_the_call_lives_on(self) -> None:
        self.start()
        self.call("os._exit(3) if os.fork() else time.sleep(3600)")
        self.assertEqual(self.expect(protocol.CRASHED).fields[:2], (0, 3))

    def test_crash_of_the_initializer_names_no_call(self) -> None:
        self.start("os._exit(3)")
        self.call("")
        self.assertEqual(self.expect(protocol.CRASHED).fields[:2], (None, 3))

    def test_call_behind_one_that_holds_the_gil_is_released(self) -> None:
        self.start(queued=0)
        self.call(SPIN, "")
        self.assertEqual(self.expect(protocol.RELEASED).fields, ([1],))

    def test_abort_signals_the_running_call_until_it_ends(self) -> None:
        self.start("signal.pthread_sigmask(signal.SIG_BLOCK, [_runner.ABORT_SIGNAL])", abort=NEVER)
        self.call("signal.sigwait([_runner.ABORT_SIGNAL]); signal.sigwait([_runner.ABORT_SIGNAL])")
        self.send(Message(protocol.ABORT, (0,)))
        self.assertEqual(self.expect(protocol.RETURNED).fields, (0,))

    def test_abort_kills_a_call_that_does_not_react(self) -> None:
        self.start("signal.signal(_runner.ABORT_SIGNAL, signal.SIG_IGN)", abort=0)
        self.call(SPIN, "")
        self.send(Message(protocol.ABORT, (0,)))
        self.assertEqual(self.expect(protocol.CRASHED).fields[:2], (0, -9))
        self.assertEqual(self.expect(protocol.RETURNED).fields, (1,))

    def test_recall_releases_the_calls_that_have_not_started(self) -> None:
        self.start()
        self.call("time.sleep(3600)", "", "")
        self.send(Message(protocol.RECALL))
        self.assertEqual(self.expect(protocol.RELEASED).fields, ([1, 2],))

    def test_reconnection_neither_loses_nor_repeats_a_call(self) -> None:
        self.start()
        self.call("os.write(1, b'0')", "os.write(1, b'1')")
        hello = self.expect(protocol.HELLO)
        self.connection.close()
        self.connect()
        self.call("os.write(1, b'2')")
        self.assertEqual([self.expect(protocol.RETURNED).fields[0] for _ in range(3)], [0, 1, 0])
        self.assertEqual((self.printed(), self.expect(protocol.HELLO)), ("012", hello))

    def test_lease_ends_a_call_that_holds_the_gil(self) -> None:
        self.start(lease=0)
        self.call(SPIN)
        runner = int(self.expect(protocol.PRINTED).fields[1])
        self.connection.close()
        self.assertEqual(self.process.wait(PATIENCE), 0)
        self.assertRaises(ProcessLookupError, os.kill, runner, 0)

    def test_idle_worker_leaves_and_ends_when_it_is_stopped(self) -> None:
        self.start(idle=0)
        self.expect(protocol.LEAVING)
        self.call("os.write(1, b'late')")
        self.send(Message(protocol.STOP))
        self.assertEqual(self.process.wait(PATIENCE), 0)

    def test_worker_fails_if_its_exit_is_cut_short(self) -> None:
        self.start("import atexit; atexit.register(time.sleep, 3600)", exit=0)
        self.expect(protocol.READY)
        self.send(Message(protocol.STOP))
        self.assertEqual(self.process.wait(PATIENCE), 1)

    def test_wanted_worker_leaves_between_two_calls(self) -> None:
        self.start(turn=0)
        self.call("open(sys.argv[2], 'w').close(); time.sleep(0.01)", "time.sleep(3600)")
        self.expect(protocol.LEAVING)
        self.assertEqual(self.expect(protocol.RETURNED).fields, (0,))
