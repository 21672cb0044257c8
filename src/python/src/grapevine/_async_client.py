"""The client for Grapevine's REST API. The blocking `Client` runs the same coroutines."""

import codecs
import contextlib
import copy
import functools
import itertools
import json
import math
import os
import re
import shutil
import time
import uuid
import warnings
from collections import Counter, deque
from collections.abc import (
    AsyncGenerator,
    AsyncIterator,
    Awaitable,
    Callable,
    Iterable,
    Iterator,
    Mapping,
    Sized,
)
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any, BinaryIO, cast
from urllib.parse import quote

import httpx
from tqdm import tqdm

from grapevine import _local_peer
from grapevine._content import encode, is_small_json, to_json
from grapevine._decoding import Decoder, Upload, parse, paths_in
from grapevine._errors import GrapevineError, JobFailed, Mismatch
from grapevine._forms import (
    BINARY,
    FIELDS,
    JSON,
    SMALL_BYTES,
    WITH_FILES,
    Body,
    Layout,
    Place,
    base_name,
    described_by,
    packed,
    place_of,
)
from grapevine._models import is_model
from grapevine._options import Declared, as_members, as_query, checked_key, combined
from grapevine._results import IDS_PER_CALL, SharedPolls, Siblings, State, fetch, id_list
from grapevine._running import job as running
from grapevine._transport import Transport

OnProgress = Callable[[int, str], object]
_Submission = Callable[["AsyncClient"], Awaitable[list["AsyncJob[Any]"]]]

RETRY_SECONDS = 60
PAGE_JOBS = 200
BULK_JOBS = 500
BULK_BYTES = 4 << 20
DIGESTS_PER_CALL = 1000
RELEASE_SECONDS = 5
MAX_INLINE_BYTES = 8 << 20
SLOWEST_BYTES_PER_SECOND = 50_000
_ANYTHING = Decoder(Any)
_JOB_ID = re.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_BUSY = (429, 503)
_WAITS_FOR_DISK_SPACE = ("DISK_FULL", "RETAINED_RESULTS", "OLDER_SPLIT_JOB")
# Any string in a result could look like a link, so only the files that the peer lists are downloaded.
_LISTED = {"Accept": f"{WITH_FILES}, */*;q=0.1"}


