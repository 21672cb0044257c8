-- What clients have used. Requesters that share the database add to the same rows.
CREATE TABLE client_usage (
  day      BIGINT NOT NULL, -- since 1970, in UTC
  client   TEXT   NOT NULL,
  model  TEXT   NOT NULL,
  machine  TEXT   NOT NULL,
  requests BIGINT NOT NULL,
  input    BIGINT NOT NULL,
  output   BIGINT NOT NULL,
  PRIMARY KEY (day, client, model, machine)
) ${clustered};
