-- The statements of StoreNetwork. See the header of rows/jobs.sql for the file format.

-- name: record_addresses
UPDATE ${schema}.owners SET addresses = :addresses WHERE peer = :peer

-- name: addresses_of_others
SELECT peer, addresses FROM ${schema}.owners WHERE peer <> :self AND addresses <> '' AND lease_until > ${nowMillis}

-- name: record_schedules
UPDATE ${schema}.owners SET schedules = :schedules WHERE peer = :peer

-- name: replace_fact
UPDATE ${schema}.store_facts SET value = :value WHERE name = :name AND value IN (:expected, :value)

-- name: insert_fact
INSERT INTO ${schema}.store_facts (name, value)
VALUES (:name, :value)
ON CONFLICT DO NOTHING

-- name: find_fact
SELECT value FROM ${schema}.store_facts WHERE name = :name

-- name: find_facts
SELECT value FROM ${schema}.store_facts WHERE name LIKE :pattern
