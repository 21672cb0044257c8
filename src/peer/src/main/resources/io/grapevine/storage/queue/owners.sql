-- The statements of Owners. See the header of rows/jobs.sql for the file format. Lease times are in
-- milliseconds, according to the database's clock.

-- name: begin_epoch
INSERT INTO ${schema}.owners (peer, epoch, lease_until, fenced) VALUES (:peer, ${nowMillis}, ${nowMillis} + :lease_millis, 0)
ON CONFLICT (peer) DO UPDATE SET epoch = CASE WHEN owners.epoch < excluded.epoch THEN excluded.epoch ELSE owners.epoch + 1 END,
  lease_until = excluded.lease_until, fenced = 0

-- name: register
${begin_epoch} RETURNING epoch

-- name: register_if_over
${begin_epoch} WHERE owners.fenced = 1 OR owners.lease_until < ${nowMillis} RETURNING epoch

-- name: is_old
peer <> :self AND lease_until < ${nowMillis} - :max_silence_millis

-- name: fence_old
UPDATE ${schema}.owners SET epoch = epoch + 1, fenced = 1 WHERE fenced = 0 AND ${is_old}

-- name: delete_old
DELETE FROM ${schema}.owners WHERE fenced = 1 AND ${is_old}
  AND (SELECT 1 FROM ${schema}.jobs WHERE owner = peer AND outcome IS NULL LIMIT 1) IS NULL

-- name: hold
SELECT 1 FROM ${schema}.owners WHERE peer = :peer AND epoch = :epoch AND fenced = 0 ${forShare}

-- name: outwait
SELECT 1 FROM ${schema}.owners WHERE peer = :peer AND epoch = :epoch ${forUpdate}

-- name: has_others
SELECT 1 FROM ${schema}.owners WHERE peer <> :self AND EXISTS (SELECT 1 FROM ${schema}.jobs WHERE owner = peer AND outcome IS NULL)

-- name: renew
UPDATE ${schema}.owners SET lease_until = ${nowMillis} + :lease_millis WHERE peer = :peer AND epoch = :epoch AND fenced = 0

-- name: release
UPDATE ${schema}.owners SET lease_until = 0, fenced = 1 WHERE peer = :peer AND epoch = :epoch

-- name: record_network
UPDATE ${schema}.owners SET network = :network WHERE peer = :peer

-- name: networks
SELECT peer, network FROM ${schema}.owners WHERE network IS NOT NULL AND lease_until > ${nowMillis}

-- name: fence
UPDATE ${schema}.owners SET epoch = epoch + 1, fenced = 1
WHERE peer = :peer AND epoch = :epoch AND lease_until = :lease_until AND fenced = 0

-- name: gone
SELECT peer, epoch, lease_until, fenced FROM ${schema}.owners
WHERE peer <> :self AND (fenced = 1 OR lease_until < ${nowMillis})
  AND EXISTS (SELECT 1 FROM ${schema}.jobs WHERE owner = peer AND outcome IS NULL) ORDER BY peer

-- name: is_fenced
SELECT 1 FROM ${schema}.owners WHERE peer = :peer AND fenced = 1 ${forShare}