class AsyncClient:
    """A client for asyncio, with the same arguments and methods as `Client`."""

    def __init__(
        self, url: str | None = None, key: str | None = None, *, timeout: float | None = None
    ) -> None:
        url, key = url or os.environ.get("GRAPEVINE_URL"), key or os.environ.get("GRAPEVINE_KEY")
        self._url, self._key = (url or "http://localhost:8080").rstrip("/"), (key or "").strip()
        self._finds_peer = not url and not key
        self._timeout = timeout
        self._io = Transport(self._url)
        self._retries_if_busy = True

    @property
    def url(self) -> str:
        return self._url_and_key()[0]

    def _url_and_key(self) -> tuple[str, str]:
        """Looks up the local peer before each request, because its token changes on restart."""
        local = _local_peer.find() if self._finds_peer and not Transport.stand_in else None
        return local or (self._url, self._key)

    async def submit(
        self, type: str | Declared, payload: Any = None, *, idempotency_key: str | None = None, **options: Any
    ) -> AsyncJob[Any]:
        name, options = self._resolve(type, options, is_single=True)
        if (is_piped := options.get("payload_from") is not None) and payload is not None:
            raise TypeError("Pass either a payload or payload_from, not both.")
        encode_payload = encode if isinstance(type, str) else type._signature().whole_payload
        body = None if is_piped else await self._io.compute(encode_payload, payload)
        key = checked_key(idempotency_key) or (None if isinstance(type, str) else type._key)
        return await self._submit(name, body, key, options, _result_of(type))

    def _resolve(
        self, type: str | Declared, options: dict[str, Any], is_single: bool = False
    ) -> tuple[str, dict[str, Any]]:
        """Returns the work type's name, and the given options merged with the task's declared ones."""
        if not is_single and (options.get("idempotency_key") or getattr(type, "_key", None)):
            raise TypeError("An idempotency_key can only be used for a single job.")
        if isinstance(type, str):
            return type, options
        own = getattr(type._client, "_calls", type._client)
        if own and own._url_and_key() != self._url_and_key():
            raise TypeError(f"The task {type.name} is bound to a different client than this call.")
        return type.name, combined(type._options, options)

    async def submit_many(
        self, type: str | Declared, payloads: Iterable[Any], **options: Any
    ) -> list[AsyncJob[Any]]:
        jobs = [
            job async for submit in self._submissions(type, payloads, options) for job in await submit(self)
        ]
        if len(jobs) > 1:
            Siblings().extend(jobs)
        return jobs

    async def map(self, type: str | Declared, payloads: Iterable[Any], **options: Any) -> AsyncGenerator[Any]:
        pending = _Pending(are_shared=bool(self._resolve(type, options)[1].get("unique_key")))
        fail_fast = copy.copy(self)
        fail_fast._retries_if_busy = False
        ahead = float(BULK_JOBS)
        calls = self._submissions(type, payloads, options)
        total = len(payloads) if isinstance(payloads, Sized) else None
        try:
            with tqdm(
                desc=type if isinstance(type, str) else type.name, total=total, unit="job", disable=None
            ) as bar:
                submit: _Submission | None = None
                while (submit := submit or await anext(calls, None)) or pending.jobs:
                    if submit:
                        if ahead < BULK_JOBS:  # The peer has refused a submission, maybe for lack of quota.
                            await pending.release_delivered()
                        try:
                            pending.extend(await submit(fail_fast if pending.jobs else self))
                            submit, ahead = None, min(BULK_JOBS, ahead + 1 / (1 + ahead))
                        except GrapevineError as refusal:
                            if refusal.status not in _BUSY or not pending.jobs:
                                raise
                            # Submit fewer jobs ahead: only collecting results frees quota, and every rejected
                            # submission wastes an upload.
                            ahead = 0.75 * len(pending.jobs)
                    else:
                        ahead = 0
                    while len(pending.jobs) > ahead:
                        yield await pending.first_result()
                        await pending.drop_first()
                        bar.update()
        finally:
            await pending.close()

    async def schedule(
        self,
        name: str,
        cron: str | None = None,
        type: str | Declared | None = None,
        payload: Any = None,
        *,
        every: timedelta | str | None = None,
        zone: str | None = None,
        **options: Any,
    ) -> None:
        if type is None or not isinstance(cron, str | None):
            raise TypeError("Call schedule(name, cron, task), or schedule(name, every=interval, type=task).")
        if not isinstance(type, str) and is_model(payload):
            type._signature().whole_payload(payload)  # Raises if the model would not survive encoding.
        if not isinstance(type, str) and isinstance(payload, dict):
            # A dict that has the parameter's name as a key must be wrapped. to_json refuses files below.
            if not (named := type._signature().whole_payload(payload)).files:
                payload = json.loads(b"".join(named))
        type, options = self._resolve(type, options)
        job = {"type": type, "payload": payload, **as_members(options)}
        body = Body(JSON, [to_json({**as_members({"cron": cron, "zone": zone, "every": every}), "job": job})])
        await self._send("PUT", _path_of_schedule(name), body)

    async def unschedule(self, name: str) -> None:
        try:
            await self._send("DELETE", _path_of_schedule(name))
        except GrapevineError as error:
            if not error.problem.endswith("not-found"):
                raise

    def job(self, id: str) -> AsyncJob[Any]:
        return AsyncJob(self, id)

    async def close(self) -> None:
        await self._io.close()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def _submit(
        self,
        type: str,
        payload: Body | None,
        key: str | None,
        options: Mapping[str, Any],
        result: Decoder = _ANYTHING,
        hashed: dict[object, str] | None = None,
    ) -> AsyncJob[Any]:
        if payload and not payload.is_plain_json:
            path, query = f"queues/{quote(type, safe='')}/jobs", as_query(options)
            payload, key = payload.shareable(), key or str(uuid.uuid4())
            references = await self._references(payload.all_files(), {} if hashed is None else hashed)
            try:
                body = payload if Transport.stand_in else packed(payload, references)
                answer = await self._post(path, body, key, query)
            except GrapevineError as error:
                if not error.problem.endswith("unknown-file"):
                    raise
                # The file has expired meanwhile, or a load balancer has chosen another peer.
                answer = await self._post(path, packed(payload), key, query)
        else:
            answer = await self._post(
                "jobs", Body(JSON, [_submission(_members(type, options), payload)]), key
            )
        return AsyncJob(self, answer["id"], answer.get("duplicate", False), result)

    async def _references(self, files: dict[Place, Body], hashed: dict[object, str]) -> dict[Place, str]:
        """Returns the digests of the files that the peer already has, which the submission can omit.

        Very large files are uploaded separately first, so that a retried submission does not resend them.
        """
        digests = {} if Transport.stand_in else await self._io.compute(_digests, files, hashed)
        uses, missing = Counter(digests.values()), set()
        distinct = list(uses)
        for start in range(0, len(distinct), DIGESTS_PER_CALL):
            question = encode({"digests": distinct[start : start + DIGESTS_PER_CALL]})
            missing.update((await self._send("POST", "files/missing", question)).json()["digests"])
        for place, digest in digests.items():
            if digest in missing and (uses[digest] > 1 or files[place].size() > MAX_INLINE_BYTES):
                await self._send("PUT", f"files/{digest}", replace(files[place], media_type=BINARY, name=""))
                missing.remove(digest)
        return {place: digest for place, digest in digests.items() if digest not in missing}

    async def _submissions(
        self, task: str | Declared, payloads: Iterable[Any], options: dict[str, Any]
    ) -> AsyncIterator[_Submission]:
        """Yields functions that each submit some of the payloads through a client, and are safe to retry."""
        (type, options), result = self._resolve(task, options), _result_of(task)
        encode_item = encode if isinstance(task, str) else task._signature().payload
        members = functools.cache(lambda: _members(type, options))
        texts: list[bytes] = []
        size = 0
        hashed: dict[object, str] = {}

        async def one(body: Body, key: str, client: AsyncClient) -> list[AsyncJob[Any]]:
            job = await client._submit(type, body, key, options, result, hashed)
            return [AsyncJob(self, job.id, job.duplicate, result)]

        async def many(jobs: bytes, key: str, client: AsyncClient) -> list[AsyncJob[Any]]:
            answer = await client._post("jobs/bulk", Body(JSON, [b'{"jobs":[%b]}' % jobs]), key)
            return [AsyncJob(self, it["id"], it.get("duplicate", False), result) for it in answer["items"]]

        for payload in payloads:
            is_quick = is_small_json(payload)
            body = encode_item(payload) if is_quick else await self._io.compute(encode_item, payload)
            text = _submission(members(), body) if body.is_plain_json else b""
            if texts and (not text or len(texts) == BULK_JOBS or size + len(text) > BULK_BYTES):
                yield functools.partial(many, b",".join(texts), str(uuid.uuid4()))
                texts, size = [], 0
            if not text or len(text) > BULK_BYTES:
                yield functools.partial(one, body, str(uuid.uuid4()))
            else:
                texts.append(text)
                size += len(text)
        if texts:
            yield functools.partial(many, b",".join(texts), str(uuid.uuid4()))

    async def _post(self, path: str, body: Body, key: str | None = None, query: Any = None) -> Any:
        headers = {"Idempotency-Key": key or str(uuid.uuid4())}
        return (await self._send("POST", path, body, headers=headers, params=query)).json()

    async def _send(
        self, method: str, path: str, body: Body | None = None, *, deadline: float = math.inf, **request: Any
    ) -> httpx.Response:
        """Sends a request, retrying while the peer is unreachable or busy.

        Raises TimeoutError at the caller's deadline.
        """
        give_up = (
            math.inf if self._timeout is None else time.monotonic() + request.get("wait", 0) + self._timeout
        )
        backoff = 0.1
        while True:
            try:
                url, key = self._url_and_key()
                until = min(deadline + 1, give_up)
                response = await self._send_once(method, f"{url}/api/v1/{path}", key, body, until, **request)
                if response.is_success:
                    return response
                error, asked = _refusal(response), response.headers.get("Retry-After", "")
            except (httpx.NetworkError, httpx.TimeoutException, httpx.RemoteProtocolError) as broken:
                error, asked = GrapevineError(f"The peer at {url} cannot be reached: {broken}"), ""
            except _local_peer.NotRunning as stopped:
                error, asked = stopped, ""
            now = time.monotonic()
            if self._timeout is not None or deadline == math.inf:
                give_up = min(give_up, now + (RETRY_SECONDS if self._timeout is None else self._timeout))
            backoff = int(asked) if asked.isdecimal() and int(asked) else min(2 * backoff, 5)
            is_repeated = self._retries_if_busy if error.status in _BUSY else error.status in (None, 502, 504)
            if not is_repeated or now + backoff > give_up:
                raise error
            await self._io.sleep(max(0, min(backoff, deadline - now)))
            if now + backoff >= deadline:
                raise TimeoutError(str(error)) from error

    async def _send_once(
        self,
        method: str,
        url: str,
        key: str,
        body: Body | None,
        until: float,
        headers: Any = (),
        params: Any = None,
        wait: float = 0,
        stream: bool = False,
    ) -> httpx.Response:
        """Sends one request. `wait` is how many seconds the peer may hold the response (long polling)."""
        seconds = max(0.1, min(120 + wait, until - time.monotonic()))
        headers = dict(headers) | ({"Authorization": f"Bearer {key}"} if key else {})
        headers |= body.headers() if body else {}
        # The peer responds only after storing the body, which is slow with a remote database.
        storing = int(headers.get("Content-Length", 0)) // SLOWEST_BYTES_PER_SECOND
        limits = httpx.Timeout(None if seconds == math.inf else seconds + storing, connect=min(10, seconds))
        request = {"method": method, "url": url, "headers": headers, "params": params}
        if Transport.stand_in:
            return await self._io.compute(
                Transport.stand_in, httpx.Request(**request), body or Body(JSON, [])
            )
        response = await self._io.send(body, extensions={"timeout": limits.as_dict()}, **request)
        if not (stream and response.is_success):
            try:
                await self._io.read(response)
            finally:
                await self._io.release(response)
        return response


