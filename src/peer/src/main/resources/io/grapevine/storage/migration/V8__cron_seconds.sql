-- Five cron fields now follow a crontab, whereas six keep Spring's meaning. A leading 0 for the seconds keeps the ticks.
-- An earlier peer would store further expressions with five fields, which this version may refuse.
-- oldest: 8

-- Counts the first characters of fields. Any whitespace separates fields, and SQLite has no regular expressions. The
-- characters are compared as bytes, so that no collation applies. PostgreSQL cannot cast a single backslash to bytes.
WITH RECURSIVE positions (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM positions WHERE n < 200),
expressions AS (SELECT DISTINCT cron, ' ' || replace(cron, '\', '?') AS padded FROM schedules)
UPDATE schedules SET cron = '0 ' || trim(cron)
WHERE cron IN (
  SELECT cron FROM expressions JOIN positions ON n < length(padded)
  WHERE CAST(substr(padded, n, 1) AS ${bytes}) <= CAST(' ' AS ${bytes})
    AND CAST(substr(padded, n + 1, 1) AS ${bytes}) > CAST(' ' AS ${bytes})
  GROUP BY cron HAVING count(*) = 5);
