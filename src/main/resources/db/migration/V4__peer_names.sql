-- What peers call themselves, for people to read; proves nothing.
CREATE TABLE peer_names (
  peer TEXT NOT NULL PRIMARY KEY,
  name TEXT NOT NULL
) ${clustered};
