-- Lists show a client only its own jobs and those that name it. The events remain the truth: an
-- earlier job has no client here, and is checked when it is read.
ALTER TABLE jobs ADD COLUMN client TEXT;

-- The clients that a job names besides its submitter.
CREATE TABLE job_readers (
  job    ${bytes} NOT NULL,
  client TEXT     NOT NULL,
  PRIMARY KEY (job, client)
) ${clustered};
