-- Lets retention and lists read what they need, and not all that is kept.
-- Earlier peers would not report their changes to files, so they cannot use this store any more.
-- oldest: 2

-- Files: see the class FileReview --------------------------------------------------------------------------------------

ALTER TABLE jobs ADD COLUMN released INTEGER; -- 1 once its client has ended the hour for which its files must stay

ALTER TABLE file_uses ADD COLUMN state INTEGER NOT NULL DEFAULT 5; -- see FileState; a new use is needed
ALTER TABLE file_uses ADD COLUMN review_at BIGINT DEFAULT 0;       -- when that state is computed again, if ever
ALTER TABLE file_uses ADD COLUMN depends_on ${bytes};              -- the job whose change may change that state
DROP INDEX file_uses_by_digest;
CREATE INDEX file_uses_by_digest ON file_uses (digest, client, state, since, size);
CREATE INDEX file_uses_due ON file_uses (review_at) WHERE review_at IS NOT NULL;
CREATE INDEX file_uses_dependent ON file_uses (depends_on) WHERE depends_on IS NOT NULL;

-- Each file once for each client, with the highest state of its uses.
CREATE TABLE client_files (
  digest ${bytes} NOT NULL,
  client TEXT     NOT NULL,
  state  INTEGER  NOT NULL,
  since  BIGINT   NOT NULL,
  size   BIGINT   NOT NULL, -- at least one block of the disk
  PRIMARY KEY (digest, client)
) ${clustered};
CREATE INDEX client_files_by_age ON client_files (state, client, since, size);
CREATE INDEX client_files_by_size ON client_files (state, size, since);

-- The sums of those rows.
CREATE TABLE file_accounts (
  client TEXT    NOT NULL,
  state  INTEGER NOT NULL,
  bytes  BIGINT  NOT NULL,
  PRIMARY KEY (client, state)
) ${clustered};

-- What has changed since the last review. With its random nonce, no insertion meets the row of another transaction.
CREATE TABLE changed_jobs (
  job   ${bytes} NOT NULL,
  nonce BIGINT   NOT NULL,
  PRIMARY KEY (job, nonce)
) ${clustered};

CREATE TABLE changed_files (
  digest ${bytes} NOT NULL,
  client TEXT     NOT NULL,
  nonce  BIGINT   NOT NULL,
  PRIMARY KEY (digest, client, nonce)
) ${clustered};

-- From now on, a kept_until of 0 means that the copy was found in use, and needs no look until it loses a use.
UPDATE blobs SET kept_until = 1 WHERE kept_until = 0;
CREATE INDEX blobs_due ON blobs (kept_until) WHERE kept_until <> 0;

CREATE INDEX jobs_released ON jobs (outcome, finished_at) WHERE released = 1;

-- Lists ----------------------------------------------------------------------------------------------------------------

DROP INDEX jobs_dead;
DROP INDEX jobs_by_batch;
-- The second condition always holds. It keeps PostgreSQL from reading this whole index for a query that names no status.
CREATE INDEX jobs_listed ON jobs (coalesce(outcome, status), id, type, client, retried_by)
  WHERE parent IS NULL AND coalesce(outcome, status) IS NOT NULL;
CREATE INDEX jobs_by_worker ON jobs (worker, id) WHERE worker IS NOT NULL;

-- Rewards --------------------------------------------------------------------------------------------------------------

-- Each requester still has its own rows, so none waits for another.
CREATE TABLE monthly_rewards (
  month     TEXT   NOT NULL, -- in UTC, such as 2030-01; empty for the sums from before months were kept
  payee     TEXT   NOT NULL, -- see Payee
  requester TEXT   NOT NULL,
  reward    BIGINT NOT NULL,
  PRIMARY KEY (month, payee, requester)
) ${clustered};
INSERT INTO monthly_rewards SELECT '', 'MACHINE:' || worker, requester, reward FROM rewards;
DROP TABLE rewards;
ALTER TABLE monthly_rewards RENAME TO rewards;

-- The worker that has split a job may be long gone and forgotten when the job ends.
ALTER TABLE fan_outs ADD COLUMN payee TEXT;

-- Readers --------------------------------------------------------------------------------------------------------------

-- A client of another peer is no longer a reader. Its row ends in @ and a peer id, which has 52 characters and, unlike
-- the domain in the name of an OIDC user, no dot.
DELETE FROM job_readers
WHERE length(client) > 53
  AND substr(client, length(client) - 52) LIKE '@12%'
  AND substr(client, length(client) - 52) NOT LIKE '%.%';
