-- Running attempts of long-running work types, which a worker resumes after a restart.
CREATE TABLE worker_attempts (
  worker       TEXT     NOT NULL,
  requester    TEXT     NOT NULL,
  job          ${bytes} NOT NULL,
  attempt      INTEGER  NOT NULL,
  reservation  BIGINT   NOT NULL,
  type         TEXT     NOT NULL,
  requirements TEXT     NOT NULL, -- a line for each: attribute, comparison and value, with tabs between
  ends_at      BIGINT   NOT NULL, -- nanoseconds since 1970
  client       TEXT,
  client_peer  TEXT,
  media_type   TEXT     NOT NULL,
  content      ${bytes} NOT NULL,
  PRIMARY KEY (worker, requester, job, attempt, reservation)
);
