-- The statements about jobs, for SQLite and PostgreSQL. Statements loads this file, and SqlParser resolves the
-- placeholders. Tables are written as ${schema}.jobs, and parameters are named, as in :id. The tables are documented in
-- storage/migration.
--
-- ${anyOf :ids} matches a list of ids that is bound as one parameter. ${skipLocked} skips rows that another transaction
-- has locked. ${rows ...} is a table named "given" that contains the rows of all writes in one commit, so that a single
-- statement handles them all. Its columns are the statement's parameters. A query that starts with ${forEach ...} runs
-- once for each such row, in a single round trip.
--
-- Each statement touches a bounded number of rows, regardless of the queue length. Only the periodic counts scan an
-- entire index.
--
-- A job that gets a slot immediately is written twice: by insert_job, together with its award, and by finish_job. A job
-- that waits in the store also needs award_jobs, and a long-running job needs record_history to record its start.

-- name: readable
-- Skips rows written by a newer version, leaving them to a peer that can read them. The number is EventCodec.VERSION.
version <= 1

-- Writing a job --------------------------------------------------------------------------------------------------------

-- name: insert_job
-- The update count is 1 even if the commit is retried, but 0 if the id belongs to another submission.
INSERT INTO ${schema}.jobs (
  id, owner, client, type, status, worker, batch, parent, submitted_at, content_size, inline_size,
  waits_for, lane, due_at, timeout, expires_at, wake_at, concurrency_key, concurrency_limit, awaited, payload_from,
  version, history)
SELECT * FROM ${rows
  id bytea, owner text, client text, type text, status text, worker text, batch bytea, parent bytea, submitted_at bigint, content_size bigint,
  inline_size bigint, waits_for text, lane bigint, due_at bigint, timeout bigint, expires_at bigint, wake_at bigint, concurrency_key text,
  concurrency_limit integer, awaited integer, payload_from bytea, version integer, history text}
WHERE TRUE
ON CONFLICT (id) DO UPDATE SET version = jobs.version WHERE jobs.submitted_at = excluded.submitted_at

-- name: insert_submission
INSERT INTO ${schema}.submissions (job, submission, payload_type, payload_digest, payload, payload_whole_size)
SELECT * FROM ${rows job bytea, submission text, payload_type text, payload_digest bytea, payload bytea, payload_whole_size bigint}
WHERE TRUE ON CONFLICT DO NOTHING

-- name: insert_key
-- All requesters acquire keys in the same order, so they cannot deadlock.
INSERT INTO ${schema}.job_keys (name, fingerprint, job, client, submitted_at)
SELECT * FROM ${rows name text, fingerprint bytea, job bytea, client text, submitted_at bigint} WHERE TRUE ORDER BY name
ON CONFLICT (name) DO UPDATE SET job = excluded.job WHERE job_keys.job = excluded.job AND job_keys.outcome IS NULL

-- name: take_keys
${insert_key} RETURNING job

-- name: insert_predecessor
INSERT INTO ${schema}.job_predecessors (predecessor, job, vital)
SELECT * FROM ${rows predecessor bytea, job bytea, vital integer} WHERE TRUE ON CONFLICT DO NOTHING

-- name: insert_link
INSERT INTO ${schema}.job_links (predecessor, job) SELECT * FROM ${rows predecessor bytea, job bytea} WHERE TRUE ON CONFLICT DO NOTHING

-- name: link_retry
-- The update count is 0 if the job has been deleted. A child has a retry, but no series of its own.
UPDATE ${schema}.jobs SET retried_by = given.retry, series = CASE WHEN parent IS NULL THEN coalesce(series, jobs.id) END,
  kept_as = CASE WHEN parent IS NULL THEN 'RETRIED' END
FROM ${rows retry bytea, id bytea} WHERE jobs.id ${equals given.id}

-- name: join_series
UPDATE ${schema}.jobs SET series = (SELECT coalesce(series, id) FROM ${schema}.jobs dead WHERE dead.id = given.retry_of)
FROM ${rows retry_of bytea, id bytea} WHERE jobs.id ${equals given.id}

-- name: take_unique_keys
-- Returns the job that holds each key, and locks the row so that the holder's award cannot commit before this
-- submission. If the holder is being cancelled, the new job takes over the key. On a retried commit, the new job may
-- already have started. It then acquires no key, because it would never release it.
INSERT INTO ${schema}.unique_jobs AS taken (name, job) SELECT * FROM ${rows name bytea, job bytea}
WHERE (SELECT coalesce(outcome, worker) FROM ${schema}.jobs WHERE id = given.job) IS NULL
ON CONFLICT (name) DO UPDATE
SET job = CASE WHEN (SELECT cancellation FROM ${schema}.jobs WHERE id = taken.job) IS NOT NULL THEN excluded.job ELSE taken.job END
RETURNING name, job

-- name: free_unique_key
DELETE FROM ${schema}.unique_jobs WHERE job = :job

