# The contract of Grapevine's HTTP API, written by hand. A peer serves this file, and rejects query parameters that it
# does not define. ContractAgreementTest checks that the controllers and their records match this file.
openapi: "3.1.0"
info:
  title: Grapevine
  description: |-
    Grapevine is a job queue. You submit a job to a peer, which finds a worker and keeps the result. To try it, open **Submit a job** and press **Execute**. If your peer needs a key, first paste it into **Authorize**.

    | You have | Post it to | You get |
    |---|---|---|
    | A JSON value | `/api/v1/jobs` | One job |
    | A file or a form | `/api/v1/queues/{type}/jobs` | One job |
    | Up to 1 000 unrelated jobs | `/api/v1/jobs/bulk` | Separate jobs, stored atomically |
    | Up to 100 000 inputs of one type | `/api/v1/batches` | One batch, with a stream of results |

    Times are RFC 3339, and durations are ISO 8601 (requests also accept 30s, 5m or 2h). Every error is an RFC 9457 problem, whose type is a path at which the peer explains it. Clients must tolerate new fields in responses, and new values in any x-extensible-enum.
  version: "1"
servers:
  - url: /
tags:
  - name: jobs
    description: Submit, follow and retry jobs.
  - name: queues
    description: The job queue of each work type, which can be paused or rate-limited.
  - name: schedules
    description: Submit a job at each tick of a cron expression or an interval.
  - name: batches
    description: Submit thousands of items at once and stream their results.
  - name: files
    description: Fetch the files of a job, and upload a file once for many jobs.
  - name: access
    description: Keys and rights.
  - name: network
    description: This peer, the peers that it knows, and the work types that they offer.
  - name: members
    description: Invite machines to a private network, and remove them.
  - name: ledger
    description: The signed outcomes that all peers have broadcast.
  - name: problems
    description: The problem types that error responses use.

