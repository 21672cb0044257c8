package io.grapevine.starter;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.storage.jobs.SqlJobStore;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Inserts jobs straight into the store with the caller's connection, because the store is in the
 * application's PostgreSQL database. Nothing is left to do after the commit: if this process dies
 * then, another requester finds the jobs within a second.
 */
final class DirectInsertion extends JobTransactions {
  private final SqlJobStore store;
  private final JdbcTemplate sql;

  DirectInsertion(DataSource dataSource, PeerCoordination peer, SqlJobStore store) {
    super(dataSource, peer);
    this.store = store;
    this.sql = new JdbcTemplate(dataSource);
  }

  @Override
  Submission submitInTransaction(JobRequest request) {
    JobRequest.Key key = request.key().orElse(null);
    Added earlier = key == null ? null : ofTransaction(key).orElse(null);
    if (earlier != null && !Objects.equals(key, earlier.key())) {
      return new Submission.KeyConflict(earlier.entry().job());
    }
    if (earlier != null) {
      // The first one may have been rolled back to a savepoint.
      return new Submission.Repeated(insert(earlier.entry(), key));
    }
    return peer.admission()
        .admitInTransaction(
            request,
            this::isOfTransaction,
            (entry, _) -> new Submission.Accepted(insert(entry, key)));
  }

  private Job insert(JobEvent.Submitted entry, JobRequest.@Nullable Key key) {
    ConnectionCallback<Runnable> insertion = connection -> store.insertWith(connection, entry, key);
    try {
      add(new Added(entry, key, Objects.requireNonNull(sql.execute(insertion))));
    } catch (BadSqlGrammarException missing) {
      throw new IllegalStateException(
          "The database of this transaction does not have Grapevine's tables, or denies access to"
              + " them. With a database for each tenant, name the one for all jobs in"
              + " grapevine.storage.url or by a @GrapevineDataSource, and submit after the commit.",
          missing);
    }
    return Job.submitted(entry);
  }

  @Override
  void committed(List<Added> jobs) {
    jobs.forEach(job -> job.afterCommit().run());
    peer.stored(jobs.stream().map(Added::entry).toList());
  }
}
