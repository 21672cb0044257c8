"""Uses the client that openapi-generator makes for Python."""

import sys

from openapi_client import ApiClient, BatchesApi, Configuration, JobsApi
from openapi_client.models import BatchSubmission, Job, JobSubmission

client = ApiClient(Configuration(host=sys.argv[1]))
jobs = JobsApi(client)
submitted = jobs.submit_job(JobSubmission(type="echo", payload={"n": 7}), prefer="wait=30")
job = jobs.get_job(submitted.id)
batch = BatchesApi(client).submit_batch(BatchSubmission(type="echo", items=[1, 2]), prefer="wait=30")
of_later_release = job.to_dict() | {"status": "FROZEN", "colour": "red"}
assert Job.from_dict(of_later_release).status == "FROZEN"
print(job.status, job.result.var_json)
print(batch.status, batch.children.succeeded)
