-- The jobs whose payloads may have a form of an earlier build. A payload can be a file, which no script can read, so the
-- class StoreUpgrade converts them before the first claim.
CREATE TABLE conversions (
  job ${bytes} NOT NULL PRIMARY KEY
) ${clustered};

INSERT INTO conversions
SELECT job FROM submissions WHERE job IN (SELECT job FROM fan_outs) AND submission LIKE '%;header=common"%'
UNION SELECT id FROM jobs WHERE type = 'web-scrape' AND coalesce(outcome, '') <> 'SUCCEEDED';

UPDATE rewards SET month = '1970-01' WHERE month = '';
