"""Lets several clients act on the same jobs at once. The seed fixes the features of a storm, but not its timing."""

import random
import time
from concurrent.futures import ThreadPoolExecutor

from model.stories import Author, Sight

CLIENTS = 3


def storm(driver, seed, length):
    author = Author(random.Random(seed))

    def work(run):
        has_own_token = len(run.payload) == 1
        operation = author.answer(run.job, run.payload[0].count(".") if has_own_token else 2)
        time.sleep(random.choice([0, 0, 0.02, 0.1, 0.5, 2]))  # This is the duration of the work.
        driver.answer(run, operation, run.payload[0] if operation["how"] == "split" else run.job)

    def act(client):
        for step in range(length):
            if step % 3 == 0:  # In between, the client acts on stale knowledge.
                jobs = [
                    Sight(view["id"], view["status"], bool(view["parent"]), bool(view["retriedBy"]), False)
                    for view in sorted(driver.look(), key=lambda view: view["id"])
                ]
            operation = author.operation(f"j{client}-{step}", jobs, list(driver.requests))
            if operation["do"] == "outlive":
                continue
            if operation["do"] == "plan":
                operation["paused"] = random.random() < 0.5
            is_doubled = operation["do"] not in ("queue", "submit", "bulk") and random.random() < 0.2
            with ThreadPoolExecutor() as senders:
                list(senders.map(driver.send, [operation] * (2 if is_doubled else 1)))

    driver.autopilot = work
    with ThreadPoolExecutor(CLIENTS) as clients:
        list(clients.map(act, range(CLIENTS)))