-- name: await_ends
UPDATE ${schema}.jobs SET awaited = 1 WHERE id ${anyOf :ids} RETURNING id

-- name: insert_arrival
INSERT INTO ${schema}.job_arrivals (job, key_name, fingerprint, concurrency_key, tried_at)
SELECT * FROM ${rows job bytea, key_name text, fingerprint bytea, concurrency_key text, tried_at bigint} WHERE TRUE ON CONFLICT DO NOTHING

-- name: key_use
-- An idempotency key is in use as soon as its job is committed, even if the job is still in job_arrivals.
SELECT fingerprint, job, submitted_at, outcome, finished_at, 0 AS place FROM ${schema}.job_keys WHERE name = :name
UNION ALL SELECT fingerprint, job, 0, NULL, NULL, 1 FROM ${schema}.job_arrivals WHERE key_name = :name
ORDER BY place, job LIMIT 1

-- name: record_history
-- The entire history is written each time, so the write is idempotent and cannot leave gaps. An award and a
-- cancellation lock the same row, so a job never starts after its cancellation was accepted.
UPDATE ${schema}.jobs SET status = given.status, worker = given.worker, version = given.version, history = given.history
FROM ${rows starts integer, status text, worker text, version integer, history text, id bytea, owner text}
WHERE jobs.id ${equals given.id} AND jobs.owner = given.owner AND (given.starts = 0 OR cancellation IS NULL)

-- name: finish_job
UPDATE ${schema}.jobs SET outcome = given.status, finished_at = given.finished_at, code_version = given.code_version,
  unprotected = given.unprotected, payload_size = coalesce(payload_size, inline_size, content_size),
  content_size = given.size + (SELECT coalesce(sum(length(piece)), 0) FROM ${schema}.job_logs WHERE job = jobs.id),
  result_type = given.result_type, result_digest = given.result_digest, result = given.result, result_whole_size = given.result_whole_size,
  status = given.status, worker = given.worker, version = given.version, history = given.history
FROM ${rows
  finished_at bigint, size bigint, code_version text, result_type text, result_digest bytea, result bytea, result_whole_size bigint,
  unprotected integer, status text, worker text, version integer, history text, id bytea, owner text}
WHERE jobs.id ${equals given.id} AND jobs.owner = given.owner

-- name: finish_retry
-- Runs after finish_job. Retention sees only the latest job of a series, so that job stands for all of them. Cancelling
-- a retry therefore does not end the protection of the jobs before it.
UPDATE ${schema}.jobs
SET content_size = content_size + coalesce((SELECT content_size FROM ${schema}.jobs dead WHERE dead.id = given.retry_of), 0),
  unprotected = CASE WHEN outcome = 'CANCELLED' AND (SELECT unprotected FROM ${schema}.jobs dead WHERE dead.id = given.retry_of) = 0
    THEN 0 ELSE unprotected END,
  kept_as = CASE WHEN outcome = 'CANCELLED' THEN (SELECT outcome FROM ${schema}.jobs member
    WHERE member.series = jobs.series AND coalesce(outcome, '') <> 'CANCELLED' ORDER BY finished_at + 0 DESC LIMIT 1) END
FROM ${rows retry_of bytea, id bytea} WHERE jobs.id ${equals given.id} AND retried_by IS NULL

-- name: mark_out_of_space
UPDATE ${schema}.jobs SET out_of_space = 1 WHERE id = :id

-- name: await_children
UPDATE ${schema}.jobs SET owner = NULL, waits_for = 'CHILDREN', result_type = :result_type, result_digest = :result_digest,
  result = :result, result_whole_size = :result_whole_size,
  status = :status, worker = :worker, version = :version, history = :history
WHERE id = :id AND owner = :owner

-- name: insert_fan_out
-- Inserts a row for a job that has its own list of children, or for the retry of a parent whose list is still usable.
-- The retry of a batch always has that list.
INSERT INTO ${schema}.fan_outs (job, root, depth, requester, wake_at, payee, origin, generation)
SELECT id, coalesce((SELECT root FROM ${schema}.fan_outs WHERE job = given.parent), id),
  1 + coalesce((SELECT depth FROM ${schema}.fan_outs WHERE job = given.parent), 0), given.requester, given.due, given.payee,
  coalesce((SELECT origin FROM ${schema}.fan_outs WHERE job = given.retry_of), id),
  coalesce((SELECT generation + 1 FROM ${schema}.fan_outs WHERE job = given.retry_of), 0)
FROM ${rows id bytea, parent bytea, requester text, due bigint, retry_of bytea, has_list integer, payee text}
WHERE has_list = 1
  OR (SELECT max(unusable) FROM ${schema}.fan_outs WHERE origin = (SELECT origin FROM ${schema}.fan_outs WHERE job = given.retry_of)) = 0
ON CONFLICT DO NOTHING

-- name: wake_parents
UPDATE ${schema}.fan_outs SET wake_at = :wake_at, version = version + 1 WHERE job ${anyOf :jobs}

