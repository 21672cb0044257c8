# The contract of Grapevine's HTTP API, written by hand. A peer serves this file, and refuses query parameters that it
# does not name. ContractAgreementTest holds the controllers and their records against this file.
openapi: "3.1.0"
info:
  title: Grapevine
  description: |-
    Grapevine is a job queue. You submit a job to a peer, which finds a worker and keeps the result. To try it, open **Submit a job** and press **Execute**. If your peer needs a key, first paste it into **Authorize**.

    | You have | Post it to | You get |
    |---|---|---|
    | A JSON value | `/api/v1/jobs` | One job |
    | A file or a form | `/api/v1/queues/{type}/jobs` | One job |
    | Up to 1 000 unrelated jobs | `/api/v1/jobs/bulk` | A job for each, stored all or none |
    | Up to 100 000 inputs of one type | `/api/v1/batches` | One batch, with a stream of results |

    Times are RFC 3339, and durations are ISO 8601 (in requests also 30s, 5m, 2h). Every error is an RFC 9457 problem, of a type that is listed at /problems. A client must accept new members in answers, and new values wherever they are listed as x-extensible-enum.
  version: "1"
servers:
  - url: /
tags:
  - name: jobs
    description: Submit, follow and retry jobs.
  - name: queues
    description: The jobs of each work type, with pauses and rate limits.
  - name: schedules
    description: Submit a job at each tick of a cron expression.
  - name: batches
    description: Submit thousands of items at once and stream their results.
  - name: files
    description: Fetch the files of a job, and upload a file once for many jobs.
  - name: access
    description: Keys and rights.
  - name: network
    description: This peer, the peers that it knows, and the work that they do.
  - name: members
    description: Invite machines to a private network, and remove them.
  - name: ledger
    description: The signed outcomes that all peers have broadcast.
  - name: problems
    description: The types of problems.

