package io.grapevine.storage.rows;

import io.grapevine.job.JobId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Deletes finished jobs, and the rows that belong to them. */
public record JobDeletions(JobTables tables) {
  /** The tables with dependent rows that are deleted together with a job. */
  private static final List<String> DETAILS =
      List.of(
          "file_uses",
          "downloads",
          "job_labels",
          "job_logs",
          "job_links",
          "job_predecessors",
          "submissions",
          "unique_jobs",
          "callbacks");

  /**
   * Maximum number of idempotency keys updated per statement. A job can have any number of them,
   * because all submissions with the same unique key resolve to that job.
   */
  private static final int MAX_KEYS_PER_UPDATE = 1_000;

  /** Maximum number of jobs that one transaction deletes, unless a single series has more. */
  private static final int MAX_DELETIONS = 250;

  /**
   * The result of one transaction.
   *
   * @param deleted the deleted jobs, including the earlier jobs of their series
   * @param left the jobs that did not fit into the transaction
   * @param busy the jobs of whose series a member is locked, or has successors that have not been
   *     updated yet
   */
  public record Deletion(List<JobId> deleted, List<JobId> left, List<JobId> busy) {}

  /**
   * Deletes finished jobs, except those whose successors have not been updated yet. Returns the
   * deleted jobs.
   */
  public List<JobId> delete(WriteBatch batch, List<JobId> jobs) throws SQLException {
    boolean hasMoreKeys = true;
    while (hasMoreKeys) {
      hasMoreKeys = keepKeys(batch, jobs);
    }
    batch.execute(tables.sql("keep_outcomes_of_schedules").with("jobs", jobs));
    List<JobId> deleted = batch.query(tables.sql("delete_jobs").with("ids", jobs), JobTables::id);
    tables.wakeParents(batch, deleted);
    tables.files().markFilesChanged(batch, deleted);
    for (String table : DETAILS) {
      batch.execute(
          tables
              .database()
              .sql("DELETE FROM ${schema}." + table + " WHERE job ${anyOf :jobs}")
              .with("jobs", deleted));
    }
    return deleted;
  }

  /**
   * Deletes some of the given jobs, each with its whole series. Ignores a job unless it is
   * finished, and the latest of its series.
   */
  public Deletion deleteSeries(WriteBatch batch, List<JobId> jobs) throws SQLException {
    List<JobId> first = jobs.subList(0, Math.min(jobs.size(), MAX_DELETIONS));
    List<JobId> left = new ArrayList<>(jobs.subList(first.size(), jobs.size()));
    // Lock the latest jobs before reading their series, so that no retry joins one afterwards.
    Set<JobId> locked = new HashSet<>(tables.among(batch, "busy_jobs", first));
    Map<JobId, List<JobId>> series = new HashMap<>();
    batch
        .query(
            tables.sql("series_members").with("ids", first),
            (row, _) -> Map.entry(Columns.job(row, "latest_job"), Columns.job(row, "id")))
        .forEach(
            it -> series.computeIfAbsent(it.getKey(), _ -> new ArrayList<>()).add(it.getValue()));
    List<JobId> members = new ArrayList<>();
    for (JobId latest : first) {
      List<JobId> all = series.getOrDefault(latest, List.of());
      if (members.isEmpty() || members.size() + all.size() <= MAX_DELETIONS) {
        members.addAll(all);
      } else {
        series.remove(latest);
        left.add(latest);
      }
    }
    locked.addAll(
        tables.among(
            batch, "busy_jobs", members.stream().filter(id -> !series.containsKey(id)).toList()));
    List<JobId> busy = new ArrayList<>();
    series.forEach(
        (latest, all) -> {
          if (!Collections.disjoint(locked, all)) {
            busy.add(latest);
            members.removeAll(all);
          }
        });
    return keepKeys(batch, members)
        ? new Deletion(List.of(), jobs, List.of())
        : new Deletion(delete(batch, members), left, busy);
  }

  /**
   * Copies the jobs' outcomes to a limited number of their idempotency keys, which outlive the
   * jobs. Returns whether more keys may remain.
   */
  private boolean keepKeys(WriteBatch batch, List<JobId> jobs) throws SQLException {
    return batch.execute(
            tables.sql("keep_keys").with("jobs", jobs).with("limit", MAX_KEYS_PER_UPDATE))
        == MAX_KEYS_PER_UPDATE;
  }
}
