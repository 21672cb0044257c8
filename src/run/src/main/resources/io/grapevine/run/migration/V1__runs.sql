-- The runs of the user at whose machine a peer is; see RunStore.
CREATE TABLE runs (
  peer       TEXT     NOT NULL,
  number     INTEGER  NOT NULL,
  request    TEXT     NOT NULL, -- the id of the command that has started or retried it last
  is_open    INTEGER  NOT NULL,
  definition ${bytes} NOT NULL, -- JSON, which never changes
  state      ${bytes} NOT NULL, -- JSON
  PRIMARY KEY (peer, number)
);

-- How the items of a sweep have ended. A row is written when the item's files and logs are durable.
CREATE TABLE run_items (
  peer   TEXT     NOT NULL,
  run    INTEGER  NOT NULL,
  item   INTEGER  NOT NULL, -- counts from 0
  ending ${bytes} NOT NULL, -- JSON
  PRIMARY KEY (peer, run, item)
) ${clustered};
