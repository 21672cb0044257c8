-- The statements of SqlBlobs. See the header of rows/jobs.sql for the file format. A copy becomes a deletion candidate
-- once its kept_until has passed, so the value 1 means immediately. The value 0 marks a copy that was found to be in
-- use, and -1 a copy that is being deleted.

-- name: in_an_hour
${nowMillis} + 3600000

-- name: usable
complete = 1 AND kept_until >= 0

-- name: lock_present
-- FOR KEY SHARE conflicts only with a deletion. Rows whose kept_until another writer is updating are skipped, which
-- prevents deadlocks.
WITH present AS MATERIALIZED (SELECT id, digest, in_bucket FROM ${schema}.blobs WHERE digest ${anyOf :digests} AND ${usable} FOR KEY SHARE),
free AS MATERIALIZED (SELECT id FROM ${schema}.blobs WHERE id ${in SELECT id FROM present} AND ${usable} FOR NO KEY UPDATE SKIP LOCKED)

-- name: protect
${lock_present}, changed AS (UPDATE ${schema}.blobs SET kept_until = ${in_an_hour} WHERE id ${in SELECT id FROM free})
SELECT digest, in_bucket FROM present

-- name: insert_copy
INSERT INTO ${schema}.blobs (id, digest, size, complete, in_bucket, kept_until) VALUES (:id, :digest, :size, :complete, :in_bucket, 1)
ON CONFLICT DO NOTHING

-- name: insert_part
INSERT INTO ${schema}.blob_parts (copy_id, place, checksum, part) VALUES (:copy_id, :place, :checksum, :part) ON CONFLICT DO NOTHING

-- name: extend_copy
UPDATE ${schema}.blobs SET complete = :complete, kept_until = ${in_an_hour} WHERE id = :id AND kept_until >= 0

-- name: require
-- Ends the temporary protection, because the job's reference now protects the blob.
${lock_present}, changed AS (UPDATE ${schema}.blobs SET kept_until = 1 WHERE id ${in SELECT id FROM free} AND kept_until > 1)
SELECT digest, in_bucket FROM present

-- name: protect_alone
-- SQLite has one writer, and so needs no locks.
UPDATE ${schema}.blobs SET kept_until = ${in_an_hour} WHERE digest ${anyOf :digests} AND ${usable} RETURNING digest, in_bucket

-- name: require_alone
UPDATE ${schema}.blobs SET kept_until = CASE WHEN kept_until = 0 THEN 0 ELSE 1 END WHERE digest ${anyOf :digests} AND ${usable}
RETURNING digest, in_bucket

-- name: find_copies
SELECT id, size, in_bucket FROM ${schema}.blobs WHERE digest = :digest AND size = :size AND ${usable}

-- name: read_part
SELECT id, in_bucket, checksum, part FROM (
  SELECT id, in_bucket FROM ${schema}.blobs
  WHERE digest = :digest AND size = :size AND complete > 0 AND kept_until >= 0 AND NOT id ${anyOf :except}
  ORDER BY complete, in_bucket, id LIMIT 1) found
LEFT JOIN ${schema}.blob_parts ON copy_id = id AND place = :place

-- name: unused
(kept_until < 0 OR (kept_until < ${nowMillis} AND (complete = 0
  OR (SELECT 1 FROM ${schema}.file_uses WHERE digest = blobs.digest LIMIT 1) IS NULL
  OR (SELECT 1 FROM ${schema}.blobs other
    WHERE digest = blobs.digest AND (complete, in_bucket, id) < (blobs.complete, blobs.in_bucket, blobs.id)
    AND ${usable} LIMIT 1) IS NOT NULL)))

-- name: make_due
UPDATE ${schema}.blobs SET kept_until = 1 WHERE digest ${anyOf :digests} AND kept_until = 0

-- name: due_blobs
SELECT digest FROM ${schema}.blobs WHERE kept_until <> 0 AND kept_until < :now_millis ORDER BY kept_until DESC LIMIT :limit

-- name: make_unused_due
-- A new copy can make an older one redundant.
${make_due} AND ${unused}

-- name: settle_copies
UPDATE ${schema}.blobs SET kept_until = 0
WHERE digest ${anyOf :digests} AND kept_until + 0 > 0 AND kept_until + 1000 < ${nowMillis} AND NOT ${unused}

-- name: unused_copies
SELECT id, size, in_bucket FROM ${schema}.blobs WHERE digest ${anyOf :digests} AND ${unused}

-- name: lock_copy
SELECT 1 FROM ${schema}.blobs WHERE id = :id ${skipLocked}

-- name: drop_if_unused
UPDATE ${schema}.blobs SET kept_until = -1 WHERE id = :id AND ${unused}

-- name: drop_copy
UPDATE ${schema}.blobs SET kept_until = -1 WHERE id = :id AND complete = :complete

-- name: distrust_copy
-- Marks a copy as suspect, so that the next writer creates a new one. The copy stays readable, because its object may
-- reappear once a restore has finished.
UPDATE ${schema}.blobs SET complete = 2, kept_until = CASE WHEN kept_until = 0 THEN 1 ELSE kept_until END
WHERE id = :id AND complete = :complete

-- name: delete_parts
DELETE FROM ${schema}.blob_parts WHERE copy_id = :copy_id AND place < :end

-- name: delete_copy
DELETE FROM ${schema}.blobs WHERE id = :id
