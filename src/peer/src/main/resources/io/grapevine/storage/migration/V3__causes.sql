-- Stores causes as codes, and orders split jobs when disk space is short.
-- Earlier peers cannot read the new failure codes in the histories.
-- oldest: 3

ALTER TABLE jobs ADD COLUMN out_of_space INTEGER;             -- 1 if it has failed with the code DISK_FULL
ALTER TABLE jobs ADD COLUMN cancelled_by_predecessor INTEGER; -- 1 if a retry of that predecessor retries this job too

UPDATE jobs SET cancelled_by_predecessor = 1
WHERE id IN (SELECT job FROM job_links) AND cancellation LIKE '%The job was cancelled, because its predecessor %';

-- An obstacle was a sentence, and is now the name of a WaitReason.Cause. The parent's next step corrects it.
UPDATE fan_outs SET obstacle = 'STORE' WHERE obstacle IS NOT NULL;

-- See the class SqlTreeOrder.
CREATE INDEX jobs_parents ON jobs (client, parent, type, id) WHERE waits_for = 'CHILDREN';
