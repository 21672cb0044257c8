"""The decisions of a pool, without threads, clocks or peers."""

from __future__ import annotations

import unittest

from grapevine._scheduler import WAITING_MAX, Scheduler, Task, Worker

SHORT, LONG = 0.0001, 10


class Cancelled(Task):
    def claim(self) -> bool:
        return False


class SchedulerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.scheduler: Scheduler[Task] = Scheduler(100)

    def submit(self, count: int = 1, kind: str = "f", size: int = 100) -> list[Task]:
        tasks = [Task(kind, size) for _ in range(count)]
        for task in tasks:
            self.scheduler.submit(task)
        return tasks

    def plan(self, verb: str = "start") -> list[Worker[Task]]:
        return [action.worker for action in self.scheduler.plan() if action.verb == verb]

    def bring_up(self, worker: Worker[Task], machine: str) -> None:
        self.scheduler.placed(worker, machine)
        self.scheduler.ready(worker)

    def finish(self, worker: Worker[Task], seconds: float = LONG) -> None:
        for task in list(worker.tasks):
            self.scheduler.finished(worker, task, seconds)

    def idle_workers(self, *machines: str) -> list[Worker[Task]]:
        self.submit(len(machines), "first")
        workers = self.plan()
        for worker, machine in zip(workers, machines):
            self.bring_up(worker, machine)
        self.plan()
        for worker in workers:
            self.finish(worker)
        return workers

    def run_short_tasks(self, count: int) -> None:
        self.submit(count)
        while self.scheduler.has_work:
            for worker in self.plan("send"):
                self.finish(worker, SHORT)

    def test_tasks_wait_for_the_machine_that_has_their_buffer_until_it_is_spread(self) -> None:
        box, other, nas = self.idle_workers("box", "nas", "nas")
        for _ in range(10):
            self.scheduler.submit(Task("f", 1 << 30, ["array"]))
        self.assertEqual([(it.verb, it.worker) for it in self.scheduler.plan()], [("send", nas), ("send", other)])
        self.scheduler.spread("array")
        self.assertEqual((self.plan("send"), self.scheduler.reserved), ([box], {}))

    def test_tasks_with_buffers_of_their_own_go_to_all_machines_at_once(self) -> None:
        workers = self.idle_workers("box", "nas")
        for buffer in ("one", "other"):
            self.scheduler.submit(Task("f", 1 << 30, [buffer]))
        self.assertCountEqual(self.plan("send"), workers)

    def test_one_task_starts_one_worker(self) -> None:
        self.submit()
        self.assertEqual((len(self.plan()), self.plan()), (1, []))

    def test_few_jobs_wait_and_each_that_gets_a_machine_is_replaced(self) -> None:
        self.submit(50)
        workers = self.plan()
        self.scheduler.placed(workers[0], "box")
        self.assertEqual((len(workers), len(self.plan())), (WAITING_MAX, 1))

    def test_max_workers_limits_the_jobs(self) -> None:
        self.scheduler = Scheduler(2)
        self.submit(50)
        first, _ = self.plan()
        self.bring_up(first, "box")
        self.assertEqual(self.plan(), [])

    def test_waiting_jobs_stop_when_the_queue_no_longer_needs_them(self) -> None:
        tasks = self.submit(3)
        waiting, starting, ready = self.plan()
        self.scheduler.placed(starting, "box")
        self.bring_up(ready, "box")
        self.assertEqual(self.plan("stop"), [])
        self.scheduler.withdraw(tasks[2])
        self.assertEqual(self.plan("stop"), [waiting])

    def test_task_goes_to_the_worker_that_has_run_its_function(self) -> None:
        self.idle_workers("box", "nas")
        self.submit(kind="model")
        self.submit(kind="other")
        warm, latest = self.plan("send")
        self.finish(warm)
        self.finish(latest)
        self.submit(kind="model")
        self.assertEqual(self.plan("send"), [warm])

    def test_new_function_goes_to_the_worker_that_was_used_last(self) -> None:
        _, latest = self.idle_workers("box", "nas")
        self.submit()
        self.assertEqual(self.plan("send"), [latest])

    def test_long_tasks_are_not_pipelined(self) -> None:
        (worker,) = self.idle_workers("box")
        first, _ = self.submit(2)
        self.plan()
        self.assertEqual(list(worker.tasks), [first])

    def test_short_tasks_take_few_round_trips(self) -> None:
        (worker,) = self.idle_workers("box")
        self.submit(2000)
        trips = 0
        while self.plan("send"):
            self.finish(worker, SHORT)
            trips += 1
        self.assertLess(trips, 25)

    def test_one_delayed_task_does_not_close_the_window(self) -> None:
        (worker,) = self.idle_workers("box")
        self.run_short_tasks(200)
        self.submit()
        self.plan()
        self.finish(worker, 0.005)
        self.assertGreater(worker.window, 50)

    def test_burst_starts_workers_only_if_it_outlasts_their_start(self) -> None:
        self.idle_workers("box")
        self.run_short_tasks(100)
        self.submit(1000)
        self.assertEqual(self.plan(), [])
        self.submit(10_000)
        self.assertEqual(len(self.plan()), WAITING_MAX)

    def test_large_task_is_not_pipelined(self) -> None:
        (worker,) = self.idle_workers("box")
        self.run_short_tasks(100)
        self.submit(2, size=1 << 20)
        self.assertEqual((len(self.plan()), len(worker.tasks)), (1, 1))

    def test_idle_worker_is_served_before_a_pipeline(self) -> None:
        workers = self.idle_workers("box", "nas")
        self.run_short_tasks(100)
        self.submit(2)
        self.plan()
        self.assertEqual([len(it.tasks) for it in workers], [1, 1])

    def test_released_tasks_go_to_another_worker_in_their_order(self) -> None:
        (blocked,) = self.idle_workers("box")
        self.run_short_tasks(100)
        long, *behind = self.submit(3)
        self.plan()
        self.scheduler.released(blocked, behind)
        other, _ = self.plan()
        self.bring_up(other, "nas")
        self.plan()
        self.assertEqual((list(blocked.tasks), list(other.tasks)), ([long], behind[:1]))

    def test_cancelled_task_is_never_sent(self) -> None:
        self.idle_workers("box")
        self.scheduler.submit(Cancelled("f", 1))
        self.assertEqual((self.scheduler.plan(), self.scheduler.has_work), ([], False))

    def test_task_of_an_ended_worker_runs_before_later_ones(self) -> None:
        self.scheduler = Scheduler(1)
        (lost,) = self.idle_workers("box")
        first, _ = self.submit(2)
        self.plan()
        self.scheduler.ended(lost)
        (worker,) = self.plan()
        self.bring_up(worker, "nas")
        self.plan()
        self.assertEqual(list(worker.tasks), [first])

    def test_unsuited_task_goes_to_the_other_machine(self) -> None:
        nas, box = self.idle_workers("nas", "box")
        (task,) = self.submit()
        self.assertEqual(self.plan("send"), [box])
        self.scheduler.unsuited(box, task)
        self.assertEqual(self.plan("send"), [nas])

    def test_full_pool_replaces_an_unsuited_worker_once_another_machine_is_found(self) -> None:
        self.scheduler = Scheduler(1)
        (box,) = self.idle_workers("box")
        (task,) = self.submit()
        self.plan()
        self.scheduler.unsuited(box, task)
        (start,) = self.scheduler.plan()
        self.assertEqual((start.verb, start.worker.avoided), ("start", {"box"}))
        self.submit()
        self.assertEqual(self.plan("send"), [box])
        self.bring_up(start.worker, "nas")
        self.assertEqual(self.scheduler.plan(), [])
        self.finish(box)
        self.assertEqual((self.plan("stop"), list(start.worker.tasks)), ([box], [task]))

    def test_refusal_fails_only_the_tasks_that_no_worker_can_run(self) -> None:
        (box,) = self.idle_workers("box")
        (task,) = self.submit()
        self.plan()
        self.scheduler.unsuited(box, task)
        (elsewhere,) = self.plan()
        self.submit(2)
        self.assertEqual(self.scheduler.refused(elsewhere), [task])

    def test_refusal_of_a_further_worker_fails_nothing_and_is_not_repeated(self) -> None:
        self.idle_workers("box")
        self.submit(2)
        (further,) = self.plan()
        self.assertEqual((self.scheduler.refused(further), self.plan()), ([], []))

    def test_unfit_machine_is_avoided_until_the_tasks_have_failed(self) -> None:
        tasks = self.submit()
        (first,) = self.plan()
        self.scheduler.placed(first, "box")
        self.scheduler.unfit(first)
        (second,) = self.plan()
        self.assertEqual((second.avoided, self.scheduler.refused(second), self.plan()), ({"box"}, tasks, []))
        self.submit()
        self.assertEqual(self.plan()[0].avoided, set())
