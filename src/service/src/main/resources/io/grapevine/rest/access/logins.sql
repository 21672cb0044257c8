-- The statements of LoginStore. The classes Statements and SqlParser explain the form of this file.

-- name: insert
INSERT INTO ${schema}.login_tokens (id, seal, client, login, expires_at)
VALUES (:id, :seal, :client, :login, :expires_at)
ON CONFLICT DO NOTHING

-- name: delete_surplus
DELETE FROM ${schema}.login_tokens WHERE client = :client AND id <> :id
  AND id NOT IN (SELECT id FROM ${schema}.login_tokens WHERE client = :client AND id <> :id ORDER BY expires_at DESC LIMIT :limit)

-- name: find
SELECT seal, client, login, expires_at FROM ${schema}.login_tokens WHERE id = :id

-- name: delete
DELETE FROM ${schema}.login_tokens WHERE id = :id RETURNING id
