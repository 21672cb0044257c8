-- The statements of SqlTreeOrder, which run only on SQLite. See the header of rows/jobs.sql for the file format.

-- name: order_columns
id, parent, client, type, lane, waits_for, batch

-- name: oldest_root
-- Returns the oldest parent of the next work type. Running it repeatedly iterates over the types without reading the
-- other parents.
SELECT ${order_columns} FROM ${schema}.jobs WHERE waits_for = 'CHILDREN' AND client = :client AND parent IS NULL AND type > :after
ORDER BY type, id LIMIT 1

-- name: oldest_subtree
SELECT ${order_columns} FROM ${schema}.jobs WHERE waits_for = 'CHILDREN' AND client = :client AND parent = :parent AND type > :after
ORDER BY type, id LIMIT 1

-- name: claimed_jobs
SELECT ${order_columns} FROM ${schema}.jobs WHERE outcome IS NULL AND owner > ''

-- name: next_children
SELECT ${order_columns} FROM (
  SELECT job FROM ${schema}.children WHERE parent = :parent AND ended = 0 ORDER BY ended, place LIMIT :limit) head
CROSS JOIN ${schema}.jobs WHERE id ${equals head.job}

-- name: next_in_lane
SELECT ${order_columns} FROM ${schema}.jobs WHERE waits_for = 'WORKER' AND lane = :lane ORDER BY due_at, id LIMIT :limit

-- name: unfinished_job
SELECT ${order_columns} FROM ${schema}.jobs WHERE id = :job AND finished_at IS NULL

-- name: root_of
SELECT ${order_columns} FROM ${schema}.jobs WHERE id = coalesce((SELECT root FROM ${schema}.fan_outs WHERE job = :job), :job)
