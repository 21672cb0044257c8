-- The statements of SqlPeerNames. See the header of rows/jobs.sql for the file format.

-- name: load
SELECT peer, name, last_seen, departed FROM ${schema}.peer_names WHERE name <> '' ORDER BY departed, last_seen DESC LIMIT :limit

-- name: find
SELECT name FROM ${schema}.peer_names WHERE peer = :peer AND name <> ''

-- name: keep
INSERT INTO ${schema}.peer_names (peer, name, last_seen, departed)
VALUES (:peer, :name, :last_seen, :departed)
ON CONFLICT (peer) DO UPDATE SET name = excluded.name, last_seen = excluded.last_seen, departed = excluded.departed

-- name: load_pools
SELECT peer, pool FROM ${schema}.peer_names WHERE pool <> '' ORDER BY departed, last_seen DESC LIMIT :limit

-- name: keep_pool
-- A worker's first bid can arrive before the announcement that contains its name.
INSERT INTO ${schema}.peer_names (peer, name, last_seen, departed, pool) VALUES (:peer, '', 0, 0, :pool)
ON CONFLICT (peer) DO UPDATE SET pool = excluded.pool

-- name: remove
DELETE FROM ${schema}.peer_names WHERE peer = :peer
