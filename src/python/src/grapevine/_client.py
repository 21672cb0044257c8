"""A client of Grapevine's REST API."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import time
import uuid
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sized
from datetime import timedelta
from pathlib import Path
from typing import Any
from urllib.parse import quote

import httpx
from tqdm import tqdm

from grapevine._content import JSON, encode, to_json, without_parameters

RETRY_SECONDS = 60
WAIT_SECONDS = 20
BULK_JOBS = 500
BULK_BYTES = 4 << 20


class GrapevineError(Exception):
    """A call has failed. `status` is its HTTP status, or None if the peer has not refused it."""

    def __init__(self, message: str, status: int | None = None) -> None:
        super().__init__(message)
        self.status = status


class JobFailed(GrapevineError):
    """A job has ended without a result. `job` is its state, and `trace` the worker's last stack trace."""

    def __init__(self, job: dict[str, Any]) -> None:
        self.job = job
        self.trace: str = (job["attempts"] and job["attempts"][-1]["stackTrace"]) or ""
        summary = f"{job['failure']['detail']} (job {job['id']} ended as {job['status']})"
        super().__init__(f"{summary}\n\nOn the worker:\n{self.trace}" if self.trace else summary)

    def __reduce__(self) -> tuple[Any, ...]:
        return JobFailed, (self.job,)


class Client:
    """Submits jobs to a peer. It is safe for use by many threads.

    `url` and `key` default to GRAPEVINE_URL and GRAPEVINE_KEY, and the URL then to http://localhost:8080.
    While the peer is away or busy, a call is repeated for a minute, and then raises `GrapevineError`. A
    submission keeps its idempotency key meanwhile, so it stays one job.

    The options of a job are those of the REST API in snake case, such as `max_attempts=5` or `delay="10m"`.
    """

    def __init__(self, url: str | None = None, key: str | None = None) -> None:
        self.url = (url or os.environ.get("GRAPEVINE_URL") or "http://localhost:8080").rstrip("/")
        key = key or os.environ.get("GRAPEVINE_KEY")
        self._http = httpx.Client(
            base_url=f"{self.url}/api/v1/",
            headers={"Authorization": f"Bearer {key.strip()}"} if key else {},
            timeout=httpx.Timeout(120, connect=10),
            limits=httpx.Limits(max_connections=None, max_keepalive_connections=64),
        )

    def submit(
        self, type: str, payload: Any = None, *, idempotency_key: str | None = None, **options: Any
    ) -> Job:
        """Submits a job. A `Path` or `bytes` is sent as it is, and any other payload as JSON."""
        if isinstance(payload, Path | bytes | bytearray):
            path, query = f"queues/{quote(type, safe='')}/jobs", _query(options)
            return self._submitted(self._post(path, *encode(payload), idempotency_key, query))
        body = _submission(type, payload, options)
        return self._submitted(self._post("jobs", JSON, to_json(body), idempotency_key))

    def submit_many(self, type: str, payloads: Iterable[Any], **options: Any) -> list[Job]:
        """Submits a job for each payload, hundreds in one call. If a call fails, the earlier jobs stay."""
        return [job for jobs in self._submit_in_bulk(type, payloads, options) for job in jobs]

    def map(self, type: str, payloads: Iterable[Any], **options: Any) -> Iterator[Any]:
        """Yields the result for each payload in order, with a progress bar if stderr is a terminal.

        Up to a thousand jobs are submitted ahead. They are cancelled if one fails or the iterator is closed.
        """
        pending: deque[Job] = deque()
        calls = self._submit_in_bulk(type, payloads, options)
        total = len(payloads) if isinstance(payloads, Sized) else None
        try:
            with tqdm(desc=type, total=total, unit="job", disable=None) as bar:
                for jobs in itertools.chain(calls, [[]]):
                    pending.extend(jobs)
                    while len(pending) > (BULK_JOBS if jobs else 0):
                        yield pending[0].result()
                        pending.popleft()
                        bar.update()
        finally:
            with contextlib.suppress(GrapevineError):
                for job in pending:
                    job.cancel()

    def schedule(
        self, name: str, cron: str, type: str, payload: Any = None, *, zone: str = "UTC", **options: Any
    ) -> None:
        """Creates or replaces a schedule, which submits a job with a JSON payload at each tick."""
        body = to_json({"cron": cron, "zone": zone, "job": _submission(type, payload, options)})
        self._send("PUT", f"schedules/{quote(name, safe='')}", body, headers={"Content-Type": JSON})

    def unschedule(self, name: str) -> None:
        """Deletes a schedule."""
        self._send("DELETE", f"schedules/{quote(name, safe='')}")

    def job(self, id: str) -> Job:
        """Returns the job with this id, without asking the peer."""
        return Job(self, id)

    def close(self) -> None:
        self._http.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _submitted(self, answer: Any) -> Job:
        return Job(self, answer["id"], answer.get("duplicate", False))

    def _submit_in_bulk(
        self, type: str, payloads: Iterable[Any], options: dict[str, Any]
    ) -> Iterator[list[Job]]:
        bodies: list[bytes] = []

        def flush() -> Iterator[list[Job]]:
            if bodies:
                answer = self._post("jobs/bulk", JSON, b'{"jobs":[%b]}' % b",".join(bodies))
                bodies.clear()
                yield [self._submitted(item) for item in answer["items"]]

        for payload in payloads:
            is_raw = isinstance(payload, Path | bytes | bytearray)
            body = b"" if is_raw else to_json(_submission(type, payload, options))
            if is_raw or len(bodies) == BULK_JOBS or sum(map(len, bodies)) + len(body) > BULK_BYTES:
                yield from flush()
            if is_raw or len(body) > BULK_BYTES:
                yield [self.submit(type, payload, **options)]
            else:
                bodies.append(body)
        yield from flush()

    def _post(
        self, path: str, media_type: str, body: bytes | Path, key: str | None = None, query: Any = None
    ) -> Any:
        headers = {"Content-Type": media_type, "Idempotency-Key": key or str(uuid.uuid4())}
        return self._send("POST", path, body, headers=headers, params=query).json()

    def _send(
        self, method: str, path: str, body: bytes | Path | None = None, stream: bool = False, **request: Any
    ) -> httpx.Response:
        deadline, pause = None, 0.1
        while True:
            try:
                with body.open("rb") if isinstance(body, Path) else contextlib.nullcontext(body) as content:
                    built = self._http.build_request(method, path, content=content, **request)
                    response = self._http.send(built, stream=stream)
                if response.is_success:
                    return response
                error, asked = _refusal(response), response.headers.get("Retry-After", "")
            except (httpx.NetworkError, httpx.TimeoutException, httpx.RemoteProtocolError) as broken:
                error, asked = GrapevineError(f"The peer at {self.url} cannot be reached: {broken}"), ""
            deadline = deadline or time.monotonic() + RETRY_SECONDS
            pause = int(asked) if asked.isdecimal() and int(asked) else min(2 * pause, 5)
            if error.status not in (None, 429, 502, 503, 504) or time.monotonic() + pause > deadline:
                raise error
            time.sleep(pause)


