-- The statements of SqlQueues: pauses, rate limits and rewards. The head of jobs.sql explains the form of this file.

-- name: select_rules
SELECT type, paused, changed_at, rate_jobs, rate_per, reward, attempt_timeout, max_attempts, backoff_initial, backoff_max,
  (SELECT sum(starts) FROM queue_starts WHERE type = queues.type AND at > ? - rate_per) AS used,
  (SELECT min(at) FROM queue_starts WHERE type = queues.type AND at > ? - rate_per) AS oldest
FROM queues

-- name: select_rules_of_type
${select_rules} WHERE type = ?

-- name: is_unrestricted
SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM queues WHERE type = ? AND (paused = 1 OR rate_jobs IS NOT NULL))

-- name: lock_rates
-- One transaction has the awards of several types. It locks all of them in order, so that requesters cannot deadlock.
SELECT 1 FROM queues WHERE rate_jobs IS NOT NULL ORDER BY type ${forUpdate}

-- name: count_starts
INSERT INTO queue_starts AS bucket (type, at, starts) VALUES (?, ?, ?)
ON CONFLICT (type, at) DO UPDATE SET starts = bucket.starts + excluded.starts

-- name: forget_starts
DELETE FROM queue_starts WHERE type = ? AND at <= ?

-- name: insert_queue
INSERT INTO queues (type) VALUES (?) ON CONFLICT DO NOTHING

-- name: set_paused
UPDATE queues SET paused = ?, changed_at = ? WHERE type = ? AND paused <> ?

-- name: close_bucket
-- The open bucket of a long period would otherwise count against a shorter one until its end.
UPDATE queue_starts SET at = ?
WHERE type = ? AND at > ? AND at = (SELECT max(at) FROM queue_starts latest WHERE latest.type = queue_starts.type)

-- name: set_reward
UPDATE queues SET reward = ? WHERE type = ?

-- name: set_defaults
UPDATE queues SET attempt_timeout = ?, max_attempts = ?, backoff_initial = ?, backoff_max = ? WHERE type = ?

-- name: rewards_by_worker
SELECT worker AS peer, sum(reward) AS total FROM rewards GROUP BY worker

-- name: rewards_by_requester
SELECT requester AS peer, sum(reward) AS total FROM rewards GROUP BY requester

-- name: set_rate
UPDATE queues SET rate_jobs = ?, rate_per = ? WHERE type = ?
