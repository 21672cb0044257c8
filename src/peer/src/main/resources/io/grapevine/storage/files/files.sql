-- The statements of SqlJobFiles and FileReview. See the header of rows/jobs.sql for the file format.

-- name: insert_use
INSERT INTO ${schema}.file_uses (job, digest, role, client, size, media_type, since)
SELECT * FROM ${rows job bytea, digest bytea, role text, client text, size bigint, media_type text, since bigint}
WHERE TRUE ON CONFLICT DO NOTHING

-- name: share_result
INSERT INTO ${schema}.file_uses (job, digest, role, client, size, media_type, since)
SELECT :to_job, digest, :role, client, size, media_type, since FROM ${schema}.file_uses WHERE job = :from_job AND role = 'RESULT'
ON CONFLICT DO NOTHING

-- name: note_changed_job
INSERT INTO ${schema}.changed_jobs (job, nonce) SELECT * FROM ${rows job bytea, nonce bigint}

-- name: note_files_of_jobs
INSERT INTO ${schema}.changed_files (digest, client, nonce) SELECT digest, client, :nonce FROM ${schema}.file_uses
WHERE job ${anyOf :jobs} ON CONFLICT DO NOTHING

-- name: release_jobs
UPDATE ${schema}.jobs SET released = 1, unprotected = 1 WHERE id ${anyOf :ids} AND released IS NULL

-- name: delete_result_uses
DELETE FROM ${schema}.file_uses WHERE job = :job AND role = 'RESULT'

-- name: delete_use
-- A reference that was re-created after :since is not deleted.
DELETE FROM ${schema}.file_uses WHERE job = :job AND digest = :digest AND role = :role AND since <= :since

-- name: file_of_job
SELECT size, media_type FROM ${schema}.file_uses WHERE job = :job AND digest = :digest AND media_type IS NOT NULL LIMIT 1

-- name: kept_by_job
SELECT digest FROM ${schema}.file_uses WHERE job = :job AND digest ${anyOf :digests}

-- name: sizes_for_client
SELECT given.job AS digest, (SELECT size FROM ${schema}.file_uses WHERE digest = given.job AND client = :client LIMIT 1) AS size
FROM ${idTable :digests}

-- Reviews --------------------------------------------------------------------------------------------------------------

-- name: is_review_due
SELECT (SELECT review_at FROM ${schema}.file_uses WHERE review_at <= :now ORDER BY review_at LIMIT 1) IS NOT NULL
  OR (SELECT protected_since FROM ${schema}.file_uses WHERE protected_since <= :protected_since ORDER BY protected_since LIMIT 1) IS NOT NULL
  OR (SELECT job FROM ${schema}.downloads WHERE reviewed = 0 ORDER BY reviewed LIMIT 1) IS NOT NULL
  OR (SELECT job FROM ${schema}.changed_jobs ORDER BY job LIMIT 1) IS NOT NULL
  OR (SELECT digest FROM ${schema}.changed_files ORDER BY digest LIMIT 1) IS NOT NULL

-- name: next_changed_jobs
SELECT job, nonce FROM ${schema}.changed_jobs ORDER BY job LIMIT :limit

-- name: delete_changed_job
DELETE FROM ${schema}.changed_jobs WHERE job = :job AND nonce = :nonce

-- name: next_changed_files
SELECT digest, client, nonce FROM ${schema}.changed_files ORDER BY digest LIMIT :limit

-- name: delete_changed_file
DELETE FROM ${schema}.changed_files WHERE digest = :digest AND client = :client AND nonce = :nonce

-- name: dependent_uses
SELECT job, digest, role FROM ${schema}.file_uses WHERE depends_on ${anyOf :jobs} LIMIT :limit

-- name: make_use_due
UPDATE ${schema}.file_uses SET review_at = 0, depends_on = NULL WHERE job = :job AND digest = :digest AND role = :role

-- name: next_downloads
SELECT job, digest FROM ${schema}.downloads WHERE reviewed = 0 ORDER BY reviewed LIMIT :limit

-- name: make_downloaded_due
UPDATE ${schema}.file_uses SET review_at = 0 WHERE depends_on = :job AND digest = :digest

-- name: mark_download_reviewed
UPDATE ${schema}.downloads SET reviewed = 1 WHERE job = :job AND digest = :digest

-- name: parent_is_out_of_space
(coalesce(above.out_of_space, 0) = 1 AND above.batch IS NULL)

-- name: is_released
-- The parts of a tree that failed for lack of disk space count as released, so that the next tree can use that space.
-- The first condition also covers such a tree inside a batch that is still running.
coalesce(latest.released, CASE WHEN ${parent_is_out_of_space} THEN 1
  WHEN top.batch IS NULL AND (used.job <> top.id OR role = 'RESULT') THEN latest.out_of_space END)