-- name: add_rewards
-- Runs before finish_job, so a retried commit finds its jobs already finished and does not add their rewards twice.
INSERT INTO ${schema}.rewards (month, payee, requester, reward, jobs)
SELECT month, coalesce((SELECT payee FROM ${schema}.fan_outs WHERE job = given.id), given.payee), requester, sum(reward), count(*)
FROM ${rows id bytea, month text, payee text, requester text, reward bigint}
WHERE (SELECT outcome IS NULL FROM ${schema}.jobs WHERE id = given.id ${forUpdate}) GROUP BY 1, 2, 3
ON CONFLICT (month, payee, requester) DO UPDATE SET reward = rewards.reward + excluded.reward, jobs = rewards.jobs + excluded.jobs

-- name: give_back
-- Returns a job to the queue. It keeps its due_at, and thus its position in its lane. If :wake_at is null, the job's
-- expiry time is used.
UPDATE ${schema}.jobs SET owner = NULL, waits_for = :waits_for, wake_at = coalesce(:wake_at, expires_at),
  status = :status, worker = :worker, version = :version, history = :history
WHERE id = :id AND owner = :owner

-- name: mark_damaged
UPDATE ${schema}.jobs SET status = :status, outcome = 'FAILED', finished_at = :finished_at,
  content_size = coalesce(inline_size, content_size) WHERE id = :id AND owner = :owner

-- name: append_log
INSERT INTO ${schema}.job_logs (job, attempt, ends_at, piece) SELECT id, :attempt, :ends_at, :piece FROM ${schema}.jobs WHERE id = :job
ON CONFLICT DO NOTHING

-- name: trim_log
DELETE FROM ${schema}.job_logs WHERE job = :job AND attempt = :attempt AND ends_at > :after AND ends_at <= :up_to

-- name: read_log
SELECT ends_at, piece FROM ${schema}.job_logs WHERE job = :job AND attempt = :attempt AND ends_at > :after ORDER BY ends_at

-- Claims ---------------------------------------------------------------------------------------------------------------

-- name: lock_lane
-- Locks the next jobs of a lane, starting at a cursor (see LaneCursors). Returns the same columns as load_jobs, plus
-- due_at.
WITH next AS MATERIALIZED (
  SELECT id, due_at, expires_at, cancellation, version, history FROM ${schema}.jobs
  WHERE waits_for = 'WORKER' AND lane = :lane AND (due_at, id) >= (:from_due_at, :from_id) AND ${readable}
  ORDER BY due_at, id LIMIT :limit ${skipLocked})
SELECT payload_type, payload_digest, payload, payload_whole_size,
  id, due_at, expires_at, cancellation, version, submission || history AS history
FROM next CROSS JOIN ${schema}.submissions WHERE job ${equals next.id} ORDER BY due_at, id

-- name: lock_chosen
-- Like lock_lane, for the jobs that the class SqlTreeOrder has chosen.
WITH next AS MATERIALIZED (
  SELECT id, due_at, expires_at, cancellation, version, history FROM ${schema}.jobs
  WHERE id ${anyOf :ids} AND coalesce(waits_for, '') = 'WORKER' AND lane + 0 = :lane AND ${readable}
  ORDER BY due_at, id LIMIT :limit ${skipLocked})
SELECT payload_type, payload_digest, payload, payload_whole_size,
  id, due_at, expires_at, cancellation, version, submission || history AS history
FROM next CROSS JOIN ${schema}.submissions WHERE job ${equals next.id} ORDER BY due_at, id

-- name: award_jobs
-- For a job that is claimed without an award, all given columns except id and owner are null.
UPDATE ${schema}.jobs SET owner = given.owner, waits_for = NULL, status = coalesce(given.status, jobs.status),
  worker = coalesce(given.worker, jobs.worker),
  version = coalesce(given.version, jobs.version), history = coalesce(given.history, jobs.history)
FROM ${rows id bytea, owner text, status text, worker text, version integer, history text}
WHERE jobs.id ${equals given.id}

-- name: move_oversized
WITH next AS MATERIALIZED (
  SELECT id, content_size FROM ${schema}.jobs WHERE waits_for = 'WORKER' AND lane = :lane AND (due_at, id) >= (:from_due_at, :from_id)
  ORDER BY due_at, id LIMIT :limit ${skipLocked})
UPDATE ${schema}.jobs SET lane = :oversized_lane WHERE id ${in SELECT id FROM next WHERE content_size > :max_size}

-- name: first_of_lane
SELECT due_at, id FROM ${schema}.jobs WHERE waits_for = 'WORKER' AND lane = :lane AND ${readable} ORDER BY due_at, id LIMIT 1

-- name: claim_jobs
-- Claims expired, cancelled or corrupt jobs. Parents that are waiting for their children are excluded.
WITH next AS MATERIALIZED (SELECT id FROM ${schema}.jobs
  WHERE id ${anyOf :ids} AND owner IS NULL AND waits_for <> 'CHILDREN' AND ${readable} ${skipLocked})
