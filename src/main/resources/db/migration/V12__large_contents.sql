-- Large payloads and results are in parts, which are written before the row that names them.
CREATE TABLE large_contents (
  id         ${bytes} NOT NULL PRIMARY KEY,
  size       BIGINT   NOT NULL,
  kept_until BIGINT   NOT NULL -- milliseconds since 1970 by this database's clock; later only while a row names it
) ${clustered};

CREATE TABLE content_parts (
  content ${bytes} NOT NULL,
  place   INTEGER  NOT NULL, -- counts from 0
  part    ${bytes} NOT NULL, -- 131 072 bytes, but for the last
  PRIMARY KEY (content, place)
);

-- A row that names a large content has no bytes of its own.
ALTER TABLE job_contents ADD COLUMN large ${bytes};
ALTER TABLE worker_results ADD COLUMN large ${bytes};
CREATE INDEX job_contents_by_large ON job_contents (large) WHERE large IS NOT NULL;
CREATE INDEX worker_results_by_large ON worker_results (large) WHERE large IS NOT NULL;
