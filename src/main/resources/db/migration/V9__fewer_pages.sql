-- Each index costs every job a page write. A list reads the short rows of jobs from the newest on,
-- so only failures get an index: they are rare, and often asked for.
DROP INDEX jobs_by_type;
DROP INDEX jobs_by_worker;
DROP INDEX jobs_by_outcome;
CREATE INDEX jobs_without_success ON jobs (outcome, id) WHERE outcome <> 'SUCCEEDED';

-- In a clustered table, SQLite gives each row of more than 1 000 bytes a page of its own.
ALTER TABLE job_events RENAME TO clustered_events;
CREATE TABLE job_events (
  job     ${bytes} NOT NULL,
  seq     INTEGER  NOT NULL, -- counts from 0
  version INTEGER  NOT NULL, -- of the form of the JSON
  event   TEXT     NOT NULL,
  PRIMARY KEY (job, seq)
);
INSERT INTO job_events SELECT job, seq, version, event FROM clustered_events;
DROP TABLE clustered_events;
