-- The statements of SqlPeerNames. The head of jobs.sql explains the form of this file.

-- name: load
SELECT peer, name, last_seen, departed FROM ${schema}.peer_names ORDER BY departed, last_seen DESC LIMIT :limit

-- name: find
SELECT name FROM ${schema}.peer_names WHERE peer = :peer

-- name: keep
INSERT INTO ${schema}.peer_names (peer, name, last_seen, departed)
VALUES (:peer, :name, :last_seen, :departed)
ON CONFLICT (peer) DO UPDATE SET name = excluded.name, last_seen = excluded.last_seen, departed = excluded.departed

-- name: remove
DELETE FROM ${schema}.peer_names WHERE peer = :peer
