-- All tables, for SQLite and PostgreSQL; Dialect fills in the placeholders.
-- Job ids are the 16 bytes of the UUID. Times are nanoseconds since 1970 by the database's clock, unless a comment says otherwise.

-- The writes of the last hour that must not be applied twice: see Write.once.
CREATE TABLE applied_writes (
  at BIGINT NOT NULL, -- milliseconds since 1970
  id BIGINT NOT NULL,
  PRIMARY KEY (at, id)
) ${clustered};

-- Jobs ---------------------------------------------------------------------------------------------------------------

-- The requesters that use this database. When the lease of one has expired, another may fence it and claim its
-- unfinished jobs. Each registration and each fencing begins a new epoch, and writes of an earlier epoch fail.
CREATE TABLE owners (
  peer        TEXT    NOT NULL PRIMARY KEY,
  epoch       BIGINT  NOT NULL,
  lease_until BIGINT  NOT NULL, -- milliseconds since 1970 by this database's clock
  fenced      INTEGER NOT NULL, -- 1 after it has stopped, or another requester found the lease expired
  network     TEXT,             -- the fingerprints of its network keys, separated by spaces
  schedules   TEXT,             -- the names that the methods of its application declare, separated by spaces
  addresses   TEXT              -- at which it listens, separated by spaces
);

-- The id of this store, and the network key of peers that have no other.
CREATE TABLE store_facts (
  name  TEXT NOT NULL PRIMARY KEY,
  value TEXT NOT NULL
);

-- The state of each job. The statements that move a job through its states are in storage/jobs/jobs.sql.
CREATE TABLE jobs (
  id           ${bytes} NOT NULL PRIMARY KEY,
  owner        TEXT,              -- the requester that has claimed it; null while it waits in the store
  client       TEXT     NOT NULL, -- the submitter
  type         TEXT     NOT NULL,
  status       TEXT     NOT NULL,
  outcome      TEXT,              -- the status again, once it is final
  worker       TEXT,              -- of the latest attempt
  code_version TEXT,              -- of that attempt, once a child is over
  batch        ${bytes},          -- its own id if it is a batch
  parent       ${bytes},          -- whose child it is
  counted      INTEGER,           -- 1 once that parent has heard of its end
  submitted_at BIGINT   NOT NULL,
  finished_at  BIGINT,
  content_size BIGINT   NOT NULL, -- bytes of the whole payload; once it is over, of what its rows have of payload and result
  inline_size  BIGINT,            -- what its row has of a payload with blobs
  payload_size BIGINT,            -- the payload's part of content_size once the job is over, until retention drops the payload
  retried_by   ${bytes},          -- the job that repeats this one
  payload_from ${bytes},          -- the job whose result becomes its payload
  cancellation TEXT,              -- why it has to end; no award is stored once this is set

  -- Its place in the queue, which the class Promotion explains.
  waits_for         TEXT,            -- PREDECESSOR, TIME, KEY, WORKER or CHILDREN while it has no owner
  lane              BIGINT NOT NULL, -- the same for jobs that wait behind each other
  due_at            BIGINT NOT NULL, -- orders its lane
  ready_at          BIGINT,          -- when its latest delay or backoff ended, if it had one
  timeout           BIGINT NOT NULL, -- nanoseconds
  expires_at        BIGINT,          -- null until it is due for the first time
  wake_at           BIGINT NOT NULL, -- when the wait ends by itself: for TIME it is due then, and for WORKER it expires
  position          ${sequence},     -- orders its concurrency key, together with the id
  concurrency_key   TEXT,            -- together with the client
  concurrency_limit INTEGER,
  holds_key         INTEGER NOT NULL DEFAULT 0,
  awaited           INTEGER,         -- 1 until the jobs that wait for its end have heard of it

  -- The long columns come last, so that SQLite reads the others without them.
  version       INTEGER NOT NULL, -- of the form of the submission and the history
  history       TEXT    NOT NULL, -- a line for each event after the submission: a checksum and JSON
  result_type   TEXT,
  result_digest ${bytes},
  result_whole_size BIGINT,       -- see ContentColumns
  result        ${bytes}
) ${wideRows};

