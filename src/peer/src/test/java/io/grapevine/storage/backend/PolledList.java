package io.grapevine.storage.backend;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobQueryBuilder;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import io.grapevine.storage.rows.JobListing;
import io.grapevine.storage.sql.Database;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * A list of jobs that the web UI polls or a retry pages through, with the statement that the store
 * makes for it.
 */
record PolledList(String name, String sql, List<Object> values) {
  /** The job whose children and successors are listed. */
  private static final JobId JOB = new JobId(new UUID(1, 0));

  private static final Set<JobStatus> RUNNING = Set.of(JobStatus.RUNNING);
  private static final Set<JobStatus> SUCCEEDED = Set.of(JobStatus.SUCCEEDED);
  private static final Set<JobStatus> DEAD =
      Set.of(JobStatus.FAILED, JobStatus.REFUSED, JobStatus.EXPIRED);

  static List<PolledList> all(Database database) {
    JobQuery.Scope children = new JobQuery.Scope.ChildrenOf(JOB);
    Map<String, JobQueryBuilder> lists = new TreeMap<>();
    lists.put("latest", page());
    lists.put("older", page().before(new JobId(new UUID(1, 500))));
    lists.put("own", page().caller(Caller.named("ada")));
    lists.put("own_successes", page().statuses(SUCCEEDED).caller(Caller.named("bob")));
    lists.put("successes_of_type", page().statuses(SUCCEEDED).type(new WorkType("rare")));
    lists.put("running", page().statuses(RUNNING));
    lists.put("own_running", page().statuses(RUNNING).caller(Caller.named("bob")));
    lists.put("waiting", page().statuses(Set.of(JobStatus.QUEUED, JobStatus.DIALING)));
    lists.put("scheduled", page().statuses(Set.of(JobStatus.SCHEDULED)));
    lists.put("dead", page().statuses(DEAD).isRetried(false));
    lists.put("retriable", page().statuses(DEAD).scope(new JobQuery.Scope.Retriable(JOB, false)));
    lists.put("retrying", page().isRetrying(true));
    lists.put("of_worker", page().worker(StoredJobs.SELF));
    lists.put("running_on_worker", page().worker(StoredJobs.SELF).statuses(RUNNING));
    lists.put("successors", page().predecessor(JOB));
    lists.put("children", page().scope(children));
    lists.put("running_children", page().scope(children).statuses(RUNNING));
    lists.put("dead_children", page().scope(children).statuses(DEAD));
    lists.put("retrying_children", page().scope(children).isRetrying(true));

    List<PolledList> all = new ArrayList<>();
    Object reads = ReflectionTestUtils.getField(database, "reads");
    lists.forEach(
        (name, query) -> {
          JdbcTemplate recorder =
              new JdbcTemplate() {
                @Override
                public <T extends @Nullable Object> List<T> query(
                    String sql, RowMapper<T> mapper, @Nullable Object @Nullable ... values) {
                  all.add(new PolledList(name, sql, Arrays.asList(requireNonNull(values))));
                  return List.of();
                }
              };
          ReflectionTestUtils.setField(database, "reads", JdbcClient.create(recorder));
          var _ = new JobListing(database).page(query.build());
        });
    ReflectionTestUtils.setField(database, "reads", reads);
    return all;
  }

  private static JobQueryBuilder page() {
    return JobQuery.builder(50);
  }
}