UPDATE ${schema}.jobs SET owner = :owner, waits_for = NULL WHERE id ${in SELECT id FROM next}
RETURNING id

-- name: take_over
WITH next AS MATERIALIZED (SELECT id FROM ${schema}.jobs WHERE owner = :old_owner AND outcome IS NULL AND ${readable}
  ORDER BY id LIMIT :limit ${skipLocked})
UPDATE ${schema}.jobs SET owner = :new_owner WHERE id ${in SELECT id FROM next}
RETURNING id

-- name: own_jobs
SELECT id FROM ${schema}.jobs WHERE owner = :owner AND outcome IS NULL AND ${readable} ORDER BY id

-- name: unfinished_among
-- Looks up each id separately. With an IN list, a read connection might reuse a sequential scan that it planned while
-- the table was empty.
SELECT job FROM ${idTable :ids} WHERE (SELECT finished_at IS NULL FROM ${schema}.jobs WHERE id = given.job)

-- name: job_heads
SELECT id, client, parent, coalesce(outcome, status) AS status, coalesce(octet_length(result), 0) AS result_bytes,
  octet_length(history) + coalesce((SELECT octet_length(submission) FROM ${schema}.submissions WHERE submissions.job = jobs.id), 0) AS history_bytes,
  CASE WHEN outcome = 'SUCCEEDED' AND result_whole_size IS NULL AND (result_type = 'application/json' OR result_type LIKE 'application/json;%')
    AND (SELECT 1 FROM ${schema}.fan_outs WHERE fan_outs.job = jobs.id) IS NULL THEN 1 ELSE 0 END AS is_plain
FROM ${jobsOf :ids}

-- name: job_results
SELECT id, result_type, result_digest, result, result_whole_size
FROM ${jobsOf :ids} WHERE result_type IS NOT NULL

-- name: load_jobs
-- Loads everything that a requester needs to run the given jobs.
SELECT payload_type, payload_digest, payload, payload_whole_size,
  id, expires_at, cancellation, version, submission || history AS history
FROM ${schema}.jobs CROSS JOIN ${schema}.submissions WHERE id ${anyOf :ids} AND job ${equals jobs.id}

-- name: histories
SELECT id, status, finished_at, version, coalesce((SELECT submission FROM ${schema}.submissions WHERE job = id), '') || history AS history
FROM ${schema}.jobs

-- name: find_job
${histories} WHERE id = :id

-- name: find_jobs
${histories} WHERE id ${anyOf :ids}

-- name: history_sizes
SELECT id, octet_length(history) + coalesce((SELECT octet_length(submission) FROM ${schema}.submissions WHERE job = id), 0) AS size
FROM ${schema}.jobs WHERE id ${anyOf :ids}

-- name: cancellations_of_owner
SELECT id, cancellation FROM ${schema}.jobs WHERE cancellation IS NOT NULL AND outcome IS NULL AND coalesce(owner, '') = :owner

-- Polling the queue ----------------------------------------------------------------------------------------------------

-- name: has_ends
SELECT awaited FROM ${schema}.jobs WHERE awaited = 1 AND outcome IS NOT NULL ORDER BY awaited LIMIT 1

-- name: queue_state
SELECT
  (SELECT wake_at FROM ${schema}.jobs WHERE waits_for = 'TIME' ORDER BY wake_at LIMIT 1) AS next_due_at,
  (SELECT wake_at FROM ${schema}.jobs WHERE waits_for = 'WORKER' AND ${readable} ORDER BY wake_at LIMIT 1) AS next_expiry,
  (${has_ends}) AS has_ends,
  EXISTS (SELECT 1 FROM ${schema}.job_predecessors) AS has_successors,
  (SELECT 1 FROM ${schema}.jobs WHERE cancellation IS NOT NULL AND outcome IS NULL ORDER BY coalesce(owner, ''), submitted_at LIMIT 1)
    IS NOT NULL AS has_cancellations,
  EXISTS (SELECT 1 FROM ${schema}.job_arrivals
    WHERE coalesce((SELECT ${readable} FROM ${schema}.jobs WHERE id = job), TRUE)) AS has_arrivals

-- name: next_lane
-- Returns the first job and the length of the next lane. Running it repeatedly iterates over the lanes without reading
-- all their jobs.
SELECT lane, id, content_size, version, coalesce((SELECT submission FROM ${schema}.submissions WHERE job = head.id), '') AS submission,
  (SELECT count(*) FROM (
    SELECT 1 FROM ${schema}.jobs WHERE waits_for = 'WORKER' AND lane = head.lane AND due_at >= head.due_at
    ORDER BY due_at LIMIT :max_counted) counted) AS job_count,
  due_at
FROM ${schema}.jobs head WHERE waits_for = 'WORKER' AND lane > :after AND ${readable} ORDER BY lane, due_at, id LIMIT 1

-- name: expired_jobs
SELECT id, content_size FROM ${schema}.jobs WHERE waits_for = 'WORKER' AND wake_at <= :now AND ${readable} ORDER BY wake_at LIMIT :limit

