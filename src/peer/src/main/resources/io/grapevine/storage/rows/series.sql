-- The statements of SqlJobSeries. See the header of jobs.sql for the file format.

-- name: series_of
(SELECT series FROM ${schema}.jobs WHERE id = :id)

-- name: latest
SELECT id FROM ${schema}.jobs WHERE series = ${series_of} AND coalesce(kept_as, '') <> 'RETRIED'

-- name: count_retries
SELECT count(*) FROM ${schema}.jobs WHERE series = ${series_of} AND kept_as = 'RETRIED'

-- name: met_predecessors
SELECT predecessor FROM ${schema}.job_links WHERE job = :id AND met = 1

-- name: unusable_list
SELECT job FROM ${schema}.fan_outs WHERE origin = (SELECT origin FROM ${schema}.fan_outs WHERE job = :id) AND unusable + 0 = 1

-- name: at_most_once_success
-- Searches below those parents of the series that are still dead and would start afresh. The submission is JSON, and
-- the pattern includes the start of the next option so that no label can match it. A worker's declaration is in the
-- history, and holds unless the job has its own delivery. Usually there is no such parent. The
-- EXISTS then skips the recursion, for which PostgreSQL scans all children if most of them have the same parent.
WITH RECURSIVE afresh AS MATERIALIZED (
  SELECT DISTINCT origin FROM ${schema}.fan_outs lost
  WHERE unusable = 1 AND root ${in SELECT :id UNION SELECT id FROM ${schema}.jobs WHERE series = ${series_of}}
    AND (SELECT 1 FROM ${schema}.fan_outs same WHERE same.origin = lost.origin
      AND (SELECT outcome <> 'SUCCEEDED' AND retried_by IS NULL FROM ${schema}.jobs WHERE id = same.job) LIMIT 1) IS NOT NULL),
below AS (
  SELECT job FROM afresh CROSS JOIN ${schema}.fan_outs WHERE fan_outs.origin ${equals afresh.origin}
  UNION SELECT children.job FROM below CROSS JOIN ${schema}.children WHERE parent ${equals below.job})
SELECT job FROM below WHERE EXISTS (SELECT 1 FROM afresh) AND (SELECT outcome FROM ${schema}.jobs WHERE id = below.job) = 'SUCCEEDED'
  AND (SELECT submission LIKE '%"delivery":"AT_MOST_ONCE","requirements":{%'
      OR (submission NOT LIKE '%"ownDelivery":true%' AND (SELECT history FROM ${schema}.jobs WHERE id = below.job) LIKE '%"atMostOnce":true%')
    FROM ${schema}.submissions WHERE submissions.job = below.job)
LIMIT 1
