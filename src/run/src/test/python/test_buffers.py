"""Large buffers, without a peer."""

from __future__ import annotations

import collections
import gc
import os
import pickle
import tempfile
import threading
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest import mock

from grapevine import _buffer_cache, _buffer_store, _buffers
from grapevine import _protocol as protocol
from grapevine._buffer_cache import BufferCache
from grapevine._buffer_store import CHUNK, BufferStore, Reference
from grapevine._buffers import LARGE, Assembly, Split
from grapevine._protocol import Message
from grapevine._transfers import PoolTransfers, WorkerTransfers, send_value


class Array:
    """Pickles as the arrays of numpy do."""

    def __init__(self, data: bytearray) -> None:
        self.data = data

    def __reduce_ex__(self, protocol: object) -> tuple[object, ...]:
        return Array, (pickle.PickleBuffer(self.data),)


def content(seed: int = 0) -> bytearray:
    return bytearray(bytes([seed, *range(250)]) * (2 * LARGE // 250))


def split(value: object) -> Split:
    parts = Split()
    pickle.dump(value, parts, 5, buffer_callback=parts.stays_in_band)
    return parts


def load(pickled: bytes) -> Any:
    return _buffers.unpickler(pickled).load()


class SplitTest(unittest.TestCase):
    def test_small_value_is_a_plain_pickle(self) -> None:
        value = [1, b"x" * 100_000]

        self.assertEqual(split(value).by_reference(), pickle.dumps(value, 5))

    def test_large_values_of_each_kind_leave_the_pickle_and_come_back(self) -> None:
        for value in bytes(content()), content(), "ä" * LARGE, list(range(LARGE // 2)):
            with self.subTest(type(value).__name__):
                pickled = split((1, value, value)).by_reference()
                loaded = load(pickled)

                self.assertLess(len(pickled), 500)
                self.assertTrue(loaded == (1, value, value))
                self.assertIs(loaded[1], loaded[2])

    def test_pickle_has_the_content_from_before_a_change(self) -> None:
        array = Array(content())
        before = split(array).by_reference()
        array.data[1] = 255  # No sample sees this byte.
        after = split(array).by_reference()

        self.assertEqual((load(before).data[1], load(after).data[1]), (0, 255))

    def test_pickle_keeps_its_buffers_and_no_longer(self) -> None:
        pickled = split(Array(content(7))).by_reference()
        _buffers.store.forget_recent()
        self.assertEqual(load(pickled).data[0], 7)

        pickled = bytes(pickled)
        gc.collect()
        self.assertRaises(pickle.UnpicklingError, load, pickled)

    def test_chunks_assemble_to_the_value_after_an_incomplete_one(self) -> None:
        assembly = Assembly()
        for place, chunk in list(split([Array(content(n)) for n in range(3)]).chunks())[:-1]:
            assembly.add(place, chunk)
        for place, chunk in split([bytes(content(3)), Array(content(4))]).chunks():
            assembly.add(place, chunk)

        stream, *buffers = assembly.take()
        data, array = pickle.loads(stream, buffers=buffers)
        self.assertTrue((data, [array.data]) == (content(3), [content(4)]))
        self.assertIs(array.data, *buffers)


class BufferStoreTest(unittest.TestCase):
    def test_same_content_is_hashed_once(self) -> None:
        for memory_max in 0, 1 << 30:
            store = BufferStore(memory_max)
            with mock.patch.object(_buffer_store, "Buffer", wraps=_buffer_store.Buffer) as made:
                for _ in range(3):
                    store.keep(memoryview(content()))

            self.assertEqual(made.call_count, 1)

    def test_object_is_read_once_at_one_moment_and_again_afterwards(self) -> None:
        store, data = BufferStore(), content()
        with store.at_one_moment():
            first = store.keep(memoryview(data))
            data[1] = 255  # No sample sees this byte.
            self.assertIs(store.keep(memoryview(data)), first)
            self.assertIsNot(store.keep(memoryview(data[:])), first)

        self.assertEqual(store.keep(memoryview(data)).chunk(0)[1], 255)

    def test_copies_beyond_the_limit_leave_the_memory(self) -> None:
        store = BufferStore(memory_max=3 * LARGE)
        buffers = [store.keep(memoryview(content(seed))) for seed in range(3)]

        self.assertEqual([buffer.memory for buffer in buffers], [len(content()), 0, 0])
        for seed, buffer in enumerate(buffers):
            self.assertTrue(b"".join(map(buffer.chunk, range(0, len(content()), CHUNK))) == content(seed))

    def test_only_recent_copies_stay_without_a_call(self) -> None:
        store = BufferStore(recent_max=5 * LARGE)
        digests = [store.keep(memoryview(content(seed))).reference.digest for seed in range(3)]
        gc.collect()

        self.assertEqual([store.find(digest) is not None for digest in digests], [False, True, True])


class BufferCacheTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name, "buffers")
        self.store = BufferStore()
        self.references = [self.store.keep(memoryview(content(seed))).reference for seed in range(3)]
        self.fetched: list[Reference] = []

    def fetch(self, reference: Reference) -> Iterator[bytes | memoryview]:
        self.fetched.append(reference)
        buffer = self.store.find(reference.digest)
        assert buffer
        return map(buffer.chunk, range(0, reference.size, CHUNK))

    def cache(self, size_max: int = 1 << 30) -> BufferCache:
        return BufferCache(self.fetch, self.folder, size_max)

    def stored(self) -> list[bool]:
        return [(self.folder / reference.digest).exists() for reference in self.references]

    def test_four_workers_at_once_fetch_a_buffer_once(self) -> None:
        start = threading.Barrier(4, timeout=60)

        def load(_: int) -> bool:
            start.wait()
            return self.cache().map(self.references[0])[:] == content()

        with ThreadPoolExecutor(4) as workers:
            self.assertTrue(all(workers.map(load, range(4), timeout=60)))
        self.assertEqual(len(self.fetched), 1)
        self.assertEqual(os.listdir(self.folder), [self.references[0].digest])

    def test_worker_fetches_for_itself_when_another_one_has_stalled(self) -> None:
        def stall(reference: Reference) -> Iterator[bytes | memoryview]:
            with mock.patch.object(_buffer_cache, "_STALL_SECONDS_MAX", 0):
                self.assertTrue(self.cache().map(reference)[:] == content())
            return self.fetch(reference)

        BufferCache(stall, self.folder).map(self.references[0])

        self.assertEqual(os.listdir(self.folder), [self.references[0].digest])

    def test_write_of_a_call_reaches_no_other_call(self) -> None:
        cache = self.cache()
        for _ in range(3):
            mapping = cache.map(self.references[0])
            self.assertEqual(mapping[0], 0)
            mapping[0] = 9

        self.assertEqual(len(self.fetched), 1)

    def test_damaged_file_is_fetched_again(self) -> None:
        self.cache().map(self.references[0])
        for damage in content(1), b"":
            (self.folder / self.references[0].digest).write_bytes(damage)

            self.assertTrue(self.cache().map(self.references[0])[:] == content(0))

    def test_buffer_that_arrives_changed_is_refused_and_leaves_no_file(self) -> None:
        with self.assertRaisesRegex(OSError, "changed on its way"):
            BufferCache(lambda _: [bytes(content(1))], self.folder).map(self.references[0])

        self.assertEqual(os.listdir(self.folder), [])

    def test_file_that_was_used_longest_ago_makes_room(self) -> None:
        for number in 0, 1, 0, 2:
            self.cache(size_max=5 * LARGE).map(self.references[number])

        self.assertEqual(self.stored(), [True, False, True])

    def test_file_goes_after_a_day_and_its_mapping_stays(self) -> None:
        mapping = self.cache().map(self.references[0])
        self.cache().map(self.references[1])
        os.utime(self.folder / self.references[0].digest, (0, 0))

        self.cache().trim()

        self.assertEqual(self.stored(), [False, True, False])
        self.assertTrue(mapping[:] == content(0))


class TransfersTest(unittest.TestCase):
    def setUp(self) -> None:
        self.to_worker: collections.deque[Message] = collections.deque()
        self.most_under_way = 0
        self.pool = PoolTransfers(self.to_worker.extend)
        self.worker = WorkerTransfers(self.received(), lambda message: self.pool.handle([message]))

    def received(self) -> Iterator[Message]:
        while self.to_worker:
            self.most_under_way = max(self.most_under_way, len(self.to_worker))
            yield self.to_worker.popleft()

    def test_worker_fetches_a_buffer_within_its_window(self) -> None:
        data = bytes(content() * 6)
        buffer = _buffers.store.keep(memoryview(data))

        self.assertTrue(b"".join(self.worker.fetch(buffer.reference)) == data)
        self.assertEqual(self.most_under_way, 8)

    def test_fetch_keeps_a_call_for_later_and_skips_the_chunks_of_a_crashed_one(self) -> None:
        buffer = _buffers.store.keep(memoryview(content()))
        stale, call = Message(protocol.CHUNK, ("other", 0), b"x"), Message(protocol.CALL)
        self.to_worker += (stale, call)

        self.assertTrue(b"".join(self.worker.fetch(buffer.reference)) == content())
        self.to_worker.append(stale)
        self.assertEqual(list(self.worker.other_messages()), [call])

    def test_fetch_of_a_buffer_that_the_pool_lacks_fails(self) -> None:
        self.assertRaises(ConnectionError, list, self.worker.fetch(Reference("0" * 64, LARGE)))

    def test_large_result_arrives_in_the_parts_of_its_message(self) -> None:
        sent: list[Message] = []
        body = send_value(split(Array(content())), sent.append)

        [returned] = self.pool.handle([*sent, Message(protocol.RETURNED, (), body)])

        self.assertTrue(pickle.loads(returned.parts[0], buffers=returned.parts[1:]).data == content())


if __name__ == "__main__":
    unittest.main()