-- name: uses
-- Selects each file reference together with the state of its job tree. The root is looked up each time, because a retry
-- moves children to another tree. The files of a series are kept as one, so its latest job decides their state. needed_by
-- is the nearest job that still needs the file. protects_from is the start of the file's protection, if it has
-- one. reused_by is the job whose list a retry cannot use if the file is deleted; the retry of a child has its own
-- references to the payload.
SELECT used.job AS job, digest, role, used.client AS client, since, top.id AS root, latest.id AS latest_job,
  CASE WHEN role = 'PAYLOAD' AND own.parent IS NOT NULL AND own.retried_by IS NOT NULL THEN NULL
    WHEN ${parent_is_out_of_space} THEN above.id ELSE top.id END AS reused_by,
  latest.outcome <> 'SUCCEEDED' AS is_dead, ${is_released} AS released,
  own.outcome = 'SUCCEEDED' AND own.parent IS NOT NULL
    AND (role = 'PAYLOAD' OR (above.outcome = 'SUCCEEDED' AND above.batch IS NULL)) AS is_spent,
  CASE WHEN ${is_released} IS NULL AND latest.unprotected = 0 AND CASE WHEN role = 'RESULT'
      THEN (SELECT 1 FROM ${schema}.downloads WHERE downloads.job = latest.id AND downloads.digest = used.digest) IS NULL
      ELSE latest.outcome <> 'SUCCEEDED' END
    THEN latest.finished_at END AS protects_from,
  coalesce(
    CASE WHEN own.outcome IS NULL THEN used.job WHEN above.outcome IS NULL THEN own.parent
      WHEN top.outcome IS NULL AND NOT ${parent_is_out_of_space} THEN coalesce(top.id, used.job) END,
    CASE WHEN latest.id <> top.id AND latest.outcome IS NULL THEN latest.id END,
    (SELECT id FROM ${schema}.jobs WHERE role = 'RESULT' AND payload_from = latest.id AND outcome IS NULL LIMIT 1),
    (SELECT CASE WHEN next_attempt_at IS NOT NULL THEN job END FROM ${schema}.callbacks WHERE job = top.id),
    (SELECT id FROM ${schema}.jobs member WHERE member.series = top.series
      AND (SELECT next_attempt_at FROM ${schema}.callbacks WHERE job = member.id) IS NOT NULL LIMIT 1)) AS needed_by
FROM ${schema}.file_uses used
LEFT JOIN ${schema}.jobs own ON own.id ${equals used.job}
LEFT JOIN ${schema}.jobs above ON above.id ${equals own.parent}
LEFT JOIN ${schema}.jobs top ON top.id ${equals CASE WHEN above.parent IS NULL THEN coalesce(own.parent, used.job) ELSE (
  WITH RECURSIVE upward AS (
    SELECT id, parent FROM ${schema}.jobs WHERE id = above.parent
    UNION ALL SELECT parent, (SELECT parent FROM ${schema}.jobs WHERE id = upward.parent) FROM upward WHERE parent IS NOT NULL)
  SELECT id FROM upward WHERE parent IS NULL) END}
LEFT JOIN ${schema}.jobs latest ON latest.id ${equals CASE WHEN top.series IS NULL THEN top.id ELSE (
  SELECT id FROM ${schema}.jobs WHERE series = top.series AND coalesce(kept_as, '') <> 'RETRIED') END}

-- name: due_uses
${uses} WHERE review_at <= :now ORDER BY review_at LIMIT :limit

-- name: expired_uses
${uses} WHERE protected_since <= :protected_since ORDER BY protected_since LIMIT :limit

-- name: insert_downloads
INSERT INTO ${schema}.downloads (job, digest)
SELECT latest_job, digest FROM (${uses} WHERE used.job = :job AND digest ${anyOf :digests}) facts
WHERE role = 'RESULT' AND client = :client AND latest_job IS NOT NULL ON CONFLICT DO NOTHING

-- name: set_state
UPDATE ${schema}.file_uses SET state = :state, review_at = :review_at, protected_since = :protected_since, depends_on = :depends_on
WHERE job = :job AND digest = :digest AND role = :role

-- name: highest_use
${forEach digest bytea, client text}
SELECT digest, client, state, since, size FROM ${schema}.file_uses WHERE digest = given.digest AND client = given.client
ORDER BY state DESC, since DESC LIMIT 1

-- name: counted_file
${forEach digest bytea, client text}
SELECT digest, client, state, since, size FROM ${schema}.client_files WHERE digest = given.digest AND client = given.client LIMIT 1

-- name: put_file
INSERT INTO ${schema}.client_files (digest, client, state, since, size) VALUES (:digest, :client, :state, :since, :size)
ON CONFLICT (digest, client) DO UPDATE SET state = excluded.state, since = excluded.since, size = excluded.size

-- name: delete_file
DELETE FROM ${schema}.client_files WHERE digest = :digest AND client = :client

-- name: add_to_account
INSERT INTO ${schema}.file_accounts (client, state, bytes) VALUES (:client, :state, :bytes)
ON CONFLICT (client, state) DO UPDATE SET bytes = file_accounts.bytes + excluded.bytes

-- name: delete_empty_account
DELETE FROM ${schema}.file_accounts WHERE client = :client AND state = :state AND bytes = 0

-- name: accounts
SELECT client, state, bytes FROM ${schema}.file_accounts

-- Eviction -------------------------------------------------------------------------------------------------------------

-- name: oversized_file
SELECT digest, client, state, since, size FROM ${schema}.client_files WHERE state = :state AND size > :max_size ORDER BY size DESC LIMIT 1

-- name: next_to_evict
SELECT digest, client, state, since, size FROM ${schema}.client_files WHERE state = :state AND client = :client ORDER BY since LIMIT :limit

-- name: evictable_uses
-- Recomputes whether each reference is needed, because a job may have started to need the file since its stored state
-- was last reviewed.
SELECT * FROM (SELECT *, CASE WHEN needed_by IS NOT NULL OR protects_from > :protected_since THEN 1 ELSE 0 END AS is_needed
  FROM (${uses}) facts) each_use
WHERE digest = :digest AND client = :client AND is_needed = 0 LIMIT :limit

-- name: any_use_of_file
${uses} WHERE digest = :digest AND used.client = :client LIMIT 1

-- name: forbid_reuse
-- If one of a tree's files was evicted, a retry cannot reuse its children.
UPDATE ${schema}.fan_outs SET unusable = 1 WHERE job ${anyOf :jobs} AND unusable = 0
