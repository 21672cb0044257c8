-- The statements of SqlResultStore. See the header of rows/jobs.sql for the file format.

-- name: by_key
worker = :worker AND requester = :requester AND job = :job AND attempt = :attempt AND reservation = :reservation

-- name: content_columns
media_type AS result_type, digest AS result_digest, whole_size AS result_whole_size

-- name: recall
SELECT requester, job, attempt, reservation, finished_at, run_time, payload_size, length(content) AS size, ${content_columns},
  CASE WHEN whole_size IS NOT NULL THEN content END AS result
FROM ${schema}.worker_results WHERE worker = :worker

-- name: insert
INSERT INTO ${schema}.worker_results (
  worker, requester, job, attempt, reservation, finished_at, run_time, payload_size, media_type, digest, content, whole_size)
VALUES (:worker, :requester, :job, :attempt, :reservation, :finished_at, :run_time, :payload_size,
  :result_type, :result_digest, :result, :result_whole_size)
ON CONFLICT DO NOTHING

-- name: load
SELECT ${content_columns}, content AS result FROM ${schema}.worker_results WHERE ${by_key}

-- name: delete
DELETE FROM ${schema}.worker_results WHERE ${by_key}
