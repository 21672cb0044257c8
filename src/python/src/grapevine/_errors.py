"""The exceptions used by tasks and clients."""

from typing import Any


class BadInput(Exception):
    """The payload is invalid, so the job fails immediately. Any other exception causes a retry."""


class Mismatch(Exception):
    """A value does not match its annotation. Another version of the task may still accept it."""


class GrapevineError(Exception):
    """A request failed. `status` is the HTTP status, or None if the peer sent no error response.

    `problem` is the type of the peer's problem details (RFC 9457), or an empty string.
    """

    def __init__(self, message: str, status: int | None = None, problem: str = "") -> None:
        super().__init__(message)
        self.status, self.problem = status, problem


class JobFailed(GrapevineError):
    """A job finished without a result. `job` is its state.

    `trace` is the last stack trace from the worker. If the job fanned out, this is the trace of the child
    that failed. `failed_job` is the id of the job or child that failed, which you can pass to `Task.replay`.
    """

    def __init__(self, job: dict[str, Any]) -> None:
        self.job = job
        self.failed_job: str = job["failure"].get("job") or job["id"]
        own = job["attempts"] and job["attempts"][-1]["stackTrace"]
        self.trace: str = job["failure"].get("stackTrace") or own or ""
        summary = f"{job['failure']['detail']} (job {job['id']} ended as {job['status']})"
        super().__init__(f"{summary}\n\nOn the worker:\n{self.trace}" if self.trace else summary)

    def __reduce__(self) -> tuple[Any, ...]:
        return JobFailed, (self.job,)
