"""Tasks and clients for Grapevine, a job queue whose workers can be anywhere.

Mark functions with `task`, serve them with `grapevine work`, and submit jobs with their `submit` method.
`Client` and `AsyncClient` submit jobs of any work type by name.
"""

from grapevine import testing
from grapevine._async_client import AsyncClient, AsyncJob
from grapevine._children import Child
from grapevine._client import Client, Job
from grapevine._errors import BadInput, GrapevineError, JobFailed
from grapevine._option_types import Options
from grapevine._running import around_job, job
from grapevine._tasks import Task, fan_out, task

__all__ = [
    "AsyncClient",
    "AsyncJob",
    "BadInput",
    "Child",
    "Client",
    "GrapevineError",
    "Job",
    "JobFailed",
    "Options",
    "Task",
    "around_job",
    "fan_out",
    "job",
    "task",
    "testing",
]
