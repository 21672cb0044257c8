-- The statements of SqlCallbackStore. See the header of jobs.sql for the file format.

-- name: insert
INSERT INTO ${schema}.callbacks (state, attempts, last_attempt_at, last_error, next_attempt_at, job, owner, client, receiver)
VALUES (:state, :attempts, :last_attempt_at, :last_error, :next_attempt_at, :job, :owner, :client, :receiver) ON CONFLICT DO NOTHING

-- name: compare_and_set
UPDATE ${schema}.callbacks SET state = :state, attempts = :attempts, last_attempt_at = :last_attempt_at, last_error = :last_error,
  next_attempt_at = :next_attempt_at
WHERE job = :job AND attempts = :expected_attempts AND next_attempt_at IS NOT NULL RETURNING attempts
