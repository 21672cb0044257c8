-- The statements for parent jobs and their children. See the header of rows/jobs.sql for the file format.

-- name: is_mine
(requester = :self OR (SELECT 1 FROM ${schema}.owners WHERE peer = requester AND fenced = 0 AND lease_until > :now_millis) IS NULL)

-- name: uncounted_parents
SELECT parent FROM ${schema}.jobs WHERE parent IS NOT NULL AND counted IS NULL AND outcome IS NOT NULL

-- name: due_parents
-- A parent's next step is due when its wake_at has passed, a child has finished, or the parent was cancelled. The
-- recursion is a loose index scan, which reads one uncounted child of each parent.
WITH RECURSIVE uncounted AS (
  SELECT (${uncounted_parents} ORDER BY parent LIMIT 1) AS parent
  UNION ALL SELECT (${uncounted_parents} AND parent > uncounted.parent ORDER BY parent LIMIT 1) FROM uncounted WHERE parent IS NOT NULL)
SELECT job FROM (SELECT job FROM ${schema}.fan_outs WHERE wake_at <= :now AND ${is_mine} ORDER BY wake_at LIMIT 100) timed
UNION ALL SELECT parent FROM (
  SELECT parent FROM uncounted WHERE (SELECT ${is_mine} FROM ${schema}.fan_outs WHERE job = parent) LIMIT 100) ended
UNION ALL SELECT id FROM (
  SELECT id FROM ${schema}.jobs WHERE cancellation IS NOT NULL AND coalesce(waits_for, '') = 'CHILDREN'
    AND (SELECT stopping = 0 AND ${is_mine} FROM ${schema}.fan_outs WHERE job = id) ORDER BY submitted_at LIMIT 100) cancelled

-- name: load_parent
SELECT root, origin, generation, depth, fan_outs.version AS version, state, fan_outs.requester AS requester,
  id IS NULL AS is_deleted, waits_for = 'CHILDREN' AS is_waiting, cancellation, expires_at
FROM ${schema}.fan_outs LEFT JOIN ${schema}.jobs ON id = job WHERE job = :job

-- name: save_parent
UPDATE ${schema}.fan_outs SET version = version + 1, wake_at = :wake_at, stopping = :stopping, state = :state,
  unusable = ${greatest}(unusable, :unusable), obstacle = NULL
WHERE job = :job AND version = :version

-- name: take_over_parent
UPDATE ${schema}.fan_outs SET version = version + 1, requester = :self WHERE job = :job AND version = :version AND ${is_mine}

-- name: block_parent
-- Does not increment the version, because another requester may have taken the parent over.
UPDATE ${schema}.fan_outs SET wake_at = :wake_at, obstacle = :obstacle WHERE job = :job AND wake_at IS NOT NULL

-- name: obstacle_of
SELECT obstacle FROM ${schema}.fan_outs WHERE job = :job AND obstacle IS NOT NULL

-- name: grow_tree
UPDATE ${schema}.fan_outs SET tree_jobs = tree_jobs + :jobs, tree_bytes = tree_bytes + :bytes
WHERE job = :root AND tree_jobs <= :max_jobs_before AND tree_bytes <= :max_bytes_before

-- name: claim_parent
UPDATE ${schema}.jobs SET owner = :owner, waits_for = NULL WHERE id = :id

-- name: add_size
UPDATE ${schema}.jobs SET content_size = content_size + :bytes WHERE id = :id

-- name: insert_child
INSERT INTO ${schema}.children (parent, place, job, ended)
SELECT * FROM ${rows parent bytea, place integer, job bytea, ended integer}

-- name: adopt_child
UPDATE ${schema}.jobs SET parent = given.parent, counted = 1 FROM ${rows id bytea, parent bytea} WHERE jobs.id ${equals given.id}

-- name: with_same_list
SELECT job FROM ${schema}.fan_outs WHERE origin = :origin AND generation < :generation

-- name: earlier_parents
${with_same_list} ORDER BY generation DESC

-- name: list_holder
${with_same_list} AND (SELECT result_type FROM ${schema}.jobs WHERE id = job) IS NOT NULL ORDER BY generation DESC LIMIT 1