class AsyncJob[R]:
    """A job submitted by an `AsyncClient`, with the same attributes and methods as `Job`."""

    def __init__(
        self, client: AsyncClient, id: str, duplicate: bool = False, result: Decoder = _ANYTHING
    ) -> None:
        self.id, self.duplicate = id, duplicate
        self._client, self._io, self._decoder = client, client._io, result
        self._latest = id  # The id of the latest known retry of this job.
        self._may_have_files = True
        self._siblings: Siblings | None = None
        self._block = 0

    @property
    def _path(self) -> str:
        return f"jobs/{quote(self._latest, safe='')}"

    def __repr__(self) -> str:
        return f"AsyncJob({self.id!r})"

    async def state(self) -> dict[str, Any]:
        return await self._state()

    async def _state(self, **request: Any) -> dict[str, Any]:
        while True:
            state = dict((await self._client._send("GET", self._path, **request)).json())
            if not state.get("retriedBy"):
                return state
            self._latest = state["retriedBy"]

    async def children(self) -> AsyncGenerator[dict[str, Any]]:
        query = {"parent": (await self._state())["id"], "limit": PAGE_JOBS}
        while True:
            page = (await self._client._send("GET", "jobs", params=query)).json()
            for child in page["items"]:
                yield child
            if not page["nextCursor"]:
                return
            query["cursor"] = page["nextCursor"]

    async def pipe(self, type: str | Declared, **options: Any) -> AsyncJob[Any]:
        await self._state()
        return await self._client.submit(type, payload_from=self._latest, **options)

    async def result(
        self,
        timeout: float | None = None,
        on_progress: OnProgress | None = None,
        *,
        folder: str | Path | None = None,
    ) -> R:
        deadline = _deadline(timeout)
        return await self._result(await self._await_success(deadline, on_progress), folder, deadline)

    async def _result(self, state: Any, folder: str | Path | None = None, deadline: float = math.inf) -> R:
        about = state["result"] or {}
        self._may_have_files = bool(about.get("files")) or about.get("size", 0) > SMALL_BYTES
        body = _described(about)
        try:
            if _is_composite(about) or self._decoder.takes_raw(body):
                return cast(R, await self._result_with_files(about, folder, deadline))
            value = about.get("json")
            if not about.get("isPlain") and (value is None or body.name or about.get("gone")):
                content = await self._read("result", deadline)
                if body.essence not in (JSON, FIELDS):
                    return cast(R, content)
                value = json.loads(content)
            return cast(
                R, self._decoder.decode(value, "result", is_json=True) if self._decoder.schema else value
            )
        except Mismatch as error:
            raise GrapevineError(
                f"Job {self.id} succeeded, but its result does not match the declared type: {error}"
            ) from None

    async def _result_with_files(self, about: Any, parent: str | Path | None, deadline: float) -> Any:
        parent = Path(parent or running._download_folder())
        parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        layout = Layout(parent)
        kept = set()
        try:
            if _is_composite(about):
                value = await self._download_all(layout, deadline)
            else:
                lone = _described(about)
                value = Upload(layout.new_path(lone.name_on_disk), lone.is_nameless)
                await self._download("result", value.file, deadline)
            value = await self._io.compute(self._decoder.decode, value, "result", False)
            kept = set(paths_in(value))
            return value
        finally:
            layout.delete_all_but(kept)

    async def _download_all(self, layout: Layout, deadline: float) -> Any:
        """Downloads the result's files, and returns the result with an `Upload` in place of each."""
        path = f"{self._path}/result"
        listing = (await self._client._send("GET", path, deadline=deadline, headers=_LISTED)).json()
        return parse(await self._download_listed(listing, JSON, layout, deadline), layout)

    async def _payload(self, type: str, folder: Path) -> Body:
        """Returns the payload as a worker would receive it, and downloads its files into the folder."""
        state = (await self._client._send("GET", self._path)).json()
        if state["type"] != type:
            raise GrapevineError(f"Job {self.id} belongs to the task {state['type']}, not to {type}.")
        body = described_by(await self._download("payload", folder / "payload", math.inf))
        file = (folder / "payload").rename(Layout(folder).new_path(body.name_on_disk))
        if body.essence != WITH_FILES or body.name:
            return Body(body.media_type, [file], body.name)
        listing = json.loads(file.read_bytes())
        file.unlink()
        return await self._download_listed(listing, listing["mediaType"], Layout(folder), math.inf)

    async def _download_listed(self, listing: Any, media_type: str, layout: Layout, deadline: float) -> Body:
        value = Body(media_type, [json.dumps(listing["json"]).encode()])

        digests: dict[Path, str] = {}
        for entry in listing["files"]:
            file = Body(entry["mediaType"], [], base_name(entry["name"]))
            if entry.get("gone"):
                raise GrapevineError(
                    f"The file {file.name} of job {self.id} was deleted by the retention policy."
                    " Submit the job again.",
                    410,
                )
            if not re.fullmatch("[0-9a-f]{64}", entry["digest"]):
                raise GrapevineError(f"The file {file.name} of job {self.id} has a malformed digest.")
            file.pieces = [path := layout.new_path(file.name_on_disk)]
            value.files[place_of(entry["place"])] = file
            digests[path] = entry["digest"]

        async def download(path: Path) -> None:
            await self._download(f"files/{digests[path]}", path, deadline)

        await self._io.each(download, digests)
        return value

    async def save(
        self, file: str | Path, timeout: float | None = None, on_progress: OnProgress | None = None
    ) -> Path:
        deadline = _deadline(timeout)
        target = Path(file).absolute()
        if _is_composite((await self._await_success(deadline, on_progress))["result"] or {}):
            if (target / "result.json").exists():
                raise FileExistsError(f"{file} already has a result.json. Delete it, or use another folder.")
            value = await self._download_all(Layout(target), deadline)
            text = json.dumps(value, default=lambda it: it.file.relative_to(target).as_posix())
            await self._io.compute((target / "result.json").write_text, text)
        else:
            await self._download("result", target, deadline)
        return Path(file)

    async def stream(
        self, timeout: float | None = None, on_progress: OnProgress | None = None
    ) -> AsyncGenerator[bytes]:
        deadline = _deadline(timeout)
        await self._await_success(deadline, on_progress)
        return self._pieces("result", deadline)

    async def _pieces(
        self, part: str, deadline: float, headers: httpx.Headers | None = None
    ) -> AsyncGenerator[bytes]:
        """Yields a result, payload or file in chunks, resuming with a range request after a disconnect.

        If `headers` is given, the response headers are added to it.
        """
        retry_seconds = RETRY_SECONDS if self._client._timeout is None else self._client._timeout
        position, give_up = 0, math.inf
        while True:
            rest = {"Range": f"bytes={position}-"} if position else {}
            async with self._stream(part, deadline=deadline, headers=_LISTED | rest) as response:
                if headers is not None:
                    headers.update(response.headers)
                at = position if response.status_code == 206 else 0  # A proxy may ignore the range.
                try:
                    async for chunk in self._io.chunks(response):
                        if (at := at + len(chunk)) > position:
                            yield chunk[position - at :]
                            position, give_up = at, math.inf
                    return
                except httpx.TransportError:
                    give_up = min(give_up, deadline, time.monotonic() + retry_seconds)
                    if time.monotonic() >= give_up:
                        raise
            await self._io.sleep(0.2)

    async def _read(self, part: str, deadline: float) -> bytes:
        return b"".join([piece async for piece in self._pieces(part, deadline)])

    async def _download(self, part: str, file: Path, deadline: float) -> httpx.Headers:
        headers = httpx.Headers()
        async with contextlib.aclosing(self._pieces(part, deadline, headers)) as pieces:
            with _atomic_writer(file) as output:
                async for piece in pieces:
                    await self._io.compute(output.write, piece)
        return headers

    async def log(self) -> str:
        await self._state()
        return (await self._client._send("GET", f"{self._path}/log")).text

    async def follow_log(self) -> AsyncGenerator[str]:
        await self._state()
        decoder = codecs.getincrementaldecoder("utf-8")("replace")
        async with self._stream("log", params={"follow": True}, wait=math.inf) as response:
            async for chunk in self._io.chunks(response):
                yield decoder.decode(chunk)

    async def cancel(self) -> bool:
        try:
            await self._client._send("POST", f"{self._path}/cancel")
        except GrapevineError as error:
            if error.status != 409:
                raise
            ended = self._latest
            await self._state()
            return self._latest != ended and await self.cancel()
        return True

    async def release(self) -> None:
        await self._state()
        await self._client._send("POST", f"{self._path}/release")

    @contextlib.asynccontextmanager
    async def _stream(self, part: str, **request: Any) -> AsyncIterator[httpx.Response]:
        response = await self._client._send("GET", f"{self._path}/{part}", stream=True, **request)
        try:
            yield response
        except httpx.TransportError as broken:
            raise GrapevineError(f"The connection to {response.url} was lost: {broken}") from broken
        finally:
            await self._io.release(response)

    async def _await_success(self, deadline: float, on_progress: OnProgress | None) -> State:
        with self._io.waiting() as shared:
            state = await self._await_with_others(deadline, shared, may_poll=not on_progress)
            return _succeeded(state or await self._await_alone(deadline, on_progress))

    async def _await_with_others(
        self, deadline: float, shared: SharedPolls | None = None, may_poll: bool = True
    ) -> State | None:
        """Returns the final state from a poll of many jobs, or None if this job needs a poll of its own."""
        while True:
            state = self._siblings.take(self) if self._siblings else None
            if not state and may_poll:
                if self._siblings and not self._siblings.is_polling:
                    state = await self._siblings.wait(self, deadline)
                # The peer would refuse the whole poll because of one malformed id.
                elif shared and shared.open_waits > 1 and _JOB_ID.fullmatch(self._latest):
                    state = await shared.wait(self, deadline)
            if not state or not state.get("retriedBy"):
                return state
            self._latest = state["retriedBy"]

    async def _await_alone(self, deadline: float, on_progress: OnProgress | None) -> State:
        reported = None
        while True:
            async with self._io.turn_to_poll(deadline):
                longest = 1 if on_progress else self._io.poll_seconds
                wait = int(max(0, min(longest, deadline - time.monotonic())))
                state = await self._state(deadline=deadline, wait=wait, headers={"Prefer": f"wait={wait}"})
            if state["finishedAt"]:
                return state
            if on_progress and state["progress"] not in (None, reported):
                reported = state["progress"]
                on_progress(reported["percent"], reported["message"])
            if time.monotonic() >= deadline:
                raise TimeoutError(
                    f"Job {self.id} is still {state['status']}. {state['waitsFor'] or ''}".strip()
                )
            await self._io.sleep(0.05)


