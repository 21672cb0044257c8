-- Protects finished jobs and their files until their owners have had time to fetch them: see the class ResultsQuota.
-- An earlier peer would evict them.
-- oldest: 9

-- 1 if a finished job has nothing that its owner could still want to fetch, or was released.
ALTER TABLE jobs ADD COLUMN unprotected INTEGER NOT NULL DEFAULT 0;
UPDATE jobs SET unprotected = 1 WHERE released = 1;

DROP INDEX jobs_finished;
CREATE INDEX jobs_finished ON jobs (outcome, client, unprotected, finished_at, content_size, payload_size, parent, id, type, kept_as, series)
  WHERE outcome IS NOT NULL;
DROP INDEX jobs_cancelled_retries;
CREATE INDEX jobs_cancelled_retries ON jobs (kept_as, client, unprotected, finished_at) WHERE kept_as <> 'RETRIED';
DROP INDEX jobs_with_payload;
CREATE INDEX jobs_with_payload ON jobs (outcome, finished_at, unprotected, payload_size, parent)
  WHERE outcome = 'SUCCEEDED' AND payload_size > 4096 AND parent IS NULL;

-- The start of a file's protection. Its end is not stored, so that a changed setting applies to the stored files too.
ALTER TABLE file_uses ADD COLUMN protected_since BIGINT;
CREATE INDEX file_uses_protected ON file_uses (protected_since) WHERE protected_since IS NOT NULL;
UPDATE file_uses SET review_at = 0 WHERE state IN (2, 3, 4);

DROP INDEX file_uses_dependent;
CREATE INDEX file_uses_dependent ON file_uses (depends_on, digest) WHERE depends_on IS NOT NULL;

-- The result files that their owners have downloaded whole.
CREATE TABLE downloads (
  job      ${bytes} NOT NULL, -- the root of the file's tree, or the latest retry of that root
  digest   ${bytes} NOT NULL,
  reviewed INTEGER  NOT NULL DEFAULT 0, -- 1 once the uses of the file have been made due for a review
  PRIMARY KEY (job, digest)
) ${clustered};
CREATE INDEX downloads_new ON downloads (reviewed) WHERE reviewed = 0;