-- name: children_between
SELECT job FROM ${schema}.children WHERE parent = :parent AND place > :after AND place <= :up_to ORDER BY place

-- name: states_between
SELECT job AS id, place, outcome, content_size, type, code_version, out_of_space, unprotected
FROM ${schema}.children LEFT JOIN ${schema}.jobs ON id ${equals children.job}
WHERE children.parent = :parent AND place > :after AND place <= :up_to ORDER BY place

-- name: uncounted_children
WITH next AS MATERIALIZED (
  SELECT id, parent, outcome, content_size, type, code_version, out_of_space, unprotected FROM ${schema}.jobs
  WHERE parent = :parent AND counted IS NULL AND outcome IS NOT NULL LIMIT :limit)
SELECT id, outcome, content_size, type, code_version, out_of_space, unprotected,
  (SELECT place FROM ${schema}.children WHERE parent = next.parent AND job = id) AS place
FROM next ORDER BY place

-- name: mark_counted
UPDATE ${schema}.jobs SET counted = 1 FROM ${rows id bytea} WHERE jobs.id ${equals given.id}

-- name: mark_ended
UPDATE ${schema}.children SET ended = given.ended FROM ${rows parent bytea, place integer, ended integer}
WHERE children.parent ${equals given.parent} AND children.place ${equals given.place}

-- name: select_ended
-- Only small results are returned inline, so that a full page fits in memory.
SELECT result_type, result_digest, CASE WHEN length(result) <= 4096 THEN result END AS result, result_whole_size,
  job, place, ended, outcome = 'SUCCEEDED' AS succeeded
FROM ${schema}.children LEFT JOIN ${schema}.jobs ON id ${equals children.job} WHERE children.parent = :parent

-- name: ended_by_sequence
${select_ended} AND ended > :after AND ended <= :up_to ORDER BY ended

-- name: ended_by_place
${select_ended} AND place > :after AND place <= :up_to AND ended + 0 > 0 ORDER BY place

-- name: part_of
-- Uses the parent column of jobs, because after a retry the current parent differs from the one in the submission.
SELECT place, payload_type, payload_digest, payload_whole_size, CASE WHEN payload_whole_size IS NOT NULL THEN payload END AS payload
FROM ${schema}.children CROSS JOIN ${schema}.submissions
WHERE parent = (SELECT parent FROM ${schema}.jobs WHERE id = :job) AND children.job = :job AND submissions.job ${equals children.job}

-- name: payload_with_files
SELECT payload_type, payload_digest, payload, payload_whole_size FROM ${schema}.submissions WHERE job = :job AND payload_whole_size IS NOT NULL

-- name: sequence_of
SELECT ended FROM ${schema}.children WHERE parent = :parent AND place = :place AND ended + 0 > 0

-- name: first_unfinished
-- The inner query needs only the index children_by_end. Otherwise SQLite would scan all finished children first.
SELECT (SELECT job FROM ${schema}.children WHERE parent = head.parent AND place = head.place)
FROM (SELECT parent, place FROM ${schema}.children WHERE parent = :parent AND ended = 0 ORDER BY ended, place LIMIT 1) head

-- name: count_children
-- Only claimed jobs can be running, and there are few of them.
SELECT state,
  (SELECT count(*) FROM ${schema}.jobs
    WHERE outcome IS NULL AND owner > '' AND parent = job AND status IN ('DIALING', 'RUNNING')) AS running
FROM ${schema}.fan_outs WHERE job = :job

-- name: next_to_delete
-- A child that a retry has adopted belongs to that retry.
SELECT job, (SELECT jobs.parent FROM ${schema}.jobs WHERE id = job) = children.parent AS is_own
FROM ${schema}.children WHERE parent = :parent ORDER BY place LIMIT :limit

-- name: delete_children
DELETE FROM ${schema}.children WHERE parent = :parent AND job ${anyOf :jobs}
  AND place <= (SELECT max(place) FROM (SELECT place FROM ${schema}.children WHERE parent = :parent ORDER BY place LIMIT :limit) portion)

-- name: delete_fan_out
DELETE FROM ${schema}.fan_outs WHERE job = :job