class _Pending:
    """The jobs of a `map` whose results have not been yielded yet, in order.

    The caller has no ids, so only this class can release them. It releases none if they `are_shared`, since a
    unique key can give one job to several items and callers.
    """

    def __init__(self, are_shared: bool) -> None:
        self._are_shared = are_shared
        self.jobs: deque[AsyncJob[Any]] = deque()
        self._siblings = Siblings()
        self._early: dict[AsyncJob[Any], Any] = {}
        self._delivered: list[AsyncJob[Any]] = []
        self._released_at = time.monotonic()

    def extend(self, jobs: list[AsyncJob[Any]]) -> None:
        self.jobs.extend(jobs)
        self._siblings.extend(jobs)

    async def first_result(self) -> Any:
        first = self.jobs[0]
        if first in self._early:
            return self._early.pop(first)
        while True:
            state = None
            with contextlib.suppress(TimeoutError):  # The request below retries for as long as usual.
                state = await first._await_with_others(time.monotonic() + 5)
            if state or (state := await first._state())["finishedAt"]:
                return await first._result(_succeeded(state))
            await self.release_delivered()
            if state["waitCause"] in _WAITS_FOR_DISK_SPACE:
                await self._collect_later_results()

    async def _collect_later_results(self) -> None:
        """Fetches and releases later results, which may occupy the disk space that the first job needs."""
        later = [job for job in list(self.jobs)[1:] if job not in self._early]
        while later:
            page = await fetch(asked := later[:IDS_PER_CALL])
            for index, state in page.ended.items():
                job = asked[index]
                if state and state.get("retriedBy"):
                    state = await job._state()
                if state and state["status"] == "SUCCEEDED":
                    self._siblings.take(job)
                    self._early[job] = await job._result(_succeeded(state))
                    if job._may_have_files:
                        await self._release([job])
            done = page.ended if page.has_more else range(len(asked))
            later = [job for index, job in enumerate(later) if index not in done]

    async def drop_first(self) -> None:
        """Releases in bulk, but at once if the job has files, whose space the next submission may need."""
        self._delivered.append(job := self.jobs.popleft())
        is_due = len(self._delivered) >= BULK_JOBS or time.monotonic() - self._released_at > RELEASE_SECONDS
        if is_due or job._may_have_files:
            await self.release_delivered()

    async def release_delivered(self) -> None:
        await self._release(self._delivered)
        self._delivered, self._released_at = [], time.monotonic()

    async def close(self) -> None:
        """Cancels the remaining jobs, or the retries of those that have failed, and releases all."""
        with contextlib.suppress(GrapevineError):
            for page in itertools.batched(self.jobs, IDS_PER_CALL, strict=False):
                ended = (await fetch(page)).ended
                for index, job in enumerate(page):
                    if index not in ended or (ended[index] or {}).get("retriedBy"):
                        await job.cancel()
        await self._release([*self._delivered, *self.jobs])

    async def _release(self, jobs: list[AsyncJob[Any]]) -> None:
        with contextlib.suppress(GrapevineError):  # On failure, the protection ends by itself.
            for page in itertools.batched([] if self._are_shared else jobs, IDS_PER_CALL, strict=False):
                await page[0]._client._send("POST", "jobs/bulk-release", id_list(page))