-- What the client has sent. It is kept apart from the state, so that a claim or an award does not write it again.
CREATE TABLE submissions (
  job            ${bytes} NOT NULL PRIMARY KEY,
  submission     TEXT     NOT NULL, -- the first line of the history, with the job's options
  payload_type   TEXT,              -- null once retention has dropped the payload
  payload_digest ${bytes} NOT NULL,
  payload_whole_size BIGINT,        -- see ContentColumns
  payload        ${bytes} NOT NULL
) ${wideRows};

-- Each index holds the jobs of one state only. A plain job is in the first two while it waits, in the third while it
-- is claimed, and in the fourth when it is over.
CREATE INDEX jobs_waiting ON jobs (waits_for, lane, due_at, id, content_size, ready_at, inline_size) WHERE waits_for IS NOT NULL;
CREATE INDEX jobs_by_time ON jobs (waits_for, wake_at) WHERE waits_for = 'TIME' OR waits_for = 'WORKER';
CREATE INDEX jobs_claimed ON jobs (owner, id) WHERE outcome IS NULL AND owner IS NOT NULL;
CREATE INDEX jobs_finished ON jobs (outcome, client, finished_at, content_size, parent, id, type) WHERE outcome IS NOT NULL;

-- A plain job with a small payload that succeeds is in none of these.
CREATE INDEX jobs_with_payload ON jobs (outcome, finished_at) WHERE outcome = 'SUCCEEDED' AND payload_size > 4096 AND parent IS NULL;
CREATE INDEX jobs_dead ON jobs (outcome, id, type, batch, parent, retried_by) WHERE outcome <> 'SUCCEEDED';
CREATE INDEX jobs_by_batch ON jobs (batch, id) WHERE batch IS NOT NULL;
CREATE INDEX jobs_by_key ON jobs (concurrency_key, holds_key, coalesce(waits_for, ''), wake_at, position, id)
  WHERE concurrency_key IS NOT NULL AND outcome IS NULL;
CREATE INDEX jobs_cancelled ON jobs (coalesce(owner, ''), submitted_at) WHERE cancellation IS NOT NULL AND outcome IS NULL;
CREATE INDEX jobs_chained ON jobs (payload_from) WHERE payload_from IS NOT NULL AND outcome IS NULL;
CREATE INDEX jobs_awaited ON jobs (awaited) WHERE awaited = 1 AND outcome IS NOT NULL;

-- Parents: see docs/develop/children.md. The list of one is its payload if it is a batch, and else stands in for its result.
CREATE TABLE fan_outs (
  job        ${bytes} NOT NULL PRIMARY KEY,
  root       ${bytes} NOT NULL,
  depth      INTEGER  NOT NULL, -- 1 for a root
  requester  TEXT     NOT NULL, -- takes its steps, as long as its lease holds
  version    BIGINT   NOT NULL DEFAULT 0,
  wake_at    BIGINT,            -- when its next step is due, if no child ends before
  stopping   INTEGER  NOT NULL DEFAULT 0, -- 1 once it has heard of its cancellation
  reusable   INTEGER  NOT NULL DEFAULT 0, -- 1 if it has failed, and has kept its list for a retry
  tree_jobs  BIGINT   NOT NULL DEFAULT 0, -- of a root: the entries and the bytes of all lists below it
  tree_bytes BIGINT   NOT NULL DEFAULT 0,
  obstacle   TEXT,              -- why its latest step has failed
  state      TEXT     NOT NULL DEFAULT '{}'
);
CREATE INDEX fan_outs_by_time ON fan_outs (wake_at) WHERE wake_at IS NOT NULL;
CREATE INDEX jobs_cancelled_parents ON jobs (submitted_at) WHERE cancellation IS NOT NULL AND coalesce(waits_for, '') = 'CHILDREN';
CREATE INDEX jobs_uncounted ON jobs (parent) WHERE parent IS NOT NULL AND counted IS NULL AND outcome IS NOT NULL;

CREATE TABLE children (
  parent   ${bytes} NOT NULL,
  place    INTEGER  NOT NULL, -- counts from 1
  job      ${bytes} NOT NULL,
  ended    INTEGER  NOT NULL DEFAULT 0, -- its place in the order of the ends; -1 for a last step
  PRIMARY KEY (parent, place)
) ${clustered};
CREATE UNIQUE INDEX children_by_job ON children (parent, job);
CREATE INDEX children_by_end ON children (parent, ended, place);

