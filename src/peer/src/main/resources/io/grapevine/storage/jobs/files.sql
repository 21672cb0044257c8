-- The statements of SqlJobFiles and FileRetention. The head of jobs.sql explains the form of this file.

-- name: insert_use
INSERT INTO file_uses (job, digest, role, client, size, media_type, since)
SELECT * FROM ${rows job bytea, digest bytea, role text, client text, size bigint, media_type text, since bigint}
WHERE TRUE ON CONFLICT DO NOTHING

-- name: share_result
INSERT INTO file_uses (job, digest, role, client, size, media_type, since)
SELECT ?, digest, ?, client, size, media_type, since FROM file_uses WHERE job = ? AND role = 'RESULT' ON CONFLICT DO NOTHING

-- name: release_result
DELETE FROM file_uses WHERE job = ? AND role = 'RESULT'

-- name: release
DELETE FROM file_uses WHERE job = ? AND digest = ? AND role = ?

-- name: file_of_job
SELECT size, media_type FROM file_uses WHERE job = ? AND digest = ? AND media_type IS NOT NULL LIMIT 1

-- name: kept_by_job
SELECT digest FROM file_uses WHERE job = ? AND digest ${anyOf}

-- name: sizes_for_client
SELECT given.job AS digest, (SELECT size FROM file_uses WHERE digest = given.job AND client = ? LIMIT 1) AS size FROM ${idTable}

-- Retention. Like the counts of the queue, these queries read a whole table, and run less often while they are slow. -----

-- name: any_use
SELECT job FROM file_uses ORDER BY job LIMIT 1

-- name: spent_uses
SELECT job, digest, role FROM file_uses used
WHERE CASE WHEN role = 'UPLOAD'
  THEN since < ? OR EXISTS (
    SELECT 1 FROM file_uses WHERE digest = used.digest AND client = used.client AND role <> 'UPLOAD' AND since >= used.since)
  ELSE (
    SELECT child.outcome = 'SUCCEEDED' AND (
      SELECT role = 'PAYLOAD' OR (outcome = 'SUCCEEDED' AND batch IS NULL) FROM jobs WHERE id = child.parent)
    FROM jobs child WHERE child.id = used.job) END
LIMIT ?

-- name: uses
-- Each use with the state of its tree. The root is looked up, because a retry moves children to another tree.
-- A success can best do without its payload, while a dead job needs just that for a retry.
SELECT job, digest, role, used.client AS client, ${greatest}(size, 4096) AS size, top.id AS root, finished_at,
  CASE WHEN outcome = 'SUCCEEDED' THEN 0 ELSE 1 END AS is_dead,
  CASE WHEN (role = 'PAYLOAD' AND job = top.id) = (outcome = 'SUCCEEDED') THEN 0 ELSE 1 END AS is_precious,
  CASE WHEN outcome IS NULL
    OR (finished_at > ? AND (role = 'RESULT' OR outcome <> 'SUCCEEDED'))
    OR (SELECT outcome IS NULL FROM jobs WHERE id = top.retried_by)
    OR (role = 'RESULT' AND (SELECT 1 FROM jobs WHERE payload_from = top.id AND outcome IS NULL LIMIT 1) = 1)
    OR (SELECT next_attempt_at FROM callbacks WHERE job = top.id) IS NOT NULL THEN 1 ELSE 0 END AS is_held
FROM file_uses used LEFT JOIN jobs top ON top.id ${equals (
  WITH RECURSIVE upward AS (
    SELECT id, parent FROM jobs WHERE id = used.job
    UNION ALL SELECT parent, (SELECT parent FROM jobs WHERE id = upward.parent) FROM upward WHERE parent IS NOT NULL)
  SELECT id FROM upward WHERE parent IS NULL)}

-- name: files
-- A file counts once for each client.
SELECT digest, client, max(size) AS size, max(is_held) AS is_held, max(is_dead) AS is_dead, max(is_precious) AS is_precious,
  max(finished_at) AS finished_at
FROM (${uses}) each_use GROUP BY digest, client

-- name: accounts
SELECT client, is_held, is_dead, sum(size) AS bytes FROM (${files}) each_file GROUP BY client, is_held, is_dead

-- name: next_to_evict
-- A file that exceeds the limit by itself goes first, so that it takes no others with it.
SELECT digest, size FROM (${files}) each_file WHERE client = ? AND is_held = 0 AND is_dead = ? AND is_precious <= ?
ORDER BY size > ? DESC, is_precious, finished_at LIMIT ?

-- name: evictable_uses
SELECT job, digest, role, root FROM (${uses}) each_use WHERE digest = ? AND client = ? AND is_held = 0 LIMIT ?

-- name: forbid_reuse
-- The retry of a tree that has lost a file begins anew.
UPDATE fan_outs SET reusable = 0 WHERE job ${anyOf} AND reusable = 1
