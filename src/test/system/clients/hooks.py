"""Tells Schemathesis how lines of JSON are sent, and which refusals no schema could have prevented."""

import re

import schemathesis
from schemathesis.specs.openapi.checks import positive_data_acceptance

schemathesis.serializer.alias("application/x-ndjson", "text/plain")
schemathesis.serializer.alias("application/jsonl", "text/plain")
schemathesis.serializer.alias("application/vnd.grapevine.children", "text/plain")

# A request that fits the contract must be accepted, unless the answer gives one of these reasons.
BEYOND_SCHEMAS = re.compile(
    "|".join(
        [
            # They depend on the settings of the peer, or on what it knows.
            r"the grapevine\.jobs\.max-",
            r"does not match any known peer",
            r"which is not a stored job or batch",
            r"no longer has this file",
            # They relate two parameters, or a parameter and the body.
            r"must not differ from the type in the body",
            r"must be the SHA-256 of the body",
            r'"parameter":"type","detail":"is required',
            r"must specify each label only once",
            r"must be at least as long as initial",
            r"must be left out if the job has (runAt|payloadFrom)",
            r"since the schedule decides when the job runs",
            r"must be left out if the schedule has every",
            r"needs a concurrencyKey",
            r"because a duplicate would lose",
            r"Send either a worker's work types",
            r"A pool needs at least one work type",
            r"or another filter is required",
            # A pattern sets no bound on a duration or a time, and says nothing of the JSON in a parameter.
            r"must be at most ten years ahead",
            r"must be from one second to ten years",
            r"at most 365 days",
            r"is required: the first delay",
            r"must be a duration from 0.1 seconds to 366 days",
            r'"parameter":"(backoff|requirements)',
            # No pattern says which cron expressions ever come due, or which time zones Java knows.
            r'"pointer":"/(cron|zone)"',
            # Each work type has its own schema for payloads.
            r'"pointer":"(/job|/jobs/[0-9]+)?/(payload|items/[0-9]+)[/"]',
            # No pattern says which URLs can be parsed, or which addresses callbacks may reach.
            r"must be an absolute http or https URL",
            r'"(pointer|parameter)":"(/job|/jobs/[0-9]+)?/?callback"',
            # A form may have any members, but an empty one cannot be encoded.
            r"a form needs (at least one part|a boundary)",
            # An empty string of lines is sent as no body at all.
            r"The batch has no items",
        ]
    )
)
# RFC 3339 allows offsets of more than 18 hours, which no place has and Java refuses.
UNREAL_OFFSET = re.compile(r"[0-9][+-](18|19|2[0-3]):[0-9]{2}")


@schemathesis.check
def valid_requests_are_accepted(context, response, case):
    """The check positive_data_acceptance of Schemathesis, without the refusals above."""
    if response.status_code in (400, 410) and BEYOND_SCHEMAS.search(response.text):
        return None
    if b"must be an RFC 3339 time" in response.content and UNREAL_OFFSET.search(str((case.query, case.body))):
        return None
    return positive_data_acceptance(context, response, case)
