"""The exceptions of tasks and clients."""

from typing import Any


class BadInput(Exception):
    """The payload is wrong, so the job fails at once. Any other exception leads to a retry."""


class Mismatch(Exception):
    """A value does not fit its annotation. Another version of the task may still accept it."""


class GrapevineError(Exception):
    """A call has failed. `status` is its HTTP status, or None if the peer has not refused it.

    `problem` is the type of the peer's problem details (RFC 9457), or an empty text.
    """

    def __init__(self, message: str, status: int | None = None, problem: str = "") -> None:
        super().__init__(message)
        self.status, self.problem = status, problem


class JobFailed(GrapevineError):
    """A job has ended without a result. `job` is its state.

    `trace` is the worker's last stack trace. For a job that has split up it is that of the part which has
    failed, and `failed_job` is the id of that part, as `Task.replay` takes it.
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