class Job:
    """A job that was submitted.

    `duplicate` says that it existed already: by its key, or because the client had to repeat the call.
    """

    def __init__(self, client: Client, id: str, duplicate: bool = False) -> None:
        self.id, self.duplicate = id, duplicate
        self._client, self._path = client, f"jobs/{quote(id, safe='')}"

    def __repr__(self) -> str:
        return f"Job({self.id!r})"

    def state(self) -> dict[str, Any]:
        """Returns the job as the REST API shows it, with its `status`, `progress` and `attempts`."""
        return dict(self._client._send("GET", self._path).json())

    def pipe(self, type: str, **options: Any) -> Job:
        """Submits a job whose payload is the result of this one, without waiting for that.

        If this job fails, the new one is cancelled, and its `result` raises the error of this one.
        """
        return self._client.submit(type, payload_from=self.id, **options)

    def result(
        self, timeout: float | None = None, on_progress: Callable[[int, str], object] | None = None
    ) -> Any:
        """Waits for the result, and returns it as a value if it is JSON, and otherwise as bytes.

        `on_progress` gets each new percentage and message. Raises `JobFailed` if there is no result, and
        `TimeoutError` after `timeout` seconds, which does not cancel the job.
        """
        result = self._await_success(timeout, on_progress)["result"]
        if result and result["json"] is not None:
            return result["json"]
        response = self._client._send("GET", f"{self._path}/result")
        is_json = without_parameters(response.headers.get("Content-Type", "")) == JSON
        return response.json() if is_json else response.content

    def save(
        self,
        file: str | Path,
        timeout: float | None = None,
        on_progress: Callable[[int, str], object] | None = None,
    ) -> Path:
        """Waits as `result` does, and streams the result into a file."""
        self._await_success(timeout, on_progress)
        with self._stream("result") as response, open(file, "wb") as output:
            output.writelines(response.iter_bytes())
        return Path(file)

    def log(self) -> str:
        """Returns the last 64 KiB of each attempt's log."""
        return self._client._send("GET", f"{self._path}/log").text

    def follow_log(self) -> Iterator[str]:
        """Yields the log in pieces as it is written, until the job ends."""
        with self._stream("log?follow=true", timeout=None) as response:
            yield from response.iter_text()

    def cancel(self) -> bool:
        """Cancels the job. Returns False if it had ended already."""
        try:
            self._client._send("POST", f"{self._path}/cancel")
        except GrapevineError as error:
            if error.status != 409:
                raise
            return False
        return True

    @contextlib.contextmanager
    def _stream(self, part: str, **request: Any) -> Iterator[httpx.Response]:
        response = self._client._send("GET", f"{self._path}/{part}", stream=True, **request)
        try:
            yield response
        except httpx.TransportError as broken:
            raise GrapevineError(f"The connection to {self._client.url} broke: {broken}") from broken
        finally:
            response.close()

    def _await_success(self, timeout: float | None, on_progress: Callable[[int, str], object] | None) -> Any:
        deadline, reported = time.monotonic() + (float("inf") if timeout is None else timeout), None
        while True:
            seconds = int(max(0, min(1 if on_progress else WAIT_SECONDS, deadline - time.monotonic())))
            state = self._client._send("GET", self._path, headers={"Prefer": f"wait={seconds}"}).json()
            if state["status"] == "SUCCEEDED":
                return state
            if state["finishedAt"]:
                raise JobFailed(self._first_failure(state))
            if on_progress and state["progress"] not in (None, reported):
                reported = state["progress"]
                on_progress(reported["percent"], reported["message"])
            if time.monotonic() >= deadline:
                raise TimeoutError(
                    f"Job {self.id} is still {state['status']}. {state['waitsFor'] or ''}".strip()
                )
            time.sleep(0.05)

    def _first_failure(self, state: dict[str, Any]) -> dict[str, Any]:
        """Follows a chain of cancelled jobs back to the job that broke it, as far as the peer has them."""
        with contextlib.suppress(GrapevineError):
            while state["status"] == "CANCELLED" and state["payloadFrom"]:
                source = self._client.job(state["payloadFrom"]).state()
                # Of a deleted job, only its public outcome may remain, which has no detail.
                if not (source["failure"] and source["failure"]["detail"]):
                    break
                state = source
        return state


