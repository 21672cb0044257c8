"""The delivery of messages over connections that break."""

from __future__ import annotations

import unittest

from grapevine._protocol import CALL, Message, Session


def written(session: Session) -> bytes:
    data = b""
    while session.outbox:
        data += session.outbox.take()
    return data


class SessionTest(unittest.TestCase):
    def test_messages_arrive_once_and_in_order_wherever_the_connection_breaks(self) -> None:
        messages = [Message(CALL, (number,), b"x" * number) for number in range(3)]
        for cut in range(250):
            sender, receiver = Session(), Session()
            for message in messages:
                sender.send(message)
            arrived = receiver.receive(written(sender)[:cut])
            sender.reconnect()
            receiver.reconnect()
            for byte in written(sender):
                arrived += receiver.receive(bytes([byte]))
            self.assertEqual(arrived, messages)

    def test_answer_frees_only_the_messages_that_have_arrived(self) -> None:
        sender, receiver = Session(), Session()
        sender.send(Message(CALL, (1,), bytes(1000)))
        receiver.receive(written(sender))
        sender.send(Message(CALL, (2,)))
        receiver.send(Message(CALL))
        sender.receive(written(receiver))
        sender.reconnect()
        self.assertLess(sender.unacknowledged_bytes, 1000)
        self.assertEqual(receiver.receive(written(sender)), [Message(CALL, (2,))])

    def test_large_message_is_acknowledged_without_an_answer(self) -> None:
        sender, receiver = Session(), Session()
        sender.send(Message(CALL, (), bytes(2 << 20)))
        receiver.receive(written(sender))
        self.assertEqual((sender.receive(written(receiver)), sender.unacknowledged_bytes), ([], 0))
