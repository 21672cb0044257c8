-- The statements of SqlScheduleStore. See the header of jobs.sql for the file format.

-- name: version
-- The number is EventCodec.VERSION.
1

-- name: readable
-- Skips schedules written by a newer version, leaving them to a peer that can read them.
version <= ${version}

-- name: select
SELECT name, client, origin, paused, next_run_at, planned_at, last_job, skipped, skipped_at, skip_reason, cron, zone, template, payload,
  coalesce((SELECT coalesce(outcome, status) FROM ${schema}.jobs WHERE id = last_job), last_outcome) AS last_status
FROM ${schema}.schedules WHERE ${readable}

-- name: find
${select} AND name = :name AND client = :client

-- name: list
${select} AND :client IN ('', client) AND (name, client) > (:after_name, :after_client) ORDER BY name, client LIMIT :limit

-- name: due
${select} AND paused = 0 AND (next_run_at <= :now OR planned_at > :planned_after) ORDER BY next_run_at LIMIT 100

-- name: count
SELECT count(*) FROM ${schema}.schedules WHERE :client IN ('', client)

-- name: outlook
SELECT min(next_run_at) AS next_run_at, count(CASE WHEN skipped_in_row > 1 THEN 1 END) AS skipping
FROM ${schema}.schedules WHERE paused = 0 AND ${readable}

-- name: put
INSERT INTO ${schema}.schedules AS kept (name, client, origin, paused, version, cron, zone, template, payload, next_run_at, planned_at)
VALUES (:name, :client, :origin, 0, ${version}, :cron, :zone, :template, :payload, :next_run_at, :planned_at)
ON CONFLICT (name, client) DO UPDATE SET origin = excluded.origin, cron = excluded.cron, zone = excluded.zone,
  version = excluded.version, template = excluded.template, payload = excluded.payload, planned_at = excluded.planned_at,
  next_run_at = CASE WHEN :keeps_tick = 1 THEN kept.next_run_at ELSE excluded.next_run_at END

-- name: set_paused
UPDATE ${schema}.schedules SET paused = :paused, next_run_at = :next_run_at, skipped_in_row = 0
WHERE name = :name AND client = :client AND paused <> :paused

-- name: cancel_waiting_job
UPDATE ${schema}.jobs SET cancellation = 'its schedule was changed before it started'
WHERE id = (SELECT last_job FROM ${schema}.schedules WHERE name = :name AND client = :client)
  AND coalesce(outcome, worker, cancellation) IS NULL

-- name: advance
-- Updates no row if the schedule has changed since it was read, or if another requester has already processed this
-- tick.
UPDATE ${schema}.schedules SET next_run_at = :next_run_at, planned_at = :now
WHERE name = :name AND client = :client AND paused = 0 AND next_run_at = :old_next_run_at AND planned_at = :old_planned_at

-- name: record_job
-- Updates no row if the schedule has submitted another job since it was read.
UPDATE ${schema}.schedules SET last_job = :job, last_outcome = NULL, skipped_in_row = 0
WHERE name = :name AND client = :client AND (last_job IS NULL OR last_job IN (:last_job, :job))

-- name: record_skip
UPDATE ${schema}.schedules SET skipped = skipped + :count, skipped_in_row = skipped_in_row + 1, skipped_at = :now, skip_reason = :reason
WHERE name = :name AND client = :client

-- name: delete
DELETE FROM ${schema}.schedules WHERE name = :name AND client = :client
