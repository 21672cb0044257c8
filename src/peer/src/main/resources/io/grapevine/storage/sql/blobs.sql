-- The statements of SqlBlobs. The head of jobs/jobs.sql explains the form of this file.

-- A copy is looked at when its kept_until has passed, and so at once if that is 1. One that is found in use gets 0.

-- name: in_an_hour
${nowMillis} + 3600000

-- name: usable
complete = 1 AND kept_until >= 0

-- name: lock_present
-- This lock conflicts only with a deletion. A row whose time another writer is setting is skipped, so no two can deadlock.
WITH present AS MATERIALIZED (SELECT id, digest, in_bucket FROM blobs WHERE digest ${anyOf} AND ${usable} FOR KEY SHARE),
free AS MATERIALIZED (SELECT id FROM blobs WHERE id ${in SELECT id FROM present} AND ${usable} FOR NO KEY UPDATE SKIP LOCKED)

-- name: protect
${lock_present}, changed AS (UPDATE blobs SET kept_until = ${in_an_hour} WHERE id ${in SELECT id FROM free})
SELECT digest, in_bucket FROM present

-- name: insert_copy
INSERT INTO blobs (id, digest, size, complete, in_bucket, kept_until) VALUES (?, ?, ?, ?, ?, 1) ON CONFLICT DO NOTHING

-- name: insert_part
INSERT INTO blob_parts (copy_id, place, checksum, part) VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING

-- name: extend_copy
UPDATE blobs SET complete = ?, kept_until = ${in_an_hour} WHERE id = ? AND kept_until >= 0

-- name: require
-- From now on the row of the job protects the blob.
${lock_present}, changed AS (UPDATE blobs SET kept_until = 1 WHERE id ${in SELECT id FROM free} AND kept_until > 1)
SELECT digest, in_bucket FROM present

-- name: protect_alone
-- SQLite has one writer, and so needs no locks.
UPDATE blobs SET kept_until = ${in_an_hour} WHERE digest ${anyOf} AND ${usable} RETURNING digest, in_bucket

-- name: require_alone
UPDATE blobs SET kept_until = CASE WHEN kept_until = 0 THEN 0 ELSE 1 END WHERE digest ${anyOf} AND ${usable} RETURNING digest, in_bucket

-- name: find_copies
SELECT id, size, in_bucket FROM blobs WHERE digest = ? AND size = ? AND ${usable}

-- name: read_part
SELECT id, in_bucket, checksum, part FROM (
  SELECT id, in_bucket FROM blobs WHERE digest = ? AND size = ? AND complete > 0 AND kept_until >= 0 AND NOT id ${anyOf}
  ORDER BY complete, in_bucket, id LIMIT 1) found
LEFT JOIN blob_parts ON copy_id = id AND place = ?

-- name: unused
(kept_until < 0 OR (kept_until < ${nowMillis} AND (complete = 0
  OR (SELECT 1 FROM file_uses WHERE digest = blobs.digest LIMIT 1) IS NULL
  OR (SELECT 1 FROM blobs other WHERE digest = blobs.digest AND (complete, in_bucket, id) < (blobs.complete, blobs.in_bucket, blobs.id)
    AND ${usable} LIMIT 1) IS NOT NULL)))

-- name: make_due
UPDATE blobs SET kept_until = 1 WHERE digest ${anyOf} AND kept_until = 0

-- name: due_blobs
SELECT digest FROM blobs WHERE kept_until <> 0 AND kept_until < ? ORDER BY kept_until DESC LIMIT ?

-- name: make_unused_due
-- A new copy can make an older one needless.
${make_due} AND ${unused}

-- name: settle_copies
UPDATE blobs SET kept_until = 0 WHERE digest ${anyOf} AND kept_until + 0 > 0 AND kept_until + 1000 < ${nowMillis} AND NOT ${unused}

-- name: unused_copies
SELECT id, size, in_bucket FROM blobs WHERE digest ${anyOf} AND ${unused}

-- name: lock_copy
SELECT 1 FROM blobs WHERE id = ? ${skipLocked}

-- name: drop_if_unused
UPDATE blobs SET kept_until = -1 WHERE id = ? AND ${unused}

-- name: drop_copy
UPDATE blobs SET kept_until = -1 WHERE id = ? AND complete = ?

-- name: distrust_copy
-- An object may only be missing until a restore is over, so its copy stays readable. The next writer makes a new one.
UPDATE blobs SET complete = 2, kept_until = CASE WHEN kept_until = 0 THEN 1 ELSE kept_until END WHERE id = ? AND complete = ?

-- name: delete_parts
DELETE FROM blob_parts WHERE copy_id = ? AND place < ?

-- name: delete_copy
DELETE FROM blobs WHERE id = ?
