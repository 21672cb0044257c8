-- Results that a worker keeps until their requesters acknowledge them.
CREATE TABLE worker_results (
  worker       TEXT     NOT NULL,
  requester    TEXT     NOT NULL,
  job          ${bytes} NOT NULL,
  attempt      INTEGER  NOT NULL,
  reservation  BIGINT   NOT NULL,
  finished_at  BIGINT   NOT NULL, -- nanoseconds since 1970
  run_time     BIGINT   NOT NULL, -- nanoseconds
  payload_size BIGINT   NOT NULL,
  digest       ${bytes} NOT NULL,
  media_type   TEXT     NOT NULL,
  content      ${bytes} NOT NULL,
  PRIMARY KEY (worker, requester, job, attempt, reservation)
);
