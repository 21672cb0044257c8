-- The signatures of an envelope prove its outcomes, so the hash chain and the audit go. Entries that
-- the audit had not reached stay out of the totals.
DROP TABLE ledger_checkpoints;
DROP TABLE ledger_audits;

ALTER TABLE ledger_envelopes RENAME TO chained_envelopes;
ALTER TABLE ledger_entries RENAME TO chained_entries;

-- What all outcomes of an envelope share. The content is last, so that the rest is read without it.
CREATE TABLE ledger_envelopes (
  ledger      TEXT     NOT NULL, -- whose ledger it is
  envelope    BIGINT   NOT NULL, -- above the sequences of earlier envelopes, not above its own
  received_at BIGINT   NOT NULL, -- nanoseconds since 1970
  requester   TEXT     NOT NULL,
  content     ${bytes} NOT NULL,
  PRIMARY KEY (ledger, envelope)
);

-- What is asked of an outcome; everything else is in its envelope.
CREATE TABLE ledger_entries (
  ledger      TEXT     NOT NULL,
  sequence    BIGINT   NOT NULL,
  envelope    BIGINT   NOT NULL,
  place       INTEGER  NOT NULL, -- in the envelope, from 0
  conflicting INTEGER  NOT NULL, -- 1 after another outcome of the same job and requester
  job         ${bytes} NOT NULL,
  worker      TEXT,
  type        TEXT     NOT NULL,
  status      TEXT     NOT NULL,
  PRIMARY KEY (ledger, sequence)
) ${clustered};

INSERT INTO ledger_envelopes
SELECT v.ledger, first_sequence, received_at, requester, content
FROM chained_envelopes v JOIN chained_entries e ON e.ledger = v.ledger AND sequence = first_sequence;

INSERT INTO ledger_entries
SELECT ledger, sequence, envelope, place, conflicting, job, worker, type, status FROM chained_entries;

DROP TABLE chained_envelopes;
DROP TABLE chained_entries;

CREATE INDEX ledger_envelopes_by_time ON ledger_envelopes (ledger, received_at, envelope);
CREATE INDEX ledger_entries_by_job ON ledger_entries (job);