-- The jobs and batches that a scheduled job still waits for.
CREATE TABLE job_predecessors (
  predecessor ${bytes} NOT NULL,
  job         ${bytes} NOT NULL,
  vital       INTEGER  NOT NULL, -- 1 if the predecessor has to succeed
  PRIMARY KEY (predecessor, job)
) ${clustered};
CREATE INDEX job_predecessors_by_job ON job_predecessors (job);

-- The same links, which stay after the wait so that clients can list the successors of a job.
CREATE TABLE job_links (
  predecessor ${bytes} NOT NULL,
  job         ${bytes} NOT NULL,
  PRIMARY KEY (predecessor, job)
) ${clustered};
CREATE INDEX job_links_by_job ON job_links (job);

-- The unique keys of the jobs that have had no award yet.
CREATE TABLE unique_jobs (
  name ${bytes} NOT NULL PRIMARY KEY, -- the SHA-256 of client, type and key
  job  ${bytes} NOT NULL UNIQUE
) ${clustered};

-- The rules that administrators have set for work types.
CREATE TABLE queues (
  type       TEXT    NOT NULL PRIMARY KEY,
  paused     INTEGER NOT NULL DEFAULT 0,
  changed_at BIGINT,  -- when the latest pause began or ended
  rate_jobs  INTEGER,
  rate_per   BIGINT,  -- nanoseconds
  reward     BIGINT  NOT NULL DEFAULT 0,

  -- The defaults for new jobs. Durations are nanoseconds.
  attempt_timeout BIGINT,
  max_attempts    INTEGER,
  backoff_initial BIGINT,
  backoff_max     BIGINT
) ${clustered};

-- The sums of the rewards for the jobs of this store. Each requester has its own rows, so none waits for another.
CREATE TABLE rewards (
  worker    TEXT   NOT NULL,
  requester TEXT   NOT NULL,
  reward    BIGINT NOT NULL,
  PRIMARY KEY (worker, requester)
) ${clustered};

-- The sliding window of a rate limit, in about a hundred buckets.
CREATE TABLE queue_starts (
  type   TEXT    NOT NULL,
  at     BIGINT  NOT NULL, -- the end of the bucket
  starts INTEGER NOT NULL,
  PRIMARY KEY (type, at)
) ${clustered};

-- Schedules, which make a job at each tick of a cron expression.
CREATE TABLE schedules (
  name           TEXT     NOT NULL,
  client         TEXT     NOT NULL,
  origin         TEXT     NOT NULL, -- see Schedule.Origin
  paused         INTEGER  NOT NULL,
  next_run_at    BIGINT   NOT NULL,
  planned_at     BIGINT   NOT NULL, -- when next_run_at was computed
  last_job       ${bytes},
  last_outcome   TEXT,              -- of that job, once it is deleted
  skipped        BIGINT   NOT NULL DEFAULT 0,
  skipped_in_row BIGINT   NOT NULL DEFAULT 0,
  skipped_at     BIGINT,
  skip_reason    TEXT,
  cron           TEXT     NOT NULL,
  zone           TEXT     NOT NULL,
  version        INTEGER  NOT NULL, -- of the form of the template
  template       TEXT     NOT NULL, -- the submission that each tick repeats, as in a history
  payload        ${bytes} NOT NULL,
  PRIMARY KEY (name, client)
);
CREATE INDEX schedules_by_time ON schedules (next_run_at, planned_at, skipped_in_row) WHERE paused = 0;
CREATE INDEX schedules_by_job ON schedules (last_job);

CREATE TABLE job_labels (
  name  TEXT     NOT NULL,
  value TEXT     NOT NULL,
  job   ${bytes} NOT NULL,
  PRIMARY KEY (name, value, job)
) ${clustered};
CREATE INDEX job_labels_by_job ON job_labels (job);

-- The last 64 KiB that each attempt has logged, in the pieces in which they came.
CREATE TABLE job_logs (
  job     ${bytes} NOT NULL,
  attempt INTEGER  NOT NULL,
  ends_at BIGINT   NOT NULL, -- the bytes that the attempt had logged at the end of this piece
  piece   ${bytes} NOT NULL,
  PRIMARY KEY (job, attempt, ends_at)
);

-- The clients that a job names besides its submitter.
CREATE TABLE job_readers (
  job    ${bytes} NOT NULL,
  client TEXT     NOT NULL,
  PRIMARY KEY (job, client)
) ${clustered};

