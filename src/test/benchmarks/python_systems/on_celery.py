import os
import time
from typing import Any

import celery
from embedding import vectors

REDIS = f"redis://127.0.0.1:{os.environ['PORT']}"
app = celery.Celery(broker=REDIS, backend=REDIS)
app.conf.task_acks_late = True


@app.task(name="short")
def short(text: str) -> str:
    return text


@app.task(name="waiting")
def waiting(text: str) -> str:
    time.sleep(0.5)
    return text


@app.task(name="embed")
def embed(sentence: str) -> list[float]:
    return vectors([sentence])[0]


def run_all(name: str, texts: list[str]) -> list[Any]:
    return [job.get() for job in [app.tasks[name].delay(text) for text in texts]]


def run_one(text: str) -> str:
    return short.delay(text).get()