# Swagger UI shows the operations of a tag in this order, so the most common ones come first.
paths:
  /api/v1/jobs:
    post:
      operationId: submitJob
      tags: [jobs]
      summary: Submit a job
      description: >-
        Responds once the job is stored. Poll the URL in the Location header for its progress. With Prefer: wait=N, the
        peer waits up to N seconds for the outcome before it responds.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/Prefer"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/JobSubmission"}
            examples:
              echo:
                summary: Get the payload back
                value: {type: echo, payload: {greeting: hello, count: 3}, labels: {team: search}}
              echo-slow:
                summary: Get it back after two seconds
                value: {type: echo, payload: {greeting: hello, delay: PT2S}, timeout: PT30S, maxAttempts: 2}
              echo-fail-over:
                summary: The first worker fails, and another one succeeds
                value: {type: echo, payload: {greeting: hello, failFirst: 1}}
              echo-later:
                summary: Start in two seconds, and back off after each failure
                value: {type: echo, payload: {greeting: hello}, delay: 2s, maxAttempts: 10, backoff: {initial: 30s, max: 6h}}
              echo-in-turn:
                summary: Run one job of this customer at a time
                value: {type: echo, payload: {greeting: hello, delay: PT2S}, concurrencyKey: customer-17}
              echo-choosy:
                summary: Prefer certain workers, and set a priority
                value:
                  type: echo
                  payload: {greeting: hello}
                  requirements: {soft: [{attribute: region, is: EQUALS, value: eu}]}
                  priority: HIGH
                  attemptTimeout: PT10S
              web-scrape:
                summary: Scrape a web page (this page, which only the trial peers may fetch)
                value: {type: web-scrape, payload: {url: "http://localhost:8080/swagger-ui/index.html"}, timeout: PT20S}
        required: true
      responses:
        "200":
          description: "The job finished within the time given in Prefer: wait."
          headers:
            Preference-Applied:
              description: The maximum wait that the peer applied.
              schema: {type: string}
            Location:
              description: The job's URL.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "202":
          description: The job was accepted and stored.
          headers:
            Location:
              description: The job's URL.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
              examples: {accepted: {$ref: "#/components/examples/AcceptedJob"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/IdempotencyConflict"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/QuotaExceeded"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}
      # Not declared under the top-level webhooks key, for which the TypeScript generator emits code that does not compile.
      callbacks:
        jobEnded:
          "{$request.body#/callback}":
            post:
              summary: A job or batch has ended
              description: >-
                The peer posts this to the submission's callback URL at least once, following the Standard Webhooks
                specification. Verify it with the secret from /api/v1/session/callback-secret, and respond within 15
                seconds. After a failure, the peer retries with increasing delays, for 30 attempts over about three
                days.
              security: []
              parameters:
                - name: webhook-id
                  in: header
                  required: true
                  description: The id of the job. It is the same in every attempt, so use it to drop duplicates.
                  schema: {type: string, format: uuid}
                - name: webhook-timestamp
                  in: header
                  required: true
                  description: Time of this attempt, in seconds since 1970.
                  schema: {type: integer, format: int64}
                - name: webhook-signature
                  in: header
                  required: true
                  description: "v1, a comma, and the HMAC-SHA256 of id.timestamp.body in Base64."
                  schema: {type: string}
              requestBody:
                required: true
                content:
                  application/json:
                    schema: {$ref: "#/components/schemas/CallbackMessage"}
              responses:
                2XX:
                  description: The callback is delivered.
                "410":
                  description: The peer stops retrying this callback.
                default:
                  description: The peer retries. It does not follow redirects.
                  headers:
                    Retry-After:
                      description: The minimum delay before the next attempt, capped at one day.
                      schema: {type: string}
    get:
      operationId: listJobs
      tags: [jobs]
      summary: List the jobs in this peer's store
      description: >-
        Lists the jobs that the client may access, newest first. All filters must match. Requesters that share a
        PostgreSQL database return the same list.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/LabelFilter"
        - $ref: "#/components/parameters/StatusFilter"
        - $ref: "#/components/parameters/TypeFilter"
        - $ref: "#/components/parameters/WorkerFilter"
        - name: parent
          in: query
          description: >-
            Only the children of this job or batch, including its last step. Default: only jobs without a parent, unless
            the worker filter is set.
          schema: {type: string, format: uuid}
        - $ref: "#/components/parameters/SubmittedAfter"
        - $ref: "#/components/parameters/SubmittedBefore"
        - $ref: "#/components/parameters/SubmitterFilter"
        - $ref: "#/components/parameters/ConcurrencyKeyFilter"
        - $ref: "#/components/parameters/RetriedFilter"
        - $ref: "#/components/parameters/RetryingFilter"
        - $ref: "#/components/parameters/ErrorFilter"
        - $ref: "#/components/parameters/AfterFilter"
        - name: search
          in: query
          description: >-
            Only jobs that contain all of these words, ignoring case. The search covers the id, type, status, labels,
            required attribute values, worker, failure, attempt errors, and the first 2 KiB of a payload that this
            client may read. With search, limit is the number of jobs that are scanned, so a page may be empty and still
            have a nextCursor.
          schema: {type: string}
        - $ref: "#/components/parameters/PageLimit"
        - $ref: "#/components/parameters/PageCursor"
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JobPage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}:
    get:
      operationId: getJob
      tags: [jobs]
      summary: Show the status of a job
      description: >-
        The full job is visible to its submitter and the peer's administrators. For other clients, or if
        the job is not in this peer's store, the response contains only the broadcast outcome, and outcomeOnly is true.
        If there is no such outcome, the response is a 404 that names the job's requester, if this peer knows it.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/PreferWait"
      responses:
        "200":
          description: OK
          headers:
            Preference-Applied:
              description: "With Prefer: wait, the maximum wait that the peer applied; absent if it did not wait."
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: deleteJob
      tags: [jobs]
      summary: Delete a finished job
      description: >-
        Deletes the job with its payload, result, log and descendants, and with the earlier jobs that it retries. Its
        idempotency key remains in effect, and its public outcome stays in the ledger. Returns 409 for an unfinished
        job, a child, a job that has a retry, or a job that an unfinished job names in payloadFrom.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "204":
          description: The job is deleted.
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/WrongState"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/result:
    get:
      operationId: getJobResult
      tags: [jobs]
      summary: Fetch the result
      description: >-
        Returns the result exactly as the worker delivered it, with its media type. In JSON that contains files, each
        file is replaced by a relative link. If the Accept header names application/vnd.grapevine.files+json, the files
        are listed separately from the JSON instead.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/PreferWait"
      responses:
        "200":
          description: The result.
          headers:
            Preference-Applied:
              description: "With Prefer: wait, the maximum wait that the peer applied; absent if it did not wait."
              schema: {type: string}
            ETag:
              description: SHA-256 of the bytes; absent for JSON with files.
              schema: {type: string}
            Content-Disposition:
              description: Contains the file name if the value is a single file.
              schema: {type: string}
          content:
            "*/*":
              schema: {type: string, format: binary}
              example: '{"greeting":"hello","count":3}'
            application/json:
              schema: {}
              example: {greeting: hello, count: 3}
            application/vnd.grapevine.files+json:
              schema: {$ref: "#/components/schemas/ValueWithFiles"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/NoResult"}
        "410": {$ref: "#/components/responses/FileGone"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/queues/{type}/jobs:
    post:
      operationId: submitRawJob
      tags: [jobs]
      summary: Submit a job with a raw payload, a file or a form
      description: >-
        To try it, choose a file in the request body, below the optional parameters.


        The body is the payload, such as a PDF, and may be empty. Its media type is preserved, except that
        application/x-ndjson is relabelled as application/jsonl. A body that is declared as JSON must be valid. A work
        type with a schema, requirements or secrets in its payload accepts only JSON.


        If the Content-Disposition header has a file name, the payload is a single file with that name, whatever its
        media type. Otherwise, multipart/form-data is converted to JSON with up to 100 000 files. A plain form, as curl
        sends it, becomes an object of its text fields and files, in which a repeated name becomes an array. A flat form
        starts with a part named $, which contains the JSON with a null placeholder for each file. Each following part
        is a file, named after the path to its placeholder, such as pages/0, with each segment percent-encoded.


        An empty part with a SHA-256 in its Grapevine-Digest header refers to a file that this client has uploaded, or
        that one of its jobs contains.
      security: [{key: [submit]}]
      parameters:
        - name: type
          in: path
          required: true
          description: Work type.
          schema: {$ref: "#/components/schemas/WorkTypeName"}
          example: echo
        - name: delivery
          in: query
          description: As in JobSubmission.
          schema: {type: string, enum: [AT_LEAST_ONCE, AT_MOST_ONCE]}
        - name: timeout
          in: query
          description: As in JobSubmission.
          schema: {$ref: "#/components/schemas/TimeLimit"}
        - name: uniqueKey
          in: query
          description: As in JobSubmission.
          schema: {type: string, pattern: '^[^\x00]{1,255}$'}
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/Prefer"
        - $ref: "#/components/parameters/BatchLabel"
        - $ref: "#/components/parameters/BatchMaxAttempts"
        - $ref: "#/components/parameters/BatchAttemptTimeout"
        - $ref: "#/components/parameters/BatchPriority"
        - $ref: "#/components/parameters/BatchRequirements"
        - $ref: "#/components/parameters/BatchWorker"
        - $ref: "#/components/parameters/BatchCallback"
        - $ref: "#/components/parameters/BatchRunAt"
        - $ref: "#/components/parameters/BatchDelay"
        - $ref: "#/components/parameters/BatchBackoff"
        - $ref: "#/components/parameters/BatchConcurrencyKey"
        - $ref: "#/components/parameters/BatchConcurrencyLimit"
        - $ref: "#/components/parameters/BatchAfter"
        - $ref: "#/components/parameters/BatchAfterAny"
      requestBody:
        description: >-
          A form preserves the file name. For a work type that accepts raw bytes, send application/octet-stream or any
          other media type.
        # Generated Java clients send the first media type, but label every file as JSON if this list has JSON or a wildcard.
        content:
          multipart/form-data:
            schema: {type: object, minProperties: 1, properties: {file: {type: string, format: binary}}}
          application/octet-stream:
            schema: {type: string, format: binary}
      responses:
        "200":
          description: "The job finished within the time given in Prefer: wait."
          headers:
            Preference-Applied:
              description: The maximum wait that the peer applied.
              schema: {type: string}
            Location:
              description: The job's URL.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "202":
          description: The job was accepted and stored.
          headers:
            Location:
              description: The job's URL.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
              examples: {accepted: {$ref: "#/components/examples/AcceptedJob"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/IdempotencyConflict"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "414": {$ref: "#/components/responses/UriTooLong"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "422": {$ref: "#/components/responses/UnknownFile"}
        "429": {$ref: "#/components/responses/QuotaExceeded"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/bulk:
    post:
      operationId: submitJobs
      tags: [jobs]
      summary: Submit several jobs at once
      description: >-
        Stores all jobs in one transaction, or none of them. The jobs are independent, and may have different types and
        options. If a job is invalid, the error pointers include its index, as in /jobs/17/timeout. An Idempotency-Key
        covers the whole request. The body may be at most 32 MiB.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/IdempotencyKey"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BulkSubmission"}
            examples:
              echo:
                summary: One job for now, and one for later
                value: {jobs: [{type: echo, payload: now}, {type: echo, payload: later, delay: 2s, priority: LOW}]}
        required: true
      responses:
        "202":
          description: All jobs are accepted and stored.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Bulk"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/IdempotencyConflict"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/QuotaExceeded"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/results:
    post:
      operationId: findJobResults
      tags: [jobs]
      summary: Fetch the results of many jobs
      description: >-
        Lists those of up to 1 000 jobs that have finished or are missing, and ends the page at about 1 MiB. Omit those
        jobs from the next request. With Prefer: wait, the call waits until there is at least one. It is read-only.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/PreferWait"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/JobIds"}
            examples:
              oneJob:
                summary: One job
                value: {ids: ["01a2cf58-425f-72bb-a40b-1e45c6634f66"]}
        required: true
      responses:
        "200":
          description: The finished and missing jobs.
          headers:
            Preference-Applied:
              description: "With Prefer: wait, the maximum wait that the peer applied; absent if it did not wait."
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JobResults"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/bulk-release:
    post:
      operationId: releaseJobsById
      tags: [jobs]
      summary: Release many jobs by id
      description: Releases up to 1 000 jobs in one transaction, each as releaseJob does.
      security: [{key: [submit]}]
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/JobIds"}
            examples:
              oneJob:
                summary: One job
                value: {ids: ["01a2cf58-425f-72bb-a40b-1e45c6634f66"]}
        required: true
      responses:
        "200":
          description: All jobs are released, except for the skipped ones.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ReleasedJobs"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/finished:
    post:
      operationId: findFinishedJobs
      tags: [jobs]
      summary: Check which of many jobs have finished
      description: >-
        Poll this to follow up to 1 000 jobs on one connection. The response lists at most 50 finished or missing jobs.
        Omit those jobs from the next request. This call is read-only, and does not wait.
      security: [{key: [read]}]
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/JobIds"}
            examples:
              oneJob:
                summary: One job
                value: {ids: ["01a2cf58-425f-72bb-a40b-1e45c6634f66"]}
        required: true
      responses:
        "200":
          description: The finished jobs.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FinishedJobs"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/events:
    get:
      operationId: followJobs
      tags: [jobs]
      summary: Follow all jobs
      description: >-
        Whenever a job in this peer's store changes, the stream sends an event named job, with the same data as in the
        job list. Rapid changes are coalesced into one event. Children are omitted. To resume the stream at the same
        peer, send the last event's id in Last-Event-ID.


        An event named reload means that changes were missed, so read the job list again. It is the first event of a new
        stream. It is also sent if a stream is resumed too late or at another peer, or after an outage of a shared
        database.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/LabelFilter"
        - $ref: "#/components/parameters/StatusFilter"
        - $ref: "#/components/parameters/TypeFilter"
        - $ref: "#/components/parameters/WorkerFilter"
        - $ref: "#/components/parameters/LastEventID"
      responses:
        "200":
          description: The stream.
          content:
            text/event-stream:
              schema: {type: string}
              example: "id: ef356478-49\nevent: reload\ndata: {}\n\n"
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/run:
    post:
      operationId: runJobNow
      tags: [jobs]
      summary: Make a delayed or retrying job due now
      description: >-
        Skips the rest of a job's delay, or of the backoff before its next attempt. The job still waits for its
        predecessors, its concurrency key, its queue's rules and a worker. Returns 409 if the job is running, waits for
        its children or has finished.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "202":
          description: Accepted
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
              examples: {accepted: {$ref: "#/components/examples/AcceptedJob"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/WrongState"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/cancel:
    post:
      operationId: cancelJob
      tags: [jobs]
      summary: Cancel a job
      description: >-
        Returns 202 once the cancellation is stored, or 503 if that takes more than eight seconds. The job gets no
        further attempts, and is normally CANCELLED in the response. If the job is run by another requester on the same
        database, and that requester is unresponsive, the job ends once the requester returns or its jobs are taken
        over.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "202":
          description: Accepted
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
              examples: {cancelled: {$ref: "#/components/examples/CancelledJob"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/JobFinished"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/release:
    post:
      operationId: releaseJob
      tags: [jobs]
      summary: Release a finished job
      description: >-
        Says that the client no longer needs the result. The job and its descendants lose the protection of
        grapevine.storage.kept-at-least, and no longer count towards the limit on results. Their files are deleted first
        when disk space is low, unless a successor or a callback needs them. A job that has a retry is released with its
        latest retry. This call is idempotent. Returns 409 for an unfinished job or a child.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "204":
          description: The job is released.
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/WrongState"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/retry:
    post:
      operationId: retryJob
      tags: [jobs]
      summary: Retry a dead job
      description: >-
        Creates exactly one job with the payload and options of a FAILED, EXPIRED, REFUSED or CANCELLED job. The new job
        has retryOf, and the old job keeps its outcome and gets retriedBy. Repeating the call returns the same new job.
        It waits for the latest retries of its predecessors. Successors are not retried; use retryJobs for them. The
        retry of a parent or batch reuses the children that succeeded. Options in the query string hold for the retry,
        its descendants and later retries. Returns 409 for a child, after 100 retries, if a predecessor that must
        succeed is dead or deleted, or if a lost file would make a batch or an AT_MOST_ONCE job run again.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - name: timeout
          in: query
          description: Timeout for the entire retry, such as 2h.
          schema: {$ref: "#/components/schemas/TimeLimit"}
        - name: attemptTimeout
          in: query
          description: Timeout for each attempt, such as 30m.
          schema: {$ref: "#/components/schemas/TimeLimit"}
        - $ref: "#/components/parameters/BatchMaxAttempts"
        - $ref: "#/components/parameters/BatchBackoff"
      responses:
        "202":
          description: The new job.
          headers:
            Location:
              description: The job's URL.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
              examples: {retried: {$ref: "#/components/examples/RetriedJob"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/NotRetried"}
        "429": {$ref: "#/components/responses/QuotaExceeded"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/retry:
    post:
      operationId: retryJobs
      tags: [jobs]
      summary: Retry the dead jobs that match a filter
      description: >-
        Retries the matching jobs that have not been retried yet, each as retryJob does, in the order in which they were
        first submitted. So predecessors come before their successors. If the response has a
        nextCursor, pass it in another call to continue with newer jobs. The cursor excludes jobs that were submitted
        after the first call. The request must not have a body. Children are retried only with their parent.
      security: [{key: [submit]}]
      parameters:
        - name: status
          in: query
          description: >-
            May be repeated or comma-separated. Default: FAILED, EXPIRED and REFUSED, and the jobs that were cancelled
            because a predecessor did not succeed.
          schema: {type: array, items: {type: string, enum: [REFUSED, FAILED, CANCELLED, EXPIRED]}}
        - $ref: "#/components/parameters/LabelFilter"
        - $ref: "#/components/parameters/TypeFilter"
        - $ref: "#/components/parameters/WorkerFilter"
        - $ref: "#/components/parameters/SubmittedAfter"
        - $ref: "#/components/parameters/SubmittedBefore"
        - $ref: "#/components/parameters/SubmitterFilter"
        - $ref: "#/components/parameters/ConcurrencyKeyFilter"
        - name: retried
          in: query
          description: >-
            Can only be false, since a job has only one retry. It is accepted so that the filters of listJobs can be
            reused.
          schema: {type: boolean, enum: [false]}
        - $ref: "#/components/parameters/RetryingFilter"
        - $ref: "#/components/parameters/ErrorFilter"
        - $ref: "#/components/parameters/AfterFilter"
        - name: limit
          in: query
          description: Maximum number of jobs to retry.
          schema: {type: integer, format: int32, default: 1000, maximum: 1000, minimum: 1}
        - name: cursor
          in: query
          description: The nextCursor of the previous page.
          schema: {type: string, pattern: "^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}_[0-9]{1,14}$"}
      responses:
        "202":
          description: The new jobs, and the matching jobs that were not retried.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JobChanges"}
              examples: {retried: {$ref: "#/components/examples/RetriedJobs"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/cancel:
    post:
      operationId: cancelJobs
      tags: [jobs]
      summary: Cancel the unfinished jobs that match a filter
      description: >-
        Cancels the newest matching jobs. Children match only if the worker filter is set. So filtering by a type that
        only children have matches nothing; cancel their parent instead. At least one filter is required. If the
        response has a nextCursor, pass it in another call to continue with older jobs. The request must not have a
        body.
      security: [{key: [submit]}]
      parameters:
        - name: status
          in: query
          description: "May be repeated or comma-separated. Default: all five."
          schema: {type: array, items: {type: string, enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING]}}
        - $ref: "#/components/parameters/LabelFilter"
        - $ref: "#/components/parameters/TypeFilter"
        - $ref: "#/components/parameters/WorkerFilter"
        - $ref: "#/components/parameters/SubmittedAfter"
        - $ref: "#/components/parameters/SubmittedBefore"
        - $ref: "#/components/parameters/SubmitterFilter"
        - $ref: "#/components/parameters/ConcurrencyKeyFilter"
        - $ref: "#/components/parameters/RetriedFilter"
        - $ref: "#/components/parameters/RetryingFilter"
        - $ref: "#/components/parameters/ErrorFilter"
        - $ref: "#/components/parameters/AfterFilter"
        - name: limit
          in: query
          description: Maximum number of jobs to cancel.
          schema: {type: integer, format: int32, default: 1000, maximum: 1000, minimum: 1}
        - $ref: "#/components/parameters/PageCursor"
      responses:
        "202":
          description: The cancelled jobs, and the matching jobs that finished before they could be cancelled.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JobChanges"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/release:
    post:
      operationId: releaseJobs
      tags: [jobs]
      summary: Release the finished jobs that match a filter
      description: >-
        Releases the newest matching jobs, each as releaseJob does. At least one filter is required. If the response has
        a nextCursor, pass it in another call to continue with older jobs. The request must not have a body.
      security: [{key: [submit]}]
      parameters:
        - name: status
          in: query
          description: "May be repeated or comma-separated. Default: all five."
          schema: {type: array, items: {type: string, enum: [SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]}}
        - $ref: "#/components/parameters/LabelFilter"
        - $ref: "#/components/parameters/TypeFilter"
        - $ref: "#/components/parameters/WorkerFilter"
        - $ref: "#/components/parameters/SubmittedAfter"
        - $ref: "#/components/parameters/SubmittedBefore"
        - $ref: "#/components/parameters/SubmitterFilter"
        - $ref: "#/components/parameters/ConcurrencyKeyFilter"
        - $ref: "#/components/parameters/RetriedFilter"
        - $ref: "#/components/parameters/RetryingFilter"
        - $ref: "#/components/parameters/ErrorFilter"
        - $ref: "#/components/parameters/AfterFilter"
        - name: limit
          in: query
          description: Maximum number of jobs to release.
          schema: {type: integer, format: int32, default: 1000, maximum: 1000, minimum: 1}
        - $ref: "#/components/parameters/PageCursor"
      responses:
        "200":
          description: The released jobs.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JobChanges"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/delete:
    post:
      operationId: deleteJobs
      tags: [jobs]
      summary: Delete the finished jobs that match a filter
      description: >-
        Deletes the newest matching jobs, each as deleteJob does. Children are deleted only with their parent. A
        cancelled retry is skipped, since deleting it would also delete the jobs that it repeats. At least
        one filter is required. If the response has a nextCursor, pass it in another call to continue with older jobs.
        The request must not have a body.
      security: [{key: [submit]}]
      parameters:
        - name: status
          in: query
          description: "May be repeated or comma-separated. Default: all five."
          schema: {type: array, items: {type: string, enum: [SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]}}
        - $ref: "#/components/parameters/LabelFilter"
        - $ref: "#/components/parameters/TypeFilter"
        - $ref: "#/components/parameters/WorkerFilter"
        - $ref: "#/components/parameters/SubmittedAfter"
        - $ref: "#/components/parameters/SubmittedBefore"
        - $ref: "#/components/parameters/SubmitterFilter"
        - $ref: "#/components/parameters/ConcurrencyKeyFilter"
        - $ref: "#/components/parameters/RetriedFilter"
        - $ref: "#/components/parameters/RetryingFilter"
        - $ref: "#/components/parameters/ErrorFilter"
        - $ref: "#/components/parameters/AfterFilter"
        - name: limit
          in: query
          description: Maximum number of jobs to delete.
          schema: {type: integer, format: int32, default: 1000, maximum: 1000, minimum: 1}
        - $ref: "#/components/parameters/PageCursor"
      responses:
        "200":
          description: The deleted jobs, and the matching jobs that were kept.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JobChanges"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/queues:
    get:
      operationId: listQueues
      tags: [queues]
      summary: List the queues
      description: >-
        Lists one queue for each work type that has jobs, workers or rules. The counts cover all clients and all
        requesters that share this store. In a large store, they may be a few seconds out of date.
      security: [{key: [read]}]
      parameters:
        - name: limit
          in: query
          description: Maximum number of items per page.
          schema: {type: integer, format: int32, default: 1000, maximum: 1000, minimum: 1}
        - name: cursor
          in: query
          description: The nextCursor of the previous page.
          schema: {$ref: "#/components/schemas/WorkTypeName"}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/QueuePage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/queues/{type}:
    get:
      operationId: getQueue
      tags: [queues]
      summary: Read a queue
      description: Every work type has a queue. For a type that has never been used, the queue is empty.
      security: [{key: [read]}]
      parameters:
        - name: type
          in: path
          required: true
          description: The work type.
          example: echo
          schema: {$ref: "#/components/schemas/WorkTypeName"}
      responses:
        "200":
          description: The queue, as in the list.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Queue"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}
    put:
      operationId: changeQueue
      tags: [queues]
      summary: Pause a queue, limit its rate or set its reward
      description: >-
        The rules apply to all requesters that share this store, and survive restarts. Omitted fields are left
        unchanged.
      security: [{key: [admin]}]
      parameters:
        - name: type
          in: path
          required: true
          description: The work type.
          example: report
          schema: {$ref: "#/components/schemas/WorkTypeName"}
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/QueueChange"}
            examples:
              pause: {summary: Start no more jobs, value: {paused: true}}
              limit: {summary: Start at most 100 jobs in any minute, value: {rateLimit: {jobs: 100, per: 1m}}}
              reward: {summary: Record a reward of 5 for each success, value: {reward: 5}}
        required: true
      responses:
        "200":
          description: The queue with its new rules.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Queue"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/events:
    get:
      operationId: getJobEvents
      tags: [jobs]
      summary: Read or follow the history of a job
      description: >-
        As JSON, returns the history so far. As text/event-stream, sends the history and then each new event until the
        job finishes. An event's id is its sequence number, its name is its kind, and its data is the JobEvent as JSON.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - name: Last-Event-ID
          in: header
          description: Sequence number of the last event that the client has received.
          schema: {type: string, pattern: "^[0-9]{0,9}$"}
      responses:
        "200":
          description: The history so far, or the stream.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EventPage"}
            text/event-stream:
              schema: {type: string}
              example:
                "id: 1\nevent: SUBMITTED\ndata: {\"sequence\":1,\"kind\":\"SUBMITTED\",\"at\":\"2027-01-01T03:43:17.599Z\",\"requester\":\"12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k\",\"requesterName\":\"server\"}\n\n"
        "204":
          description: The job has finished, and the resuming client has already received all events.
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/log:
    get:
      operationId: getJobLog
      tags: [jobs]
      summary: Read or follow the log of a job
      description: >-
        Returns the last 64 KiB that each attempt has logged. A line such as `--- attempt 2 ---` separates the attempts.
        Only clients that may read the payload may read the log.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - name: attempt
          in: query
          description: Only the log of the attempt with this number.
          schema: {type: integer, format: int32, minimum: 1}
        - name: follow
          in: query
          description: Whether to stream new lines until the job, or the chosen attempt, has ended.
          schema: {type: boolean, default: false}
      responses:
        "200":
          description: The log; empty if the job has logged nothing.
          content:
            text/plain:
              schema: {type: string}
              example: "Reading page 1\nReading page 2\n"
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/payload:
    get:
      operationId: getJobPayload
      tags: [jobs]
      summary: Fetch the payload
      description: >-
        Returns the payload as it was submitted, with secrets such as the `headers` of a scrape masked as `***`. With
        payloadFrom, the payload is empty and has the type application/vnd.grapevine.pending until the source job has
        succeeded. JSON with files is returned with a link for each file.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
      responses:
        "200":
          description: The payload.
          headers:
            ETag:
              description: SHA-256 of the bytes; absent for JSON with files.
              schema: {type: string}
            Content-Disposition:
              description: Contains the file name if the value is a single file.
              schema: {type: string}
          content:
            "*/*":
              schema: {type: string, format: binary}
              example: '{"greeting":"hello","count":3}'
            application/json:
              schema: {}
              example: {greeting: hello, count: 3}
            application/vnd.grapevine.files+json:
              schema: {$ref: "#/components/schemas/ValueWithFiles"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "410": {$ref: "#/components/responses/FileGone"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/jobs/{id}/files/{digest}:
    get:
      operationId: getJobFile
      tags: [files]
      summary: Fetch a file of the payload or result
      description: Returns 410 if the job does not have the file, whether it was deleted or never existed.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/FileDigest"
        - name: name
          in: query
          description: The file name for the response's Content-Disposition header.
          schema: {type: string}
      responses:
        "200":
          description: The file, with its media type.
          headers:
            ETag:
              description: SHA-256 of the bytes.
              schema: {type: string}
          content:
            "*/*":
              schema: {type: string, format: binary}
              example: hello
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/JobNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "410": {$ref: "#/components/responses/FileGone"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/files/missing:
    post:
      operationId: findMissingFiles
      tags: [files]
      summary: Check which files need to be uploaded
      description: >-
        A client can refer only to files that it has uploaded, or that its jobs contain. A file that only other clients
        have is therefore reported as missing.
      security: [{key: [submit]}]
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Digests"}
        required: true
      responses:
        "200":
          description: The digests of the files that this client must upload.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Digests"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/files/{digest}:
    put:
      operationId: uploadFile
      tags: [files]
      summary: Upload a file
      description: >-
        This client can then refer to the file by its digest in multipart submissions. The upload counts against the
        client's quota, and is retained for an hour, or until a job uses the file. Returns 400 if the body does not
        match the digest.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/FileDigest"
      requestBody:
        content:
          application/octet-stream:
            schema: {type: string, format: binary}
      responses:
        "204":
          description: The file is stored.
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "429": {$ref: "#/components/responses/QuotaExceeded"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/schedules:
    get:
      operationId: listSchedules
      tags: [schedules]
      summary: List the schedules
      description: Lists the client's schedules, sorted by name. An administrator gets the schedules of all clients.
      security: [{key: [read]}]
      parameters:
        - name: limit
          in: query
          description: Maximum number of items per page.
          schema: {type: integer, format: int32, default: 50, maximum: 100, minimum: 1}
        - name: cursor
          in: query
          description: The nextCursor of the previous page.
          schema: {type: string, pattern: "^(.*~.*)?$"}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SchedulePage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/schedules/{name}:
    put:
      operationId: putSchedule
      tags: [schedules]
      summary: Create or replace a schedule
      description: >-
        Each tick submits the job once, with the label schedule=NAME. A tick is skipped while the previous job is
        unfinished. Ticks that were missed while no requester was running are coalesced into one job. Schedule names are
        scoped per client. If the job definition changes, the previous job is cancelled unless it has started. A body
        that contains only paused pauses or resumes the schedule, and changes nothing else.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/ScheduleName"
        - $ref: "#/components/parameters/ScheduleSubmitter"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ScheduleSubmission"}
            examples:
              nightly:
                summary: Every night at 03:00 Berlin time
                value: {cron: "0 3 * * *", zone: Europe/Berlin, job: {type: echo, payload: {report: sales}}}
              interval:
                summary: Every 45 minutes
                value: {every: 45m, job: {type: echo, payload: {sync: orders}}}
        required: true
      responses:
        "200":
          description: The schedule was replaced.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Schedule"}
        "201":
          description: The schedule was created.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Schedule"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "429": {$ref: "#/components/responses/QuotaExceeded"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}
    get:
      operationId: getSchedule
      tags: [schedules]
      summary: Show a schedule
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/ScheduleName"
        - $ref: "#/components/parameters/ScheduleSubmitter"
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Schedule"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: deleteSchedule
      tags: [schedules]
      summary: Delete a schedule
      description: Jobs that the schedule has already submitted are not affected.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/ScheduleName"
        - $ref: "#/components/parameters/ScheduleSubmitter"
      responses:
        "204":
          description: The schedule is deleted.
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/schedules/{name}/run:
    post:
      operationId: runSchedule
      tags: [schedules]
      summary: Run a schedule now
      description: Submits the schedule's job immediately, even if the schedule is paused. The next tick is not affected.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/ScheduleName"
        - $ref: "#/components/parameters/ScheduleSubmitter"
      responses:
        "202":
          description: The new job.
          headers:
            Location:
              description: The job's URL.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
              examples: {accepted: {$ref: "#/components/examples/AcceptedJob"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/ScheduleNotRun"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/batches:
    post:
      operationId: submitBatch
      tags: [batches]
      summary: Submit up to 100 000 items of one type as one request
      description: >-
        The body is JSON Lines, a JSON array, a JSON object with the fields type and items, a table or a list. Each item is
        a JSON value of at most 1 MiB that matches the work type's schema. If an item is invalid, nothing is submitted.
        Each item becomes a child of the batch, which is itself a job: read, list, cancel, retry and delete it under
        /api/v1/jobs.


        With text/csv, each row is an object keyed by the header. With text/plain, each line is a string, or fills the
        only required field of an object. The peer that has the handler converts this text by its schema. It refuses a
        number such as 1.250, whose point may mark thousands, unless the Content-Type has the parameter decimal=point.


        With application/vnd.grapevine.children, the items may be files of any size. Each item is either a line such as
        {"mediaType":"image/png","size":512} followed by the given number of bytes, or a line {"payload":…}.


        Send items with named or shared files as multipart/form-data. The first part, $, is a list of items with the
        media type above. The following parts 0, 1, … are the files, as for submitRawJob. Each line maps the JSON
        pointers of its file placeholders to part numbers, as in {"payload":{"video":null},"files":{"/video":0}}.
      security: [{key: [submit]}]
      parameters:
        - name: type
          in: query
          description: Work type; required unless it is given in the body.
          schema: {$ref: "#/components/schemas/WorkTypeName"}
          example: echo
        - name: delivery
          in: query
          description: As in JobSubmission. It applies to each item.
          schema: {type: string, enum: [AT_LEAST_ONCE, AT_MOST_ONCE]}
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/Prefer"
        - $ref: "#/components/parameters/BatchTimeout"
        - $ref: "#/components/parameters/BatchLabel"
        - $ref: "#/components/parameters/BatchMaxAttempts"
        - $ref: "#/components/parameters/BatchAttemptTimeout"
        - $ref: "#/components/parameters/BatchPriority"
        - $ref: "#/components/parameters/BatchRequirements"
        - $ref: "#/components/parameters/BatchWorker"
        - $ref: "#/components/parameters/BatchCallback"
        - $ref: "#/components/parameters/BatchRunAt"
        - $ref: "#/components/parameters/BatchDelay"
        - $ref: "#/components/parameters/BatchBackoff"
        - $ref: "#/components/parameters/BatchConcurrencyKey"
        - $ref: "#/components/parameters/BatchConcurrencyLimit"
        - $ref: "#/components/parameters/BatchAfter"
        - $ref: "#/components/parameters/BatchAfterAny"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BatchSubmission"}
            examples: {echo: {value: {items: [{"n": 1}, {"n": 2}]}}}
          application/x-ndjson:
            schema: {type: string}
            examples: {echo: {value: "{\"n\":1}\n{\"n\":2}\n"}}
          application/jsonl:
            schema: {type: string}
            examples: {echo: {value: "{\"n\":1}\n{\"n\":2}\n"}}
          text/csv:
            schema: {type: string}
            examples: {echo: {value: "name,account\nAda,007\nBob,042\n"}}
          text/tab-separated-values:
            schema: {type: string}
            examples: {echo: {value: "name\taccount\nAda\t007\n"}}
          text/plain:
            schema: {type: string}
            examples: {echo: {value: "first\nsecond\n"}}
          application/vnd.grapevine.children:
            schema: {type: string}
            examples: {echo: {value: "{\"payload\":1}\n{\"payload\":2}\n"}}
        required: true
      responses:
        "200":
          description: "The job finished within the time given in Prefer: wait."
          headers:
            Preference-Applied:
              description: The maximum wait that the peer applied.
              schema: {type: string}
            Location:
              description: The job's URL.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "202":
          description: The job was accepted and stored.
          headers:
            Location:
              description: The job's URL.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
              examples: {accepted: {$ref: "#/components/examples/AcceptedJob"}}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/IdempotencyConflict"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "414": {$ref: "#/components/responses/UriTooLong"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "422": {$ref: "#/components/responses/UnknownFile"}
        "429": {$ref: "#/components/responses/QuotaExceeded"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/batches/{id}/results:
    get:
      operationId: getBatchResults
      tags: [batches]
      summary: Read the results of the items
      description: >-
        Returns one line for each finished item, in completion order: {"item":7,"result":…},
        {"item":7,"mediaType":"…","base64":"…"} if the result is not JSON, or {"item":7,"failure":{…}}. Items are
        numbered from 1. If the result is a single file, the line also has its name. The line is {"item":7,"job":"…"} if
        the result is JSON with files, was deleted, or is not JSON and larger than 128 KiB; in that case, fetch that
        job's result. This call also works for any other job with children. To detect a cut download, compare the number of lines with the job's children.succeeded plus children.failed.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/ResultsFollow"
        - $ref: "#/components/parameters/ResultsFailed"
        - $ref: "#/components/parameters/ResultsAfter"
      responses:
        "200":
          description: One line of JSON per item.
          content:
            application/x-ndjson:
              schema: {type: string}
              example: "{\"item\":1,\"result\":{\"n\":1}}\n{\"item\":2,\"result\":{\"n\":2}}\n"
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/BatchNotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/session:
    get:
      operationId: getSession
      tags: [access]
      summary: Show your name and your rights
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Session"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/session/links:
    post:
      operationId: makeLoginLink
      tags: [access]
      summary: Create a link that logs a browser in with your rights
      description: The link can be used once, within ten minutes, on any peer that has the same store and the same key.
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LoginLink"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/session/tokens:
    post:
      operationId: logIn
      tags: [access]
      summary: Exchange a login link's code or a key for a token
      description: >-
        Send the code or key as the bearer token. The returned token has the key's rights for 30 days, on any peer that
        has the same store and the same key. With SQLite, it also expires when the peer stops. A key with the `admin`
        right is rejected, except by an application's dashboard. If you send a token, including an OIDC token, it is
        returned unchanged.
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LoginToken"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: logOut
      tags: [access]
      summary: Log out
      description: Revokes all tokens and links that were derived from the same login.
      security: [{key: [read]}]
      responses:
        "204":
          description: No Content
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/session/callback-secret:
    get:
      operationId: getCallbackSecret
      tags: [access]
      summary: Show the secret that signs your callbacks
      description: >-
        Give the secret to the receiver of your callbacks. It is derived from your key, but does not reveal the key. All
        peers that have the key return the same secret, and the secret changes when the key does.
      security: [{key: [submit]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CallbackSecret"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/activity:
    get:
      operationId: getActivity
      tags: [network]
      summary: Show queue depth, throughput and waiting time of the last hour
      description: >-
        Returns per-minute statistics of the jobs that this requester has run. The statistics are reset when the
        requester restarts.
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ActivityPage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/activity/queues:
    get:
      operationId: getQueueActivity
      tags: [queues]
      summary: Show the successes, failures and run times of each queue in the last hour
      description: >-
        Counts the jobs of all clients that are still in this store. In a large store, the counts may be a few seconds
        out of date.
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/QueueActivityPage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/doctor:
    get:
      operationId: examinePeer
      tags: [network]
      summary: Find out what is wrong with this peer
      description: >-
        Dials known peers, compares clocks and names, and checks the store, the disk and the servers that work types
        depend on. Each call runs the checks again, which takes up to 15 seconds. An offline machine is not treated as
        an error.
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Findings"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/network:
    get:
      operationId: getNetwork
      tags: [network]
      summary: Show this peer's connections and topics
      description: Another peer can connect to this one at any of the addresses.
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Network"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/network/invitations:
    post:
      operationId: inviteMachine
      tags: [members]
      summary: Invite a machine to the network
      description: >-
        This peer must be an administrator, and must be running when the new machine joins. In a cluster, any requester
        on the same database can admit the machine. A cluster can invite only if an outside address is configured. A
        network with only a shared key does not support invitations.
      security: [{key: [admin]}]
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/InvitationRequest"}
            example: {types: [read-page, embed]}
        required: true
      responses:
        "201":
          description: Created
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Invitation"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/MembersFixed"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/network/members:
    get:
      operationId: listMembers
      tags: [members]
      summary: List the members of the network
      description: Includes offline members. If the network has no member list, returns the peers that this peer knows.
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MemberPage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/network/members/{peerId}:
    delete:
      operationId: removeMember
      tags: [members]
      summary: Remove a machine or a pool from the network
      description: >-
        The other members disconnect the machine; offline members do so when they return. This peer must be an
        administrator. To remove another administrator, it must have been appointed first. This peer's unused
        invitations for single machines stop working. A machine in a pool can be removed only by removing the entire
        pool.
      security: [{key: [admin]}]
      parameters:
        - $ref: "#/components/parameters/Machine"
      responses:
        "204":
          description: No Content
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/MembersFixed"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/network/members/{peerId}/types:
    put:
      operationId: setMemberTypes
      tags: [members]
      summary: Set the work types of a machine or a pool
      description: >-
        Replaces the previous types. This peer must be an administrator. An administrator always has all rights, a pool
        is always restricted to a list of types, and a machine in a pool has its pool's types.
      security: [{key: [admin]}]
      parameters:
        - $ref: "#/components/parameters/Machine"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/MemberRights"}
            example: {types: [embed]}
        required: true
      responses:
        "204":
          description: No Content
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/MembersFixed"}
        "413": {$ref: "#/components/responses/ContentTooLarge"}
        "415": {$ref: "#/components/responses/UnsupportedMediaType"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/network/administrators/{peerId}:
    put:
      operationId: appointAdministrator
      tags: [members]
      summary: Make a member an administrator
      description: >-
        An administrator can invite and remove machines. Only the first machine of the network can appoint one.
      security: [{key: [admin]}]
      parameters:
        - $ref: "#/components/parameters/Machine"
      responses:
        "204":
          description: No Content
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/MembersFixed"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/outcomes:
    get:
      operationId: listOutcomes
      tags: [ledger]
      summary: List the outcomes in this peer's ledger
      description: >-
        Lists the job outcomes of all requesters, latest first. Each outcome has a valid signature from its requester.
      security: [{key: [read]}]
      parameters:
        - name: status
          in: query
          description: Only outcomes with this status.
          schema: {type: string, enum: [SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]}
        - name: requester
          in: query
          description: Only outcomes of this requester, given by its id or its name.
          schema: {type: string}
        - name: worker
          in: query
          description: Only outcomes with this worker, given by its id or its name.
          schema: {type: string}
        - name: type
          in: query
          description: Only outcomes of jobs of this type.
          schema: {$ref: "#/components/schemas/WorkTypeName"}
        - name: since
          in: query
          description: Only outcomes received at this time or later.
          schema: {type: string, format: date-time}
        - $ref: "#/components/parameters/PageLimit"
        - name: cursor
          in: query
          description: The nextCursor of the previous page.
          schema: {type: string, pattern: "^[1-9][0-9]{0,17}$"}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/OutcomePage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/outcomes/totals:
    get:
      operationId: sumOutcomes
      tags: [ledger]
      summary: Sum up the work of each peer
      description: >-
        Sums the outcomes that have a result, including outcomes that have since been dropped from the ledger. The
        totals are sorted by run time, longest first. The usage is as reported by the requesters.
      security: [{key: [read]}]
      parameters:
        - name: by
          in: query
          description: "worker: group by the peer that did the work. requester: group by the peer that requested it."
          required: true
          schema: {type: string, enum: [worker, requester]}
        - name: limit
          in: query
          description: Maximum number of items.
          schema: {type: integer, format: int32, default: 50, maximum: 1000, minimum: 1}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WorkTotalPage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/rewards:
    get:
      operationId: listRewards
      tags: [ledger]
      summary: List what each payee has earned in each month
      description: >-
        Returns exact totals for the jobs in this peer's store, including deleted jobs. A job counts towards the month
        in which it finished. The oldest month comes first.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Month"
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Rewards"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/rewards.csv:
    get:
      operationId: exportRewards
      tags: [ledger]
      summary: Export the rewards as CSV
      description: >-
        Returns the rows of listRewards. A name that a spreadsheet would interpret as a formula is prefixed with an
        apostrophe.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Month"
      responses:
        "200":
          description: OK
          content:
            text/csv:
              schema: {type: string}
              example: |
                month,kind,id,name,reward,jobs
                2030-01,POOL,"gpus","",1250,250
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/outcomes/envelopes/{number}:
    get:
      operationId: getOutcomeEnvelope
      tags: [ledger]
      summary: Get the signed envelope of outcomes
      description: >-
        Returns the bytes that the requester signed (libp2p RFC 0002). Each receipt in them is signed by its worker.
      security: [{key: [read]}]
      parameters:
        - name: number
          in: path
          description: The envelope number of an outcome, as returned by listOutcomes on this peer.
          required: true
          schema: {type: integer, format: int64, minimum: 1, maximum: 9007199254740991}
      responses:
        "200":
          description: OK
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/work-types:
    get:
      operationId: listWorkTypes
      tags: [network]
      summary: List the work types that this peer knows
      description: >-
        Lists this peer's own work types and up to 256 types that its workers offer, each with its payload schema. For a
        type that this peer does not offer itself, only the worker validates payloads. The peer also accepts jobs of
        types that are not listed.
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WorkTypePage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/workers:
    get:
      operationId: listWorkers
      tags: [network]
      summary: List the peers that this one knows
      description: >-
        Includes this peer. Peers announce themselves periodically, so a load may be out of date, and a listed peer may
        be offline.
      security: [{key: [read]}]
      parameters:
        - name: type
          in: query
          description: Only peers that offer this work type, such as echo.
          schema: {$ref: "#/components/schemas/WorkTypeName"}
        - $ref: "#/components/parameters/PageLimit"
        - name: cursor
          in: query
          description: The nextCursor of the previous page.
          schema: {$ref: "#/components/schemas/PeerId"}
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WorkerPage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /problems/{name}:
    get:
      operationId: getProblem
      tags: [problems]
      summary: Explain a problem type
      security: [{key: [read]}]
      parameters:
        - name: name
          in: path
          required: true
          schema: {type: string}
          example: job-not-found
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProblemKind"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

components:
  securitySchemes:
    key:
      type: http
      description: >-
        A key of this peer, such as the one in data/access.key, or a token from its OIDC issuer. Each operation states
        the right that it needs. The rights are metrics, read, submit and admin, and each includes the ones before it.
      scheme: bearer

  parameters:
    BatchLabel:
      name: label
      in: query
      description: A label, as name=value; may be repeated with other names.
      schema: {type: array, items: {$ref: "#/components/schemas/LabelPair"}, maxItems: 32, uniqueItems: true}
    BatchMaxAttempts:
      name: maxAttempts
      in: query
      description: Maximum number of attempts for the job, or for each item.
      schema: {type: integer, format: int32, minimum: 1, maximum: 999999999}
    BatchAttemptTimeout:
      name: attemptTimeout
      in: query
      description: Timeout for each attempt of the job or an item, such as PT30S or 2h. The default depends on the work type.
      schema: {$ref: "#/components/schemas/TimeLimit"}
    BatchPriority:
      name: priority
      in: query
      description: Priority in the queue of the store.
      schema: {type: string, enum: [HIGH, NORMAL, LOW]}
    BatchCallback:
      name: callback
      in: query
      description: URL that gets one webhook when the job or the whole batch has ended; see the callback jobEnded of submitJob.
      schema: {type: string, maxLength: 2048, pattern: "^https?://"}
    BatchRunAt:
      name: runAt
      in: query
      description: No work starts before this time.
      schema: {type: string, format: date-time}
    BatchDelay:
      name: delay
      in: query
      description: Like runAt, but relative to now, such as 2h.
      schema: {$ref: "#/components/schemas/Delay"}
    BatchBackoff:
      name: backoff
      in: query
      description: The delays between attempts, as JSON such as {"initial":"30s","max":"6h"}.
      schema:
        type: string
        pattern: ^\s*\{[\s\S]*\}\s*$
    BatchConcurrencyKey:
      name: concurrencyKey
      in: query
      description: As in JobSubmission. A whole batch counts as one job.
      schema: {type: string, pattern: '^[^\x00]{1,255}$'}
    BatchConcurrencyLimit:
      name: concurrencyLimit
      in: query
      description: As in JobSubmission. It needs a concurrencyKey.
      schema: {type: integer, format: int32, minimum: 1, maximum: 1000}
    BatchAfter:
      name: after
      in: query
      description: A job or batch of this client that must succeed first; may be repeated.
      schema: {type: array, items: {type: string, format: uuid}, maxItems: 100}
    BatchAfterAny:
      name: afterAny
      in: query
      description: A job or batch of this client that must finish first, with any outcome; may be repeated.
      schema: {type: array, items: {type: string, format: uuid}, maxItems: 100}
    BatchRequirements:
      name: requirements
      in: query
      description: >-
        Requirements on the workers, as JSON in the same format as in JobSubmission, such as
        {"hard":[{"attribute":"region","is":"EQUALS","value":"eu"}]}.
      schema:
        type: string
        pattern: ^\s*\{[\s\S]*\}\s*$
    BatchTimeout:
      name: timeout
      in: query
      description: >-
        Timeout for the entire batch, measured from when it becomes due, such as 10m. Default: a year.
      schema: {$ref: "#/components/schemas/TimeLimit"}
    BatchWorker:
      name: worker
      in: query
      description: "A peer that may get the work; may be repeated. Default: any peer."
      schema: {type: array, items: {$ref: "#/components/schemas/PeerId"}, maxItems: 64}
    FileDigest:
      name: digest
      in: path
      required: true
      description: The SHA-256 of the file.
      example: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
      schema: {$ref: "#/components/schemas/Digest"}
    Id:
      name: id
      in: path
      required: true
      schema: {type: string, format: uuid}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: Optional. A unique value such as invoice-7, which makes it safe to repeat the request at this peer.
      schema: {type: string, maxLength: 255, minLength: 1, pattern: "^[!-~][ -~]*$"}
    LabelFilter:
      name: label
      in: query
      description: A label of the job, as name=value; may be repeated with other names.
      schema: {type: array, items: {$ref: "#/components/schemas/LabelPair"}, maxItems: 32, uniqueItems: true}
    LastEventID:
      name: Last-Event-ID
      in: header
      description: Id of the last event that the client has received.
      schema: {type: string}
    Machine:
      name: peerId
      in: path
      description: Peer id of the machine.
      required: true
      schema: {$ref: "#/components/schemas/PeerId"}
    PageCursor:
      name: cursor
      in: query
      description: The nextCursor of the previous page.
      schema: {type: string, format: uuid}
    PageLimit:
      name: limit
      in: query
      description: Maximum number of items per page.
      schema: {type: integer, format: int32, default: 50, maximum: 1000, minimum: 1}
    Month:
      name: month
      in: query
      description: >-
        A month in UTC, such as 2030-01. By default, all
        months are included.
      schema: {type: string, pattern: "^[0-9]{4}-(0[1-9]|1[0-2])$"}
    Prefer:
      name: Prefer
      in: header
      description: "wait=N: wait up to N seconds for the outcome (RFC 7240)."
      schema: {type: string}
      example: wait=20
    PreferWait:
      name: Prefer
      in: header
      description: >-
        wait=N: wait up to N seconds for the outcome (RFC 7240). The peer caps the wait, by default at 25 seconds. It
        then responds as it would without the header, so check the status and repeat the call if necessary.
      schema: {type: string}
      example: wait=20
    ResultsAfter:
      name: after
      in: query
      description: The item number in the last line that the client has received. Only the lines after it are returned.
      schema: {type: integer, format: int32, minimum: 1, maximum: 100000}
    ResultsFailed:
      name: failed
      in: query
      description: Whether to return only the items that failed.
      schema: {type: boolean, default: false}
    ResultsFollow:
      name: follow
      in: query
      description: Whether to stream results until the batch has finished. Empty lines are sent periodically as keep-alives.
      schema: {type: boolean, default: false}
    StatusFilter:
      name: status
      in: query
      description: Only jobs in one of these states. May be repeated or comma-separated.
      schema:
        type: array
        items:
          type: string
          enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]
    RetriedFilter:
      name: retried
      in: query
      description: If true, only jobs that have been retried. If false, only jobs that have not.
      schema: {type: boolean}
    RetryingFilter:
      name: retrying
      in: query
      description: If true, only jobs that are waiting for another attempt after a failure. If false, only the other jobs.
      schema: {type: boolean}
    ErrorFilter:
      name: error
      in: query
      description: >-
        Only jobs whose error field equals this value. With this filter, a page may be empty and still have a
        nextCursor.
      schema: {type: string, minLength: 1, maxLength: 255}
    AfterFilter:
      name: after
      in: query
      description: Only the successors of this job, which name it in after, afterAny or payloadFrom.
      schema: {type: string, format: uuid}
    SubmittedAfter:
      name: submittedAfter
      in: query
      description: Only jobs submitted after this time.
      schema: {type: string, format: date-time}
    SubmittedBefore:
      name: submittedBefore
      in: query
      description: Only jobs submitted before this time.
      schema: {type: string, format: date-time}
    SubmitterFilter:
      name: submitter
      in: query
      description: Only the jobs of this client.
      schema: {type: string, minLength: 1, maxLength: 255}
    ConcurrencyKeyFilter:
      name: concurrencyKey
      in: query
      description: Only the jobs with this concurrency key.
      schema: {type: string, minLength: 1, maxLength: 255}
    ScheduleSubmitter:
      name: submitter
      in: query
      description: The client that owns the schedule, if it is not the caller. Requires the admin right.
      schema: {type: string, minLength: 1, maxLength: 255}
    ScheduleName:
      name: name
      in: path
      required: true
      schema: {type: string, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$"}
      example: nightly-report
    TypeFilter:
      name: type
      in: query
      description: Only jobs of this work type, such as echo.
      schema: {$ref: "#/components/schemas/WorkTypeName"}
    WorkerFilter:
      name: worker
      in: query
      description: Only jobs whose latest attempt is on this worker, given by its id or its name.
      schema: {type: string, minLength: 1}

  responses:
    BadRequest:
      description: "The request is invalid: `invalid-request`, `malformed-json`, `invalid-job`, `invalid-batch`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/invalid-request
            title: Invalid request
            status: 400
            detail: A parameter or a header is invalid, or the request is malformed.
    Unauthenticated:
      description: "Key needed: `unauthenticated`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/unauthenticated
            title: Key needed
            status: 401
            detail: "This call needs a key. Send the header Authorization: Bearer KEY."
    Forbidden:
      description: "The call is not allowed: `right-missing`, `foreign-request`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/right-missing
            title: Right is missing
            status: 403
            detail: "The key lacks the right that this call needs."
    BatchNotFound:
      description: "Batch not found: `batch-not-found`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/batch-not-found
            title: Batch not found
            status: 404
            detail: This peer has no batch with this id.
    JobNotFound:
      description: "Job not found: `job-not-found`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/job-not-found
            title: Job not found
            status: 404
            detail: This peer has no job with this id.
    NotFound:
      description: "Not found: `not-found`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example: {type: /problems/not-found, title: Not found, status: 404, detail: The resource does not exist.}
    NotAcceptable:
      description: "Not acceptable: `not-acceptable`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/not-acceptable
            title: Not acceptable
            status: 406
            detail: The resource is not available in any media type named in Accept.
    IdempotencyConflict:
      description: "Idempotency key was used before: `idempotency-conflict`."
      headers:
        Location:
          description: The URL of the job that used the key.
          schema: {type: string}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/idempotency-conflict
            title: Idempotency key was used before
            status: 409
            detail: The key belongs to a job from a different request.
    JobFinished:
      description: "Job is finished: `job-finished`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/job-finished
            title: Job is finished
            status: 409
            detail: The job has already ended, and its outcome cannot be changed.
    WrongState:
      description: "The state of the job does not allow this: `wrong-state`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/wrong-state
            title: Not possible for this job now
            status: 409
            detail: The job is RUNNING. Cancel it first.
    NotRetried:
      description: "The job cannot be retried: `not-retried`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/not-retried
            title: Not retried
            status: 409
            detail: The job is RUNNING. Only a job that has ended without success can be retried.
    ScheduleNotRun:
      description: "Schedule was not run: `schedule-not-run`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/schedule-not-run
            title: Schedule was not run
            status: 409
            detail: The schedule has stopped, or its previous job is unfinished.
    NoResult:
      description: "No result: `no-result`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/no-result
            title: No result
            status: 409
            detail: The job has not finished, or it did not succeed.
    MembersFixed:
      description: "Members cannot be changed here: `members-fixed`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/members-fixed
            title: Members cannot be changed here
            status: 409
            detail: Only an administrator can invite. Run the command on laptop.
    FileGone:
      description: "File is gone: `file-gone`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/file-gone
            title: File is gone
            status: 410
            detail: The job no longer has this file. Submit the job again.
    ContentTooLarge:
      description: "Content too large: `content-too-large`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/content-too-large
            title: Content too large
            status: 413
            detail: The body is too large for this peer.
    UriTooLong:
      description: The options are too long for a query.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/invalid-request
            title: Invalid request
            status: 414
            detail: The request target is too long for this peer.
    UnsupportedMediaType:
      description: "Unsupported media type: `unsupported-media-type`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/unsupported-media-type
            title: Unsupported media type
            status: 415
            detail: This call does not accept the media type of the body.
    UnknownFile:
      description: "Unknown file: `unknown-file`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/unknown-file
            title: Unknown file
            status: 422
            detail: This client has no such file on this peer. Upload the file's content.
    QuotaExceeded:
      description: "Quota exceeded: `quota-exceeded`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/quota-exceeded
            title: Quota exceeded
            status: 429
            detail: This client has too many unfinished jobs, or is submitting them too fast.
    InternalError:
      description: "Internal error: `internal`, `data-damaged`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example: {type: /problems/internal, title: Internal error, status: 500, detail: An internal error occurred.}
    Unavailable:
      description: >-
        The peer is temporarily unavailable: `issuer-unreachable`, `overloaded`, `queue-full`, `storage-unavailable`,
        `not-accepting`, `too-many-streams`.
      headers:
        Retry-After:
          description: Seconds until the client should retry.
          schema: {type: integer}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/queue-full
            title: Queue is full
            status: 503
            detail: The queue is full. Retry later, or add workers.

  # Each schema has a typical example. The examples here show other job states. Lists and secrets are shortened.
  examples:
    AcceptedJob:
      summary: A job that is waiting for a worker
      value:
        {id: "01a2cf58-425f-72bb-a40b-1e45c6634f66", type: echo, status: QUEUED, result: null, failure: null,
        submittedAt: "2027-01-01T03:43:17.599Z", finishedAt: null,
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: null, workerName: null, labels: {team: search}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, priority: NORMAL, attemptTimeout: PT10M, workers: [],
        callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: null, waitsFor: null, waitCause: null, retrying: false,
        error: null, nextAttemptAt: null, retryOf: null, retriedBy: null, parent: null, part: null, children: null,
        progress: null, attempts: [], bids: [], refusals: [], callbackStatus: null, defaulted: [timeout, maxAttempts, delivery, attemptTimeout, backoff],
        outcomeOnly: false}
    RetriedJob:
      summary: The new job
      value:
        {id: "01a2cf58-48ed-7562-a40b-1e4093c69b33", type: report, status: QUEUED, result: null, failure: null,
        submittedAt: "2027-01-01T03:43:19.278Z", finishedAt: null,
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: null, workerName: null, labels: {}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, priority: NORMAL, attemptTimeout: PT10M, workers: [],
        callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: null, waitsFor: null, waitCause: null, retrying: false,
        error: null, nextAttemptAt: null, retryOf: "01a2cf58-4768-701a-a40b-1e419436eef2", retriedBy: null, parent: null,
        part: null, children: null, progress: null, attempts: [], bids: [], refusals: [], callbackStatus: null,
        defaulted: [timeout, maxAttempts, delivery, attemptTimeout, backoff],
        outcomeOnly: false}
    RetriedJobs:
      summary: One new job
      value:
        {items: [{id: "01a2cf58-4a7e-7177-a40b-1e469a05783b", type: report, status: QUEUED, result: null, failure: null,
        submittedAt: "2027-01-01T03:43:19.678Z", finishedAt: null,
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: null, workerName: null, labels: {}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, priority: NORMAL, attemptTimeout: PT10M, workers: [],
        callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: null, waitsFor: null, waitCause: null, retrying: false,
        error: null, nextAttemptAt: null, retryOf: "01a2cf58-48ed-7562-a40b-1e4093c69b33", retriedBy: null, parent: null,
        part: null, children: null, progress: null, attempts: [], bids: [], refusals: [], callbackStatus: null,
        defaulted: [timeout, maxAttempts, delivery, attemptTimeout, backoff],
        outcomeOnly: false}], skipped: [], nextCursor: null}
    CancelledJob:
      summary: A cancelled job
      value:
        {id: "01a2cf58-4768-701a-a40b-1e419436eef2", type: report, status: CANCELLED, result: null, failure: {code: CANCELLED,
        detail: "cancelled by the client", retryable: false}, submittedAt: "2027-01-01T03:43:18.888Z",
        finishedAt: "2027-01-01T03:43:19.098Z", requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k",
        requesterName: server, submitter: "127.0.0.1", worker: null, workerName: null, labels: {}, timeout: PT8760H,
        maxAttempts: 3, delivery: AT_LEAST_ONCE, requirements: null, priority: NORMAL, attemptTimeout: PT10M,
        workers: [], callback: null, runAt: null, delay: null, backoff: null,
        concurrencyKey: null, concurrencyLimit: null, after: [], afterAny: [], uniqueKey: null, payloadFrom: null,
        queuedFor: null, waitsFor: null, waitCause: null, retrying: false, error: "cancelled by the client", nextAttemptAt: null,
        retryOf: null, retriedBy: null, parent: null, part: null, children: null, progress: null, attempts: [], bids: [],
        refusals: [], callbackStatus: null, defaulted: [timeout, maxAttempts, delivery, attemptTimeout, backoff],
        outcomeOnly: false}

  schemas:
    Activity:
      type: object
      description: This requester's job statistics for one minute.
      properties:
        minute:
          type: string
          format: date-time
          description: Start of the minute.
        waiting:
          type: integer
          format: int32
          description: Peak number of waiting jobs and batch items.
        finished:
          type: integer
          format: int32
          description: Number of jobs and batch items that finished, with any outcome.
        started:
          type: integer
          format: int32
          description: Number of individual jobs that were assigned their first worker.
        waited:
          type: string
          description: Total time that the started jobs had waited.
          pattern: ^P([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9]+([.][0-9]+)?S)?)?$
      required: [finished, minute, started, waited, waiting]

    ActivityPage:
      type: object
      description: Minutes, the oldest first.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Activity"}}
      required: [items]
      example: {items: [{minute: "2027-01-01T03:43:00Z", waiting: 1, finished: 13, started: 7, waited: "PT1.196S"}]}

    Attempt:
      type: object
      description: One attempt to run a job on a worker.
      properties:
        number:
          type: integer
          format: int32
          description: >-
            The attempt number that the handler sees, starting at 1. If an award definitely never started, because it
            was declined or ended as NOT_BEGUN, the next award reuses its number.
        award:
          type: integer
          format: int32
          description: >-
            The position of this award among all of the job's awards, starting at 1. Receipts refer to this number.
        contact:
          anyOf:
            - {$ref: "#/components/schemas/Contact"}
            - type: "null"
          description: The state of contact with the worker. Null before the attempt starts and after it ends.
        silentSince:
          type: [string, "null"]
          format: date-time
          description: When the last message from a SILENT or LOST worker was received.
        worker: {type: string}
        workerName:
          type: [string, "null"]
          description: Name of the worker; null if unknown.
        awardedAt:
          type: string
          format: date-time
          description: When the worker's bid was chosen.
        startedAt:
          type: [string, "null"]
          format: date-time
          description: When the worker accepted the job or, if that is unknown, when the attempt was abandoned.
        endedAt:
          type: [string, "null"]
          format: date-time
          description: When the attempt ended.
        end:
          anyOf:
            - type: string
              x-extensible-enum:
                [SUCCEEDED, DIAL_FAILED, DECLINED, CONNECTION_LOST, HEARTBEATS_MISSED, WORK_FAILED,
                INVALID_RESULT, TIMED_OUT, HANDED_BACK, NOT_BEGUN, CANCELLED, EXPIRED]
            - type: "null"
          description: Why the attempt ended.
        detail:
          type: string
          description: Human-readable details; may be empty.
        progress:
          anyOf: [{$ref: "#/components/schemas/Progress"}, {type: "null"}]
          description: The latest progress report.
        stackTrace:
          type: [string, "null"]
          description: >-
            The stack trace of the handler's exception, or null. A trace longer than 8 000 characters is truncated in
            the middle.
        codeVersion:
          type: [string, "null"]
          description: >-
            The version of the code that ran the attempt. Null until the attempt ends, or if the worker reported no
            version.
      required: [award, awardedAt, codeVersion, contact, silentSince, detail, end, endedAt, number, progress, stackTrace, startedAt, worker, workerName]

    BatchSubmission:
      type: object
      additionalProperties: false
      description: Items of one work type. The options are in the query string.
      properties:
        type:
          type: [string, "null"]
          description: Work type; required unless it is given in the query string.
          examples: [echo]
          pattern: ^[a-z0-9]([a-z0-9.-]{0,62}[a-z0-9])?$
        items:
          type: array
          description: "Inputs of the work type: JSON values that match its schema."
          items: {}
          maxItems: 100000
          minItems: 1
      required: [items]

    Bid:
      type: object
      description: A worker that was considered for an attempt.
      properties:
        attempt:
          type: integer
          format: int32
          description: The number of the attempt for which the worker was considered.
        award:
          type: integer
          format: int32
          description: The award of that attempt.
        worker: {type: string}
        workerName:
          type: [string, "null"]
          description: Name of the worker; null if unknown.
        score:
          type: number
          format: double
          description: >-
            Expected time in seconds until this worker delivers the result; lower is better. 0 if there was no estimate.
          example: 0.25
        verdict:
          type: string
          description: >-
            CHOSEN: has the job, or delivered the result. FAILED: was chosen and failed. OUTBID: reserved a slot, but
            another worker was preferred. NO_SLOT_RESERVED: had free capacity, but its bid had expired or other jobs had
            used up its reserved slots. BUSY: all its slots were in use. EXCLUDED: had failed recently, was
            rate-limited, or may not run this job.
          x-extensible-enum: [CHOSEN, FAILED, OUTBID, NO_SLOT_RESERVED, BUSY, EXCLUDED]
        freeSlots:
          type: integer
          format: int32
          description: Slots that the worker reserved for such jobs.
        load: {$ref: "#/components/schemas/Load"}
      required: [attempt, award, freeSlots, load, score, verdict, worker, workerName]

    Contact:
      type: string
      description: >-
        The state of the requester's contact with the worker of an open attempt. HEARD: the worker is responsive.
        SILENT: no message has arrived for two lease periods, and the job is still waiting for the worker. LOST: the job
        may now be reassigned to another worker. RESULT_WAITING: the worker has finished, and holds the result until the
        requester has disk space for it.
      x-extensible-enum: [HEARD, SILENT, LOST, RESULT_WAITING]

    CallbackMessage:
      type: object
      description: The body of a callback. It does not include the result, which you must fetch with your key.
      properties:
        type:
          type: string
          x-extensible-enum: [job.ended, batch.ended]
        timestamp:
          type: string
          format: date-time
          description: Time of the outcome.
        data:
          type: object
          properties:
            id: {type: string, format: uuid}
            type: {type: string, description: Work type., example: echo}
            status: {type: string, x-extensible-enum: [SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]}
            labels: {type: object, additionalProperties: {type: string}}
            failureCode:
              type: string
              description: The code of the failure; absent with SUCCEEDED.
          required: [id, labels, status, type]
      required: [data, timestamp, type]

    CallbackSecret:
      type: object
      description: The secret with which the callbacks of a client are signed.
      properties:
        secret:
          type: string
          description: whsec_ followed by 32 bytes in Base64, as Standard Webhooks libraries expect.
      required: [secret]
      example: {secret: "whsec_…"}

    CallbackStatus:
      type: object
      description: The delivery status of a callback.
      properties:
        state:
          type: string
          description: >-
            PENDING: the job has not finished, or the receiver has not accepted the callback yet. DELIVERED: the
            receiver responded with 2xx. GIVEN_UP: the receiver responded with 410, or 30 attempts have failed.
          x-extensible-enum: [PENDING, DELIVERED, GIVEN_UP]
        attempts:
          type: integer
          format: int32
          description: Number of delivery attempts, including one in progress.
        lastAttemptAt:
          type: [string, "null"]
          format: date-time
          description: When the latest request began; null before the first.
        lastError:
          type: [string, "null"]
          description: Why the latest completed attempt failed; null once the callback is delivered.
          example: The receiver answered with status 503.
        nextAttemptAt:
          type: [string, "null"]
          format: date-time
          description: Null until the job has ended, and when the state is final.
      required: [attempts, lastAttemptAt, lastError, nextAttemptAt, state]

    Connection:
      type: object
      description: A connection to another peer.
      properties:
        peerId:
          type: string
          description: The other peer.
        name:
          type: [string, "null"]
          description: Name of the peer; null if unknown.
        address:
          type: string
          description: Multiaddr of the other peer.
        outbound:
          type: boolean
          description: Whether this peer dialled.
        agent:
          type: string
          description: The agent string that the other peer reports.
      required: [address, agent, name, outbound, peerId]

    Children:
      type: object
      description: The counts of a job's children, excluding its last step.
      properties:
        total: {type: integer, format: int32, description: "All children, including those whose jobs have not been created yet."}
        running: {type: integer, format: int32, description: The children that are running.}
        succeeded: {type: integer, format: int32, description: The children that have succeeded.}
        failed: {type: integer, format: int32, description: The children that have ended in any other way.}
        lastStep:
          type: [string, "null"]
          format: uuid
          description: The job that gets the results of the children, once it exists.
        codeVersions:
          type: object
          description: >-
            For each work type, the number of finished children per code version. This includes the last step, but not
            grandchildren. At most 32 combinations of type and version are counted.
          additionalProperties: {type: object, additionalProperties: {type: integer, format: int32}}
          example: {stamp: {v1: 8, v2: 4}}
      required: [codeVersions, failed, lastStep, running, succeeded, total]
    Part:
      type: object
      description: Identifies a child among its siblings.
      properties:
        number: {type: integer, format: int32, description: "The child's position in its parent's list, starting at 1. A last step comes after all other children."}
        files:
          type: array
          description: The names of the first five files of its payload. It is empty if the list of files is very long.
          items: {type: string}
      required: [files, number]

    EventPage:
      type: object
      description: The history of a job so far, the oldest entry first.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/JobEvent"}}
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page; null on the last one.
      required: [items, nextCursor]
      example:
        {items: [{sequence: 1, kind: SUBMITTED, at: "2027-01-01T03:43:17.599Z",
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server}], nextCursor: null}

    Failure:
      type: object
      description: Why a job did not succeed.
      properties:
        code:
          type: string
          description: A machine-readable failure code.
          x-extensible-enum:
            [NO_WORKERS, ALL_REFUSED, ATTEMPTS_EXHAUSTED, DEADLINE_EXCEEDED, CANCELLED, INPUT_REJECTED, WORK_FAILED,
            UNREACHABLE, POSSIBLY_STARTED, WORKER_STOPPING, INTERNAL, THROTTLED, DEFERRED, DEFERRED_FOR_SPACE, DISK_FULL,
            PAYLOAD_UNREADABLE]
        detail:
          type: string
          description: A human-readable explanation of what happened and what to do.
        retryable:
          type: boolean
          description: >-
            Whether the job may succeed if it is submitted again. False if it would fail again, if the client cancelled
            it, or if it is AT_MOST_ONCE and may already have run.
        job:
          type: string
          format: uuid
          description: >-
            The child or last step, at any depth, whose failure caused this parent to fail. The detail then names that
            descendant and its machine. Absent in lists, and for any other failure.
        stackTrace:
          type: string
          description: The latest stack trace of the failed descendant, from its last worker. Absent if there is none.
      required: [code, detail, retryable]

    Fault:
      type: object
      description: An error in a request.
      properties:
        pointer:
          type: string
          description: JSON Pointer (RFC 6901) into the body; empty for the entire body.
          example: /payload/url
        parameter:
          type: string
          description: Name of the query or path parameter.
        header:
          type: string
          description: Name of the header field.
        detail:
          type: string
          description: What a valid value must look like.
      required: [detail]

    Finding:
      type: object
      properties:
        severity: {type: string, x-extensible-enum: [ERROR, WARNING, NOTE, OK]}
        subject: {type: string}
        message: {type: string}
        advice: {type: [string, "null"]}
        waitingType: {type: [string, "null"], description: "The work type that has waiting jobs but no worker. Null for other findings."}
      required: [advice, message, severity, subject, waitingType]

    Findings:
      type: object
      properties:
        findings: {type: array, items: {$ref: "#/components/schemas/Finding"}}
      required: [findings]
      example:
        {findings: [{severity: WARNING, subject: "work type report", message: "Jobs of this type are waiting, but no machine offers it.",
        advice: "Start a worker for it. If the name is misspelt, cancel its jobs.", waitingType: report}]}

    InvitationRequest:
      type: object
      description: What the new machine may do. Send either types or member.
      properties:
        types:
          type: [array, "null"]
          maxItems: 100
          items: {$ref: "#/components/schemas/WorkTypeName"}
          description: The only work types that the machine may run.
        member:
          type: [boolean, "null"]
          description: >-
            True for a full member, which may read and run every job. In an application's network, only its own
            instances can be full members.
        children:
          type: [boolean, "null"]
          description: >-
            Whether the machine may return child jobs of its work types. It can then make other machines run those types
            with payloads of its choice, and read the results. Default: false. A full member may always do so.
        pool:
          type: [string, "null"]
          maxLength: 64
          pattern: ^[a-z0-9]([a-z0-9.-]{0,62}[a-z0-9])?$
          description: >-
            The name of a pool, in the same format as a work type name. Requires types. The invitation then admits any
            number of workers, until the pool is removed. Repeating the request returns the same invitation with the
            current addresses.

    MemberRights:
      type: object
      description: What a machine or a pool may do from now on. Send either types or member.
      properties:
        types:
          type: [array, "null"]
          maxItems: 100
          items: {$ref: "#/components/schemas/WorkTypeName"}
          description: The only work types that the machine may run.
        member:
          type: [boolean, "null"]
          description: >-
            True for a full member, which may read and run every job. In an application's network, only its own
            instances can be full members.
        children:
          type: [boolean, "null"]
          description: >-
            Whether the machine may return child jobs of its work types. It can then make other machines run those types
            with payloads of its choice, and read the results. Default: false. A full member may always do so.

    Invitation:
      type: object
      description: An invitation with which a machine can join the network. Keep it as secret as a password.
      properties:
        line:
          type: string
          description: The invitation, encoded as one line of text.
        singleUse:
          type: boolean
          description: Whether the invitation admits only one machine, and expires after a day. False for a pool.
        warning:
          type: [string, "null"]
          description: A problem to fix before the invitation is used; null if there is none.
      required: [line, singleUse, warning]
      example: {line: "grapevine-…", singleUse: true, warning: null}

    Job:
      type: object
      description: The state of a job.
      properties:
        id: {type: string, format: uuid}
        type: {type: string, example: echo}
        status:
          type: string
          description: >-
            SCHEDULED: the job is waiting in the store for its start time, the end of a backoff, its concurrency key or
            another job. QUEUED: it is waiting for a worker. SOLICITING: it needs another attempt, and an offer was
            published specifically for it. DIALING: a worker was chosen. RUNNING: a worker has the job. The other
            statuses are final.
          x-extensible-enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]
        result:
          anyOf: [{$ref: "#/components/schemas/Result"}, {type: "null"}]
          description: The worker's result; only with SUCCEEDED.
        failure:
          anyOf: [{$ref: "#/components/schemas/Failure"}, {type: "null"}]
          description: Why the job did not succeed; only with an outcome other than SUCCEEDED.
        labels: {type: object, additionalProperties: {type: string}, example: {team: search}}
        submittedAt: {type: string, format: date-time}
        finishedAt:
          type: [string, "null"]
          format: date-time
          description: Time of the outcome.
        requester:
          type: string
          description: Peer to which the job was submitted.
        requesterName:
          type: [string, "null"]
          description: Name of the requester; null if unknown.
        submitter:
          type: [string, "null"]
          description: Name of the client that submitted the job; null if unknown.
        worker:
          type: [string, "null"]
          description: Worker of the latest attempt.
        workerName:
          type: [string, "null"]
          description: Name of the worker; null if unknown.
        timeout:
          type: [string, "null"]
          example: PT30S
          pattern: ^P([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9]+([.][0-9]+)?S)?)?$
        maxAttempts: {type: [integer, "null"], format: int32}
        delivery: {anyOf: [{type: string, x-extensible-enum: [AT_LEAST_ONCE, AT_MOST_ONCE]}, {type: "null"}]}
        requirements:
          anyOf: [{$ref: "#/components/schemas/Requirements"}, {type: "null"}]
          description: Requirements on the worker; null for none.
        priority: {anyOf: [{type: string, x-extensible-enum: [HIGH, NORMAL, LOW]}, {type: "null"}]}
        attemptTimeout:
          type: [string, "null"]
          description: Timeout for each attempt; null if an attempt may use all of the job's remaining time.
          example: PT10S
          pattern: ^P([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9]+([.][0-9]+)?S)?)?$
        workers:
          type: array
          description: The only workers that may run it; empty for any.
          items: {type: string}
        runAt:
          type: [string, "null"]
          format: date-time
          description: The earliest start time; null if the job may start immediately.
        delay:
          type: [string, "null"]
          description: The submitted delay, from which runAt was derived.
        backoff:
          anyOf: [{$ref: "#/components/schemas/Backoff"}, {type: "null"}]
        concurrencyKey: {type: [string, "null"]}
        concurrencyLimit: {type: [integer, "null"], format: int32}
        after:
          type: array
          description: The jobs and batches that must succeed before it starts.
          items: {type: string, format: uuid}
        afterAny:
          type: array
          description: The jobs and batches that must have ended before it starts.
          items: {type: string, format: uuid}
        uniqueKey: {type: [string, "null"]}
        payloadFrom:
          type: [string, "null"]
          format: uuid
          description: The job whose result is the payload; null for none.
        defaulted:
          type: array
          description: >-
            The options to leave out when you submit a copy of the job. Their values here are defaults or a worker's
            declaration, and would have another effect as the copy's own.
          items: {type: string, x-extensible-enum: [timeout, maxAttempts, delivery, attemptTimeout, backoff]}
        nextAttemptAt:
          type: [string, "null"]
          format: date-time
          description: >-
            When the backoff before the next attempt ends; null if there is no backoff, or this peer does not know its
            end.
        retrying:
          type: boolean
          description: Whether an attempt has failed, and the job is waiting for the next one.
        error:
          type: [string, "null"]
          description: >-
            The latest error, as one line of at most 255 characters; null if there was none, or the job has succeeded.
          example: "ValueError: the image has no pixels"
        retryOf:
          type: [string, "null"]
          format: uuid
          description: The dead job of which this job is a retry.
        retriedBy:
          type: [string, "null"]
          format: uuid
          description: The retry of this job.
        parent:
          type: [string, "null"]
          format: uuid
          description: The job or batch whose child this job is.
        part:
          anyOf: [{$ref: "#/components/schemas/Part"}, {type: "null"}]
          description: Null unless the job is a child.
        payloadFiles:
          type: array
          items: {type: string}
          description: The names of the payload's first files. Present only for a dead job that has files and no parent.
        children:
          description: >-
            Null unless the job has children. A batch has children once it has started. To list them, use the parent
            filter of listJobs.
          anyOf:
            - {$ref: "#/components/schemas/Children"}
            - type: "null"
        queuedFor:
          type: [string, "null"]
          description: Time from runAt, or else from the submission, to the first award; null until then.
          example: PT0.002S
          pattern: ^P([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9]+([.][0-9]+)?S)?)?$
        waitsFor:
          type: [string, "null"]
          description: >-
            A human-readable sentence that says what the job is waiting for: its start time, a backoff, its concurrency
            key, other jobs, a worker, or a paused queue. Unless the job is SCHEDULED, only the requester that runs the
            job reports it, and lists include it only for retrying jobs. A RUNNING job has it instead of progress while
            its attempt's contact is not HEARD.
          example: gpu-box is busy until about 14:05 CET. 3 such jobs are waiting.
        waitCause:
          anyOf:
            - type: string
              x-extensible-enum:
                [TIME, PREDECESSOR, CONCURRENCY_KEY, SILENT_WORKER, NO_WORKER, TOO_LARGE, BUSY, BETTER_WORKER, TURN, RETRY,
                MISMATCH, OTHER_WORKER, QUARANTINE, THROTTLED, PAUSED, RATE_LIMIT, REQUESTER_FULL, DISK_FULL, RETAINED_RESULTS,
                OLDER_SPLIT_JOB, STORE, BUCKET, SLOT]
            - type: "null"
          description: >-
            A machine-readable code for waitsFor, whose wording may change. It is null exactly when waitsFor is null.
        progress:
          anyOf: [{$ref: "#/components/schemas/Progress"}, {type: "null"}]
          description: >-
            Progress of the latest attempt, or of an unfinished parent; otherwise null. A parent stays below 100 percent
            until it finishes.
        attempts:
          type: array
          description: Attempts in the order of their start.
          items: {$ref: "#/components/schemas/Attempt"}
        bids:
          type: array
          description: The workers that were considered for each attempt, the chosen one first.
          items: {$ref: "#/components/schemas/Bid"}
        refusals:
          type: array
          description: >-
            Workers that know the work type but have refused the job. Listed while the job is waiting, or if it ended
            because no worker accepted it.
          items: {$ref: "#/components/schemas/Refusal"}
        callback:
          type: [string, "null"]
          description: URL that gets a webhook when the job has ended; null for none.
        callbackStatus:
          anyOf: [{$ref: "#/components/schemas/CallbackStatus"}, {type: "null"}]
          description: Null without a callback, and in lists.
        duplicate: {type: boolean, description: "True if the submission returned an existing job, because its uniqueKey or Idempotency-Key was already in use. Otherwise absent."}
        outcomeOnly:
          type: boolean
          description: >-
            True if the job belongs to another client, or is not in this peer's store. The response then contains
            only the data of the broadcast outcome; all other fields are null or empty.
      required:
        [after, attemptTimeout, attempts, backoff, bids, callback, callbackStatus, children, concurrencyKey, concurrencyLimit,
        defaulted, delivery, error, failure, finishedAt, id, labels, maxAttempts, nextAttemptAt, outcomeOnly, parent,
        part, priority, progress, queuedFor, refusals, requester, requesterName, requirements, result, retrying,
        retriedBy, retryOf, runAt, status, submittedAt, submitter, timeout, type, waitCause, waitsFor, worker, workerName, workers]
      example:
        {id: "01a2cf58-425f-72bb-a40b-1e45c6634f66", type: echo, status: SUCCEEDED, result: {mediaType: application/json,
        size: 33, digest: "76dc4bf7cdfdf343fbee4e1355f9632b2d9d503a34ff2c4d4d9875bdaeaa9676", json: {greeting: hello,
        count: 3}}, failure: null, submittedAt: "2027-01-01T03:43:17.599Z", finishedAt: "2027-01-01T03:43:17.725Z",
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1, labels: {team: search},
        timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE, requirements: null, priority: NORMAL,
        attemptTimeout: PT10M, workers: [], callback: null, runAt: null, delay: null,
        backoff: null, concurrencyKey: null, concurrencyLimit: null, after: [], afterAny: [], uniqueKey: null,
        payloadFrom: null, queuedFor: "PT0.001S", waitsFor: null, waitCause: null, retrying: false, error: null, nextAttemptAt: null,
        retryOf: null, retriedBy: null, parent: null, part: null, children: null, progress: null, attempts: [{number: 1,
        award: 1, worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1,
        awardedAt: "2027-01-01T03:43:17.599Z", startedAt: "2027-01-01T03:43:17.662Z", endedAt: "2027-01-01T03:43:17.725Z",
        end: SUCCEEDED, detail: "", stackTrace: null, codeVersion: null, progress: null, contact: null, silentSince: null}],
        bids: [{attempt: 1, award: 1, worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1,
        score: 0.626, verdict: CHOSEN, freeSlots: 1, load: {running: 0, reserved: 1, slots: 64, cpu: 1.0, memory: 0.36}}],
        refusals: [], callbackStatus: null, defaulted: [timeout, maxAttempts, delivery, attemptTimeout, backoff],
        outcomeOnly: false}

    JobEvent:
      type: object
      description: An event in a job's history. Its kind determines which optional fields it has.
      properties:
        sequence:
          type: integer
          format: int32
          description: The sequence number, starting at 1. It is also the id in the event stream.
        kind:
          type: string
          description: >-
            OFFER_ANNOUNCED (step 1): the requester asked for slots. BID_RECEIVED, BID_REFUSED (2): a worker's reply
            that had arrived by the time a worker was chosen. AWARDED (3): the chosen worker is dialled. ATTEMPT_STARTED
            (3): the worker confirmed the award, or may have started. PAYLOAD_SENT (4). FAILED_OVER (5): another attempt
            follows. RESULT_ACKNOWLEDGED, OUTCOME_BROADCAST (6): sent to the worker and to all peers when the outcome is
            stored; delivery is not confirmed. RELEASED: a requester has claimed a job that was SCHEDULED, or that
            another requester had before. DEFERRED: the job is SCHEDULED again, for a backoff. CONTACT_CHANGED: the
            worker has become silent, was lost, is responsive again, or has to hold its result. FANNED_OUT: the job has
            a list of children, and is waiting for them. CONCLUDED is always the last event.
          x-extensible-enum:
            [SUBMITTED, RELEASED, DEFERRED, RESUMED, OFFER_ANNOUNCED, BID_RECEIVED, BID_REFUSED, AWARDED, ATTEMPT_STARTED,
            PAYLOAD_SENT, PROGRESS_REPORTED, CONTACT_CHANGED, ATTEMPT_ENDED, FAILED_OVER, FANNED_OUT, RESULT_ACKNOWLEDGED,
            OUTCOME_BROADCAST, CONCLUDED]
        step:
          type: integer
          format: int32
          minimum: 1
          maximum: 6
          description: The protocol step, as numbered in masa-oracle issue 507; absent if the event is not part of a step.
        at:
          type: string
          format: date-time
          description: >-
            The time by the requester's clock. Offers and bids are listed just before the award that considered them, so
            their times may be earlier than those of preceding events. PAYLOAD_SENT has the time of the worker's
            confirmation; a payload of at most 64 KiB may have been sent before that.
        offer:
          type: integer
          format: int64
          description: >-
            The id of the offer that was published or answered. For AWARDED, the offer through which the slot was
            reserved.
        earlier:
          type: boolean
          description: Whether this offer or reply predates the job, because it was made for earlier jobs.
        recipients:
          type: integer
          format: int32
          description: >-
            Number of peers that received the offer; 0 if none could be reached yet. Absent if a bid arrived before this
            was known.
        slots:
          type: integer
          format: int32
          description: Slots that the bid reserved.
        until:
          type: string
          format: date-time
          description: For DEFERRED, when the job is due again.
        choice:
          type: string
          description: >-
            For AWARDED, why this worker was chosen among the eligible ones. It is absent if that was not recorded.
            ONLY_AVAILABLE: no other worker was known to have a free slot. SOONEST: its result was expected first, with
            a time penalty for each unmet soft requirement. LEAST_LOADED: several workers were expected to finish at the
            same time, and it had the lowest load. LEAST_WORK: it had done the least work, under the FAIR policy.
            SHORTEST_QUEUE: it was busy, but was expected to finish first among the workers that could hold the job.
          x-extensible-enum: [ONLY_AVAILABLE, SOONEST, LEAST_LOADED, LEAST_WORK, SHORTEST_QUEUE]
        reusedSlot:
          type: boolean
          description: Whether an earlier attempt has already run in this slot since the bid reserved it.
        confirmed:
          type: boolean
          description: False if the worker never confirmed the award, but may have started the job.
        previousWorker:
          type: string
          description: For FAILED_OVER, the worker of the previous attempt. It equals worker if the same worker tries again.
        previousWorkerName:
          type: string
          description: Name of that worker.
        worker:
          type: string
          description: The worker that replied, runs the attempt, or delivered the result.
        workerName:
          type: string
          description: Name of that worker.
        reason:
          type: string
          description: For BID_REFUSED, why the worker refused.
          x-extensible-enum: [BUSY, NOT_ALLOWED, SHUTTING_DOWN, UNSUITABLE, UNAVAILABLE]
        attempt:
          type: integer
          format: int32
          description: The number of the attempt.
        award:
          type: integer
          format: int32
          description: The award of that attempt.
        contact: {$ref: "#/components/schemas/Contact"}
        heardAt:
          type: string
          format: date-time
          description: For CONTACT_CHANGED, when the worker's last message was received.
        progress:
          $ref: "#/components/schemas/Progress"
          description: The attempt's progress.
        end:
          type: string
          description: Why the attempt ended. For FAILED_OVER, why the previous attempt ended.
          x-extensible-enum:
            [SUCCEEDED, DIAL_FAILED, DECLINED, CONNECTION_LOST, HEARTBEATS_MISSED, WORK_FAILED,
            INVALID_RESULT, TIMED_OUT, HANDED_BACK, NOT_BEGUN, CANCELLED, EXPIRED]
        detail:
          type: string
          description: Human-readable details.
        requester:
          type: string
          description: The peer that has the job.
        requesterName:
          type: string
          description: Name of that requester.
        status:
          type: string
          description: The outcome.
          x-extensible-enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]
        failure:
          $ref: "#/components/schemas/Failure"
          description: Why there is no result. For ATTEMPT_ENDED, present only if the job is not retried on another worker.
      required: [at, kind, sequence]

    JobIds:
      type: object
      description: The ids of jobs.
      properties:
        ids: {type: array, maxItems: 1000, items: {type: string, format: uuid}}
      required: [ids]
      additionalProperties: false
      example: {ids: ["01a2cf58-425f-72bb-a40b-1e45c6634f66"]}
    JobResults:
      type: object
      description: Jobs that have finished or are missing, in the order of the request.
      properties:
        items:
          type: array
          items:
            type: object
            description: An item with only an id is a job that the store does not have, or that belongs to another client.
            properties:
              id: {type: string, format: uuid}
              result:
                description: >-
                  The result, which may be null. Present if the job has succeeded without children, and its result is
                  JSON of at most 64 KiB without files.
              job:
                description: Any other finished job, as getJob shows it.
                $ref: "#/components/schemas/Job"
            required: [id]
        more: {type: boolean, description: Whether the page ended before the last finished job.}
      required: [items, more]
      example: {items: [{id: "01a2cf58-425f-72bb-a40b-1e45c6634f66", result: {count: 3}}], more: false}
    ReleasedJobs:
      type: object
      description: The result of a release by id.
      properties:
        skipped:
          type: array
          description: The jobs that were not released, because they are unfinished, children, missing or another client's.
          items:
            type: object
            properties:
              id: {type: string, format: uuid}
              detail: {type: string, description: The reason.}
            required: [detail, id]
      required: [skipped]
      example: {skipped: []}
    FinishedJobs:
      type: object
      description: Jobs that have finished, in the order of the request.
      properties:
        items:
          type: array
          description: Each job as getJob shows it.
          items: {$ref: "#/components/schemas/Job"}
        missing:
          type: array
          description: The ids of jobs that the store does not have, or that belong to another client.
          items: {type: string, format: uuid}
      required: [items, missing]
      example: {items: [], missing: ["01a2cf58-425f-72bb-a40b-1e45c6634f66"]}
    JobPage:
      type: object
      description: Jobs, the newest first.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Job"}}
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page; null on the last one.
      required: [items, nextCursor]
      example:
        {items: [{id: "01a2cf58-425f-72bb-a40b-1e45c6634f66", type: echo, status: SUCCEEDED, result: {mediaType: null,
        size: 33, digest: null, json: null}, failure: null, submittedAt: "2027-01-01T03:43:17.599Z",
        finishedAt: "2027-01-01T03:43:17.725Z", requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k",
        requesterName: server, submitter: "127.0.0.1", worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG",
        workerName: worker-1, labels: {team: search}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, priority: NORMAL, attemptTimeout: PT10M, workers: [],
        callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: "PT0.001S", waitsFor: null, waitCause: null, retrying: false,
        error: null, nextAttemptAt: null, retryOf: null, retriedBy: null, parent: null, part: null, children: null,
        progress: null, attempts: [{number: 1, award: 1, worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG",
        workerName: worker-1, awardedAt: "2027-01-01T03:43:17.599Z", startedAt: "2027-01-01T03:43:17.662Z",
        endedAt: "2027-01-01T03:43:17.725Z", end: SUCCEEDED, detail: "", stackTrace: null, codeVersion: null, progress: null,
        contact: null, silentSince: null}], bids: [{attempt: 1, award: 1,
        worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1, score: 0.626, verdict: CHOSEN,
        freeSlots: 1, load: {running: 0, reserved: 1, slots: 64, cpu: 1.0, memory: 0.36}}], refusals: [],
        callbackStatus: null, defaulted: [timeout, maxAttempts, delivery, attemptTimeout, backoff],
        outcomeOnly: false}], nextCursor: "01a2cf58-425f-72bb-a40b-1e45c6634f66"}

    BulkSubmission:
      type: object
      additionalProperties: false
      description: Jobs that are stored together.
      properties:
        jobs:
          type: array
          description: The jobs, each as for submitJob.
          minItems: 1
          maxItems: 1000
          items: {$ref: "#/components/schemas/JobSubmission"}
      required: [jobs]

    Bulk:
      type: object
      description: The jobs of a bulk submission.
      properties:
        items:
          type: array
          description: One for each job, in the order of the submission.
          items:
            type: object
            properties:
              id: {type: string, format: uuid, description: "The id of the job."}
              type: {type: string, description: "Its work type."}
              duplicate: {type: boolean, description: "True if the submission returned an existing job, because its uniqueKey or Idempotency-Key was already in use. Otherwise absent."}
              status:
                type: string
                description: QUEUED or SCHEDULED for a new job; the current status if the request is a duplicate.
                x-extensible-enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]
            required: [id, type, status]
      required: [items]
      example:
        {items: [{id: "01a2cf58-4b3f-7468-a40b-1e68ab123b50", type: echo, status: QUEUED},
        {id: "01a2cf58-4b41-7582-a40b-1e53e614edde", type: echo, status: SCHEDULED}]}

    JobSubmission:
      type: object
      additionalProperties: false
      description: >-
        A job to run. Null and an empty list are the same as omitting the field. A job returned by GET can be
        resubmitted after adding a payload: response-only fields, such as id and status, are ignored. All other unknown
        fields are rejected.
      properties:
        type:
          type: string
          description: Work type; see /api/v1/work-types.
          examples: [echo]
          pattern: ^[a-z0-9]([a-z0-9.-]{0,62}[a-z0-9])?$
        payload:
          description: >-
            Input of the work type: any JSON value that matches its schema. The worker receives it byte for byte as it
            was sent.
        timeout:
          type: [string, "null"]
          description: >-
            Timeout for the entire job, measured from when it first becomes due. Default and maximum: a
            year. A restarted peer waits a minute for the result of a running job, even beyond this timeout.
          examples: [30s, PT30S]
          pattern: ^(?=.*[1-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|([0-9]{1,9} ?(ms|sec|[sS]|min|m|[hH]|[dD]) ?){1,5})$
        labels:
          type: [object, "null"]
          propertyNames: {pattern: '^[^=\x00-\x20][^=\x00]{0,62}$'}
          additionalProperties:
            type: string
            pattern: ^[^\x00]{0,255}$
          description: >-
            Name-value pairs by which job lists can be filtered. At most 32 labels, with names of 1 to 63 characters
            without =, and values of at most 255 characters.
          examples: [{team: search}]
          maxProperties: 32
        maxAttempts:
          type: [integer, "null"]
          format: int32
          description: >-
            Maximum number of attempts. Unless the work type or its queue sets another default, it is 3, or the peer's
            limit if that is lower.
          examples: [3]
          maximum: 2147483647
          minimum: 1
        delivery:
          anyOf:
            - type: string
              enum: [AT_LEAST_ONCE, AT_MOST_ONCE]
            - type: "null"
          description: >-
            AT_LEAST_ONCE: another worker tries after a failure, so the job may run more than once. AT_MOST_ONCE: no
            retry once a worker may have started. Default: AT_LEAST_ONCE, unless the work type declares AT_MOST_ONCE.
        requirements:
          anyOf: [{$ref: "#/components/schemas/Requirements"}, {type: "null"}]
          description: "Requirements on the worker's attributes. Default: none."
        priority:
          anyOf:
            - type: string
              enum: [HIGH, NORMAL, LOW]
            - type: "null"
          description: >-
            Priority in the store's queue. While jobs of all priorities are waiting, six of every ten jobs that start
            are HIGH, three are NORMAL and one is LOW. Default: NORMAL.
        attemptTimeout:
          type: [string, "null"]
          description: >-
            Timeout for each attempt, after which another worker gets the job. Unless the work type or its queue sets
            another default, it is ten minutes for a job without a timeout, and otherwise the job's remaining time.
          examples: [10s, PT10S]
          pattern: ^(?=.*[1-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|([0-9]{1,9} ?(ms|sec|[sS]|min|m|[hH]|[dD]) ?){1,5})$
        workers:
          type: [array, "null"]
          description: "Peer ids of the only workers that may run the job. Default: any worker."
          items: {$ref: "#/components/schemas/PeerId"}
          maxItems: 64
        callback:
          type: [string, "null"]
          description: >-
            URL that gets the callback jobEnded, whatever the outcome. Its address must be public, or in the peer's
            grapevine.callbacks.allowed-networks. Default: none.
          maxLength: 2048
          pattern: ^https?://
        runAt:
          type: [string, "null"]
          format: date-time
          description: >-
            The job is SCHEDULED until this time, at most ten years ahead. A time in the past means now.
        delay:
          anyOf: [{$ref: "#/components/schemas/Delay"}, {type: "null"}]
          description: Like runAt, but relative to now. A job cannot have both.
        backoff:
          anyOf: [{$ref: "#/components/schemas/Backoff"}, {type: "null"}]
          description: >-
            The delays between attempts. Unless the work type or its queue sets a default, they are short, and there is
            none before another worker takes over.
        concurrencyKey:
          type: [string, "null"]
          description: >-
            At most concurrencyLimit of this client's jobs with this key are active concurrently. Due jobs acquire the
            key in submission order. A job holds its key during a backoff.
          examples: [customer-17]
          pattern: ^[^\x00]{1,255}$
        concurrencyLimit:
          type: [integer, "null"]
          format: int32
          description: >-
            Maximum number of concurrently active jobs with the same concurrencyKey, which is then required. Default: 1.
          maximum: 1000
          minimum: 1
        after:
          type: [array, "null"]
          description: >-
            Jobs and batches of this client, in this store, that must succeed before the job starts. If one of them
            finishes without success, the job is cancelled. A child cannot be named.
          items: {type: string, format: uuid}
          maxItems: 100
        afterAny:
          type: [array, "null"]
          description: Like after, but the job starts once these jobs have finished, with any outcome.
          items: {type: string, format: uuid}
          maxItems: 100
        uniqueKey:
          type: [string, "null"]
          description: >-
            Deduplicates waiting jobs. While a job with the same client, type and key has not started, another
            submission creates nothing and returns that job, whose payload and due time are unchanged. It cannot be
            combined with after, afterAny or payloadFrom.
          minLength: 1
          maxLength: 255
        payloadFrom:
          type: [string, "null"]
          format: uuid
          description: >-
            An alternative to payload: the id of one of your own jobs, whose result becomes the payload once that job
            has succeeded. A job needs exactly one of payload and payloadFrom. It cannot be used for a type whose
            payload has requirements or secrets, and cannot name a child.
      required: [type]
      if: {required: [payloadFrom]}
      else: {required: [payload]}

    Backoff:
      type: object
      additionalProperties: false
      description: The delay between attempts. It doubles after each attempt, and jitter adds up to 10 percent.
      properties:
        initial:
          $ref: "#/components/schemas/TimeLimit"
          description: The delay after the first attempt.
        max:
          anyOf: [{$ref: "#/components/schemas/TimeLimit"}, {type: "null"}]
          description: "The maximum delay. Default: 6 hours, or initial if that is longer."
      required: [initial]

    Delay:
      type: string
      description: A duration that may be zero, such as 0s, 30s, 5m, 2h, 3d or PT30S.
      pattern: ^(?=.*[0-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|([0-9]{1,9} ?(ms|sec|[sS]|min|m|[hH]|[dD]) ?){1,5})$

    JobChanges:
      type: object
      description: The result of a bulk retry, cancellation, release or deletion.
      properties:
        items:
          type: array
          description: The retries, or the cancelled or deleted jobs, the oldest first.
          items: {$ref: "#/components/schemas/Job"}
        skipped:
          type: array
          description: The matching jobs that were not changed.
          items:
            type: object
            properties:
              id: {type: string, format: uuid}
              detail: {type: string, description: The reason.}
            required: [detail, id]
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page of matching jobs; null if there are no more.
      required: [items, nextCursor, skipped]
      example:
        {items: [{id: "01a2cf58-48ed-7562-a40b-1e4093c69b33", type: report, status: CANCELLED, result: null,
        failure: {code: CANCELLED, detail: "cancelled by the client", retryable: false},
        submittedAt: "2027-01-01T03:43:19.278Z", finishedAt: "2027-01-01T03:43:19.495Z",
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: null, workerName: null, labels: {}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, priority: NORMAL, attemptTimeout: PT10M, workers: [],
        callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: null, waitsFor: null, waitCause: null, retrying: false,
        error: "cancelled by the client", nextAttemptAt: null, retryOf: "01a2cf58-4768-701a-a40b-1e419436eef2",
        retriedBy: null, parent: null, part: null, children: null, progress: null, attempts: [], bids: [], refusals: [],
        callbackStatus: null, defaulted: [timeout, maxAttempts, delivery, attemptTimeout, backoff],
        outcomeOnly: false}], skipped: [], nextCursor: null}

    Schedule:
      type: object
      description: A job that is submitted at each tick of a cron expression or an interval.
      properties:
        name: {type: string, example: nightly-report}
        cron: {type: [string, "null"], example: "0 3 * * *"}
        zone: {type: [string, "null"], example: Europe/Berlin}
        every:
          type: [string, "null"]
          description: The interval as an ISO 8601 duration, if the schedule has one. Then cron and zone are null.
          example: PT45M
        job:
          anyOf: [{$ref: "#/components/schemas/JobSubmission"}, {type: "null"}]
          description: >-
            The job to submit, with secrets masked as ***. Defaults are filled in, except those that a worker may
            declare. Like cron, zone and every, it is null if the stored schedule is corrupt.
        submitter:
          type: string
          description: Name of the client that owns the schedule and its jobs.
        nextRunAt:
          type: [string, "null"]
          format: date-time
          description: The next tick; null while the schedule is paused or stopped.
        lastJob:
          type: [string, "null"]
          format: uuid
          description: The latest job that the schedule has submitted; null before the first.
        lastJobStatus:
          anyOf:
            - type: string
              x-extensible-enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, FAILED, CANCELLED, EXPIRED, REFUSED]
            - type: "null"
          description: The status of that job.
        paused: {type: boolean}
        stopped:
          type: [string, "null"]
          description: >-
            Why the schedule has stopped and needs manual intervention, for example because its key was revoked;
            otherwise null.
        skippedTurns: {type: integer, format: int64, description: Number of ticks that were skipped while the schedule was not paused.}
        lastSkippedAt: {type: [string, "null"], format: date-time}
        lastSkipReason: {type: [string, "null"]}
      required:
        [cron, every, job, lastJob, lastJobStatus, lastSkipReason, lastSkippedAt, name, nextRunAt, paused, skippedTurns, stopped, submitter, zone]
      example:
        {name: nightly, cron: "0 3 * * *", zone: Europe/Berlin, every: null, job: {type: echo, payload: {report: sales},
        labels: {schedule: nightly}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE, requirements: null,
        priority: NORMAL, attemptTimeout: PT10M, workers: [],
        callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null, after: [],
        afterAny: [], uniqueKey: null, payloadFrom: null}, submitter: "127.0.0.1", paused: false, stopped: null,
        nextRunAt: "2027-01-02T02:00:00Z", lastJob: null, lastJobStatus: null, skippedTurns: 0, lastSkippedAt: null,
        lastSkipReason: null}

    SchedulePage:
      type: object
      description: Schedules, in the order of their names.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Schedule"}}
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page; null on the last one.
      required: [items, nextCursor]
      example:
        {items: [{name: nightly, cron: "0 3 * * *", zone: Europe/Berlin, every: null, job: {type: echo, payload: {report: sales},
        labels: {schedule: nightly}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE, requirements: null,
        priority: NORMAL, attemptTimeout: PT10M, workers: [],
        callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null, after: [],
        afterAny: [], uniqueKey: null, payloadFrom: null}, submitter: "127.0.0.1", paused: false, stopped: null,
        nextRunAt: "2027-01-02T02:00:00Z", lastJob: null, lastJobStatus: null, skippedTurns: 0, lastSkippedAt: null,
        lastSkipReason: null}], nextCursor: null}

    ScheduleSubmission:
      type: object
      additionalProperties: false
      description: >-
        A schedule to store. Null is the same as omitting the field. Response-only fields are ignored, and other unknown
        fields are rejected.
      properties:
        cron:
          type: [string, "null"]
          description: Five fields as in a crontab, or six with the seconds first as in Spring's CronExpression. Five fields that the two read differently are refused.
          examples: ["0 3 * * *"]
          maxLength: 255
        zone:
          type: [string, "null"]
          description: "The time zone of the expression. Default: UTC."
          examples: [Europe/Berlin]
        every:
          type: [string, "null"]
          description: >-
            An interval from one second to ten years, in place of cron and zone. The first tick is one interval after the
            schedule is created. Storing it again with the same interval does not move the ticks.
          examples: [45m, PT45M]
          pattern: ^(?=.*[1-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|([0-9]{1,9} ?(ms|sec|[sS]|min|m|[hH]|[dD]) ?){1,5})$
        job:
          $ref: "#/components/schemas/JobSubmission"
          description: >-
            The job to submit. It must not have runAt, delay, after, afterAny, payloadFrom or uniqueKey, and its payload
            may be at most 128 KB.
        paused:
          type: [boolean, "null"]
          description: >-
            Whether the schedule is paused. If omitted, the current state is kept. Unless paused is the only field, job
            and either cron or every are required.
      dependentRequired: {cron: [job], every: [job]}

    Queue:
      type: object
      description: The jobs and the rules of one work type. A parent and each of its children count as jobs.
      properties:
        type: {type: string, example: report}
        waiting: {type: integer, format: int64, description: The jobs that are due and have no worker.}
        scheduled: {type: integer, format: int64, description: "The jobs that are waiting for their start time, their concurrency key or other jobs."}
        running: {type: integer, format: int64}
        dead: {type: integer, format: int64, description: "The jobs that are FAILED, EXPIRED or REFUSED, and have no retry."}
        oldestWaitingFor: {type: [string, "null"], description: The age of the oldest waiting job; null if no job is waiting., example: PT4M}
        workers: {type: integer, format: int64, description: The number of machines that offer the type.}
        paused: {type: boolean}
        rateLimit:
          anyOf: [{$ref: "#/components/schemas/RateLimit"}, {type: "null"}]
        reward: {type: integer, format: int64, description: What a worker earns for each job or item that succeeds.}
        defaults: {$ref: "#/components/schemas/QueueDefaults"}
      required: [dead, defaults, oldestWaitingFor, paused, rateLimit, reward, running, scheduled, type, waiting, workers]
      example:
        {type: report, waiting: 1, scheduled: 0, running: 0, dead: 0, oldestWaitingFor: "PT0.488S", workers: 0, paused: true,
        rateLimit: null, reward: 0, defaults: {attemptTimeout: null, maxAttempts: null, backoff: null}}

    QueueDefaults:
      type: object
      additionalProperties: false
      description: >-
        Default options for new jobs of this type, subject to the peer's limits. An update replaces all three options,
        so an empty object removes them. A schedule keeps the defaults that applied when it was created.
      properties:
        attemptTimeout:
          anyOf: [{$ref: "#/components/schemas/TimeLimit"}, {type: "null"}]
        maxAttempts:
          type: [integer, "null"]
          format: int32
          minimum: 1
          maximum: 2147483647
        backoff:
          anyOf: [{$ref: "#/components/schemas/Backoff"}, {type: "null"}]

    QueuePage:
      type: object
      description: Queues, in the order of their types.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Queue"}}
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page; null on the last one.
      required: [items, nextCursor]
      example:
        {items: [{type: echo, waiting: 0, scheduled: 0, running: 0, dead: 0, oldestWaitingFor: null, workers: 3,
        paused: false, rateLimit: null, reward: 0, defaults: {attemptTimeout: null, maxAttempts: null, backoff: null}}],
        nextCursor: null}

    QueueActivity:
      type: object
      description: The last hour of one queue, in twelve periods of five minutes, the oldest first.
      properties:
        type: {type: string, example: report}
        succeeded:
          type: array
          description: The jobs that succeeded in each period.
          items: {type: integer, format: int64}
        failed:
          type: array
          description: The jobs that ended as FAILED, EXPIRED or REFUSED in each period.
          items: {type: integer, format: int64}
        medianRunTime:
          type: [string, "null"]
          description: >-
            The median run time of the last 200 successful jobs of the past hour, from the ledger and across all
            requesters; null if there are none.
          example: PT0.7S
        p95RunTime: {type: [string, "null"], description: The 95th percentile of the same run times., example: PT2S}
      required: [failed, medianRunTime, p95RunTime, succeeded, type]

    QueueActivityPage:
      type: object
      description: The 100 queues with the most finished jobs, busiest first.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/QueueActivity"}}
      required: [items]
      example:
        {items: [{type: echo, succeeded: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 8], failed: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0],
        medianRunTime: "PT0.015S", p95RunTime: "PT0.068S"}]}

    QueueChange:
      type: object
      additionalProperties: false
      description: >-
        New rules for a queue. Null is the same as omitting the field, except for rateLimit. Response-only fields are
        ignored, and other unknown fields are rejected.
      properties:
        defaults:
          anyOf: [{$ref: "#/components/schemas/QueueDefaults"}, {type: "null"}]
        paused:
          type: [boolean, "null"]
          description: >-
            A paused queue accepts jobs but does not start them. Waiting jobs do not expire, and their timeouts restart
            when the queue is resumed.
        rateLimit:
          anyOf: [{$ref: "#/components/schemas/RateLimit"}, {type: "null"}]
          description: Null removes the limit.
        reward:
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 1000000
          description: >-
            What a worker earns for each job or batch item that succeeds. A change applies within about a second.
            Rewards are only recorded; Grapevine makes no payments.

    RateLimit:
      type: object
      additionalProperties: false
      description: >-
        Limits the number of attempts and batch items that are awarded in any period of length per to the value of jobs.
        The work starts shortly after its award.
      properties:
        jobs: {type: integer, format: int32, minimum: 1, maximum: 1000000000}
        per: {$ref: "#/components/schemas/TimeLimit", description: A duration from 0.1 seconds to 366 days., examples: [1m]}
      required: [jobs, per]

    LabelPair:
      type: string
      description: A label as name=value.
      pattern: ^[^=\x00-\x20][^=\x00]{0,62}=[^\x00]{0,255}$

    Load:
      type: object
      description: Load of a worker, as it reports it.
      properties:
        running:
          type: integer
          format: int32
          description: Running attempts.
        reserved:
          type: integer
          format: int32
          description: Slots that are reserved for requesters.
        slots:
          type: integer
          format: int32
          description: Maximum number of concurrent attempts.
        cpu:
          type: number
          format: double
          description: CPU utilization, from 0 to 1.
        memory:
          type: number
          format: double
          description: Memory utilization, from 0 to 1.
      required: [cpu, memory, reserved, running, slots]

    Member:
      type: object
      description: A peer that belongs to the network.
      properties:
        peerId: {type: string}
        name:
          type: [string, "null"]
          description: Name of the peer; null if unknown.
        self:
          type: boolean
          description: Whether this is the responding peer.
        administrator:
          type: boolean
          description: Whether it can invite and remove machines.
        invitedBy:
          type: [string, "null"]
          description: >-
            Peer id of the administrator that admitted this member; null for the first machine, and if the network has
            no member list.
        connected:
          type: boolean
          description: Whether the member is connected to the responding peer.
        lastSeen:
          type: [string, "null"]
          format: date-time
          description: >-
            Time of the member's last announcement, which is remembered across restarts; null for this peer, or if none
            was received.
        version:
          type: [string, "null"]
          description: The member's Grapevine version; null if it is not connected and has not announced itself recently.
        types:
          type: [array, "null"]
          items: {type: string}
          description: The only work types that the member may run; null for a full member.
        children:
          type: boolean
          description: Whether the member may return child jobs as a job's result; always true for a full member.
        pool:
          type: [string, "null"]
          description: The name of its pool; null if it has none.
      required: [administrator, children, connected, invitedBy, lastSeen, name, peerId, pool, self, types, version]

    Pool:
      type: object
      description: Workers that share one invitation. They remain listed as members for ten minutes after they disconnect.
      properties:
        peerId:
          type: string
          description: The id by which the pool is changed or removed.
        name: {type: string}
        types:
          type: array
          items: {type: string}
          description: The only work types that the pool's machines may run.
        children:
          type: boolean
          description: Whether the pool's machines may return child jobs as a job's result.
        invitedBy:
          type: string
          description: Peer id of the administrator that created the pool, or last set its types.
      required: [children, invitedBy, name, peerId, types]

    MemberPage:
      type: object
      description: Members, this peer first, then the connected ones.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Member"}}
        pools: {type: array, items: {$ref: "#/components/schemas/Pool"}}
        removed:
          type: array
          description: The machines that were removed, and not invited again.
          items:
            type: object
            properties:
              peerId: {type: string}
              name: {type: [string, "null"]}
            required: [name, peerId]
        privateNetwork:
          type: boolean
          description: Whether the network has a key. Invitations and removals need one.
      required: [items, pools, privateNetwork, removed]
      example:
        {items: [{peerId: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", name: server, self: true,
        administrator: false, invitedBy: null, connected: false, lastSeen: null, version: "0.1.0-SNAPSHOT",
        types: null, children: true, pool: null}], pools: [], removed: [], privateNetwork: false}

    Network:
      type: object
      description: The connections and topics of this peer.
      properties:
        peerId:
          type: string
          description: This peer.
        name:
          type: [string, "null"]
          description: Name of the peer; null if unknown.
        addresses:
          type: array
          description: Multiaddrs at which other peers can dial it.
          items: {type: string}
        connections: {type: array, items: {$ref: "#/components/schemas/Connection"}}
        topics: {type: array, items: {$ref: "#/components/schemas/Topic"}}
      required: [addresses, connections, name, peerId, topics]
      example:
        {peerId: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", name: server,
        addresses: ["/ip4/127.0.0.1/tcp/34429/p2p/12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k"],
        connections: [{peerId: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", name: worker-1,
        address: "/ip4/127.0.0.1/tcp/40034", outbound: false, agent: "grapevine/0.1.0-SNAPSHOT"}],
        topics: [{name: "/grapevine/1/outcomes", subscribers: [], mesh: []}]}

    Outcome:
      type: object
      description: The outcome of a job, as its requester broadcast it.
      properties:
        position:
          type: integer
          format: int64
          description: Position in the ledger of this peer, from 1.
        heardAt: {type: string, format: date-time}
        conflicting:
          type: boolean
          description: >-
            Whether the requester has previously broadcast a different outcome for this job. If so, this outcome is not
            counted in totals.
        jobId: {type: string, format: uuid}
        type: {type: string, example: echo}
        status:
          type: string
          description: One of the five final statuses.
          x-extensible-enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]
        requester: {type: string}
        requesterName:
          type: [string, "null"]
          description: Name of the requester; null if unknown.
        worker:
          type: [string, "null"]
          description: The worker that delivered the result, or whose failure was final.
        workerName:
          type: [string, "null"]
          description: Name of the worker; null if unknown.
        attempts:
          type: integer
          format: int32
          description: Number of attempts.
        failure: {anyOf: [{$ref: "#/components/schemas/Failure"}, {type: "null"}]}
        resultDigest:
          type: [string, "null"]
          description: >-
            HMAC-SHA256 of the result's digest, in hexadecimal, with a key that only the requester and the worker have.
        usage:
          anyOf: [{$ref: "#/components/schemas/Usage"}, {type: "null"}]
          description: The resource usage, as reported by the worker.
        reward:
          type: integer
          format: int64
          description: The worker's reward, as reported by the requester.
        envelope:
          type: integer
          format: int64
          description: This peer's number for the signed envelope that contains the outcome.
        place:
          type: integer
          format: int32
          description: Index of the outcome in the envelope, from 0.
      required:
        [attempts, conflicting, envelope, failure, heardAt, jobId, place, position, requester, requesterName,
        resultDigest, reward, status, type, usage, worker, workerName]

    OutcomePage:
      type: object
      description: Outcomes, the latest first.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Outcome"}}
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page; null on the last one.
      required: [items, nextCursor]
      example:
        {items: [{position: 2, heardAt: "2027-01-01T03:43:17.790Z", conflicting: false,
        jobId: "01a2cf58-425f-72bb-a40b-1e45c6634f66", type: echo, status: SUCCEEDED,
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server,
        worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1, attempts: 1, failure: null,
        resultDigest: "7311c694c7c3b3f8b74e5f0e3e0ab4c74ed2b574a6af4384facd502a05576693", usage: {runTime: "PT0.029S",
        payloadSize: 33, resultSize: 33}, reward: 0, envelope: 2, place: 0}], nextCursor: "2"}

    PeerId:
      type: string
      description: The id of a peer, which is its Ed25519 public key in base58.
      pattern: ^12D3KooW[1-9A-HJ-NP-Za-km-z]{44}$

    Problem:
      type: object
      description: The body of every error, as RFC 9457 defines it.
      properties:
        type:
          type: string
          description: Relative URI reference that identifies the problem type. The set of types is closed.
          example: /problems/job-not-found
        title:
          type: string
          description: A short summary, which is the same for all problems of a type.
          example: Job not found
        status:
          type: integer
          format: int32
          description: HTTP status of the response.
          example: 404
        detail:
          type: string
          description: What happened and what to do.
        instance:
          type: string
          description: Id of this occurrence in the peer's log.
        errors:
          type: array
          description: The invalid parts of the request.
          items: {$ref: "#/components/schemas/Fault"}
      required: [detail, status, title, type]

    ProblemKind:
      type: object
      description: A type of problem.
      properties:
        type: {type: string, example: /problems/job-not-found}
        title: {type: string, example: Job not found}
        status: {type: integer, format: int32, example: 404}
        description:
          type: string
          description: What it means and what to do.
      required: [description, status, title, type]
      example:
        {type: "/problems/job-not-found", title: "Job not found", status: 404,
        description: "This peer has no job with this id that this client may use."}

    Progress:
      type: object
      description: Progress of an attempt.
      properties:
        percent: {type: integer, format: int32, maximum: 100, minimum: 0}
        message:
          type: string
          description: A human-readable message; may be empty.
        at:
          type: string
          format: date-time
          description: When the requester received it.
      required: [at, message, percent]

    Refusal:
      type: object
      description: A worker's refusal to bid for a job.
      properties:
        worker: {type: string}
        workerName:
          type: [string, "null"]
          description: Name of the worker; null if unknown.
        reason: {type: string, x-extensible-enum: [BUSY, NOT_ALLOWED, SHUTTING_DOWN, UNSUITABLE, UNAVAILABLE]}
        detail:
          type: string
          description: Human-readable details; may be empty.
      required: [detail, reason, worker, workerName]

    Requirement:
      type: object
      additionalProperties: false
      description: A requirement on one attribute of the worker.
      properties:
        attribute:
          type: string
          description: Name of the worker's attribute.
          examples: [region]
          maxLength: 63
          minLength: 1
          pattern: ^( *[!-~][ -~]*)?$
        is:
          type: string
          description: >-
            EQUALS: exactly the value. DIFFERS: another value, or no such attribute. ONE_OF: one of several
            comma-separated values. CONTAINS: the attribute is a comma-separated list that contains the value. AT_LEAST,
            AT_MOST: numeric comparison. USES: like AT_LEAST, and the job occupies the given amount of the attribute
            while it runs.
          enum: [EQUALS, DIFFERS, ONE_OF, CONTAINS, AT_LEAST, AT_MOST, USES]
        value:
          type: string
          description: The value to compare with. It is always a string, even for numbers.
          examples: [eu]
          maxLength: 255
          pattern: ^[ -~]*$
      required: [attribute, is, value]
      if: {properties: {is: {enum: [AT_LEAST, AT_MOST]}}}
      then: {properties: {value: {pattern: "^-?[0-9]{1,18}([.][0-9]{1,12})?$"}}}
      else:
        if: {properties: {is: {const: USES}}}
        then: {properties: {value: {pattern: "^([1-9][0-9]{0,17}([.][0-9]{1,12})?|0[.][0-9]{0,11}[1-9])$"}}}
        else:
          if: {properties: {is: {const: CONTAINS}}}
          then: {properties: {value: {pattern: "^([^, ]([^,]*[^, ])?)?$"}}}

    Requirements:
      type: object
      additionalProperties: false
      description: Requirements on the worker's attributes; at most 16, hard and soft together.
      properties:
        hard:
          type: array
          description: A worker must meet all of these requirements to get the job.
          items: {$ref: "#/components/schemas/Requirement"}
        soft:
          type: array
          description: Workers that meet more of these are preferred.
          items: {$ref: "#/components/schemas/Requirement"}

    Result:
      type: object
      description: The result of a job; its bytes are at /api/v1/jobs/{id}/result.
      properties:
        mediaType:
          type: [string, "null"]
          description: Null in lists.
          example: application/json
        size:
          type: integer
          format: int64
          description: Size in bytes, including all files.
        digest:
          type: [string, "null"]
          description: >-
            SHA-256 of the bytes, in hexadecimal. For JSON with files, it covers the JSON and the file list. Null in
            lists.
          example: 44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a
        json:
          description: >-
            The result itself, as the worker wrote it, if it is JSON of at most 64 KiB. Each file is replaced by a
            relative link, and the links count towards the limit. Null in lists, and for a result that is a single file.
        files:
          type: array
          description: Its first 100 files. Absent in lists, and if it has none.
          items: {$ref: "#/components/schemas/JobFile"}
        gone: {type: boolean, description: True if its body or one of these files has been deleted. Otherwise absent.}
      required: [digest, json, mediaType, size]

    ValueWithFiles:
      type: object
      description: A payload or result that is JSON with files.
      properties:
        mediaType: {type: string, description: The media type of the value itself., example: application/json}
        json:
          description: The value, with a null placeholder for each file.
        files: {type: array, items: {$ref: "#/components/schemas/JobFile"}}
      required: [files, json, mediaType]
      example:
        {mediaType: "application/vnd.grapevine.fields+json", json: {file: null}, files: [{place: "/file", name: "hello.txt",
        mediaType: text/plain, size: 5, digest: "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824",
        url: "/api/v1/jobs/01a2cf58-4d9e-77cc-a40b-1e4f1c6f7337/files/2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824?name=hello.txt"}]}

    JobFile:
      type: object
      description: A file of a payload or result.
      properties:
        place: {type: string, description: The JSON pointer to the file's null placeholder; empty if the file is the entire value., example: /pages/0}
        name: {type: string, description: "Its base name, of at most 200 bytes.", example: cover.png}
        mediaType: {type: string, example: image/png}
        size: {type: integer, format: int64, description: Size in bytes.}
        digest: {$ref: "#/components/schemas/Digest"}
        url: {type: string, description: "The path of getJobFile for this file."}
        gone: {type: boolean, description: True if it has been deleted. Otherwise absent.}
      required: [digest, mediaType, name, place, size, url]

    Digest:
      type: string
      description: A SHA-256 in lower-case hexadecimal.
      pattern: ^[0-9a-f]{64}$

    Digests:
      type: object
      additionalProperties: false
      description: Files, named by their digests.
      properties:
        digests: {type: array, maxItems: 1000, items: {$ref: "#/components/schemas/Digest"}}
      required: [digests]
      example: {digests: [ec31682fde561917952ff78a7a8adeffd0febc372dd26871916c46c630381b45]}

    LoginLink:
      type: object
      description: A link that logs a browser in.
      properties:
        fragment:
          type: string
          description: The URL fragment to append to the web UI's address; empty if the API needs no key.
      required: [fragment]
      example: {fragment: "#login=…"}

    LoginToken:
      type: object
      description: A token that is used instead of a key.
      properties:
        token:
          type: string
          description: The bearer token to send instead of the key; empty if the API needs no key.
      required: [token]
      example: {token: "…"}

    Session:
      type: object
      description: The name and the rights of the client.
      properties:
        name:
          type: string
          description: >-
            The key's name, or oidc: followed by the token's subject. If the API needs no key, the name is "everyone".
          example: admin
        rights:
          type: array
          description: Any of metrics, read, submit and admin.
          example: [metrics, read, submit]
          items: {type: string}
      required: [name, rights]
      example: {name: everyone, rights: [metrics, read, submit, admin]}

    Topic:
      type: object
      description: A gossip topic.
      properties:
        name: {type: string}
        subscribers:
          type: array
          description: Connected peers that subscribe.
          items: {type: string}
        mesh:
          type: array
          description: Peers that exchange full messages with this one.
          items: {type: string}
      required: [mesh, name, subscribers]

    Usage:
      type: object
      description: The resources that an attempt used on its worker.
      properties:
        runTime:
          type: string
          example: PT0.012S
          pattern: ^P([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9]+([.][0-9]+)?S)?)?$
        payloadSize:
          type: integer
          format: int64
          description: Bytes of the payload.
        resultSize:
          type: integer
          format: int64
          description: Bytes of the result.
      required: [payloadSize, resultSize, runTime]

    TimeLimit:
      type: string
      description: A positive duration, such as 500ms, 30s, 5m, 2h, 3d or PT30S.
      pattern: ^(?=.*[1-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|([0-9]{1,9} ?(ms|sec|[sS]|min|m|[hH]|[dD]) ?){1,5})$

    WorkTotal:
      type: object
      description: One peer's totals over the outcomes that have a result.
      properties:
        peerId:
          type: string
          description: The peer that performed or requested the work.
        name:
          type: [string, "null"]
          description: Name of the peer; null if unknown.
        jobs:
          type: integer
          format: int64
          description: Number of jobs with a result, including results that report a failure.
        runTime:
          type: string
          example: PT1H0.5S
          pattern: ^P([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9]+([.][0-9]+)?S)?)?$
        payloadSize:
          type: integer
          format: int64
          description: Bytes of all payloads.
        resultSize:
          type: integer
          format: int64
          description: Bytes of all results.
      required: [jobs, name, payloadSize, peerId, resultSize, runTime]

    Reward:
      type: object
      description: What one payee has earned in one month. The kind and the id together identify the payee.
      properties:
        month: {type: string, description: "The month in UTC."}
        kind:
          type: string
          description: >-
            How the workers were admitted. DEPLOYMENT means the peers that have the cluster's secret, or the
            application's own instances.
          x-extensible-enum: [DEPLOYMENT, MACHINE, POOL]
        id: {type: string, description: "The peer id of a machine, or the name of a pool. For DEPLOYMENT, it is the workers' pool attribute, or empty."}
        name: {type: [string, "null"], description: "The machine's latest self-chosen name, which need not be unique."}
        reward: {type: integer, format: int64}
        jobs: {type: [integer, "null"], format: int64, description: The number of rewarded jobs. Null if part of the total predates the counting of jobs.}
      required: [id, jobs, kind, month, name, reward]

    Rewards:
      type: object
      description: Sums of rewards, the oldest month first.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Reward"}}
      required: [items]
      example: {items: [{month: "2030-01", kind: POOL, id: gpus, name: null, reward: 1250, jobs: 250}]}

    WorkTotalPage:
      type: object
      description: Sums of work, the longest run time first.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/WorkTotal"}}
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page; null on the last one.
      required: [items, nextCursor]
      example:
        {items: [{peerId: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", name: worker-1, jobs: 6,
        runTime: "PT0.093997774S", payloadSize: 133, resultSize: 133}], nextCursor: null}

    WorkType:
      type: object
      description: A work type of this peer or of one of its workers.
      properties:
        name: {type: string, example: echo}
        description:
          type: string
          description: What the work type does; empty if its handler provides no description.
        payloadSchema:
          description: JSON Schema (draft 2020-12) of the payload.
        example:
          description: A valid payload; null if its handler gives none.
      required: [description, example, name, payloadSchema]

    WorkTypeName:
      type: string
      description: The name of a work type; see /api/v1/work-types.
      pattern: ^[a-z0-9]([a-z0-9.-]{0,62}[a-z0-9])?$

    WorkTypePage:
      type: object
      description: Work types in the order of their names.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/WorkType"}}
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page; null on the last one.
      required: [items, nextCursor]
      example:
        {items: [{name: echo,
        description: "Returns the payload unchanged. The payload can request a delay or a failure.",
        payloadSchema: {description: "Any JSON. In an object, these fields control the run."}, example: {message: hello,
        delay: "PT0.2S"}}], nextCursor: null}

    Worker:
      type: object
      description: A known peer.
      properties:
        peerId: {type: string}
        name:
          type: [string, "null"]
          description: Name of the peer; null if unknown.
        workTypes:
          type: array
          description: The work types that the peer currently offers; empty for a peer that only submits jobs.
          items: {type: string}
        obstacles:
          type: object
          additionalProperties: {type: string}
          description: The work types that the peer currently cannot run, each with the reason, such as a full disk.
        failing:
          type: array
          items: {$ref: "#/components/schemas/FailingType"}
          description: >-
            The work types that this worker keeps failing while other workers succeed. The responding peer sends it only
            an occasional trial job of these types, until one succeeds.
        codeVersion:
          type: [string, "null"]
          description: >-
            The version of the handler code, or null. It is the attribute code-version if the owner has set that, and
            otherwise a hash of the sources of the Python tasks, which jobs cannot require.
        reloadFailure:
          type: [string, "null"]
          description: Why the worker's latest reload failed, in which case it still runs older code; otherwise null.
        attributes:
          type: object
          additionalProperties: {type: string}
          description: >-
            The self-reported machine attributes that jobs can require: cpus (the processors available to jobs),
            memory-mb (in MiB), os, arch and name; gpus and gpu-model if the machine has NVIDIA GPUs; and any attributes
            that its operator has added.
          example: {cpus: "8", memory-mb: "32000", os: linux, arch: amd64, name: studio}
        load:
          anyOf: [{$ref: "#/components/schemas/Load"}, {type: "null"}]
          description: Its latest load; null for a peer that does no work.
        lastSeen:
          type: string
          format: date-time
          description: Time of its last announcement.
        version:
          type: string
          description: Version of its software.
        capabilities:
          type: array
          description: The optional protocol features that the peer supports.
          items: {type: string}
        self:
          type: boolean
          description: Whether this is the responding peer.
        reach:
          anyOf: [{$ref: "#/components/schemas/Reach"}, {type: "null"}]
          description: >-
            How the peer is reached. Null for a peer that this peer has never dialled, and for this peer until its
            reachability is known.
      required: [attributes, capabilities, codeVersion, failing, lastSeen, load, name, obstacles, peerId, reach, reloadFailure, self, version, workTypes]

    FailingType:
      type: object
      description: A work type for which a worker is quarantined, so that it gets only trial jobs.
      properties:
        type: {type: string}
        lastJob:
          type: string
          description: Id of the latest job that the worker has failed.
        lastError:
          type: [string, "null"]
          description: The error of that attempt; null if the client may not read that job.
      required: [lastError, lastJob, type]

    Reach:
      type: object
      description: How this peer reaches another peer. In this peer's own entry, how other peers reach it.
      properties:
        way: {type: string, x-extensible-enum: [DIRECT, RELAYED, UNREACHABLE]}
        relay:
          type: [string, "null"]
          description: The relay's peer id; null unless way is RELAYED.
        relayName:
          type: [string, "null"]
          description: Name of the relay; null if unknown.
        detail:
          type: string
          description: A human-readable explanation of how this was determined.
      required: [detail, relay, relayName, way]

    WorkerPage:
      type: object
      description: Peers in the order of their ids.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Worker"}}
        nextCursor:
          type: [string, "null"]
          description: The cursor for the next page; null on the last one.
      required: [items, nextCursor]
      example:
        {items: [{peerId: "12D3KooWFRCnLFbcJfN8XG3CWpLJwFNKNtmKymRxkMvuWnckvXaZ", name: worker-3, workTypes: [echo,
        web-scrape], obstacles: {http: "the endpoint of http accepts no connections"}, failing: [], codeVersion: null,
        reloadFailure: null, attributes: {arch: amd64, cpus: "2", memory-mb: "24102", name: worker-3, os: linux},
        load: {running: 0, reserved: 1, slots: 2, cpu: 1.0, memory: 0.36}, lastSeen: "2027-01-01T03:43:17.047Z",
        version: "0.1.0-SNAPSHOT", capabilities: [ledger], self: false, reach: {way: DIRECT, relay: null, relayName: null,
        detail: "It dialled this machine from /ip4/127.0.0.1/tcp/40056."}}], nextCursor: null}
