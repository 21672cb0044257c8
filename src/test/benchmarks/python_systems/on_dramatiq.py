import os
import time
from typing import Any

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from dramatiq.results import Results
from dramatiq.results.backends import RedisBackend
from embedding import vectors

REDIS = f"redis://127.0.0.1:{os.environ['PORT']}"
broker = RedisBroker(url=REDIS)
broker.add_middleware(Results(backend=RedisBackend(url=REDIS), store_results=True))
dramatiq.set_broker(broker)


@dramatiq.actor
def short(text: str) -> str:
    return text


@dramatiq.actor
def waiting(text: str) -> str:
    time.sleep(0.5)
    return text


@dramatiq.actor
def embed(sentence: str) -> list[float]:
    return vectors([sentence])[0]


def run_all(name: str, texts: list[str]) -> list[Any]:
    jobs = [broker.get_actor(name).send(text) for text in texts]
    return [job.get_result(block=True, timeout=60_000) for job in jobs]


def run_one(text: str) -> str:
    return short.send(text).get_result(block=True)
