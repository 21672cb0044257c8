-- Bids and refusals answer an offer for a kind of work, not for one job. An award has the bids that were considered.
DELETE FROM job_events WHERE event LIKE '{"event":"bidPlaced",%' OR event LIKE '{"event":"bidRefused",%';

UPDATE job_events SET event = replace(event, '{"event":"awarded",', '{"event":"awarded","bids":[],')
WHERE event LIKE '{"event":"awarded",%';

-- A history that is continued must have no gaps. Negative numbers keep the key unique in between.
UPDATE job_events SET seq = -kept.place
FROM (
  SELECT job, seq, row_number() OVER (PARTITION BY job ORDER BY seq) AS place
  FROM job_events
  WHERE job IN (SELECT id FROM jobs WHERE outcome IS NULL)
) AS kept
WHERE job_events.job = kept.job AND job_events.seq = kept.seq;

UPDATE job_events SET seq = -seq - 1 WHERE seq < 0;
