-- Lets a schedule have an interval, and lets a store have 100 000 schedules without scanning them.
-- An earlier peer would take a schedule with an interval for damaged, and move its next tick.
-- oldest: 7

ALTER TABLE schedules ADD COLUMN every BIGINT; -- the interval in nanoseconds; cron and zone are then empty

DROP INDEX schedules_by_time;
CREATE INDEX schedules_by_time ON schedules (next_run_at) WHERE paused = 0;
CREATE INDEX schedules_by_planning ON schedules (planned_at) WHERE paused = 0;
CREATE INDEX schedules_by_client ON schedules (client, name);
CREATE INDEX schedules_annotated ON schedules (name, client) WHERE origin = 'ANNOTATION';
CREATE INDEX schedules_stuck ON schedules (version) WHERE paused = 0 AND skipped_in_row > 1;
