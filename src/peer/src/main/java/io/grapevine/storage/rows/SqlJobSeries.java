package io.grapevine.storage.rows;

import io.grapevine.coordination.store.JobSeries;
import io.grapevine.job.JobId;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Statements;
import io.grapevine.storage.sql.StoreFailures;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The SQL implementation of {@link JobSeries}. The statements are in {@code series.sql}. */
public final class SqlJobSeries implements JobSeries {
  private final Database database;
  private final Statements sql;

  public SqlJobSeries(Database database) {
    this.database = database;
    this.sql = database.statements(SqlJobSeries.class, "series.sql");
  }

  @Override
  public JobId latest(JobId job) {
    return ids("latest", job).stream().findFirst().orElse(job);
  }

  @Override
  public int countRetries(JobId job) {
    return StoreFailures.read(
        database.query(sql.get("count_retries").with("id", job), (row, _) -> row.getInt(1))
            ::single);
  }

  @Override
  public Set<JobId> metPredecessors(JobId job) {
    return Set.copyOf(ids("met_predecessors", job));
  }

  @Override
  public boolean hasUnusableList(JobId job) {
    return !ids("unusable_list", job).isEmpty();
  }

  @Override
  public Optional<JobId> findRepeatedAtMostOnce(JobId job) {
    return ids("at_most_once_success", job).stream().findFirst();
  }

  private List<JobId> ids(String statement, JobId job) {
    return database.list(sql.get(statement).with("id", job), JobTables::id);
  }
}