-- name: postpone_expiry
-- Pausing a queue does not update its jobs, because there may be millions. Instead, this statement postpones a job's
-- expiry when it comes due. The longer the queue has been paused, the longer the postponement.
UPDATE ${schema}.jobs SET wake_at = CASE WHEN paused = 1 THEN :now + ${greatest}(timeout, (:now - changed_at) / 10)
  ELSE changed_at + timeout END
FROM ${schema}.queues
WHERE id ${anyOf :ids} AND coalesce(waits_for, '') = 'WORKER' AND queues.type = jobs.type AND (paused = 1 OR changed_at + timeout > :now)
RETURNING id

-- name: cancelled_jobs
SELECT id, content_size FROM ${schema}.jobs WHERE cancellation IS NOT NULL AND outcome IS NULL AND coalesce(owner, '') = '' AND ${readable}
  AND coalesce(waits_for, '') <> 'CHILDREN'
ORDER BY submitted_at LIMIT :limit

-- Promotion ------------------------------------------------------------------------------------------------------------

-- name: take_arrivals
WITH next AS MATERIALIZED (
  SELECT job FROM ${schema}.job_arrivals WHERE coalesce((SELECT ${readable} FROM ${schema}.jobs WHERE id = job), TRUE)
  ORDER BY tried_at, job LIMIT :limit)
DELETE FROM ${schema}.job_arrivals WHERE job ${in SELECT job FROM next}
RETURNING job, key_name, fingerprint, (SELECT version FROM ${schema}.jobs WHERE id = job) AS version,
  (SELECT submission FROM ${schema}.submissions WHERE submissions.job = job_arrivals.job) AS submission, tried_at

-- name: pass_arrivals
UPDATE ${schema}.jobs SET waits_for = 'TIME' WHERE id ${anyOf :ids} AND coalesce(waits_for, '') = 'PREDECESSOR'

-- name: notice_ends
WITH ended AS MATERIALIZED (SELECT id FROM ${schema}.jobs WHERE awaited = 1 AND outcome IS NOT NULL LIMIT :limit ${skipLocked})
UPDATE ${schema}.jobs SET awaited = NULL WHERE id ${in SELECT id FROM ended}
RETURNING id, outcome, concurrency_key, result_type

-- name: next_successors
-- The column "available" is null for a job that another transaction has locked.
${forEach id bytea, most integer}
SELECT predecessor, job, (SELECT 1 FROM ${schema}.jobs WHERE id = job ${skipLocked}) AS available FROM ${schema}.job_predecessors
WHERE predecessor = given.id ORDER BY job LIMIT given.most

-- name: unlink_successors
-- The coalesce makes the planner use the index on job, instead of scanning all successors of the predecessor.
DELETE FROM ${schema}.job_predecessors WHERE coalesce(predecessor, job) ${anyOf :predecessors} AND job ${anyOf :successors}
RETURNING predecessor, job, vital, (SELECT payload_from FROM ${schema}.jobs WHERE id = job) = predecessor AS needs_result

-- name: mark_met
UPDATE ${schema}.job_links SET met = 1 FROM ${rows predecessor bytea, job bytea}
WHERE job_links.predecessor ${equals given.predecessor} AND job_links.job ${equals given.job}

-- name: resize_chained
UPDATE ${schema}.jobs SET (content_size, inline_size) = (
  SELECT coalesce(result_whole_size, length(result)), length(result)
  FROM ${schema}.jobs source WHERE source.id = jobs.payload_from)
WHERE id ${anyOf :ids} AND coalesce(waits_for, '') = 'PREDECESSOR'
RETURNING id, content_size, version, coalesce((SELECT submission FROM ${schema}.submissions WHERE job = id), '') AS submission

-- name: set_lane
UPDATE ${schema}.jobs SET lane = given.lane FROM ${rows lane bigint, id bytea} WHERE jobs.id ${equals given.id}

-- name: pass_result
UPDATE ${schema}.submissions SET payload_type = given.media_type,
  (payload_digest, payload, payload_whole_size) = (
    SELECT result_digest, result, result_whole_size FROM ${schema}.jobs WHERE id = given.source)
FROM ${rows media_type text, source bytea, successor bytea} WHERE job ${equals given.successor}
RETURNING job, payload_whole_size

-- name: free_successors
-- Here and below, coalesce makes the planner look up the jobs by id, instead of scanning all jobs with the same
-- waits_for.
UPDATE ${schema}.jobs SET waits_for = 'TIME', due_at = ${greatest}(due_at, :now)
WHERE id ${anyOf :ids} AND coalesce(waits_for, '') = 'PREDECESSOR' AND cancellation IS NULL
  AND (SELECT 1 FROM ${schema}.job_predecessors WHERE job = jobs.id LIMIT 1) IS NULL

