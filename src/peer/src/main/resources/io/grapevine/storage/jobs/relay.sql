-- The statements of JobRelay. See the header of rows/jobs.sql for the file format.

-- name: find_epoch
SELECT value FROM ${schema}.store_facts WHERE name = 'relay epoch'

-- name: confirm_epoch
-- The update count is 0 if the epoch has changed.
INSERT INTO ${schema}.store_facts (name, value) VALUES ('relay epoch', :epoch)
ON CONFLICT (name) DO UPDATE SET value = excluded.value WHERE store_facts.value = excluded.value

-- name: begin_epoch
INSERT INTO ${schema}.store_facts (name, value) VALUES ('relay epoch', :epoch)
ON CONFLICT (name) DO UPDATE SET value = excluded.value

-- name: insert_receipts
INSERT INTO ${schema}.store_facts (name, value)
SELECT * FROM ${rows name text, value text} WHERE TRUE ON CONFLICT DO NOTHING RETURNING name

-- name: delete_receipt
DELETE FROM ${schema}.store_facts WHERE name = :name

-- name: known_jobs
-- An idempotency key outlives its job.
SELECT job FROM ${idTable :ids}
WHERE (SELECT 1 FROM ${schema}.jobs WHERE id = given.job) IS NOT NULL
  OR (SELECT 1 FROM ${schema}.job_keys WHERE job_keys.job = given.job LIMIT 1) IS NOT NULL
