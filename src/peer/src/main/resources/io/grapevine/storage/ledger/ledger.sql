-- The statements of LedgerTables. See the header of rows/jobs.sql for the file format.

-- name: insert_job
INSERT INTO ${schema}.ledger_jobs (scope, job, envelope) SELECT * FROM ${rows scope bigint, job bytea, envelope bigint}
WHERE TRUE ON CONFLICT (scope, job) DO UPDATE SET envelope = excluded.envelope

-- name: insert_envelope
INSERT INTO ${schema}.ledger_envelopes (envelope, received_at, requester, youngest, marks, content)
VALUES (:envelope, :received_at, :requester, :youngest, :marks, :content)
ON CONFLICT DO NOTHING

-- name: insert_facet
INSERT INTO ${schema}.ledger_facets (envelope, worker, type, status)
VALUES (:envelope, :worker, :type, :status)
ON CONFLICT DO NOTHING

-- name: put_total
INSERT INTO ${schema}.ledger_totals (role, peer, jobs, run_time, payload_bytes, result_bytes)
VALUES (:role, :peer, :jobs, :run_time, :payload_bytes, :result_bytes)
ON CONFLICT (role, peer) DO UPDATE SET jobs = excluded.jobs, run_time = excluded.run_time, payload_bytes = excluded.payload_bytes,
  result_bytes = excluded.result_bytes

-- name: put_horizon
INSERT INTO ${schema}.ledger_horizons (requester, job)
VALUES (:requester, :job)
ON CONFLICT (requester) DO UPDATE SET job = excluded.job

-- name: delete_jobs
DELETE FROM ${schema}.ledger_jobs WHERE scope = :scope AND job <= :job AND envelope < :before

-- name: delete_facets
DELETE FROM ${schema}.ledger_facets WHERE envelope < :before

-- name: delete_envelopes
DELETE FROM ${schema}.ledger_envelopes WHERE envelope < :before

-- name: youngest_before
SELECT requester, youngest FROM ${schema}.ledger_envelopes WHERE envelope < :before ORDER BY youngest

-- name: totals
SELECT role, peer, jobs, run_time, payload_bytes, result_bytes FROM ${schema}.ledger_totals

-- name: horizons
SELECT requester, job FROM ${schema}.ledger_horizons

-- name: extent
SELECT coalesce((SELECT min(envelope) FROM ${schema}.ledger_envelopes), 1) AS first_sequence,
  coalesce((SELECT envelope + length(marks) FROM ${schema}.ledger_envelopes ORDER BY envelope DESC LIMIT 1), 1) AS next_sequence

-- name: envelope_of
SELECT envelope FROM ${schema}.ledger_envelopes WHERE envelope <= :sequence ORDER BY 1 DESC LIMIT 1

-- name: first_since
SELECT envelope FROM ${schema}.ledger_envelopes WHERE received_at >= :since ORDER BY received_at, envelope LIMIT 1

-- name: last_job
SELECT job FROM ${schema}.ledger_jobs WHERE scope = :scope ORDER BY job DESC LIMIT 1

-- name: find_envelope
SELECT received_at, marks, content FROM ${schema}.ledger_envelopes WHERE envelope = :envelope

-- name: envelopes_from
WITH sizes AS (SELECT envelope, length(content) AS size FROM ${schema}.ledger_envelopes WHERE envelope >= :from
  ORDER BY envelope LIMIT :max_count),
sums AS (SELECT envelope, sum(size) OVER (ORDER BY envelope) AS bytes FROM sizes)
SELECT envelope, content FROM ${schema}.ledger_envelopes WHERE envelope IN (SELECT envelope FROM sums WHERE bytes <= :max_bytes)