-- The blobs that jobs and uploads keep in the store: see docs/develop/files.md.
CREATE TABLE file_uses (
  job        ${bytes} NOT NULL, -- for an upload, a hash of its client
  digest     ${bytes} NOT NULL,
  role       TEXT     NOT NULL, -- PAYLOAD, RESULT or UPLOAD
  client     TEXT     NOT NULL,
  size       BIGINT   NOT NULL,
  media_type TEXT,              -- null for a body or a list, which no client reads by its digest
  since      BIGINT   NOT NULL,
  PRIMARY KEY (job, digest, role)
) ${clustered};
CREATE INDEX file_uses_by_digest ON file_uses (digest, client);

-- Idempotency keys. A key outlives its job until it is a day old, and then remembers how the job ended.
CREATE TABLE job_keys (
  name         TEXT     NOT NULL PRIMARY KEY,
  fingerprint  ${bytes} NOT NULL,
  job          ${bytes} NOT NULL,
  client       TEXT     NOT NULL,
  submitted_at BIGINT   NOT NULL,
  outcome      TEXT,              -- null until the job is deleted
  finished_at  BIGINT
) ${clustered};
CREATE INDEX job_keys_by_job ON job_keys (job, outcome, client);
CREATE INDEX job_keys_kept ON job_keys (client, submitted_at) WHERE outcome IS NOT NULL;

-- Jobs whose keys and predecessors have yet to be looked at, because they come from a transaction of an application, or
-- because a predecessor's row was locked.
CREATE TABLE job_arrivals (
  job             ${bytes} NOT NULL PRIMARY KEY,
  key_name        TEXT,
  fingerprint     ${bytes},
  concurrency_key TEXT,             -- as in jobs, unless the job is delayed
  tried_at        BIGINT   NOT NULL -- when a lock last kept it here; 0 if none has
) ${clustered};
CREATE INDEX job_arrivals_in_turn ON job_arrivals (tried_at, job);
CREATE INDEX job_arrivals_by_key ON job_arrivals (key_name);
CREATE INDEX job_arrivals_in_order ON job_arrivals (concurrency_key, job) WHERE concurrency_key IS NOT NULL;

-- The callbacks. A row is written together with the outcome of a job that has a callback.
CREATE TABLE callbacks (
  job             ${bytes} NOT NULL PRIMARY KEY,
  owner           TEXT     NOT NULL, -- the requester that sends it, as long as its lease holds
  client          TEXT     NOT NULL,
  receiver        TEXT     NOT NULL, -- host and port of the URL
  state           TEXT     NOT NULL,
  attempts        INTEGER  NOT NULL,
  last_attempt_at BIGINT,
  last_error      TEXT,
  next_attempt_at BIGINT             -- null unless it is pending
) ${clustered};
CREATE INDEX callbacks_pending ON callbacks (next_attempt_at, owner, client, receiver) WHERE next_attempt_at IS NOT NULL;

-- Workers ------------------------------------------------------------------------------------------------------------

-- Results that a worker keeps until their requesters acknowledge them.
CREATE TABLE worker_results (
  worker       TEXT     NOT NULL,
  requester    TEXT     NOT NULL,
  job          ${bytes} NOT NULL,
  attempt      INTEGER  NOT NULL,
  reservation  BIGINT   NOT NULL,
  finished_at  BIGINT   NOT NULL,
  run_time     BIGINT   NOT NULL, -- nanoseconds
  payload_size BIGINT   NOT NULL,
  digest       ${bytes} NOT NULL,
  media_type   TEXT     NOT NULL,
  content      ${bytes} NOT NULL,
  whole_size   BIGINT,            -- see ContentColumns. The blobs are in the worker's folder
  PRIMARY KEY (worker, requester, job, attempt, reservation)
);

-- The ledger: the outcomes that the peers on this store have heard ---------------------------------------------------

-- A signed message with outcomes. The content is last, so that the other columns are read without it.
CREATE TABLE ledger_envelopes (
  envelope    BIGINT   NOT NULL, -- the sequence of its first outcome; the others follow
  received_at BIGINT   NOT NULL,
  requester   TEXT     NOT NULL,
  youngest    ${bytes} NOT NULL, -- the highest job id of its entries
  marks       ${bytes} NOT NULL, -- a byte for each outcome: 0 known before, 1 first of its job, 2 conflicting
  content     ${bytes} NOT NULL,
  PRIMARY KEY (envelope)
);
CREATE INDEX ledger_envelopes_by_time ON ledger_envelopes (received_at, envelope);

