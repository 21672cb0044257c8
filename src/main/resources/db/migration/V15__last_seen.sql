-- When a peer last announced itself, in milliseconds since 1970.
ALTER TABLE peer_names ADD COLUMN last_seen BIGINT;
