package io.grapevine.starter.transactions;

import io.grapevine.client.JobRejectedException;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.Admission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.starter.settings.OutboxProperties;
import io.grapevine.storage.jobs.JobRelay;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.util.function.SingletonSupplier;

/**
 * The transactional outbox, for an application whose database is not the store.
 *
 * <ol>
 *   <li>A submission validates the request, assigns the job id, and inserts a row on the caller's
 *       connection. The job exists only if that row is committed.
 *   <li>After the commit, the {@link OutboxRelay} moves the row to the store.
 * </ol>
 *
 * <p>The relay runs until this bean is destroyed, because handlers and other beans may still submit
 * jobs while the application stops.
 */
public final class TransactionalOutbox extends JobTransactions
    implements SmartInitializingSingleton, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TransactionalOutbox.class);

  private final OutboxTable table;
  private final OutboxRelay relay;
  private final Supplier<Optional<String>> missingTable;

  public TransactionalOutbox(
      DataSource dataSource,
      OutboxTable table,
      OutboxProperties properties,
      PeerCoordination peer,
      JobStore store,
      JobRelay destination) {
    super(dataSource, peer);
    this.table = table;
    // Prepare the table as late as possible, since the application's migrations may create it.
    this.missingTable =
        SingletonSupplier.of(
            () -> {
              try {
                return table.prepare(properties.initializeSchema());
              } catch (SQLException unreachable) {
                throw new DataAccessResourceFailureException(
                    "The outbox cannot be prepared", unreachable);
              }
            });
    this.relay =
        new OutboxRelay(
            dataSource,
            table,
            () -> missingTable.get().isEmpty(),
            this::isPending,
            peer,
            store,
            destination);
  }

  @Override
  void awaitEarlierJobs(JobRequest request) {
    request.options().predecessors().forEach(this::awaitArrival);
    Concurrency key = request.options().concurrency();
    if (key != null && !relay.awaitArrivalsOf(key.key())) {
      throw new JobRejectedException(
          JobRejectedException.Reason.UNAVAILABLE,
          "This job could overtake jobs with its concurrency key that are still in the outbox."
              + " Retry later, or submit it in a transaction.",
          Duration.ofSeconds(1));
    }
  }

  @Override
  Submission submitImmediately(JobRequest request) {
    return request.key().flatMap(this::recall).orElseGet(() -> peer.submit(request));
  }

  @Override
  Submission submitInTransaction(JobRequest request) {
    missingTable
        .get()
        .ifPresent(
            advice -> {
              throw new IllegalStateException(advice);
            });
    if (request.payload().size() > Bytes.MAX_ARRAY) {
      return new Submission.OutOfRange(
          "payload",
          "must be at most 32 MiB in the outbox. Submit the job after the commit, or keep the"
              + " jobs in the application's PostgreSQL database");
    }
    Admission.Destination outbox = job -> insert(request, job.entry(), job.key());
    return request
        .key()
        .flatMap(this::recall)
        .orElseGet(() -> peer.admission().admitInTransaction(request, this::isInTable, outbox));
  }

  private Submission insert(
      JobRequest request, JobEvent.Submitted entry, JobRequest.@Nullable Key key) {
    add(new Added(entry, key, () -> {}));
    table.insert(entry, key);
    // Check again: since the first check, another transaction with this key may have committed and
    // had its row relayed and deleted.
    Optional<Submission> earlier =
        key == null ? Optional.empty() : peer.admission().recall(key, request);
    if (earlier.isPresent()) {
      table.delete(List.of(entry.job()));
    }
    return earlier.orElseGet(() -> new Submission.Accepted(Job.submitted(entry)));
  }

  private Optional<Submission> recall(JobRequest.Key key) {
    if (missingTable.get().isPresent()) {
      return Optional.empty();
    }
    return table
        .find(key)
        .map(
            row ->
                key.equals(row.key())
                    ? new Submission.Repeated(Job.submitted(peer.admission().entry(row.job())))
                    : new Submission.KeyConflict(row.job().id()));
  }

  @Override
  public boolean isPending(JobId job) {
    return super.isPending(job) || (missingTable.get().isEmpty() && isInTable(job));
  }

  private boolean isInTable(JobId job) {
    return table.find(job).isPresent();
  }

  @Override
  public void awaitArrival(JobId job) {
    relay.awaitArrival(job);
  }

  @Override
  public void awaitArrivals() {
    relay.awaitArrivals();
  }

  @Override
  void committed(List<Added> jobs) {
    relay.committed(jobs.stream().map(job -> job.entry().spec()).toList());
  }

  @Override
  public void afterSingletonsInstantiated() {
    missingTable.get().ifPresent(LOG::warn);
    relay.start();
  }

  @Override
  public void close() {
    relay.close();
  }
}
