package io.grapevine.storage.rows;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobQuery.Scope;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.WhereClause;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Translates the filters of a {@link JobQuery} into SQL. */
public record JobListing(Database database) {
  /**
   * A job in a list.
   *
   * @param cursor the id by which the list is ordered
   */
  public record Listed(JobId id, JobId cursor) {}

  /** Returns one page of matching jobs, plus one extra job if another page follows. */
  public List<Listed> page(JobQuery query) {
    WhereClause where = new WhereClause();
    switch (query.scope()) {
      case Scope.Jobs _ -> {
        if (query.worker() == null) {
          where.and("parent IS NULL");
        }
      }
      case Scope.Retriable retriable -> {
        where
            .and("outcome <> 'SUCCEEDED' AND parent IS NULL AND retried_by IS NULL")
            .andIfPresent("coalesce(series, id) > :after", "after", retriable.after());
        if (!retriable.takesAllCancelled()) {
          where.and("(outcome <> 'CANCELLED' OR cancelled_by_predecessor = 1)");
        }
      }
      case Scope.ChildrenOf(JobId parent) ->
          where.and(
              "id IN (SELECT job FROM ${schema}.children WHERE children.parent = :parent)",
              "parent",
              parent);
    }

    if (Objects.equals(query.isRetrying(), true)) {
      where.and("outcome IS NULL AND coalesce(worker, '') <> ''");
    }
    if (query.isRetried() != null) {
      where.and(query.isRetried() ? "retried_by IS NOT NULL" : "retried_by IS NULL");
    }
    where
        .andIfPresent("type = :type", "type", query.type())
        .andIfPresent("client = :client", "client", query.submitter())
        .andIfPresent(
            "concurrency_key = length(client) || ' ' || client || ' ' || :key",
            "key",
            query.concurrencyKey())
        .andIfPresent("worker = :worker", "worker", query.worker())
        .andIfPresent("submitted_at > :submitted_at", "submitted_at", query.submittedAfter())
        .andIfPresent("submitted_at < :submitted_at", "submitted_at", query.submittedBefore())
        .andIfPresent(
            "id IN (SELECT job FROM ${schema}.job_links WHERE predecessor = :predecessor)",
            "predecessor",
            query.predecessor())
        .andIfPresent("id < :id", "id", query.before());
    query
        .labels()
        .forEach(
            (name, value) ->
                where.and(
                    "id IN (SELECT job FROM ${schema}.job_labels WHERE name = :name AND value ="
                        + " :value)",
                    Map.of("name", name, "value", value)));
    if (!query.caller().isAdministrator()) {
      restrict(where, query.caller());
    }
    return page(query, where);
  }

  /**
   * Reads a page in index order, so that the scan does not have to skip children or jobs in other
   * states. Unless a filter has its own index, this uses one range scan per status.
   */
  private List<Listed> page(JobQuery query, WhereClause where) {
    boolean isRetriable = query.scope() instanceof Scope.Retriable;
    String select =
        "SELECT id, "
            + (isRetriable ? "coalesce(series, id)" : "id")
            + " AS sort_id FROM ${schema}.jobs";
    String order =
        "ORDER BY sort_id %s LIMIT %s".formatted(isRetriable ? "ASC" : "DESC", query.limit() + 1);
    List<JobStatus> statuses =
        Stream.of(JobStatus.values())
            .filter(it -> query.statuses().isEmpty() || query.statuses().contains(it))
            .filter(it -> !it.isFinal() || !Objects.equals(query.isRetrying(), true))
            .toList();
    if (statuses.isEmpty()) {
      return List.of();
    }
    boolean isOfRoots = isRetriable || query.scope() instanceof Scope.Jobs;
    if (isOfRoots
        && query.worker() == null
        && query.predecessor() == null
        && query.labels().isEmpty()) {
      String ranges =
          statuses.stream()
              .map(
                  it ->
                      "SELECT * FROM (%s%sAND %s = '%s' %s) one"
                          .formatted(select, where, indexedStatus(query, it), it, order))
              .collect(Collectors.joining(" UNION ALL ", "", " " + order));
      return listed(ranges, where);
    }
    if (!query.statuses().isEmpty()) {
      String names = statuses.stream().map(it -> "'" + it + "'").collect(Collectors.joining(", "));
      // The extra '' argument keeps the planner from choosing jobs_listed over the filter's index.
      where.and("coalesce(outcome, status, '') IN (%s)".formatted(names));
      if (Set.of(JobStatus.DIALING, JobStatus.RUNNING).containsAll(query.statuses())) {
        // Narrow the scan: only claimed jobs and parents can be running, and there are few of them.
        where.and(
            "id IN (SELECT id FROM ${schema}.jobs WHERE outcome IS NULL AND owner > '' UNION ALL"
                + " SELECT id FROM ${schema}.jobs WHERE waits_for = 'CHILDREN')");
      }
    }
    return listed(select + where + order, where);
  }

  /**
   * Returns the expression for a job's status that selects the best index: {@code jobs_retriable},
   * {@code jobs_of_client} or {@code jobs_of_type}, or else {@code jobs_listed}.
   */
  private static String indexedStatus(JobQuery query, JobStatus status) {
    if (query.scope() instanceof Scope.Retriable) {
      return "outcome";
    }
    boolean hasClientOrType =
        query.type() != null || query.submitter() != null || !query.caller().isAdministrator();
    return status.isFinal() && hasClientOrType ? "(outcome || '')" : "coalesce(outcome, status)";
  }

  /**
   * Applies the access rule in SQL, so that {@link JobQuery#matches} does not have to remove jobs
   * from a page afterwards.
   */
  private static void restrict(WhereClause where, Caller caller) {
    String name = caller.name();
    if (name == null) {
      where.and("1 = 0");
      return;
    }
    where.and("client = :caller", "caller", name);
  }

  private List<Listed> listed(String query, WhereClause where) {
    return database
        .query(
            where.bind(database.sql(query)),
            (row, _) -> new Listed(Columns.job(row, "id"), Columns.job(row, "sort_id")))
        .list();
  }
}