@contextlib.contextmanager
def _atomic_writer(file: Path) -> Iterator[BinaryIO]:
    """Writes to a temporary file and renames it on success. A device or pipe is written directly."""
    if file.exists() and not file.is_file():
        with file.open("wb") as output:
            yield output
        return
    file = file.resolve()
    partial = file.with_name(f".{uuid.uuid4()}.part")
    try:
        with partial.open("xb") as output:
            if file.exists():
                shutil.copymode(file, partial)
            yield output
        partial.replace(file)
    finally:
        partial.unlink(missing_ok=True)


def _succeeded(state: State) -> State:
    """Returns the state of a finished job, or raises if the job has no result."""
    _warn_of_mixed_versions(state)
    if state["status"] != "SUCCEEDED":
        raise JobFailed(state)
    return state


def _warn_of_mixed_versions(state: Any) -> None:
    for type, counts in (state.get("children") or {}).get("codeVersions", {}).items():
        if len(counts) > 1:
            versions = ", ".join(f"{count} with {version}" for version, count in counts.items())
            warnings.warn(
                f"The children of type {type} of job {state['id']} ran with different code versions:"
                f" {versions}.",
                RuntimeWarning,
                stacklevel=2,
            )


def _result_of(type: str | Declared) -> Decoder:
    return _ANYTHING if isinstance(type, str) else type._signature().result