-- name: cancel_job
UPDATE ${schema}.jobs SET cancellation = given.reason FROM ${rows id bytea, reason text}
WHERE jobs.id ${equals given.id} AND coalesce(outcome, cancellation) IS NULL

-- name: cancel_successor
UPDATE ${schema}.jobs SET cancellation = given.reason, cancelled_by_predecessor = 1 FROM ${rows id bytea, reason text}
WHERE jobs.id ${equals given.id} AND coalesce(outcome, cancellation) IS NULL

-- name: make_due
UPDATE ${schema}.jobs SET wake_at = :now, due_at = :now
WHERE id = :id AND coalesce(waits_for, '') IN ('PREDECESSOR', 'TIME') AND wake_at > :now

-- name: due_jobs
SELECT id, CASE WHEN holds_key = 0 THEN concurrency_key END AS wanted_key FROM ${schema}.jobs
WHERE waits_for = 'TIME' AND wake_at <= :now ORDER BY wake_at LIMIT :limit ${skipLocked}

-- name: await_key
-- Setting wake_at to 0 makes the index jobs_by_key return these jobs in insertion order.
UPDATE ${schema}.jobs SET waits_for = 'KEY', wake_at = 0 WHERE id ${anyOf :ids} AND coalesce(waits_for, '') = 'TIME'

-- name: await_worker
-- A job's timeout starts the first time that it passes this statement. A job that already has its list of children
-- needs no worker.
UPDATE ${schema}.jobs SET waits_for = coalesce((SELECT 'CHILDREN' FROM ${schema}.fan_outs WHERE job = jobs.id), 'WORKER'),
  status = CASE WHEN status = 'SCHEDULED' THEN 'QUEUED' ELSE status END,
  ready_at = ${greatest}(due_at, wake_at), expires_at = coalesce(expires_at, :now + timeout), wake_at = coalesce(expires_at, :now + timeout)
WHERE id ${anyOf :ids} AND coalesce(waits_for, '') IN ('TIME', 'KEY')
RETURNING id, lane, waits_for = 'CHILDREN' AS is_parent

-- name: next_of_keys
-- Returns the first jobs that wait for a concurrency key, each with its limit and the key's current number of holders.
-- Due jobs that are still in TIME and the first arrival are included, so that later jobs cannot overtake them. An
-- arrival is returned with a limit of 0.
${forEach name text, due bigint, most integer}
SELECT id, concurrency_key, CASE WHEN waits_for IN ('TIME', 'KEY') THEN concurrency_limit ELSE 0 END AS max_holders,
  (SELECT count(*) FROM ${schema}.jobs WHERE concurrency_key = given.name AND holds_key = 1 AND outcome IS NULL) AS holders
FROM ${schema}.jobs WHERE id ${in
  SELECT id FROM (
    SELECT id FROM ${schema}.jobs WHERE concurrency_key = given.name AND holds_key = 0 AND outcome IS NULL
      AND coalesce(waits_for, '') = 'KEY'
    ORDER BY wake_at, position, id LIMIT given.most) waiting
  UNION ALL SELECT id FROM (
    SELECT id FROM ${schema}.jobs WHERE concurrency_key = given.name AND holds_key = 0 AND outcome IS NULL
      AND coalesce(waits_for, '') = 'TIME'
      AND wake_at <= given.due ORDER BY wake_at, position, id LIMIT given.most) timed
  UNION ALL SELECT job FROM (SELECT job FROM ${schema}.job_arrivals WHERE concurrency_key = given.name ORDER BY job LIMIT 1) arrived}
ORDER BY position, id LIMIT given.most

-- name: assign_keys
UPDATE ${schema}.jobs SET holds_key = 1, due_at = :now WHERE id ${anyOf :ids}

-- name: locked_jobs
-- Returns the given jobs that another transaction has locked, and locks the rest.
SELECT id FROM ${schema}.jobs wanted WHERE id ${anyOf :ids} AND (SELECT 1 FROM ${schema}.jobs WHERE id = wanted.id ${skipLocked}) IS NULL

-- Counting -------------------------------------------------------------------------------------------------------------

-- name: count_unfinished
-- A single statement sees a single snapshot, so a job that is claimed concurrently appears in exactly one half of the
-- union. The first half counts the waiting jobs with an index-only scan, and reads one job per lane to get the client
-- and type. The second half counts the claimed jobs.
SELECT client, type,
  CASE WHEN sums.waits_for = 'WORKER' THEN 'DUE' WHEN sums.waits_for = 'CHILDREN' THEN 'RUNNING' ELSE 'SCHEDULED' END AS state,
  sum(sums.job_count) AS job_count, sum(sums.bytes) AS bytes, min(sums.oldest) AS oldest
FROM (
  SELECT waits_for, lane, count(*) AS job_count, sum(coalesce(inline_size, content_size)) AS bytes, min(coalesce(ready_at, due_at)) AS oldest
  FROM ${schema}.jobs WHERE waits_for IS NOT NULL GROUP BY waits_for, lane) sums