def _submission(type: str, payload: Any, options: dict[str, Any]) -> dict[str, Any]:
    is_piped = "payload_from" in options and payload is None
    return {"type": type, **({} if is_piped else {"payload": payload}), **_options(options)}


def _options(options: dict[str, Any]) -> dict[str, Any]:
    def plain(value: Any) -> Any:
        if isinstance(value, list | tuple):
            return [plain(element) for element in value]
        if isinstance(value, timedelta):
            return f"PT{value.total_seconds():f}S"
        return value.id if isinstance(value, Job) else value

    return {
        re.sub("_(.)", lambda match: match[1].upper(), name): plain(value)
        for name, value in options.items()
        if value is not None
    }


def _query(options: dict[str, Any]) -> dict[str, Any]:
    query = json.loads(to_json(_options(options)))
    query["label"] = [f"{name}={value}" for name, value in query.pop("labels", {}).items()]
    query["worker"], query["reader"] = query.pop("workers", []), query.pop("readers", [])
    return {name: json.dumps(value) if isinstance(value, dict) else value for name, value in query.items()}


def _refusal(response: httpx.Response) -> GrapevineError:
    try:
        detail = json.loads(response.read())["detail"]
    except (ValueError, KeyError, TypeError):
        detail = f"{response.url} answered {response.status_code}."
    hint = " Set GRAPEVINE_KEY to a key of this peer." if response.status_code == 401 else ""
    return GrapevineError(detail + hint, response.status_code)
