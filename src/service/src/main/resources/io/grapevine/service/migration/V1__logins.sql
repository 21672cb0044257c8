-- The tokens and one-time links with which browsers log in. A row reveals neither the token nor the key.
CREATE TABLE login_tokens (
  id         TEXT   NOT NULL PRIMARY KEY, -- SHA-256 of the token
  seal       TEXT   NOT NULL,             -- SHA-256 of the token together with the key that it stands for
  client     TEXT   NOT NULL,
  login      TEXT,                        -- the first token of the login from which it was derived
  expires_at BIGINT NOT NULL
) ${clustered};