CROSS JOIN ${schema}.jobs
WHERE id = (SELECT id FROM ${schema}.jobs member WHERE member.waits_for = sums.waits_for AND member.lane = sums.lane
  ORDER BY due_at LIMIT 1)
GROUP BY 1, 2, 3
UNION ALL
SELECT client, type, CASE WHEN status IN ('QUEUED', 'SOLICITING') THEN 'DUE' ELSE 'RUNNING' END,
  count(*), sum(coalesce(inline_size, content_size)), min(coalesce(ready_at, due_at))
FROM ${schema}.jobs WHERE owner > '' AND outcome IS NULL GROUP BY 1, 2, 3

-- name: count_dead
SELECT type, count(*) AS job_count FROM ${schema}.jobs
WHERE coalesce(outcome, status) IN ('FAILED', 'REFUSED', 'EXPIRED') AND parent IS NULL AND retried_by IS NULL GROUP BY type

-- name: with_accounts
-- Each combination of an outcome and a client. The recursion is a loose index scan, which reads one job of each.
WITH RECURSIVE accounts AS (
  SELECT column1 AS ending, (SELECT client FROM ${schema}.jobs WHERE outcome = column1 ORDER BY client LIMIT 1) AS name
  FROM (VALUES ('SUCCEEDED'), ('FAILED'), ('REFUSED'), ('EXPIRED'), ('CANCELLED')) outcomes
  UNION ALL SELECT ending, (SELECT client FROM ${schema}.jobs WHERE outcome = ending AND client > name ORDER BY client LIMIT 1)
  FROM accounts WHERE name IS NOT NULL)

-- name: count_recent_ends
${with_accounts}
SELECT type, (finished_at - :start) / :period AS period_index, outcome = 'SUCCEEDED' AS succeeded, count(*) AS job_count
FROM accounts CROSS JOIN (VALUES (0), (1)) flags CROSS JOIN ${schema}.jobs
WHERE ending <> 'CANCELLED'
  AND id ${in SELECT id FROM ${schema}.jobs WHERE outcome = ending AND client = name AND unprotected = flags.column1 AND finished_at >= :start}
GROUP BY 1, 2, 3

-- name: is_finished_series
finished_at IS NOT NULL AND parent IS NULL AND coalesce(kept_as, '') <> 'RETRIED'

-- name: is_protected
(unprotected = 0 AND finished_at > :protected_since)

-- name: has_spent_payload
-- The condition of the partial index jobs_with_payload. Retention may drop such a payload even while its job is protected.
outcome = 'SUCCEEDED' AND payload_size > 4096 AND parent IS NULL

-- name: count_protected
-- An index-only scan of the protected jobs of each account.
${with_accounts}
SELECT name AS client, (SELECT sum(:row_bytes + content_size - CASE WHEN ${has_spent_payload} THEN payload_size ELSE 0 END)
  FROM ${schema}.jobs WHERE outcome = ending AND client = name AND ${is_protected} AND ${is_finished_series}) AS bytes
FROM accounts WHERE name IS NOT NULL

-- name: count_protected_payloads
SELECT coalesce(sum(payload_size), 0) FROM ${schema}.jobs WHERE ${has_spent_payload} AND ${is_protected}

-- name: end_of_keys
-- Finds the end of the next chunk of keys. Indexes are counted in chunks, so that no statement holds its snapshot for
-- long.
SELECT job FROM ${schema}.job_keys WHERE job > :after ORDER BY job LIMIT 1 OFFSET 50000

-- name: count_keys
SELECT client, count(*) AS key_count FROM ${schema}.job_keys WHERE job > :after AND job <= :up_to GROUP BY client

-- name: has_no_pending_callback
-- Holds for a job if it holds for all jobs of its series.
id NOT IN (SELECT job FROM ${schema}.callbacks WHERE next_attempt_at IS NOT NULL)
  AND CASE WHEN series IS NULL THEN TRUE ELSE (SELECT 1 FROM ${schema}.jobs member WHERE member.series = jobs.series
    AND (SELECT next_attempt_at FROM ${schema}.callbacks WHERE job = member.id) IS NOT NULL LIMIT 1) IS NULL END

-- name: count_finished
-- Aggregates the next chunk of finished jobs with an index-only scan. Only the latest job of each series is counted,
-- unless it is protected or a callback is pending.
SELECT outcome, client, unprotected, coalesce(kept_as, outcome) AS counted_as, count(*) AS row_count, max(finished_at) AS latest,
  min(finished_at) FILTER (WHERE is_root) AS oldest,
  count(*) FILTER (WHERE is_root AND is_counted) AS job_count, sum(content_size) FILTER (WHERE is_root AND is_counted) AS bytes
FROM (
  SELECT outcome, client, unprotected, kept_as, finished_at, content_size, NOT ${is_protected} AS is_counted,
    parent IS NULL AND coalesce(kept_as, '') <> 'RETRIED' AND ${has_no_pending_callback} AS is_root
  FROM ${schema}.jobs WHERE outcome IS NOT NULL
    AND (outcome, client, unprotected, finished_at) > (:last_outcome, :last_client, :last_unprotected, :last_finished_at)
  ORDER BY outcome, client, unprotected, finished_at LIMIT :limit) portion
