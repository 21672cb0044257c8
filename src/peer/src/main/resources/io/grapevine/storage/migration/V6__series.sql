-- Makes a job and its retries one series: see the class Retries.
-- An earlier peer would delete single members of a series, and with them the children that they share.
-- oldest: 6

CREATE INDEX jobs_by_retry ON jobs (retried_by) WHERE retried_by IS NOT NULL; -- only for this script

-- Series ---------------------------------------------------------------------------------------------------------------

-- The first job of the series; null for a child, and for a job that neither is nor has a retry.
ALTER TABLE jobs ADD COLUMN series ${bytes};
-- What retention sees in place of the outcome. It is RETRIED for all but the latest job of a series. For a cancelled
-- retry it is the latest other outcome in its series, if there is one.
ALTER TABLE jobs ADD COLUMN kept_as TEXT;

-- A deleted member cuts its series in two. The job before it keeps its retried_by, so its work is not done once more.
WITH RECURSIVE members AS (
  SELECT id, id AS series, retried_by FROM jobs
  WHERE parent IS NULL AND retried_by IS NOT NULL AND NOT EXISTS (SELECT 1 FROM jobs earlier WHERE earlier.retried_by = jobs.id)
  UNION ALL SELECT jobs.id, members.series, jobs.retried_by FROM members JOIN jobs ON jobs.id = members.retried_by)
UPDATE jobs SET series = members.series FROM members WHERE jobs.id = members.id;
CREATE INDEX jobs_by_series ON jobs (series, kept_as, id) WHERE series IS NOT NULL;

UPDATE jobs SET kept_as = CASE
  WHEN EXISTS (SELECT 1 FROM jobs retry WHERE retry.id = jobs.retried_by) THEN 'RETRIED'
  WHEN outcome = 'CANCELLED' THEN (
    SELECT outcome FROM jobs member WHERE member.series = jobs.series AND outcome <> 'CANCELLED' ORDER BY finished_at DESC LIMIT 1) END
WHERE series IS NOT NULL;

-- From now on, the size of a finished retry includes the earlier jobs of its series. That of a parent already includes
-- the children that it has adopted.
UPDATE jobs SET content_size = CASE WHEN EXISTS (SELECT 1 FROM fan_outs WHERE job = jobs.id) THEN sizes.largest ELSE sizes.total END
FROM (SELECT id, sum(content_size) OVER so_far AS total, max(content_size) OVER so_far AS largest
  FROM jobs WHERE series IS NOT NULL AND outcome IS NOT NULL WINDOW so_far AS (PARTITION BY series ORDER BY finished_at)) sizes
WHERE jobs.id = sizes.id;

UPDATE file_uses SET review_at = 0 WHERE depends_on IN (SELECT id FROM jobs WHERE series IS NOT NULL);

DROP INDEX jobs_finished;
CREATE INDEX jobs_finished ON jobs (outcome, client, finished_at, content_size, parent, id, type, kept_as, series) WHERE outcome IS NOT NULL;
CREATE INDEX jobs_cancelled_retries ON jobs (kept_as, client, finished_at) WHERE kept_as <> 'RETRIED';
CREATE INDEX jobs_retriable ON jobs (outcome, coalesce(series, id), type, client, cancelled_by_predecessor, id, series)
  WHERE outcome <> 'SUCCEEDED' AND parent IS NULL AND retried_by IS NULL;

-- Links ----------------------------------------------------------------------------------------------------------------

ALTER TABLE job_links ADD COLUMN met INTEGER; -- 1 once the predecessor has succeeded

-- A deleted predecessor must have succeeded if its successor became due afterwards, or was never cancelled.
UPDATE job_links SET met = 1
WHERE coalesce(
  (SELECT coalesce(outcome, '') = 'SUCCEEDED' FROM jobs WHERE id = predecessor),
  (SELECT expires_at IS NOT NULL OR coalesce(outcome <> 'CANCELLED', cancellation IS NULL) FROM jobs WHERE id = job));

-- Lists of children: see docs/develop/children.md ------------------------------------------------------------------------

ALTER TABLE fan_outs ADD COLUMN origin ${bytes};                       -- the first job that had this list
ALTER TABLE fan_outs ADD COLUMN generation INTEGER NOT NULL DEFAULT 0; -- the number of retries since that job
ALTER TABLE fan_outs ADD COLUMN unusable INTEGER NOT NULL DEFAULT 0;   -- 1 if the list was refused or damaged, or a file was evicted

-- A dead parent that was not reusable is unusable, unless it is a batch or a retry that never began.
UPDATE fan_outs SET origin = job, unusable = coalesce((
  SELECT 1 FROM jobs WHERE id = job AND reusable = 0 AND outcome <> 'SUCCEEDED' AND (
    state LIKE '%"summary":{%' OR state LIKE '%"code":"WORK_FAILED"%' OR state LIKE '%"code":"INTERNAL"%'
    OR (batch IS NULL AND (worker IS NOT NULL OR NOT EXISTS (SELECT 1 FROM jobs earlier WHERE earlier.retried_by = jobs.id))))), 0);
ALTER TABLE fan_outs DROP COLUMN reusable;

-- A retry has the list of the job before it, unless a worker ran it, or it is a batch that began afresh.
WITH RECURSIVE links AS MATERIALIZED (
  SELECT earlier.job AS earlier_job, later.job AS later_job
  FROM fan_outs earlier JOIN jobs dead ON dead.id = earlier.job
  JOIN fan_outs later ON later.job = dead.retried_by JOIN jobs retry ON retry.id = later.job
  WHERE (retry.worker IS NULL OR retry.outcome = 'SUCCEEDED') AND (earlier.unusable = 0 OR later.state NOT LIKE '%"summary":{%')),
chains AS (
  SELECT job, job AS origin, 0 AS generation FROM (SELECT earlier_job AS job FROM links EXCEPT SELECT later_job FROM links) firsts
  UNION ALL SELECT later_job, origin, generation + 1 FROM chains JOIN links ON earlier_job = job)
UPDATE fan_outs SET origin = chains.origin, generation = chains.generation FROM chains WHERE fan_outs.job = chains.job;

UPDATE fan_outs SET state = replace(state, '"phase":"INHERITING"', '"phase":"CANCELLING"') WHERE state LIKE '%"phase":"INHERITING"%';

CREATE INDEX fan_outs_by_origin ON fan_outs (origin, generation);
CREATE INDEX fan_outs_unusable ON fan_outs (root) WHERE unusable = 1;

DROP INDEX jobs_by_retry;
