-- Counts the jobs behind each sum of rewards. An earlier peer would add rewards without counting their jobs.
-- oldest: 4

ALTER TABLE rewards ADD COLUMN jobs BIGINT; -- null if a part of the sum is older than this column
