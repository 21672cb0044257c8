-- The statements of SqlQueues: pauses, rate limits and rewards. See the header of rows/jobs.sql for the file format.

-- name: select_rules
SELECT type, paused, changed_at, rate_jobs, rate_per, reward, attempt_timeout, max_attempts, backoff_initial, backoff_max,
  (SELECT sum(starts) FROM ${schema}.queue_starts WHERE type = queues.type AND at > :now - rate_per) AS used,
  (SELECT min(at) FROM ${schema}.queue_starts WHERE type = queues.type AND at > :now - rate_per) AS oldest
FROM ${schema}.queues

-- name: select_rules_of_type
${select_rules} WHERE type = :type

-- name: is_unrestricted
SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM ${schema}.queues WHERE type = :type AND (paused = 1 OR rate_jobs IS NOT NULL))

-- name: lock_rates
-- A transaction may contain awards of several work types. Lock all rate-limited queues in a fixed order to prevent
-- deadlocks between requesters.
SELECT 1 FROM ${schema}.queues WHERE rate_jobs IS NOT NULL ORDER BY type ${forUpdate}

-- name: count_starts
INSERT INTO ${schema}.queue_starts AS bucket (type, at, starts) VALUES (:type, :at, :starts)
ON CONFLICT (type, at) DO UPDATE SET starts = bucket.starts + excluded.starts

-- name: forget_starts
DELETE FROM ${schema}.queue_starts WHERE type = :type AND at <= :up_to

-- name: insert_queue
INSERT INTO ${schema}.queues (type) VALUES (:type) ON CONFLICT DO NOTHING

-- name: set_paused
UPDATE ${schema}.queues SET paused = :paused, changed_at = :changed_at WHERE type = :type AND paused <> :paused

-- name: close_bucket
-- Ends the current rate limit bucket now. If the period was shortened, the old, longer bucket would otherwise count
-- against the new limit for too long.
UPDATE ${schema}.queue_starts SET at = :now
WHERE type = :type AND at > :now AND at = (SELECT max(at) FROM ${schema}.queue_starts latest WHERE latest.type = queue_starts.type)

-- name: set_reward
UPDATE ${schema}.queues SET reward = :reward WHERE type = :type

-- name: set_defaults
UPDATE ${schema}.queues SET attempt_timeout = :attempt_timeout, max_attempts = :max_attempts, backoff_initial = :backoff_initial,
  backoff_max = :backoff_max WHERE type = :type

-- name: rewards
SELECT month, payee, sum(reward) AS total, CASE WHEN count(jobs) = count(*) THEN sum(jobs) END AS jobs
FROM ${schema}.rewards WHERE month BETWEEN :first_month AND :last_month GROUP BY month, payee ORDER BY month, payee

-- name: set_rate
UPDATE ${schema}.queues SET rate_jobs = :rate_jobs, rate_per = :rate_per WHERE type = :type
