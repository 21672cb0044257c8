"""Lets an application's tests run its tasks without a peer."""

import asyncio
import contextlib
import contextvars
import io
import json
import tempfile
import uuid
from collections.abc import Awaitable, Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import httpx

from grapevine._forms import CHILDREN, JSON, NAMELESS, PIPED, Body, Place, place_of, pointer_of
from grapevine._messages import Call, Cause, Failure
from grapevine._running import run
from grapevine._tasks import declared
from grapevine._transport import Transport, complete

__all__ = ["inline"]


@contextlib.contextmanager
def inline() -> Iterator[list[dict[str, Any]]]:
    """Runs every job that this process submits synchronously, and yields a list of the jobs' states.

    Arguments and results go through the real encoding, and hooks run. Each job gets one attempt, and `result`
    raises `JobFailed` if it fails. Options such as delays and keys have no effect, and schedules never fire.
    """
    peer, outer = _InlinePeer(), Transport.stand_in
    Transport.stand_in = peer.answer
    try:
        yield peer.jobs
    finally:
        Transport.stand_in = outer


class _InlinePeer:
    """A fake peer that handles the clients' requests in this process."""

    def __init__(self) -> None:
        self.jobs: list[dict[str, Any]] = []
        self._states: dict[str, dict[str, Any]] = {}
        self._results: dict[str, Body] = {}
        self._files: dict[str, Body] = {}

    def answer(self, request: httpx.Request, body: Body) -> httpx.Response:
        payload = _in_memory(body)
        content = b"".join(payload)
        match request.url.path.partition("/api/v1/")[2].split("/"):
            case ["jobs"] if request.method == "GET":
                children = [it for it in reversed(self.jobs) if it["parent"] == request.url.params["parent"]]
                return httpx.Response(200, json={"items": children, "nextCursor": None})
            case ["jobs"]:
                return httpx.Response(202, json=self._submit_json(json.loads(content)))
            case ["jobs", "bulk"]:
                return httpx.Response(
                    202, json={"items": list(map(self._submit_json, json.loads(content)["jobs"]))}
                )
            case ["jobs", "results"]:
                items = [{"id": id, "job": self._states.get(id)} for id in json.loads(content)["ids"]]
                return httpx.Response(200, json={"items": items, "more": False})
            case ["jobs", "bulk-release"]:
                return httpx.Response(200, json={"skipped": []})
            case ["queues", type, "jobs"]:
                return httpx.Response(
                    202, json=self._submit(type, payload, request.url.params.get_list("after"))
                )
            case ["jobs", id] if id in self._states:
                return httpx.Response(200, json=self._states[id])
            case ["jobs", id, "result"] if id in self._results:
                content = b"".join(self._results[id])
                if self._results[id].files:
                    files = self._states[id]["result"]["files"]
                    return httpx.Response(200, json={"json": json.loads(content), "files": files})
                return httpx.Response(200, content=content)
            case ["jobs", _, "files", digest]:
                return httpx.Response(200, content=b"".join(self._files[digest]))
            case ["jobs", _, "cancel"]:
                return httpx.Response(409, json={"detail": "The job has already finished."})
            case ["jobs", _, "log" | "release"] | ["schedules", _]:
                return httpx.Response(200)
        return httpx.Response(404, json={"detail": "No such job was run within inline()."})

    def _submit_json(self, request: dict[str, Any]) -> dict[str, Any]:
        source = request.get("payloadFrom")
        payload = self._results.get(source or "") or Body(JSON, [json.dumps(request.get("payload")).encode()])
        if source:
            payload = Body(payload.media_type + PIPED, payload.pieces, payload.name, payload.files)
        state = self._submit(
            request["type"], payload, request.get("after", []) + ([source] if source else [])
        )
        state["payloadFrom"] = source
        return state

    def _submit(
        self, type: str, payload: Body, after: list[str], parent: str | None = None
    ) -> dict[str, Any]:
        if type not in declared:
            raise LookupError(
                f"No task is named {type}. Import its module before you submit its jobs inline."
            )
        id = str(uuid.uuid4())
        state: dict[str, Any] = {"id": id, "type": type, "status": "RUNNING", "attempts": []}
        state |= dict.fromkeys(("result", "failure", "progress", "payloadFrom", "finishedAt"))
        state |= dict.fromkeys(("waitsFor", "waitCause"))
        state |= {"parent": parent, "children": None, "workerName": "inline"}
        self.jobs.append(state)
        self._states[id] = state
        if failed := [it for it in after if self._states.get(it, {}).get("failure")]:
            state.update(
                status="CANCELLED", failure=self._states[failed[0]]["failure"] | {"code": "CANCELLED"}
            )
        elif isinstance(outcome := self._with_children(state, _run(id, type, payload)), Failure):
            code = "INPUT_REJECTED" if outcome.cause in (Cause.BAD_INPUT, Cause.MISMATCH) else "WORK_FAILED"
            state.update(status="FAILED", failure={"code": code, "detail": outcome.error})
            if part := next((it for it in self.jobs if it["parent"] == id and it["failure"]), None):
                state["failure"]["job"] = part["failure"].get("job", part["id"])
            state["attempts"].append({"number": 1, "stackTrace": outcome.trace})
        else:
            self._results[id] = outcome
            files = [self._store(place, file) for place, file in outcome.all_files().items()]
            state.update(status="SUCCEEDED", result={"mediaType": outcome.media_type, "files": files})
        state["finishedAt"] = datetime.now(UTC).isoformat()
        return state

    def _store(self, place: Place, file: Body) -> dict[str, Any]:
        digest = file.digest()
        self._files[digest] = file
        return {"place": pointer_of(place), "name": file.name, "mediaType": file.media_type, "digest": digest}

    def _with_children(self, parent: dict[str, Any], outcome: Body | Failure) -> Body | Failure:
        if isinstance(outcome, Failure) or outcome.media_type != CHILDREN:
            return outcome
        counts: dict[str, Any] = dict(
            total=0, running=0, succeeded=0, failed=0, lastStep=None, codeVersions={}
        )
        parent["children"] = counts
        entries = io.BytesIO(b"".join(outcome))
        outcomes: list[Body | Failure] = []
        for entry in map(json.loads, entries):
            files = {place_of(at): outcome.files[(str(it),)] for at, it in entry.get("files", {}).items()}
            payload = files.get(()) or Body(
                entry["mediaType"], [entries.read(entry["size"] + 1)[:-1]], files=files
            )
            if entry.get("last"):
                joined = _joined(outcomes, entry.get("resultsIn"), payload)
                if isinstance(joined, Failure):
                    return joined
                last = self._submit(entry["type"], joined, [], parent["id"])
                counts["lastStep"] = last["id"]
                return self._outcome_of(last)
            child = self._submit(entry["type"], payload, [], parent["id"])
            counts["total"] += 1
            counts["failed" if child["failure"] else "succeeded"] += 1
            outcomes.append(self._outcome_of(child))
        return _joined(outcomes, None, outcome)

    def _outcome_of(self, state: dict[str, Any]) -> Body | Failure:
        if state["failure"]:
            return Failure(state["failure"]["detail"], state["attempts"][-1]["stackTrace"])
        return self._results[state["id"]]


