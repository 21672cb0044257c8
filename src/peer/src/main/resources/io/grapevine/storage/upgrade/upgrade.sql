-- The statements of the class StoreUpgrade, in the notation of rows/jobs.sql.

-- name: next_conversions
WITH next AS MATERIALIZED (SELECT job AS id FROM ${schema}.conversions ORDER BY job LIMIT :limit)
SELECT id, submission, payload_type, payload_digest, payload, payload_whole_size, state, version
FROM next LEFT JOIN ${schema}.submissions ON submissions.job = id LEFT JOIN ${schema}.fan_outs ON fan_outs.job = id

-- name: take_conversion
DELETE FROM ${schema}.conversions WHERE job = :job

-- name: replace_submission
UPDATE ${schema}.submissions SET submission = :submission,
  payload_type = CASE WHEN payload_type IS NOT NULL THEN :payload_type END
WHERE job = :job

-- name: replace_payload
UPDATE ${schema}.submissions SET payload_type = :payload_type, payload_digest = :payload_digest, payload = :payload,
  payload_whole_size = :payload_whole_size
WHERE job = :job AND payload_type IS NOT NULL

-- name: resize_job
UPDATE ${schema}.jobs SET inline_size = :inline_size,
  content_size = CASE WHEN outcome IS NULL THEN :size ELSE content_size - coalesce(payload_size, 0) + :row_size END,
  payload_size = CASE WHEN outcome IS NOT NULL THEN CAST(:row_size AS BIGINT) END
WHERE id = :job

-- name: replace_state
UPDATE ${schema}.fan_outs SET version = version + 1, state = :state,
  unusable = CASE WHEN state LIKE '%no longer support common members%' THEN 0 ELSE unusable END
WHERE job = :job AND version = :version

-- name: replace_fingerprint
UPDATE ${schema}.job_keys SET fingerprint = :new WHERE job = :job AND fingerprint = :old

-- name: fingerprints
SELECT fingerprint FROM ${schema}.job_keys WHERE job = :job

-- name: scraping_schedules
SELECT name, client, template, payload FROM ${schema}.schedules WHERE template LIKE '%"type":"web-scrape"%'

-- name: replace_template
UPDATE ${schema}.schedules SET template = :template, payload = :payload
WHERE name = :name AND client = :client AND template = :old