# Swagger UI shows the operations of a tag in this order, so the most common ones come first.
paths:
  /api/v1/jobs:
    post:
      operationId: submitJob
      tags: [jobs]
      summary: Submit a job
      description: >-
        The answer comes when the job is stored; its Location has the progress. With Prefer: wait=N the answer waits up
        to N seconds for the outcome.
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
                summary: The first worker fails, and another one delivers
                value: {type: echo, payload: {greeting: hello, failFirst: 1}}
              echo-later:
                summary: Start in two seconds, and pause for longer after each failure
                value: {type: echo, payload: {greeting: hello}, delay: 2s, maxAttempts: 10, backoff: {initial: 30s, max: 6h}}
              echo-in-turn:
                summary: Run one job of this customer at a time
                value: {type: echo, payload: {greeting: hello, delay: PT2S}, concurrencyKey: customer-17}
              echo-choosy:
                summary: Say which worker may have it, and how urgent it is
                value:
                  type: echo
                  payload: {greeting: hello}
                  requirements: {soft: [{attribute: region, is: EQUALS, value: eu}]}
                  policy: FAIR
                  priority: HIGH
                  attemptTimeout: PT10S
              web-scrape:
                summary: Read a web page (this one, which only the trial peers allow)
                value: {type: web-scrape, payload: {url: "http://localhost:8080/swagger-ui/index.html"}, timeout: PT20S}
        required: true
      responses:
        "200":
          description: "It ended within the time of Prefer: wait."
          headers:
            Preference-Applied:
              description: The longest wait.
              schema: {type: string}
            Location:
              description: Its address.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "202":
          description: It is accepted and stored.
          headers:
            Location:
              description: Its address.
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
      # Not under the top-level key webhooks, for which the TypeScript generator writes code that does not compile.
      callbacks:
        jobEnded:
          "{$request.body#/callback}":
            post:
              summary: A job or batch has ended
              description: >-
                The peer posts this to the callback URL of the submission, at least once, by the Standard Webhooks
                specification. Verify it with the secret from /api/v1/session/callback-secret, and answer within 15
                seconds. After a failure the peer tries again with growing pauses, 30 times in about three days.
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
                  description: The peer gives this callback up.
                default:
                  description: The peer tries again. It follows no redirect.
                  headers:
                    Retry-After:
                      description: The shortest pause before the next attempt; at most a day is granted.
                      schema: {type: string}
    get:
      operationId: listJobs
      tags: [jobs]
      summary: List the jobs in this peer's store
      description: >-
        The newest first, and only those that the client may use. All filters must match. Requesters that share a
        PostgreSQL database have the same list.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/LabelFilter"
        - $ref: "#/components/parameters/StatusFilter"
        - $ref: "#/components/parameters/TypeFilter"
        - $ref: "#/components/parameters/WorkerFilter"
        - name: parent
          in: query
          description: "Only the children of this job or batch, with its last step. Default: jobs without a parent, unless a worker is named."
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
            Words that a job must all have, in any case: in its id, type, status, labels, required values, worker,
            failure or the errors of its attempts, or in the first 2 KiB of a payload that this client may read.
            With it, limit counts the jobs that are searched, so a page may be empty and still have a nextCursor.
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
        A job is for its submitter, its readers and the administrators of its peer. For other clients,
        or at a peer whose store lacks the job, the answer has only what the broadcast outcome says, and outcomeOnly is
        true. Without an outcome the answer is 404, which names the requester to ask if this peer knows it.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/PreferWait"
      responses:
        "200":
          description: OK
          headers:
            Preference-Applied:
              description: "With Prefer: wait, the longest wait; absent if the peer has not granted one."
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
        Removes the job with its payload, result, log and descendants. Its idempotency key keeps its effect, and its public outcome stays
        in the ledger. The answer is 409 for an unfinished job, a child, and a job whose result a successor still
        needs. A reader of the job may not delete it.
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
        The bytes as the worker delivered them, with its media type. JSON with files has a relative link in the place of each
        file. If the header Accept names application/vnd.grapevine.files+json, those files are listed beside the JSON instead.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/PreferWait"
      responses:
        "200":
          description: The result.
          headers:
            Preference-Applied:
              description: "With Prefer: wait, the longest wait; absent if the peer has not granted one."
              schema: {type: string}
            ETag:
              description: SHA-256 of the bytes; absent for JSON with files.
              schema: {type: string}
            Content-Disposition:
              description: Has the name of a value that is one file.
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


        The body is the payload, such as a PDF, and may be empty. It keeps its media type.
        Only application/x-ndjson is relabelled, as application/jsonl. A body that is declared as JSON must be valid, and
        a work type with a schema, requirements or secrets in its payload takes only JSON.


        With a file name in the header Content-Disposition, the payload is one file of that name, whatever its media type.
        Otherwise multipart/form-data becomes JSON with up to 100 000 files. A plain form, as curl sends it, becomes an
        object of its texts and files, in which a repeated name is an array. A flat form begins with the part $, which
        has the JSON with null in the place of each file. Each further part is a file, and is named after its place, such
        as pages/0, with each step percent-encoded.


        An empty part with a SHA-256 in its header Grapevine-Digest stands for a file that this client has uploaded, or
        that one of its jobs has.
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
        - name: policy
          in: query
          description: As in JobSubmission.
          schema: {type: string, enum: [SOONEST, FAIR]}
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
        - $ref: "#/components/parameters/BatchPreferredWorker"
        - $ref: "#/components/parameters/BatchReader"
        - $ref: "#/components/parameters/BatchCallback"
        - $ref: "#/components/parameters/BatchRunAt"
        - $ref: "#/components/parameters/BatchDelay"
        - $ref: "#/components/parameters/BatchBackoff"
        - $ref: "#/components/parameters/BatchConcurrencyKey"
        - $ref: "#/components/parameters/BatchConcurrencyLimit"
        - $ref: "#/components/parameters/BatchAfter"
        - $ref: "#/components/parameters/BatchAfterAny"
      requestBody:
        description: A form keeps the name of the file. For a work type that takes plain bytes, send application/octet-stream or any other media type.
        # Generated Java clients send the first media type, but label every file as JSON if this list has JSON or a wildcard.
        content:
          multipart/form-data:
            schema: {type: object, minProperties: 1, properties: {file: {type: string, format: binary}}}
          application/octet-stream:
            schema: {type: string, format: binary}
      responses:
        "200":
          description: "It ended within the time of Prefer: wait."
          headers:
            Preference-Applied:
              description: The longest wait.
              schema: {type: string}
            Location:
              description: Its address.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "202":
          description: It is accepted and stored.
          headers:
            Location:
              description: Its address.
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
        Stores all jobs in one commit, or none of them. They may differ in everything, and each then is an ordinary job.
        If one is wrong, the pointers of the problem begin with its index, as in /jobs/17/timeout. An Idempotency-Key
        covers the whole call. The body has at most 32 MiB.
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

  /api/v1/jobs/finished:
    post:
      operationId: findFinishedJobs
      tags: [jobs]
      summary: Ask which of many jobs have finished
      description: >-
        Poll this to follow up to 1 000 jobs on one connection. The response lists at most 50 finished or missing jobs.
        Leave those out of the next request. The call changes nothing, and does not wait.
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
        Each time a job in this peer's store changes, an event named job has it as the list shows it; fast changes are
        sent as one. Children are left out. The id of an event resumes the stream at the same peer.


        An event named reload means that the stream lacks some changes: read the list. It is the first event of a new
        stream, and also comes if a stream resumes too late or at another peer, or after an outage of a shared database.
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
        Ends the delay of a job, or the pause before its next attempt. The job still waits for its predecessors, its
        concurrency key, the rules of its queue and a worker. The answer is 409 if the job runs or has ended. A reader of the
        job may not make this call.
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
        The answer is 202 when the cancellation is stored, and 503 if that takes more than eight seconds. The job gets no
        further attempt. It is CANCELLED by then. If another
        requester on the same database runs the job and does not answer, the job ends when it is back or is taken over.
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
      summary: Release the files of a finished job
      description: >-
        Ends the hour for which the files of the job and its descendants must stay. They leave the client's quota, and are the first
        to be deleted when room is short. They still stay for a successor, a retry or a callback. The call may be repeated.
        The answer is 409 for an unfinished job and for a child. A reader of the job may not release it.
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
        Makes a new job with the payload and options of one that is FAILED, EXPIRED, REFUSED or CANCELLED. It waits for the
        retries of its predecessors, and is refused if one that has to succeed is dead and has no retry.
        The new job has retryOf, and the old one keeps its outcome and gets retriedBy. A repeated call
        answers with the same new job. The successors that the failure has cancelled are retried too.
        The retry of a parent or a batch reuses the children that have succeeded.
        Options in the query replace those of the job, and of the children that run again.
        Children cannot be retried.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - name: timeout
          in: query
          description: Time for the whole retry, such as 2h.
          schema: {$ref: "#/components/schemas/TimeLimit"}
        - name: attemptTimeout
          in: query
          description: Time for one attempt, such as 30m.
          schema: {$ref: "#/components/schemas/TimeLimit"}
        - $ref: "#/components/parameters/BatchMaxAttempts"
        - $ref: "#/components/parameters/BatchBackoff"
      responses:
        "202":
          description: The new job.
          headers:
            Location:
              description: Its address.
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
        Retries the oldest jobs that match and have no retry yet, each as retryJob does. If the answer has a nextCursor,
        call again with it for newer ones. The cursor leaves out jobs that were submitted after the first call. A body is refused.
        Children are retried only with their parent.
      security: [{key: [submit]}]
      parameters:
        - name: status
          in: query
          description: "May be repeated, or have several values with commas. Default: FAILED, EXPIRED and REFUSED."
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
          description: Can only be false, since a job has only one retry. It is accepted so that the filter of a list can be reused.
          schema: {type: boolean, enum: [false]}
        - $ref: "#/components/parameters/RetryingFilter"
        - $ref: "#/components/parameters/ErrorFilter"
        - $ref: "#/components/parameters/AfterFilter"
        - name: limit
          in: query
          description: Most jobs to retry.
          schema: {type: integer, format: int32, default: 1000, maximum: 1000, minimum: 1}
        - name: cursor
          in: query
          description: The nextCursor of the page before.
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
        Cancels the newest jobs that match. Filters never match children, unless they name a worker. So a
        type that only children have matches nothing; cancel their parent instead.
        At least one filter must be given. If the answer has a nextCursor, call again
        with it for older ones. A body is refused.
      security: [{key: [submit]}]
      parameters:
        - name: status
          in: query
          description: "May be repeated, or have several values with commas. Default: all five."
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
          description: Most jobs to cancel.
          schema: {type: integer, format: int32, default: 1000, maximum: 1000, minimum: 1}
        - $ref: "#/components/parameters/PageCursor"
      responses:
        "202":
          description: The cancelled jobs, and those that ended in another way first.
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
        Deletes the newest jobs that match, each as deleteJob does. Children are deleted only with their parent.
        At least one filter must be given. If the answer has
        a nextCursor, call again with it for older ones. A body is refused.
      security: [{key: [submit]}]
      parameters:
        - name: status
          in: query
          description: "May be repeated, or have several values with commas. Default: all five."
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
          description: Most jobs to delete.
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
        One for each work type that has jobs, workers or rules. The counts are those of all clients and all requesters on
        this store. In a large store they may be some seconds old.
      security: [{key: [read]}]
      parameters:
        - name: limit
          in: query
          description: Most items in the page.
          schema: {type: integer, format: int32, default: 1000, maximum: 1000, minimum: 1}
        - name: cursor
          in: query
          description: The nextCursor of the page before.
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
      description: Every work type has a queue, so a type that has never been used has an empty one.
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
      description: The rules hold for all requesters on this store, and survive restarts. Omitted members stay as they are.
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
              reward: {summary: Record 5 for each success, value: {reward: 5}}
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
        As JSON: the history so far. As text/event-stream: the history and then each further entry until the outcome.
        The id of an event is its sequence, its name is its kind, and its data is the entry as JSON.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - name: Last-Event-ID
          in: header
          description: Sequence of the last entry that the client has.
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
          description: The client that resumes a stream has every entry already.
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
        The last 64 KiB that each attempt has logged. A line such as `--- attempt 2 ---` separates the attempts. The log
        is as private as the payload.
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
        The bytes as they were submitted, but with `***` for secrets such as the `headers` of a scrape. With payloadFrom, it is
        empty and of the type application/vnd.grapevine.pending until that job has succeeded. JSON with files is shown with a
        link for each file.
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
              description: Has the name of a value that is one file.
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
      description: The answer is 410 for every file that the job does not have, whether or not it once had it.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/FileDigest"
        - name: name
          in: query
          description: The file name for the header Content-Disposition of the answer.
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
      summary: Ask which files have to be uploaded
      description: >-
        A client can refer only to files that it has uploaded, or that its jobs have. So a file that only other clients
        have is missing too.
      security: [{key: [submit]}]
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Digests"}
        required: true
      responses:
        "200":
          description: Those of the digests that this client cannot refer to.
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
        The forms of this client can then refer to it. The upload counts in the client's quota, and lasts for an hour, or
        until a job has the file. The answer is 400 if the body has another digest.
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
      description: Those of the client, or all for an administrator, in the order of their names.
      security: [{key: [read]}]
      parameters:
        - name: limit
          in: query
          description: Most items in the page.
          schema: {type: integer, format: int32, default: 50, maximum: 100, minimum: 1}
        - name: cursor
          in: query
          description: The nextCursor of the page before.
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
        unfinished, and the ticks that were missed while no requester was on make one job in all. Each client has its own
        names. If the job changes, the previous one is cancelled unless it has started. A body with only the member paused
        changes nothing else.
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
                summary: Each night at three in Berlin
                value: {cron: "0 3 * * *", zone: Europe/Berlin, job: {type: echo, payload: {report: sales}}}
        required: true
      responses:
        "200":
          description: The schedule is replaced.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Schedule"}
        "201":
          description: The schedule is new.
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
      description: The jobs that it has made stay.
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
      description: Makes its job at once, also during a pause. The next tick stays as it is.
      security: [{key: [submit]}]
      parameters:
        - $ref: "#/components/parameters/ScheduleName"
        - $ref: "#/components/parameters/ScheduleSubmitter"
      responses:
        "202":
          description: The new job.
          headers:
            Location:
              description: Its address.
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
        The body has one item per line, each a JSON value of at most 1 MiB that fits the schema of the work type; or it
        is one JSON document with the members type, common and items. If an item is wrong, nothing is submitted. Each item
        becomes a child of the batch, which is itself a job: read, list, cancel, retry and delete it under /api/v1/jobs.
        As application/vnd.grapevine.children, the items may be files of any size: each is a line
        such as {"mediaType":"image/png","size":512} that is followed by so many bytes, or a line {"payload":…}.
        Items with named or shared files are sent as multipart/form-data. Its first part, $, is such a list with that media
        type, and the further parts 0, 1, … are the files, as for submitRawJob. A line names them by their places, as in
        {"payload":{"video":null},"files":{"/video":0}}.
      security: [{key: [submit]}]
      parameters:
        - name: type
          in: query
          description: Work type; required unless the body has it.
          schema: {$ref: "#/components/schemas/WorkTypeName"}
          example: echo
        - name: delivery
          in: query
          description: As for a job, for each item.
          schema: {type: string, enum: [AT_LEAST_ONCE, AT_MOST_ONCE]}
        - name: policy
          in: query
          description: How to choose the workers, as for a job.
          schema: {type: string, enum: [SOONEST, FAIR]}
        - $ref: "#/components/parameters/IdempotencyKey"
        - $ref: "#/components/parameters/Prefer"
        - $ref: "#/components/parameters/BatchTimeout"
        - $ref: "#/components/parameters/BatchLabel"
        - $ref: "#/components/parameters/BatchMaxAttempts"
        - $ref: "#/components/parameters/BatchAttemptTimeout"
        - $ref: "#/components/parameters/BatchPriority"
        - $ref: "#/components/parameters/BatchRequirements"
        - $ref: "#/components/parameters/BatchWorker"
        - $ref: "#/components/parameters/BatchPreferredWorker"
        - $ref: "#/components/parameters/BatchReader"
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
          application/vnd.grapevine.children:
            schema: {type: string}
            examples: {echo: {value: "{\"payload\":1}\n{\"payload\":2}\n"}}
        required: true
      responses:
        "200":
          description: "It ended within the time of Prefer: wait."
          headers:
            Preference-Applied:
              description: The longest wait.
              schema: {type: string}
            Location:
              description: Its address.
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
        "202":
          description: It is accepted and stored.
          headers:
            Location:
              description: Its address.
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
        One line for each item that is over, in the order in which the items ended: {"item":7,"result":…},
        {"item":7,"mediaType":"…","base64":"…"} if the result is not JSON, or {"item":7,"failure":{…}}. Items are counted from 1.
        A result that is one file also has its name. The line is {"item":7,"job":"…"} if the result is JSON with files, is
        gone, or is not JSON and has more than 128 KiB; fetch the result of that job then.
        The id may also be that of any other job with children.
      security: [{key: [read]}]
      parameters:
        - $ref: "#/components/parameters/Id"
        - $ref: "#/components/parameters/ResultsFollow"
        - $ref: "#/components/parameters/ResultsFailed"
        - $ref: "#/components/parameters/ResultsAfter"
      responses:
        "200":
          description: The lines.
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
      summary: Make a link that logs a browser in with your rights
      description: It works once, within ten minutes, at the peers that have this store and the same key.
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
      summary: Exchange the code of a link, or a key, for a token
      description: >-
        Send either as you send a key. The token works like the key for 30 days, at the peers that have this store and
        the same key. With SQLite it also ends when the peer stops. A key with the right `admin` is refused, except by
        the dashboard of an application. A token, also one of an OIDC issuer, is returned unchanged.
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
      summary: End the login of this call
      description: All tokens and links that were derived from the same login end with it.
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
        Give it to the receiver of your callbacks. It is derived from your key and reveals nothing of it. All peers that
        have the key answer with the same secret, and it changes when the key does.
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
      description: For each minute, the jobs that this requester has run. It counts from its own start.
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
        It counts the jobs of all clients that this store still has. In a large store the answer may be some seconds old.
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
        Dials known peers, compares clocks and names, and checks the store, the disk and the servers of work types. It
        looks anew at each call, which takes up to 15 seconds. A machine that is off is not a fault.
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
        This peer has to be an administrator, and to run when the new machine joins. In a cluster, any requester on the
        same database can admit the machine. A cluster needs a configured outside address to invite, and a network with
        only a shared key has no invitations.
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

  /api/v1/network/leave:
    post:
      operationId: leaveNetwork
      tags: [members]
      summary: Leave the network
      description: >-
        An administrator that is connected now removes this peer from the members. The call is refused while this peer
        has unfinished jobs, and the problem names them.
      security: [{key: [admin]}]
      responses:
        "204":
          description: It has left the network.
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "409": {$ref: "#/components/responses/MembersFixed"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/pause:
    put:
      operationId: pauseMachine
      tags: [members]
      summary: Take no work for a while
      description: >-
        The machine takes no jobs of any type, and still submits its own. Running jobs get the drain limit to finish,
        and then other workers take them. The pause replaces an earlier one, and
        survives a restart. The list of members shows it.
      security: [{key: [admin]}]
      parameters:
        - name: seconds
          in: query
          required: true
          description: Length of the pause, at most a week.
          schema: {type: integer, minimum: 1, maximum: 604800}
          example: 1
      responses:
        "200":
          description: The machine is paused.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Pause"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: endPause
      tags: [members]
      summary: End the pause
      description: Does nothing if the machine is not paused.
      security: [{key: [admin]}]
      responses:
        "204":
          description: No Content
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /api/v1/network/members:
    get:
      operationId: listMembers
      tags: [members]
      summary: List the members of the network
      description: Includes members that are off. A network without a list of members has those that this peer knows.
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
        The other members disconnect the machine; those that are off do so when they are back. This peer has to be an
        administrator, appointed before the machine if that is one, too. Its unused invitations for single machines stop
        working. A machine of a pool can only be removed with its whole pool.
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
        Replaces the earlier types. This peer has to be an administrator. An administrator always has all rights, a pool
        always has types, and a machine of a pool has those of its pool.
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
      description: Of the jobs of all requesters, the latest first. Each has a valid signature of its requester.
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
          description: The nextCursor of the page before.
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
        Counts the outcomes with a result, also those that were dropped. The longest run time comes first. The usage is
        what the requesters state.
      security: [{key: [read]}]
      parameters:
        - name: by
          in: query
          description: "worker: for each peer that did work. requester: for each peer that asked for it."
          required: true
          schema: {type: string, enum: [worker, requester]}
        - name: limit
          in: query
          description: Most items.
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
        The exact sums for the jobs of this peer's store, including those that were deleted. A job counts in the month in
        which it has ended. The oldest month comes first.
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
      description: The rows of listRewards. A name that a spreadsheet would run as a formula gets an apostrophe in front.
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
        The bytes that the requester signed (libp2p RFC 0002). Each receipt in them has the signature of its worker.
      security: [{key: [read]}]
      parameters:
        - name: number
          in: path
          description: The envelope of an outcome in the list of this peer.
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
        Its own types, and up to 256 of its workers, each with the schema of its payload. Only the worker checks payloads
        against the schema of a type that this peer lacks. The peer also accepts jobs of types that are not listed.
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
        Includes this peer. Peers announce themselves now and then, so a load may be old and a peer may be gone.
      security: [{key: [read]}]
      parameters:
        - name: type
          in: query
          description: Only peers that do this work type, such as echo.
          schema: {$ref: "#/components/schemas/WorkTypeName"}
        - $ref: "#/components/parameters/PageLimit"
        - name: cursor
          in: query
          description: The nextCursor of the page before.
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

  /problems:
    get:
      operationId: listProblems
      tags: [problems]
      summary: List the types of problems
      security: [{key: [read]}]
      responses:
        "200":
          description: OK
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProblemKindPage"}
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
      summary: Explain a type of problem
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
        A key of this peer, such as the one in data/access.key, or a token of its OIDC issuer. Each call
        names the right that it needs: each of metrics, read, submit and admin includes those before it.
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
      description: How often the job, or an item, may fail.
      schema: {type: integer, format: int32, minimum: 1, maximum: 999999999}
    BatchAttemptTimeout:
      name: attemptTimeout
      in: query
      description: Time for one attempt of the job or an item, such as PT30S or 2h; 10 minutes by default.
      schema: {$ref: "#/components/schemas/TimeLimit"}
    BatchPriority:
      name: priority
      in: query
      description: Priority in the queue of the store.
      schema: {type: string, enum: [HIGH, NORMAL, LOW]}
    BatchReader:
      name: reader
      in: query
      description: A further client that may read and cancel it, as for a job; may be repeated.
      schema: {type: array, items: {type: string, pattern: "^[!-~]([ -~]{0,126}[!-~])?$"}, maxItems: 16}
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
      description: The same as runAt, counted from now, such as 2h.
      schema: {$ref: "#/components/schemas/Delay"}
    BatchBackoff:
      name: backoff
      in: query
      description: The pauses before further attempts, as JSON such as {"initial":"30s","max":"6h"}.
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
      description: A job or batch of this client that must have ended first, with whatever outcome; may be repeated.
      schema: {type: array, items: {type: string, format: uuid}, maxItems: 100}
    BatchRequirements:
      name: requirements
      in: query
      description: >-
        Requirements on the workers, as JSON of the form that a job has, such as
        {"hard":[{"attribute":"region","is":"EQUALS","value":"eu"}]}.
      schema:
        type: string
        pattern: ^\s*\{[\s\S]*\}\s*$
    BatchTimeout:
      name: timeout
      in: query
      description: "Time for all items from when the batch becomes due, such as 10m. Default: the limit of the peer, usually a year."
      schema: {$ref: "#/components/schemas/TimeLimit"}
    BatchPreferredWorker:
      name: preferredWorker
      in: query
      description: A worker that gets the work whenever it has a free slot.
      schema: {$ref: "#/components/schemas/PeerId"}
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
      description: Optional. With a name such as invoice-7, you can safely repeat the request at this peer.
      schema: {type: string, maxLength: 255, minLength: 1, pattern: "^[!-~][ -~]*$"}
    LabelFilter:
      name: label
      in: query
      description: A label of the job, as name=value; may be repeated with other names.
      schema: {type: array, items: {$ref: "#/components/schemas/LabelPair"}, maxItems: 32, uniqueItems: true}
    LastEventID:
      name: Last-Event-ID
      in: header
      description: Id of the last event that the client has.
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
      description: The nextCursor of the page before.
      schema: {type: string, format: uuid}
    PageLimit:
      name: limit
      in: query
      description: Most items in the page.
      schema: {type: integer, format: int32, default: 50, maximum: 1000, minimum: 1}
    Month:
      name: month
      in: query
      description: A month in UTC, such as 2030-01, or the word earlier. By default, all months are included.
      schema: {type: string, pattern: "^([0-9]{4}-(0[1-9]|1[0-2])|earlier)$"}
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
        wait=N: hold the answer until the outcome is there, for at most N seconds and the peer's limit of 25 by default
        (RFC 7240). Then answer as without the header, so check the status and repeat the call if need be.
      schema: {type: string}
      example: wait=20
    ResultsAfter:
      name: after
      in: query
      description: >-
        Item of the last line that the client has, to get only the lines after it.
      schema: {type: integer, format: int32, minimum: 1, maximum: 100000}
    ResultsFailed:
      name: failed
      in: query
      description: "true: only the items that failed."
      schema: {type: boolean, default: false}
    ResultsFollow:
      name: follow
      in: query
      description: "true: continue until the end, with an empty line now and then."
      schema: {type: boolean, default: false}
    StatusFilter:
      name: status
      in: query
      description: Only jobs in one of these states. May be repeated, or have several values with commas.
      schema:
        type: array
        items:
          type: string
          enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]
    RetriedFilter:
      name: retried
      in: query
      description: Only jobs that have a retry, or only those that have none.
      schema: {type: boolean}
    RetryingFilter:
      name: retrying
      in: query
      description: Only jobs that wait for another attempt after a failed one, or only the others.
      schema: {type: boolean}
    ErrorFilter:
      name: error
      in: query
      description: Only jobs whose member error is exactly this line. A page may then be empty and still have a nextCursor.
      schema: {type: string, minLength: 1, maxLength: 255}
    AfterFilter:
      name: after
      in: query
      description: Only the successors of this job, which name it in after, afterAny or payloadFrom.
      schema: {type: string, format: uuid}
    SubmittedAfter:
      name: submittedAfter
      in: query
      description: Only later jobs.
      schema: {type: string, format: date-time}
    SubmittedBefore:
      name: submittedBefore
      in: query
      description: Only earlier jobs.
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
      description: The client whose schedule is meant, if it is not the caller. That needs the right admin.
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
      description: "Only jobs whose latest attempt is at this peer: its id or its name."
      schema: {type: string, minLength: 1}

  responses:
    BadRequest:
      description: "The request is wrong: `invalid-request`, `malformed-json`, `invalid-job`, `invalid-batch`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/invalid-request
            title: Invalid request
            status: 400
            detail: A parameter or a header is wrong, or the request is malformed.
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
          description: The address of the job that has the key.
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
            detail: The job already has its outcome, which is final.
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
            detail: The job is not over, or it ended without a result.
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
            detail: The job does not have this file any more. Submit the job again.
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
            detail: This client has no such file here. Send its bytes.
    QuotaExceeded:
      description: "Quota exceeded: `quota-exceeded`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example:
            type: /problems/quota-exceeded
            title: Quota exceeded
            status: 429
            detail: This client has too many unfinished jobs, or submits them too fast.
    InternalError:
      description: "Internal error: `internal`, `data-damaged`."
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
          example: {type: /problems/internal, title: Internal error, status: 500, detail: An error of this peer.}
    Unavailable:
      description: >-
        The peer cannot answer now: `issuer-unreachable`, `overloaded`, `queue-full`, `storage-unavailable`,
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

  # The usual example of an answer is at its schema, and these show other states. Lists and secrets are shortened.
  examples:
    AcceptedJob:
      summary: A job that waits for a worker
      value:
        {id: "01a2cf58-425f-72bb-a40b-1e45c6634f66", type: echo, status: QUEUED, result: null, failure: null,
        submittedAt: "2027-01-01T03:43:17.599Z", finishedAt: null,
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: null, workerName: null, labels: {team: search}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, policy: null, priority: NORMAL, attemptTimeout: PT10M, workers: [], preferredWorker: null,
        readers: [], callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: null, waitsFor: null, waitCause: null, retrying: false,
        error: null, nextAttemptAt: null, retryOf: null, retriedBy: null, parent: null, part: null, children: null,
        progress: null, attempts: [], bids: [], refusals: [], callbackStatus: null, outcomeOnly: false}
    RetriedJob:
      summary: The new job
      value:
        {id: "01a2cf58-48ed-7562-a40b-1e4093c69b33", type: report, status: QUEUED, result: null, failure: null,
        submittedAt: "2027-01-01T03:43:19.278Z", finishedAt: null,
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: null, workerName: null, labels: {}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, policy: null, priority: NORMAL, attemptTimeout: PT10M, workers: [], preferredWorker: null,
        readers: [], callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: null, waitsFor: null, waitCause: null, retrying: false,
        error: null, nextAttemptAt: null, retryOf: "01a2cf58-4768-701a-a40b-1e419436eef2", retriedBy: null, parent: null,
        part: null, children: null, progress: null, attempts: [], bids: [], refusals: [], callbackStatus: null,
        outcomeOnly: false}
    RetriedJobs:
      summary: One new job
      value:
        {items: [{id: "01a2cf58-4a7e-7177-a40b-1e469a05783b", type: report, status: QUEUED, result: null, failure: null,
        submittedAt: "2027-01-01T03:43:19.678Z", finishedAt: null,
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: null, workerName: null, labels: {}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, policy: null, priority: NORMAL, attemptTimeout: PT10M, workers: [], preferredWorker: null,
        readers: [], callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: null, waitsFor: null, waitCause: null, retrying: false,
        error: null, nextAttemptAt: null, retryOf: "01a2cf58-48ed-7562-a40b-1e4093c69b33", retriedBy: null, parent: null,
        part: null, children: null, progress: null, attempts: [], bids: [], refusals: [], callbackStatus: null,
        outcomeOnly: false}], skipped: [], nextCursor: null}
    CancelledJob:
      summary: A cancelled job
      value:
        {id: "01a2cf58-4768-701a-a40b-1e419436eef2", type: report, status: CANCELLED, result: null, failure: {code: CANCELLED,
        detail: "cancelled by the client", retryable: false}, submittedAt: "2027-01-01T03:43:18.888Z",
        finishedAt: "2027-01-01T03:43:19.098Z", requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k",
        requesterName: server, submitter: "127.0.0.1", worker: null, workerName: null, labels: {}, timeout: PT8760H,
        maxAttempts: 3, delivery: AT_LEAST_ONCE, requirements: null, policy: null, priority: NORMAL, attemptTimeout: PT10M,
        workers: [], preferredWorker: null, readers: [], callback: null, runAt: null, delay: null, backoff: null,
        concurrencyKey: null, concurrencyLimit: null, after: [], afterAny: [], uniqueKey: null, payloadFrom: null,
        queuedFor: null, waitsFor: null, waitCause: null, retrying: false, error: "cancelled by the client", nextAttemptAt: null,
        retryOf: null, retriedBy: null, parent: null, part: null, children: null, progress: null, attempts: [], bids: [],
        refusals: [], callbackStatus: null, outcomeOnly: false}

  schemas:
    Activity:
      type: object
      description: What happened to the jobs of this requester in one minute.
      properties:
        minute:
          type: string
          format: date-time
          description: Beginning of the minute.
        waiting:
          type: integer
          format: int32
          description: Most jobs and items of batches that waited at once.
        finished:
          type: integer
          format: int32
          description: Jobs and items that ended, with any outcome.
        started:
          type: integer
          format: int32
          description: Single jobs that got their first worker.
        waited:
          type: string
          description: How long these had waited, together.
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
      description: One try at one worker.
      properties:
        number:
          type: integer
          format: int32
          description: >-
            What the handler sees, counted from 1. An award that certainly never started, because it was declined or ended as
            NOT_BEGUN, passes its number on to the next one.
        award:
          type: integer
          format: int32
          description: Its place among all awards of the job, counted from 1. Receipts name this number.
        contact:
          anyOf:
            - {$ref: "#/components/schemas/Contact"}
            - type: "null"
          description: Null before the attempt has started, and after its end.
        silentSince:
          type: [string, "null"]
          format: date-time
          description: When a worker that is SILENT or LOST was last heard.
        worker: {type: string}
        workerName:
          type: [string, "null"]
          description: Name of the worker; null if unknown.
        awardedAt:
          type: string
          format: date-time
          description: When its bid was chosen.
        startedAt:
          type: [string, "null"]
          format: date-time
          description: When the worker accepted the job; or, if that is not known, when the attempt was given up.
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
          description: Why it ended.
        detail:
          type: string
          description: Details for people; may be empty.
        progress:
          anyOf: [{$ref: "#/components/schemas/Progress"}, {type: "null"}]
          description: The latest progress report.
        stackTrace:
          type: [string, "null"]
          description: The trace of what the handler has thrown, or null. Beyond 8 000 characters, its middle is left out.
        codeVersion:
          type: [string, "null"]
          description: The version of the code that ran it. Null before its end, and if the worker has named none.
      required: [award, awardedAt, codeVersion, contact, silentSince, detail, end, endedAt, number, progress, stackTrace, startedAt, worker, workerName]

    BatchSubmission:
      type: object
      additionalProperties: false
      description: Items of one work type. The query has the options.
      properties:
        type:
          type: [string, "null"]
          description: Work type; required unless the query has it.
          examples: [echo]
          pattern: ^[a-z0-9]([a-z0-9.-]{0,62}[a-z0-9])?$
        common:
          type: [object, "null"]
          description: >-
            Members that each item has besides its own. The items must then be objects without these members. The stored
            payload has them as its first line, and the media type application/x-ndjson;header=common.
        items:
          type: array
          description: "Inputs of the work type: JSON values that fit its schema."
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
          description: The attempt for which it was considered.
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
          description: Seconds in which the result was expected from there; lower is better. 0 if no such run was known.
          example: 0.25
        verdict:
          type: string
          description: >-
            CHOSEN: has the job, or delivered the result. FAILED: was chosen and failed. OUTBID: reserved a slot, but another
            worker was preferred. NO_SLOT_RESERVED: had room, but its bid had expired or other jobs had used up its reserved
            slots. BUSY: all its slots were taken. EXCLUDED: had failed lately, was at a rate limit, or may not run this job.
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
        How the requester stands with the worker of an open attempt. HEARD: all is well. SILENT: it has not been heard for two
        leases, and the job still waits for it. LOST: any other worker may have the job now. RESULT_WAITING: it has finished,
        and keeps the result until the requester's disk has room.
      x-extensible-enum: [HEARD, SILENT, LOST, RESULT_WAITING]

    CallbackMessage:
      type: object
      description: The body of a callback. It has no result; fetch that with your key.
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
          description: whsec_ and 32 bytes in Base64, as the libraries of Standard Webhooks expect it.
      required: [secret]
      example: {secret: "whsec_…"}

    CallbackStatus:
      type: object
      description: How far the delivery of a callback has come.
      properties:
        state:
          type: string
          description: >-
            PENDING: the job has not ended, or the receiver has not accepted the callback yet. DELIVERED: it has
            answered with 2xx. GIVEN_UP: it has answered with 410, or 30 attempts have failed.
          x-extensible-enum: [PENDING, DELIVERED, GIVEN_UP]
        attempts:
          type: integer
          format: int32
          description: Requests that were begun, including one that is under way.
        lastAttemptAt:
          type: [string, "null"]
          format: date-time
          description: When the latest request began; null before the first.
        lastError:
          type: [string, "null"]
          description: Why the latest finished request failed, in a sentence; null once it is delivered.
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
          description: Software of the other peer, as it states.
      required: [address, agent, name, outbound, peerId]

    Children:
      type: object
      description: The counts of a job's children, without its last step.
      properties:
        total: {type: integer, format: int32, description: "All children, also those that are no jobs yet."}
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
            For each work type, how many children have ended with each version of the code. This includes the last step, but
            no grandchildren. At most 32 pairs of a type and a version are counted.
          additionalProperties: {type: object, additionalProperties: {type: integer, format: int32}}
          example: {stamp: {v1: 8, v2: 4}}
      required: [codeVersions, failed, lastStep, running, succeeded, total]
    Part:
      type: object
      description: What tells a child from its siblings.
      properties:
        number: {type: integer, format: int32, description: "Its place in its parent's list, counted from 1. A last step comes after all others."}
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
          description: For programs.
          x-extensible-enum:
            [NO_WORKERS, ALL_REFUSED, ATTEMPTS_EXHAUSTED, DEADLINE_EXCEEDED, CANCELLED, INPUT_REJECTED, WORK_FAILED,
            UNREACHABLE, POSSIBLY_STARTED, WORKER_STOPPING, INTERNAL, THROTTLED, DEFERRED, DEFERRED_FOR_SPACE, DISK_FULL,
            PAYLOAD_UNREADABLE]
        detail:
          type: string
          description: "For people: what happened and what to do."
        retryable:
          type: boolean
          description: >-
            Whether the same request may succeed if it is submitted again. False if it would fail again, if the client
            cancelled it, and if it may run only once and may have run.
        job:
          type: string
          format: uuid
          description: >-
            The child or last step, at any depth, whose failure has failed this parent. The detail then names that part and
            its machine. Absent in lists, and for any other failure.
        stackTrace:
          type: string
          description: The latest stack trace of that part from its last worker. Absent if there is none.
      required: [code, detail, retryable]

    Fault:
      type: object
      description: An error in a request.
      properties:
        pointer:
          type: string
          description: JSON Pointer (RFC 6901) into the body; empty for the whole.
          example: /payload/url
        parameter:
          type: string
          description: Name of the query or path parameter.
        header:
          type: string
          description: Name of the header field.
        detail:
          type: string
          description: What is expected there.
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
        {findings: [{severity: WARNING, subject: "work type report", message: "Its jobs wait, and no machine offers it.",
        advice: "Start a worker for it. If the name is misspelt, cancel its jobs.", waitingType: report}]}

    InvitationRequest:
      type: object
      description: What the new machine may do. Send either types or member.
      properties:
        types:
          type: [array, "null"]
          maxItems: 100
          items: {$ref: "#/components/schemas/WorkTypeName"}
          description: The only work types whose jobs it gets.
        member:
          type: [boolean, "null"]
          description: True for a full member, which may read and run every job. An application has none besides its instances.
        children:
          type: [boolean, "null"]
          description: >-
            Whether it may answer a job with children of its types. It can then make other machines run those types with
            payloads of its choice, and read the results. False if it is left out, but a full member always may.
        pool:
          type: [string, "null"]
          maxLength: 64
          pattern: ^[a-z0-9]([a-z0-9.-]{0,62}[a-z0-9])?$
          description: >-
            The name of a pool, which has the form of a work type. It needs types. The invitation then admits any number
            of workers, until the pool is removed. The same request returns it again, with the current addresses.

    MemberRights:
      type: object
      description: What a machine or a pool may do from now on. Send either types or member.
      properties:
        types:
          type: [array, "null"]
          maxItems: 100
          items: {$ref: "#/components/schemas/WorkTypeName"}
          description: The only work types whose jobs it gets.
        member:
          type: [boolean, "null"]
          description: True for a full member, which may read and run every job. An application has none besides its instances.
        children:
          type: [boolean, "null"]
          description: >-
            Whether it may answer a job with children of its types. It can then make other machines run those types with
            payloads of its choice, and read the results. False if it is left out, but a full member always may.

    Invitation:
      type: object
      description: A line that lets a machine join the network. Keep it as secret as a password.
      properties:
        line:
          type: string
          description: The line.
        singleUse:
          type: boolean
          description: Whether the line works for one machine, for a day. False for a pool.
        warning:
          type: [string, "null"]
          description: What to correct first; null if nothing is wrong.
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
            SCHEDULED: it waits in the store for its time, the end of a backoff, its concurrency key or another job.
            QUEUED: it waits for a worker. SOLICITING: an offer is out for this very job, which needs
            another attempt. DIALING: a worker was chosen. RUNNING: a worker has the job. The others are outcomes and
            final.
          x-extensible-enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]
        result:
          anyOf: [{$ref: "#/components/schemas/Result"}, {type: "null"}]
          description: What the worker delivered; with SUCCEEDED.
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
        policy:
          anyOf: [{type: string, x-extensible-enum: [SOONEST, FAIR]}, {type: "null"}]
          description: How to choose the worker; null for the policy of the requester.
        priority: {anyOf: [{type: string, x-extensible-enum: [HIGH, NORMAL, LOW]}, {type: "null"}]}
        attemptTimeout:
          type: [string, "null"]
          description: Time for one attempt; null for the time that the job has left.
          example: PT10S
          pattern: ^P([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9]+([.][0-9]+)?S)?)?$
        workers:
          type: array
          description: The only workers that may run it; empty for any.
          items: {type: string}
        preferredWorker:
          type: [string, "null"]
          description: The worker that gets it if it has a free slot.
        readers:
          type: array
          description: Further clients that may read and cancel it. Those of other peers end in @ and a peer id.
          items: {type: string}
        runAt:
          type: [string, "null"]
          format: date-time
          description: The job starts no earlier; null for at once.
        delay:
          type: [string, "null"]
          description: The delay that was submitted, from which runAt follows.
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
        nextAttemptAt:
          type: [string, "null"]
          format: date-time
          description: The end of the pause before the next attempt; null if there is none, or this peer does not know it.
        retrying:
          type: boolean
          description: Whether an attempt has failed, and the job waits for the next one.
        error:
          type: [string, "null"]
          description: The latest error, in one line of at most 255 characters; null if the job has had none, or has succeeded.
          example: "ValueError: the image has no pixels"
        retryOf:
          type: [string, "null"]
          format: uuid
          description: The dead job that this one repeats.
        retriedBy:
          type: [string, "null"]
          format: uuid
          description: The job that repeats this one.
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
          description: The names of the first files of the payload. Only a dead job that has files and no parent has this member.
        children:
          description: Null unless the job has children, which a batch has once it has started. The filter parent of listJobs lists them.
          anyOf:
            - {$ref: "#/components/schemas/Children"}
            - type: "null"
        queuedFor:
          type: [string, "null"]
          description: Time from runAt, or else from the submission, to the first award; null before.
          example: PT0.002S
          pattern: ^P([0-9]+D)?(T([0-9]+H)?([0-9]+M)?([0-9]+([.][0-9]+)?S)?)?$
        waitsFor:
          type: [string, "null"]
          description: >-
            What a job without a worker waits for, in a sentence: its time, a backoff, its concurrency key, other jobs, a
            worker, or the end of a pause of its work type. Unless the job is SCHEDULED, it is null at a requester that
            does not run the job, and lists have it only for retrying jobs. A RUNNING job has it, and no progress, while the
            contact of its attempt is not HEARD.
        waitCause:
          anyOf:
            - type: string
              x-extensible-enum:
                [TIME, PREDECESSOR, CONCURRENCY_KEY, SILENT_WORKER, NO_WORKER, TOO_LARGE, BUSY, BETTER_WORKER, TURN, RETRY,
                MISMATCH, OTHER_WORKER, QUARANTINE, THROTTLED, PAUSED, RATE_LIMIT, REQUESTER_FULL, DISK_FULL, RETAINED_RESULTS,
                OLDER_SPLIT_JOB, STORE, BUCKET, SLOT]
            - type: "null"
          description: The cause of that wait, for programs. It is null exactly when waitsFor is, whose wording may change.
          example: gpu-box is busy until about 14:05 CET. 3 such jobs wait.
        progress:
          anyOf: [{$ref: "#/components/schemas/Progress"}, {type: "null"}]
          description: Progress of the latest attempt, or of an unfinished parent, which stays below 100 percent. Otherwise null.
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
          description: Workers that know the type and do not take a job that waits, or did not take one that none did.
          items: {$ref: "#/components/schemas/Refusal"}
        callback:
          type: [string, "null"]
          description: URL that gets a webhook when the job has ended; null for none.
        callbackStatus:
          anyOf: [{$ref: "#/components/schemas/CallbackStatus"}, {type: "null"}]
          description: Null without a callback, and in lists.
        duplicate: {type: boolean, description: "True in the answer to a submission that has created nothing, because its uniqueKey or Idempotency-Key was known. Otherwise absent."}
        outcomeOnly:
          type: boolean
          description: >-
            True if the job is that of another client, or its requester cannot be reached. Then the answer has only what
            the broadcast outcome says; everything else is null or empty.
      required:
        [after, attemptTimeout, attempts, backoff, bids, callback, callbackStatus, children, concurrencyKey, concurrencyLimit,
        delivery, error, failure, finishedAt, preferredWorker, id, labels, maxAttempts, nextAttemptAt, outcomeOnly, parent,
        part, policy, priority, progress, queuedFor, readers, refusals, requester, requesterName, requirements, result, retrying,
        retriedBy, retryOf, runAt, status, submittedAt, submitter, timeout, type, waitCause, waitsFor, worker, workerName, workers]
      example:
        {id: "01a2cf58-425f-72bb-a40b-1e45c6634f66", type: echo, status: SUCCEEDED, result: {mediaType: application/json,
        size: 33, digest: "76dc4bf7cdfdf343fbee4e1355f9632b2d9d503a34ff2c4d4d9875bdaeaa9676", json: {greeting: hello,
        count: 3}}, failure: null, submittedAt: "2027-01-01T03:43:17.599Z", finishedAt: "2027-01-01T03:43:17.725Z",
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1, labels: {team: search},
        timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE, requirements: null, policy: null, priority: NORMAL,
        attemptTimeout: PT10M, workers: [], preferredWorker: null, readers: [], callback: null, runAt: null, delay: null,
        backoff: null, concurrencyKey: null, concurrencyLimit: null, after: [], afterAny: [], uniqueKey: null,
        payloadFrom: null, queuedFor: "PT0.001S", waitsFor: null, waitCause: null, retrying: false, error: null, nextAttemptAt: null,
        retryOf: null, retriedBy: null, parent: null, part: null, children: null, progress: null, attempts: [{number: 1,
        award: 1, worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1,
        awardedAt: "2027-01-01T03:43:17.599Z", startedAt: "2027-01-01T03:43:17.662Z", endedAt: "2027-01-01T03:43:17.725Z",
        end: SUCCEEDED, detail: "", stackTrace: null, codeVersion: null, progress: null, contact: null, silentSince: null}],
        bids: [{attempt: 1, award: 1, worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1,
        score: 0.626, verdict: CHOSEN, freeSlots: 1, load: {running: 0, reserved: 1, slots: 64, cpu: 1.0, memory: 0.36}}],
        refusals: [], callbackStatus: null, outcomeOnly: false}

    JobEvent:
      type: object
      description: Something that happened to a job. Its kind decides which optional members it has.
      properties:
        sequence:
          type: integer
          format: int32
          description: Counts from 1; the id in the event stream.
        kind:
          type: string
          description: >-
            OFFER_ANNOUNCED (step 1): the requester asked for slots. BID_RECEIVED, BID_REFUSED (2): a worker's answer, as
            far as it had come when a worker was chosen. AWARDED (3): the chosen worker is dialled. ATTEMPT_STARTED (3): it
            confirmed, or may have begun. PAYLOAD_SENT (4). FAILED_OVER (5): a further attempt follows.
            RESULT_ACKNOWLEDGED, OUTCOME_BROADCAST (6): sent to the worker and to all peers when the outcome is stored;
            neither is confirmed.
            RELEASED: a requester has claimed a job that was SCHEDULED, or that was last with another requester.
            DEFERRED: the job is SCHEDULED again, for a backoff.
            CONTACT_CHANGED: the worker has fallen silent, was lost, is heard again, or has to keep its result.
            FANNED_OUT: the job has a list of children, and waits for them.
            CONCLUDED is always the last event.
          x-extensible-enum:
            [SUBMITTED, RELEASED, DEFERRED, RESUMED, OFFER_ANNOUNCED, BID_RECEIVED, BID_REFUSED, AWARDED, ATTEMPT_STARTED,
            PAYLOAD_SENT, PROGRESS_REPORTED, CONTACT_CHANGED, ATTEMPT_ENDED, FAILED_OVER, FANNED_OUT, RESULT_ACKNOWLEDGED,
            OUTCOME_BROADCAST, CONCLUDED]
        step:
          type: integer
          format: int32
          minimum: 1
          maximum: 6
          description: The step of the protocol, as masa-oracle issue 507 numbers them; absent if it belongs to none.
        at:
          type: string
          format: date-time
          description: >-
            By the requester's clock. Offers and bids are listed before the award that considered them, so their times
            may lie before those of earlier events. PAYLOAD_SENT has the time of the worker's confirmation; a payload of
            at most 64 KiB may have left before it.
        offer:
          type: integer
          format: int64
          description: The id of the offer that was published or answered. Of an award, the offer that won its slot.
        earlier:
          type: boolean
          description: Whether this offer or answer is older than the job, and was made for jobs before it.
        recipients:
          type: integer
          format: int32
          description: Peers that got the offer; 0 if none could be reached yet. Absent if a bid came before this was known.
        slots:
          type: integer
          format: int32
          description: Slots that the bid reserved.
        until:
          type: string
          format: date-time
          description: Of DEFERRED, when the job is due again.
        choice:
          type: string
          description: >-
            Of an award, why this worker was chosen among the eligible ones. PREFERRED: it is the job's preferredWorker.
            ONLY_AVAILABLE: no other was known to have room. SOONEST: its result was expected first, where a missed soft
            requirement counts like being slower. LEAST_LOADED: several were equally soon, and none of them was less
            loaded. LEAST_WORK: it had done the least work, under the policy FAIR. SHORTEST_QUEUE: it was busy, but was
            expected to finish first among those that could hold the job.
          x-extensible-enum: [PREFERRED, ONLY_AVAILABLE, SOONEST, LEAST_LOADED, LEAST_WORK, SHORTEST_QUEUE]
        reusedSlot:
          type: boolean
          description: Whether an earlier attempt has run in the slot since the bid that won it.
        confirmed:
          type: boolean
          description: False if the worker never confirmed the award, but may have begun.
        previousWorker:
          type: string
          description: Of a fail-over, the worker of the attempt before. It equals worker if the same one tries again.
        previousWorkerName:
          type: string
          description: Name of that worker.
        worker:
          type: string
          description: The worker that answered, has the attempt, or delivered.
        workerName:
          type: string
          description: Name of that worker.
        reason:
          type: string
          description: Of a refusal.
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
          description: Of CONTACT_CHANGED, when the worker was last heard.
        progress:
          $ref: "#/components/schemas/Progress"
          description: Of the attempt.
        end:
          type: string
          description: Why the attempt ended. Of a fail-over, why the attempt before it did.
          x-extensible-enum:
            [SUCCEEDED, DIAL_FAILED, DECLINED, CONNECTION_LOST, HEARTBEATS_MISSED, WORK_FAILED,
            INVALID_RESULT, TIMED_OUT, HANDED_BACK, NOT_BEGUN, CANCELLED, EXPIRED]
        detail:
          type: string
          description: For people.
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
          description: Why there is no result. Of an attempt, only if no other worker tries.
      required: [at, kind, sequence]

    JobIds:
      type: object
      description: The jobs to look at.
      properties:
        ids: {type: array, maxItems: 1000, items: {type: string, format: uuid}}
      required: [ids]
      additionalProperties: false
      example: {ids: ["01a2cf58-425f-72bb-a40b-1e45c6634f66"]}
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
          description: The ids of jobs that the store does not have, or that have finished and belong to another client.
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
        requirements: null, policy: null, priority: NORMAL, attemptTimeout: PT10M, workers: [], preferredWorker: null,
        readers: [], callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: "PT0.001S", waitsFor: null, waitCause: null, retrying: false,
        error: null, nextAttemptAt: null, retryOf: null, retriedBy: null, parent: null, part: null, children: null,
        progress: null, attempts: [{number: 1, award: 1, worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG",
        workerName: worker-1, awardedAt: "2027-01-01T03:43:17.599Z", startedAt: "2027-01-01T03:43:17.662Z",
        endedAt: "2027-01-01T03:43:17.725Z", end: SUCCEEDED, detail: "", stackTrace: null, codeVersion: null, progress: null,
        contact: null, silentSince: null}], bids: [{attempt: 1, award: 1,
        worker: "12D3KooWN5A9Nh9WaP8Covr5KB1Y9CuMNtfBBrtNreaiRpMQn2EG", workerName: worker-1, score: 0.626, verdict: CHOSEN,
        freeSlots: 1, load: {running: 0, reserved: 1, slots: 64, cpu: 1.0, memory: 0.36}}], refusals: [],
        callbackStatus: null, outcomeOnly: false}], nextCursor: "01a2cf58-425f-72bb-a40b-1e45c6634f66"}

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
              duplicate: {type: boolean, description: "True in the answer to a submission that has created nothing, because its uniqueKey or Idempotency-Key was known. Otherwise absent."}
              status:
                type: string
                description: QUEUED or SCHEDULED for a new job; the present status if the call is a repetition.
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
        A job to run. Null and an empty list mean the same as leaving the member out. A job as GET shows it can be sent
        again once it has a payload: members that only answers have, such as id and status, are ignored. All other
        unknown members are refused.
      properties:
        type:
          type: string
          description: Work type; see /api/v1/work-types.
          examples: [echo]
          pattern: ^[a-z0-9]([a-z0-9.-]{0,62}[a-z0-9])?$
        payload:
          description: >-
            Input of the work type: any JSON value that fits its schema. The worker gets it byte for byte as it was
            sent.
        timeout:
          type: [string, "null"]
          description: >-
            Time for the whole job, from when it first becomes due to its outcome. Default: the limit of the peer,
            usually a year.
          examples: [30s, PT30S]
          pattern: ^(?=.*[1-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|[0-9]{1,9}(ms|s|m|h|d))$
        labels:
          type: [object, "null"]
          propertyNames: {pattern: '^[^=\x00-\x20][^=\x00]{0,62}$'}
          additionalProperties:
            type: string
            pattern: ^[^\x00]{0,255}$
          description: >-
            Names and values by which lists can be filtered: at most 32, names of 1 to 63 characters without =, values
            of at most 255.
          examples: [{team: search}]
          maxProperties: 32
        maxAttempts:
          type: [integer, "null"]
          format: int32
          description: "How often the job may be started. Default: 3, or the peer's limit if that is lower."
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
            retry once a worker may have started. Default: AT_LEAST_ONCE.
        requirements:
          anyOf: [{$ref: "#/components/schemas/Requirements"}, {type: "null"}]
          description: "Requirements on the worker's attributes. Default: none."
        policy:
          anyOf: [{type: string, enum: [SOONEST, FAIR]}, {type: "null"}]
          description: >-
            How to choose among the workers that bid. SOONEST: the one that is expected to deliver first. FAIR: the one
            that has done the least work. Default: that of the peer.
        priority:
          anyOf:
            - type: string
              enum: [HIGH, NORMAL, LOW]
            - type: "null"
          description: >-
            Priority in the queue of the store. While jobs of all priorities wait, six of ten that start are HIGH, three
            NORMAL and one LOW. Default: NORMAL.
        attemptTimeout:
          type: [string, "null"]
          description: >-
            Time for one attempt; then another worker gets the job. Default: ten minutes for a job without a timeout;
            otherwise the time that the job has left.
          examples: [10s, PT10S]
          pattern: ^(?=.*[1-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|[0-9]{1,9}(ms|s|m|h|d))$
        workers:
          type: [array, "null"]
          description: "Peer ids of the only workers that may run the job. Default: any worker."
          items: {$ref: "#/components/schemas/PeerId"}
          maxItems: 64
        preferredWorker:
          anyOf: [{$ref: "#/components/schemas/PeerId"}, {type: "null"}]
          description: "Gets the job if it has a free slot, even if others are faster. Default: none."
        readers:
          type: [array, "null"]
          description: >-
            Further clients that may read and cancel the job: the name of a key of this peer, or oidc: and a subject.
          examples: [[alice]]
          items:
            type: string
            pattern: "^[!-~]([ -~]{0,126}[!-~])?$"
          maxItems: 16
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
          description: The same as runAt, counted from now. A job can have only one of the two.
        backoff:
          anyOf: [{$ref: "#/components/schemas/Backoff"}, {type: "null"}]
          description: "Default: short pauses, and none before another worker takes over."
        concurrencyKey:
          type: [string, "null"]
          description: >-
            At most concurrencyLimit jobs of this client and key are released at once, in the order of submission among
            those that are due. A job keeps its key during a backoff.
          examples: [customer-17]
          pattern: ^[^\x00]{1,255}$
        concurrencyLimit:
          type: [integer, "null"]
          format: int32
          description: "It needs a concurrencyKey. Default: 1."
          maximum: 1000
          minimum: 1
        after:
          type: [array, "null"]
          description: >-
            Jobs and batches of this client, in this store, that must succeed before the job starts. If one of them ends
            otherwise, the job is cancelled.
          items: {type: string, format: uuid}
          maxItems: 100
        afterAny:
          type: [array, "null"]
          description: Like after, but the job starts when these have ended, with whatever outcome.
          items: {type: string, format: uuid}
          maxItems: 100
        uniqueKey:
          type: [string, "null"]
          description: >-
            While a job of this client, type and key has not started, a further submission creates nothing and returns
            that job, with its payload and its due time. It cannot be combined with after, afterAny or payloadFrom.
          minLength: 1
          maxLength: 255
        payloadFrom:
          type: [string, "null"]
          format: uuid
          description: >-
            In place of payload: one of your own jobs, whose result becomes the payload once it has succeeded. A job needs
            exactly one of the two. It cannot be used for a type whose payload has requirements or secrets.
      required: [type]
      if: {required: [payloadFrom]}
      else: {required: [payload]}

    Backoff:
      type: object
      additionalProperties: false
      description: The pause before each further attempt. It doubles each time, and jitter adds up to a tenth.
      properties:
        initial:
          $ref: "#/components/schemas/TimeLimit"
          description: The pause after the first attempt.
        max:
          anyOf: [{$ref: "#/components/schemas/TimeLimit"}, {type: "null"}]
          description: "The longest pause. Default: 6 hours, or initial if that is longer."
      required: [initial]

    Delay:
      type: string
      description: A time that may be zero, such as 0s, 30s, 5m, 2h, 3d or PT30S.
      pattern: ^(?=.*[0-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|[0-9]{1,9}(ms|s|m|h|d))$

    JobChanges:
      type: object
      description: What a call with a filter has done.
      properties:
        items:
          type: array
          description: The retries, or the cancelled or deleted jobs, the oldest first.
          items: {$ref: "#/components/schemas/Job"}
        skipped:
          type: array
          description: The matching jobs that were left as they are.
          items:
            type: object
            properties:
              id: {type: string, format: uuid}
              detail: {type: string, description: The reason.}
            required: [detail, id]
        nextCursor:
          type: [string, "null"]
          description: The cursor that continues with further jobs; null if there are none.
      required: [items, nextCursor, skipped]
      example:
        {items: [{id: "01a2cf58-48ed-7562-a40b-1e4093c69b33", type: report, status: CANCELLED, result: null,
        failure: {code: CANCELLED, detail: "cancelled by the client", retryable: false},
        submittedAt: "2027-01-01T03:43:19.278Z", finishedAt: "2027-01-01T03:43:19.495Z",
        requester: "12D3KooWLVbXXMLenwgLcBczHYmchwES3cD7fXXu9gmPTp2SLt2k", requesterName: server, submitter: "127.0.0.1",
        worker: null, workerName: null, labels: {}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE,
        requirements: null, policy: null, priority: NORMAL, attemptTimeout: PT10M, workers: [], preferredWorker: null,
        readers: [], callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null,
        after: [], afterAny: [], uniqueKey: null, payloadFrom: null, queuedFor: null, waitsFor: null, waitCause: null, retrying: false,
        error: "cancelled by the client", nextAttemptAt: null, retryOf: "01a2cf58-4768-701a-a40b-1e419436eef2",
        retriedBy: null, parent: null, part: null, children: null, progress: null, attempts: [], bids: [], refusals: [],
        callbackStatus: null, outcomeOnly: false}], skipped: [], nextCursor: null}

    Schedule:
      type: object
      description: A job that is submitted at each tick of a cron expression.
      properties:
        name: {type: string, example: nightly-report}
        cron: {type: [string, "null"], example: "0 3 * * *"}
        zone: {type: [string, "null"], example: Europe/Berlin}
        job:
          anyOf: [{$ref: "#/components/schemas/JobSubmission"}, {type: "null"}]
          description: With its defaults filled in, and with *** for secrets. Like cron and zone, it is null if the schedule is damaged.
        submitter:
          type: string
          description: Name of the client that owns the schedule and its jobs.
        nextRunAt:
          type: [string, "null"]
          format: date-time
          description: The next tick; null while it is paused or stopped.
        lastJob:
          type: [string, "null"]
          format: uuid
          description: The latest job that it has made; null before the first.
        lastJobStatus:
          anyOf:
            - type: string
              x-extensible-enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, FAILED, CANCELLED, EXPIRED, REFUSED]
            - type: "null"
          description: The status of that job.
        paused: {type: boolean}
        stopped:
          type: [string, "null"]
          description: Why it makes no jobs until someone acts, for example because its key was revoked; otherwise null.
        skippedTurns: {type: integer, format: int64, description: How many ticks outside a pause have made no job.}
        lastSkippedAt: {type: [string, "null"], format: date-time}
        lastSkipReason: {type: [string, "null"]}
      required:
        [cron, job, lastJob, lastJobStatus, lastSkipReason, lastSkippedAt, name, nextRunAt, paused, skippedTurns, stopped, submitter, zone]
      example:
        {name: nightly, cron: "0 3 * * *", zone: Europe/Berlin, job: {type: echo, payload: {report: sales},
        labels: {schedule: nightly}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE, requirements: null,
        policy: null, priority: NORMAL, attemptTimeout: PT10M, workers: [], preferredWorker: null, readers: [],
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
        {items: [{name: nightly, cron: "0 3 * * *", zone: Europe/Berlin, job: {type: echo, payload: {report: sales},
        labels: {schedule: nightly}, timeout: PT8760H, maxAttempts: 3, delivery: AT_LEAST_ONCE, requirements: null,
        policy: null, priority: NORMAL, attemptTimeout: PT10M, workers: [], preferredWorker: null, readers: [],
        callback: null, runAt: null, delay: null, backoff: null, concurrencyKey: null, concurrencyLimit: null, after: [],
        afterAny: [], uniqueKey: null, payloadFrom: null}, submitter: "127.0.0.1", paused: false, stopped: null,
        nextRunAt: "2027-01-02T02:00:00Z", lastJob: null, lastJobStatus: null, skippedTurns: 0, lastSkippedAt: null,
        lastSkipReason: null}], nextCursor: null}

    ScheduleSubmission:
      type: object
      additionalProperties: false
      description: >-
        A schedule to store. Null means the same as leaving the member out.
        Members that only answers have are ignored, and other unknown ones are refused.
      properties:
        cron:
          type: string
          description: Five fields as in Unix, or six with the seconds first, in the syntax of Spring's CronExpression.
          examples: ["0 3 * * *"]
          maxLength: 200
        zone:
          type: [string, "null"]
          description: "The time zone of the expression. Default: UTC."
          examples: [Europe/Berlin]
        job:
          $ref: "#/components/schemas/JobSubmission"
          description: Without runAt, delay, after, afterAny, payloadFrom and uniqueKey, and with a payload of at most 128 KB.
        paused:
          type: [boolean, "null"]
          description: Whether it makes no jobs. If this is left out, it stays as it is. Unless it is the only member, cron and job are required.
      dependentRequired: {cron: [job], job: [cron]}

    Queue:
      type: object
      description: The jobs and the rules of one work type. A parent and each of its children count as jobs.
      properties:
        type: {type: string, example: report}
        waiting: {type: integer, format: int64, description: The jobs that are due and have no worker.}
        scheduled: {type: integer, format: int64, description: "The jobs that wait for their time, their key or other jobs."}
        running: {type: integer, format: int64}
        dead: {type: integer, format: int64, description: "The jobs that are FAILED, EXPIRED or REFUSED, and have no retry."}
        oldestWaitingFor: {type: [string, "null"], description: The age of the oldest waiting job; null if none waits., example: PT4M}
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
        The options for new jobs of this type that do not name their own, within the limits of the peer. A change replaces
        all three, so an empty object removes them. A schedule keeps those that it was made with.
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
          description: The median of the hour's latest 200 successes in the ledger, of any requester; null if there are none.
          example: PT0.7S
        p95RunTime: {type: [string, "null"], description: The 95th percentile of the same run times., example: PT2S}
      required: [failed, medianRunTime, p95RunTime, succeeded, type]

    QueueActivityPage:
      type: object
      description: The 100 queues in which most jobs have ended, the busiest first.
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
        New rules for a queue. Null means the same as leaving the member out, except for rateLimit.
        Members that only answers have are ignored, and other unknown ones are refused.
      properties:
        defaults:
          anyOf: [{$ref: "#/components/schemas/QueueDefaults"}, {type: "null"}]
        paused:
          type: [boolean, "null"]
          description: >-
            A paused queue accepts jobs and starts none. Waiting jobs do not expire, and their
            timeouts count anew from the end of the pause.
        rateLimit:
          anyOf: [{$ref: "#/components/schemas/RateLimit"}, {type: "null"}]
          description: Null removes the limit.
        reward:
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 1000000
          description: >-
            What a worker earns for each job, or item of a batch, that succeeds. A change applies within about a second.
            It is a record, and no payment.

    RateLimit:
      type: object
      additionalProperties: false
      description: At most so many attempts and items of batches are awarded in any period of this length. Each starts a moment later.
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
          description: Most attempts that run at once.
        cpu:
          type: number
          format: double
          description: Share of the processors in use, 0 to 1.
        memory:
          type: number
          format: double
          description: Share of the memory in use, 0 to 1.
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
          description: Whether it is the peer that answers.
        administrator:
          type: boolean
          description: Whether it can invite and remove machines.
        invitedBy:
          type: [string, "null"]
          description: Peer id of the administrator that made it a member; null for the first machine, and without a list.
        connected:
          type: boolean
          description: Whether it is connected with the peer that answers.
        lastSeen:
          type: [string, "null"]
          format: date-time
          description: Time of its last announcement, also before a restart; null for this peer, and if none came.
        pausedUntil:
          type: [string, "null"]
          format: date-time
          description: When the pause ends that it has announced; null if it is not paused, or is off.
        version:
          type: [string, "null"]
          description: Its version of Grapevine; null if it is neither connected nor was heard lately.
        types:
          type: [array, "null"]
          items: {type: string}
          description: The only work types that it may do; null for a full member.
        children:
          type: boolean
          description: Whether it may answer a job with children; always true for a full member.
        pool:
          type: [string, "null"]
          description: The name of its pool; null if it has none.
      required: [administrator, children, connected, invitedBy, lastSeen, name, pausedUntil, peerId, pool, self, types, version]

    Pool:
      type: object
      description: Workers that share one invitation. They are listed as members until ten minutes after they have gone.
      properties:
        peerId:
          type: string
          description: The id by which the pool is changed or removed.
        name: {type: string}
        types:
          type: array
          items: {type: string}
          description: The only work types that its machines may do.
        children:
          type: boolean
          description: Whether its machines may answer a job with children.
        invitedBy:
          type: string
          description: Peer id of the administrator that made it, or last set its types.
      required: [children, invitedBy, name, peerId, types]

    Pause:
      type: object
      description: A time in which this machine takes no work.
      properties:
        until:
          type: string
          format: date-time
          description: When it ends.
        running:
          type: integer
          description: The jobs that ran here when it began.
      required: [running, until]
      example: {until: "2027-01-01T04:43:23.507Z", running: 0}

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
        administrator: false, invitedBy: null, connected: false, lastSeen: null, pausedUntil: null, version: "0.1.0-SNAPSHOT",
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
            Whether the requester stated another outcome of this job before. Then it is not counted in totals.
        jobId: {type: string, format: uuid}
        type: {type: string, example: echo}
        status:
          type: string
          description: One of the five outcomes.
          x-extensible-enum: [SCHEDULED, QUEUED, SOLICITING, DIALING, RUNNING, SUCCEEDED, REFUSED, FAILED, CANCELLED, EXPIRED]
        requester: {type: string}
        requesterName:
          type: [string, "null"]
          description: Name of the requester; null if unknown.
        worker:
          type: [string, "null"]
          description: The worker that delivered, or whose failure was final.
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
          description: What it cost the worker, as the worker states.
        reward:
          type: integer
          format: int64
          description: What the worker has earned, as the requester states.
        envelope:
          type: integer
          format: int64
          description: Number of the signed envelope with this outcome, at this peer.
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
          description: Relative reference that identifies the type of problem; a closed list.
          example: /problems/job-not-found
        title:
          type: string
          description: The same for each problem of a type.
          example: Job not found
        status:
          type: integer
          format: int32
          description: HTTP status of the answer.
          example: 404
        detail:
          type: string
          description: What happened and what to do.
        instance:
          type: string
          description: Id of this occurrence in the log of the peer.
        errors:
          type: array
          description: The parts of the request that are wrong.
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

    ProblemKindPage:
      type: object
      description: The types of problems.
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/ProblemKind"}}
      required: [items]
      example:
        {items: [{type: "/problems/malformed-json", title: "Malformed JSON", status: 400,
        description: "The body is not one JSON object in UTF-8 with unique member names. The detail says what is wrong and where."}]}

    Progress:
      type: object
      description: Progress of an attempt.
      properties:
        percent: {type: integer, format: int32, maximum: 100, minimum: 0}
        message:
          type: string
          description: For people; may be empty.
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
          description: For people; may be empty.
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
            EQUALS: exactly the value. DIFFERS: another value, or no such attribute. ONE_OF: one of several values,
            separated by commas. CONTAINS: the attribute is such a list, and has the value. AT_LEAST, AT_MOST: compares
            numbers. USES: like AT_LEAST, and the job uses this much of the attribute while it runs.
          enum: [EQUALS, DIFFERS, ONE_OF, CONTAINS, AT_LEAST, AT_MOST, USES]
        value:
          type: string
          description: A string, also for numbers.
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
          description: A worker that misses one of these does not get the job.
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
          description: SHA-256 of the bytes, in hexadecimal. For JSON with files, it covers the JSON and their list. Null in lists.
          example: 44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a
        json:
          description: >-
            The result itself if it is JSON of at most 64 KiB, as the worker wrote it. It has a relative link in the place of
            each file, and these count towards the limit. Null in lists, and for a result that is one file.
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
          description: The value, with null in the place of each file.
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
        place: {type: string, description: The JSON pointer of its null; empty if it is the whole value., example: /pages/0}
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
          description: What follows the address of the web UI; empty where no key is needed.
      required: [fragment]
      example: {fragment: "#login=…"}

    LoginToken:
      type: object
      description: A stand-in for a key.
      properties:
        token:
          type: string
          description: To be sent in place of the key; empty where no key is needed.
      required: [token]
      example: {token: "…"}

    Session:
      type: object
      description: The name and the rights of the client.
      properties:
        name:
          type: string
          description: "Name of the key, or oidc: and the subject of the token; everyone where no key is needed."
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
      description: What an attempt cost its worker.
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
      description: A time above zero, such as 500ms, 30s, 5m, 2h, 3d or PT30S.
      pattern: ^(?=.*[1-9])(P([0-9]{1,9}D)?(T(?=[0-9])([0-9]{1,9}H)?([0-9]{1,9}M)?([0-9]{1,9}([.][0-9]{1,9})?S)?)?|[0-9]{1,9}(ms|s|m|h|d))$

    WorkTotal:
      type: object
      description: Sum over outcomes with a result.
      properties:
        peerId:
          type: string
          description: The peer that did the work or asked for it.
        name:
          type: [string, "null"]
          description: Name of the peer; null if unknown.
        jobs:
          type: integer
          format: int64
          description: Jobs with a result, also one that reports a failure.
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
        month: {type: string, description: "The month in UTC, or the word earlier for the sums from before months were kept."}
        kind:
          type: string
          description: How the workers were admitted. The deployment is the peers that have the cluster's secret, or the instances of the application.
          x-extensible-enum: [DEPLOYMENT, MACHINE, POOL]
        id: {type: string, description: "The peer id of a machine, or the name of a pool. For the deployment, it is the attribute pool of its workers, or empty."}
        name: {type: [string, "null"], description: "The name that a machine has last given itself, which any other can take too."}
        reward: {type: integer, format: int64}
        jobs: {type: [integer, "null"], format: int64, description: "The number of rewarded jobs. Null if a part of the sum is from before they were counted."}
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
          description: What it does; empty if its handler does not say.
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
        description: "Returns the payload unchanged, after a delay or with a failure if it asks for one.",
        payloadSchema: {description: "Any JSON. In an object, these members control the run."}, example: {message: hello,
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
          description: Work types that it does now; empty for a peer that only submits jobs.
          items: {type: string}
        obstacles:
          type: object
          additionalProperties: {type: string}
          description: The work types that it is unable to do at the moment, each with the reason, such as a full disk.
        failing:
          type: array
          items: {$ref: "#/components/schemas/FailingType"}
          description: >-
            The work types that it keeps failing while other workers do them well. The peer that answers gives it only a
            rare trial job of those, until one succeeds.
        codeVersion:
          type: [string, "null"]
          description: >-
            The version of its owner's code, or null. It is the attribute code-version, which for Python tasks is by default
            a hash of the project's sources.
        reloadFailure:
          type: [string, "null"]
          description: Why its latest reload has failed, so that it still runs older code. Otherwise null.
        attributes:
          type: object
          additionalProperties: {type: string}
          description: >-
            What jobs can require of its machine, as it states them: cpus (the processors for jobs), memory-mb (in MiB),
            os, arch and name; gpus and gpu-model if it has NVIDIA GPUs; and those that its operator has added.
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
          description: The optional parts of the protocol that it has.
          items: {type: string}
        self:
          type: boolean
          description: Whether it is the peer that answers.
        reach:
          anyOf: [{$ref: "#/components/schemas/Reach"}, {type: "null"}]
          description: Null for a peer that was never dialled from here, and for this peer while it cannot tell.
      required: [attributes, capabilities, codeVersion, failing, lastSeen, load, name, obstacles, peerId, reach, reloadFailure, self, version, workTypes]

    FailingType:
      type: object
      description: A work type of which a worker gets only trial jobs.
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
      description: How this peer reaches another; of this peer itself, how others reach it.
      properties:
        way: {type: string, x-extensible-enum: [DIRECT, RELAYED, UNREACHABLE]}
        relay:
          type: [string, "null"]
          description: The peer in between; null unless the way is RELAYED.
        relayName:
          type: [string, "null"]
          description: Name of the relay; null if unknown.
        detail:
          type: string
          description: The evidence or the reason, for people.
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
        version: "0.1.0-SNAPSHOT", capabilities: [take-over], self: false, reach: {way: DIRECT, relay: null, relayName: null,
        detail: "It dialled this machine from /ip4/127.0.0.1/tcp/40056."}}], nextCursor: null}
