package io.grapevine.starter.transactions;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.storage.jobs.JobIntake;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Inserts jobs directly into the store on the caller's connection. Used when the store is in the
 * application's PostgreSQL database. No step after the commit is essential: if this process dies at
 * that point, another requester finds the jobs within a second.
 */
public final class DirectInsertion extends JobTransactions {
  private final JobIntake intake;
  private final JdbcTemplate sql;

  public DirectInsertion(DataSource dataSource, PeerCoordination peer, JobIntake intake) {
    super(dataSource, peer);
    this.intake = intake;
    this.sql = new JdbcTemplate(dataSource);
  }

  @Override
  Submission submitInTransaction(JobRequest request) {
    JobRequest.Key key = request.key().orElse(null);
    Added earlier = key == null ? null : findInCurrentTransaction(key).orElse(null);
    if (earlier != null && !Objects.equals(key, earlier.key())) {
      return new Submission.KeyConflict(earlier.entry().job());
    }
    if (earlier != null) {
      // Insert again, since the first insert may have been rolled back to a savepoint.
      return new Submission.Repeated(insert(earlier.entry(), key));
    }
    return peer.admission()
        .admitInTransaction(
            request,
            this::isInCurrentTransaction,
            job -> new Submission.Accepted(insert(job.entry(), key)));
  }

  private Job insert(JobEvent.Submitted entry, JobRequest.@Nullable Key key) {
    ConnectionCallback<Runnable> insertion =
        connection -> intake.add(connection, List.of(new NewJob(entry, key)));
    try {
      add(new Added(entry, key, Objects.requireNonNull(sql.execute(insertion))));
    } catch (BadSqlGrammarException missing) {
      throw new IllegalStateException(
          "This transaction's database does not have Grapevine's tables, or denies access to them."
              + " Grant its user access to Grapevine's schema. If you use one database per tenant,"
              + " specify the database for all jobs with grapevine.storage.url or a"
              + " @GrapevineDataSource, and submit after the commit.",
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