-- The combinations of values that the entries of an envelope have, by which envelopes are searched.
CREATE TABLE ledger_facets (
  envelope BIGINT NOT NULL,
  worker   TEXT   NOT NULL, -- empty if there is none
  type     TEXT   NOT NULL,
  status   TEXT   NOT NULL,
  PRIMARY KEY (envelope, worker, type, status)
) ${clustered};

-- The envelope with the first outcome of each job. Every peer writes such a row for every job, so it is short.
CREATE TABLE ledger_jobs (
  scope    BIGINT   NOT NULL, -- 64 bits of the SHA-256 of the requester's id
  job      ${bytes} NOT NULL,
  envelope BIGINT   NOT NULL,
  PRIMARY KEY (scope, job)
) ${clustered};

-- The youngest job of each requester whose entry was dropped.
CREATE TABLE ledger_horizons (
  requester TEXT     NOT NULL,
  job       ${bytes} NOT NULL,
  PRIMARY KEY (requester)
);

-- Sums over all entries, including the dropped ones.
CREATE TABLE ledger_totals (
  role          TEXT   NOT NULL,
  peer          TEXT   NOT NULL,
  jobs          BIGINT NOT NULL,
  run_time      BIGINT NOT NULL, -- nanoseconds
  payload_bytes BIGINT NOT NULL,
  result_bytes  BIGINT NOT NULL,
  PRIMARY KEY (role, peer)
);

-- Names --------------------------------------------------------------------------------------------------------------

-- The names that peers give themselves. They are for people to read, and prove nothing.
CREATE TABLE peer_names (
  peer      TEXT    NOT NULL PRIMARY KEY,
  name      TEXT    NOT NULL,
  last_seen BIGINT  NOT NULL, -- its latest announcement, in milliseconds since 1970; 0 if that is unknown
  departed  INTEGER NOT NULL  -- 1 for a machine that has left its pool
) ${clustered};

-- The copies of blobs, which the class SqlBlobs explains. Without a bucket, SQLite has its blobs in a folder instead.
CREATE TABLE blobs (
  id         ${bytes} NOT NULL PRIMARY KEY,
  digest     ${bytes} NOT NULL,
  size       BIGINT   NOT NULL,
  complete   INTEGER  NOT NULL, -- 1 once it has all its parts, and 2 if an object was missing or damaged
  in_bucket  INTEGER  NOT NULL DEFAULT 0, -- 1 if they are objects in the bucket, and 0 if they are rows
  kept_until BIGINT   NOT NULL  -- even without a use, in milliseconds since 1970; -1 once its deletion has begun
);
CREATE INDEX blobs_by_digest ON blobs (digest, id);

CREATE TABLE blob_parts (
  copy_id  ${bytes} NOT NULL,
  place    INTEGER  NOT NULL, -- counts from 0
  checksum BIGINT   NOT NULL, -- CRC-32C of the blob's digest, the place and the part
  part     ${bytes} NOT NULL, -- 131 072 bytes, except for the last
  PRIMARY KEY (copy_id, place)
);

-- only: postgresql

-- The jobs for people and their reports. No peer reads this view.
CREATE VIEW job_overview AS
SELECT
  CAST(encode(id, 'hex') AS UUID) AS id,
  type,
  coalesce(outcome, status) AS status,
  waits_for,
  client AS submitter,
  worker,
  (SELECT name FROM peer_names WHERE peer = jobs.worker) AS worker_name,
  to_timestamp(submitted_at / 1e9) AS submitted_at,
  CASE WHEN waits_for = 'TIME' THEN to_timestamp(wake_at / 1e9) END AS scheduled_for,
  to_timestamp(finished_at / 1e9) AS finished_at,
  CAST(encode(parent, 'hex') AS UUID) AS parent,
  CAST(encode(retried_by, 'hex') AS UUID) AS retried_by,
  (SELECT coalesce(jsonb_object_agg(name, value), '{}') FROM job_labels WHERE job = jobs.id) AS labels
FROM jobs;
