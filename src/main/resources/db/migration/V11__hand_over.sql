-- What other peers may learn of a key. Keys of earlier versions have neither, and hold at this peer only.
ALTER TABLE job_keys ADD COLUMN tag ${bytes};
ALTER TABLE job_keys ADD COLUMN seal ${bytes};
CREATE INDEX job_keys_by_tag ON job_keys (tag);

-- Jobs and batches that were sent to an heir whose verdict is not known yet. Their owner is the heir.
CREATE TABLE outgoing_jobs (
  job    ${bytes} NOT NULL PRIMARY KEY,
  sender TEXT     NOT NULL,
  heir   TEXT     NOT NULL,
  parcel TEXT     NOT NULL
) ${clustered};

-- The verdict on each parcel of jobs. It never changes, so a sender can ask again after a crash.
CREATE TABLE parcels (
  id         TEXT    NOT NULL PRIMARY KEY, -- begins with the sender
  accepted   INTEGER NOT NULL,
  decided_at BIGINT  NOT NULL
) ${clustered};

-- The signed statements in which peers name their heirs.
CREATE TABLE heirs (
  statement ${bytes} NOT NULL PRIMARY KEY
);
