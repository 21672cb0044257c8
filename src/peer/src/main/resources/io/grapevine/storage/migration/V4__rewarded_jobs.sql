-- Counts the jobs behind each sum of rewards, and keeps the pools that decide the payees of a deployment.
-- An earlier peer would add rewards without counting their jobs.
-- oldest: 4

ALTER TABLE rewards ADD COLUMN jobs BIGINT; -- null if a part of the sum is older than this column
ALTER TABLE peer_names ADD COLUMN pool TEXT NOT NULL DEFAULT '';