def _joined(outcomes: list[Body | Failure], member: str | None, arguments: Body) -> Body | Failure:
    """Joins the results of children as a peer does, or returns the first failure."""
    files: dict[Place, Body] = {}

    def value_of(body: Body, *place: str) -> Any:
        if body.media_type == JSON and not body.name:
            files.update({place + inner: file for inner, file in body.files.items()})
            return json.loads(b"".join(body))
        files[place] = Body(body.media_type, body.pieces, body.name or NAMELESS)
        return None

    results = []
    for index, outcome in enumerate(outcomes):
        if isinstance(outcome, Failure):
            return outcome
        results.append(value_of(outcome, *filter(None, [member, str(index)])))
    text = json.dumps({member: results, **(value_of(arguments) or {})} if member else results).encode()
    return Body(JSON, [text], files=files)


def _run(id: str, type: str, payload: Body) -> Body | Failure:
    with tempfile.TemporaryDirectory(prefix="grapevine-") as folder:
        call = Call(type, id, 1, Path(folder), payload)
        outcome = complete(run(declared[type]._signature(), call, _finish))
        return outcome if isinstance(outcome, Failure) else _in_memory(outcome)


def _in_memory(body: Body) -> Body:
    files = {place: _in_memory(file) for place, file in body.files.items()}
    return Body(body.media_type, [b"".join(body)], body.name, files)


async def _finish(awaitable: Awaitable[Any]) -> Any:
    """Runs an awaitable on another thread, because this one may already have a running event loop."""
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(contextvars.copy_context().run, asyncio.run, awaitable).result()
