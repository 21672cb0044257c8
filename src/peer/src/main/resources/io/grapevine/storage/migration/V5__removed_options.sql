-- Jobs no longer have readers. Earlier peers would query their table for every list of jobs.
-- oldest: 5

DROP TABLE job_readers;

-- A batch with common members fails at its next step, which must not wait for a child to end.
UPDATE fan_outs SET wake_at = 0
WHERE wake_at IS NOT NULL
  AND EXISTS (SELECT 1 FROM submissions WHERE submissions.job = fan_outs.job AND payload_type = 'application/x-ndjson;header=common');