def _digests(files: dict[Place, Body], hashed: dict[object, str]) -> dict[Place, str]:
    """Hashes the large files. `hashed` caches the digests of unchanged files across the jobs of a `map`."""

    def digest_of(file: Body) -> str:
        (path,) = file.pieces
        # Timestamps are coarse, so a recently modified file can change again without a new timestamp.
        if isinstance(path, bytes) or (stat := path.stat()).st_ctime > time.time() - 2:
            return file.digest()
        version = path, stat.st_ino, stat.st_size, stat.st_mtime_ns, stat.st_ctime_ns
        return hashed.get(version) or hashed.setdefault(version, file.digest())

    return {place: digest_of(file) for place, file in files.items() if file.size() > SMALL_BYTES}


def _is_composite(result: Any) -> bool:
    """Whether the `result` in a job's state is a JSON value with embedded files."""
    return any(file["place"] for file in result.get("files") or [])


def _described(result: Any) -> Body:
    """Returns an empty body with the media type and name of a result that is not composite."""
    if files := result.get("files"):
        return Body(files[0]["mediaType"], [], base_name(files[0]["name"]))
    return Body(result.get("mediaType") or "", [])


def _deadline(timeout: float | None) -> float:
    return math.inf if timeout is None else time.monotonic() + timeout


def _members(type: str, options: Mapping[str, Any]) -> bytes:
    return to_json({"type": type, **as_members(options)})


def _submission(members: bytes, payload: Body | None) -> bytes:
    return b'%b,"payload":%b}' % (members[:-1], b"".join(payload)) if payload else members


def _refusal(response: httpx.Response) -> GrapevineError:
    try:
        detail, problem = response.json()["detail"], str(response.json().get("type", ""))
    except ValueError, KeyError, TypeError:
        detail, problem = f"{response.url} returned HTTP {response.status_code}.", ""
    hint = " Set GRAPEVINE_KEY to an API key for this peer." if response.status_code == 401 else ""
    return GrapevineError(detail + hint, response.status_code, problem)


def _path_of_schedule(name: str) -> str:
    """Checks the name here, because one with a slash or a semicolon would not reach the peer's own check."""
    if not re.fullmatch("[A-Za-z0-9][A-Za-z0-9._-]{0,62}", name):
        raise ValueError(
            "A schedule's name must consist of 1 to 63 ASCII letters, digits, dots, underscores and hyphens,"
            " starting with a letter or digit."
        )
    return f"schedules/{name}"
