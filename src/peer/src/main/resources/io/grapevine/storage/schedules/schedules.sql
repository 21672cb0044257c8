-- The statements of SqlScheduleStore. See the header of rows/jobs.sql for the file format.

-- name: version
-- The number is EventCodec.VERSION.
1

-- name: readable
-- Skips schedules written by a newer version, leaving them to a peer that can read them.
version <= ${version}

-- name: select
SELECT name, client, origin, paused, next_run_at, planned_at, last_job, skipped, skipped_at, skip_reason,
  cron, zone, every, template, payload,
  coalesce((SELECT coalesce(outcome, status) FROM ${schema}.jobs WHERE id = last_job), last_outcome) AS last_status
FROM ${schema}.schedules WHERE ${readable}

-- name: find
${select} AND name = :name AND client = :client

-- name: list
${select} AND (name, client) > (:after_name, :after_client) ORDER BY name, client LIMIT :limit

-- name: list_of_client
${select} AND client = :client AND name >= :after_name AND (name > :after_name OR client > :after_client) ORDER BY name LIMIT :limit

-- name: list_annotated
${select} AND origin = 'ANNOTATION'

-- name: due
${select} AND paused = 0 AND next_run_at <= :now ORDER BY next_run_at LIMIT 100

-- name: planned_after
-- With next_run_at + 0, the planner cannot use the index of that column, in which nearly all rows would match.
${select} AND paused = 0 AND planned_at > :time AND next_run_at + 0 > :now ORDER BY planned_at LIMIT 100

-- name: count
SELECT count(*) FROM ${schema}.schedules

-- name: count_of_client
${count} WHERE client = :client

-- name: outlook
SELECT (SELECT next_run_at FROM ${schema}.schedules WHERE paused = 0 AND ${readable} ORDER BY next_run_at LIMIT 1) AS next_run_at,
  (${count} WHERE paused = 0 AND skipped_in_row > 1 AND ${readable}) AS skipping

-- name: put
INSERT INTO ${schema}.schedules AS kept (name, client, origin, paused, version, cron, zone, every, template, payload, next_run_at, planned_at)
VALUES (:name, :client, :origin, 0, ${version}, :cron, :zone, :every, :template, :payload, :next_run_at, :planned_at)
ON CONFLICT (name, client) DO UPDATE SET origin = excluded.origin, cron = excluded.cron, zone = excluded.zone, every = excluded.every,
  version = excluded.version, template = excluded.template, payload = excluded.payload, planned_at = excluded.planned_at,
  next_run_at = CASE WHEN :keeps_tick = 1 THEN kept.next_run_at ELSE excluded.next_run_at END

-- name: set_paused
UPDATE ${schema}.schedules SET paused = :paused, next_run_at = :next_run_at, skipped_in_row = 0
WHERE name = :name AND client = :client AND paused <> :paused

-- name: cancel_waiting_job
UPDATE ${schema}.jobs SET cancellation = 'its schedule was changed before it started'
WHERE id = (SELECT last_job FROM ${schema}.schedules WHERE name = :name AND client = :client)
  AND coalesce(outcome, worker, cancellation) IS NULL

-- name: lock_if_unchanged
-- Finds no row if the schedule has changed since it was read, or if another requester is processing its tick.
-- With paused + 0, the planner cannot use the partial indexes of times, in which thousands of rows can be equal.
${forEach name text, client text, next_run_at bigint, planned_at bigint, last_job bytea}
SELECT name, client FROM ${schema}.schedules WHERE name = given.name AND client = given.client AND paused + 0 = 0
  AND next_run_at = given.next_run_at AND planned_at = given.planned_at AND last_job IS NOT DISTINCT FROM given.last_job ${skipLocked}

-- name: advance
UPDATE ${schema}.schedules SET next_run_at = :next_run_at, planned_at = :now,
  last_job = coalesce(:job, last_job), last_outcome = CASE WHEN :has_job = 0 THEN last_outcome END,
  skipped = skipped + :skips, skipped_at = coalesce(:skipped_at, skipped_at), skip_reason = coalesce(:reason, skip_reason),
  skipped_in_row = CASE WHEN :is_obstructed = 1 THEN skipped_in_row + 1 ELSE 0 END
WHERE name = :name AND client = :client

-- name: record_job
-- Updates no row if the schedule has submitted another job since it was read.
UPDATE ${schema}.schedules SET last_job = :job, last_outcome = NULL, skipped_in_row = 0
WHERE name = :name AND client = :client AND (last_job IS NULL OR last_job IN (:last_job, :job))

-- name: delete
DELETE FROM ${schema}.schedules WHERE name = :name AND client = :client