GROUP BY outcome, client, unprotected, kept_as ORDER BY outcome, client, unprotected, latest

-- name: highest_id
SELECT id FROM ${schema}.jobs ORDER BY id DESC LIMIT 1

-- Deleting -------------------------------------------------------------------------------------------------------------

-- name: is_no_source
(SELECT 1 FROM ${schema}.jobs successor WHERE successor.payload_from = jobs.id AND successor.outcome IS NULL LIMIT 1) IS NULL

-- name: deletable_jobs
SELECT id FROM ${schema}.jobs WHERE id ${anyOf :ids} AND ${is_finished_series} AND ${is_no_source}

-- name: busy_jobs
-- Like locked_jobs, but also returns the jobs whose successors have not been updated yet.
SELECT id FROM ${schema}.jobs wanted WHERE id ${anyOf :ids}
  AND (SELECT 1 FROM ${schema}.jobs WHERE id = wanted.id AND awaited IS NULL ${skipLocked}) IS NULL

-- name: series_members
-- Returns each given job that ends a finished series, and the earlier jobs of that series.
WITH latest AS MATERIALIZED (SELECT id AS job, series AS first_job FROM ${schema}.jobs WHERE id ${anyOf :ids} AND ${is_finished_series})
SELECT job AS latest_job, job AS id FROM latest
UNION ALL SELECT job, id FROM latest CROSS JOIN ${schema}.jobs WHERE series ${equals latest.first_job} AND kept_as = 'RETRIED'

-- name: is_old
-- Jobs with a pending callback are neither deleted nor counted.
client = :client AND unprotected = :unprotected AND finished_at >= :oldest AND finished_at < :before AND awaited IS NULL
  AND parent IS NULL AND ${has_no_pending_callback}

-- name: oldest_finished
SELECT * FROM (
  SELECT id, content_size, finished_at, unprotected FROM ${schema}.jobs
  WHERE outcome IS NOT NULL AND outcome = :outcome AND kept_as IS NULL AND ${is_old} ORDER BY finished_at LIMIT :limit) by_outcome
UNION ALL SELECT * FROM (
  SELECT id, content_size, finished_at, unprotected FROM ${schema}.jobs
  WHERE kept_as <> 'RETRIED' AND kept_as = :outcome AND ${is_old} ORDER BY finished_at LIMIT :limit) cancelled_retries
ORDER BY finished_at LIMIT :limit

-- name: oldest_released
SELECT id, content_size, finished_at, unprotected FROM ${schema}.jobs
WHERE released = 1 AND outcome = 'SUCCEEDED' AND awaited IS NULL AND ${has_no_pending_callback} AND ${is_no_source}
ORDER BY finished_at LIMIT :limit

-- name: next_payloads
SELECT id, client, payload_size, ${is_protected} AS is_protected FROM ${schema}.jobs WHERE ${has_spent_payload}
ORDER BY finished_at LIMIT :limit ${skipLocked}

-- name: drop_payloads
UPDATE ${schema}.submissions SET payload_type = NULL, payload_whole_size = NULL, payload = :payload WHERE job ${anyOf :jobs}

-- name: discount_payloads
UPDATE ${schema}.jobs SET content_size = content_size - payload_size, payload_size = 0 WHERE id ${anyOf :ids}

-- name: keep_keys
WITH next AS MATERIALIZED (SELECT name FROM ${schema}.job_keys WHERE job ${anyOf :jobs} AND outcome IS NULL LIMIT :limit)
UPDATE ${schema}.job_keys SET (outcome, finished_at) = (SELECT outcome, finished_at FROM ${schema}.jobs WHERE id = job)
WHERE name ${in SELECT name FROM next}

-- name: keep_outcomes_of_schedules
UPDATE ${schema}.schedules SET last_outcome = (SELECT outcome FROM ${schema}.jobs WHERE id = last_job)
WHERE last_job ${anyOf :jobs} AND last_outcome IS NULL

-- name: delete_jobs
-- A new successor sets awaited on its predecessor in its own transaction. So either that transaction fails, or the
-- predecessor is retained until the successor has been updated.
DELETE FROM ${schema}.jobs WHERE id ${anyOf :ids} AND awaited IS NULL RETURNING id

-- name: has_old_keys
SELECT 1 FROM ${schema}.job_keys WHERE outcome IS NOT NULL AND client = :client AND submitted_at < :before ORDER BY submitted_at LIMIT 1

-- name: delete_old_keys
WITH old_keys AS MATERIALIZED (
  SELECT name FROM ${schema}.job_keys WHERE outcome IS NOT NULL AND client = :client AND submitted_at < :before
  ORDER BY submitted_at LIMIT :limit)
DELETE FROM ${schema}.job_keys WHERE name ${in SELECT name FROM old_keys}
