package io.grapevine.storage.jobs;

import io.grapevine.coordination.SharedStore;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Notifications;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Shares job ownership and change notifications between the requesters on one PostgreSQL database.
 */
final class SqlSharedStore implements SharedStore {

  private final PeerId self;
  private final Database database;
  private final Predicate<JobId> runsHere;

  /**
   * @param runsHere whether this requester has a job in memory, which saves a query
   */
  SqlSharedStore(PeerId self, Database database, Predicate<JobId> runsHere) {
    this.self = self;
    this.database = database;
    this.runsHere = runsHere;
  }

  private boolean isOther(PeerId requester) {
    return !requester.equals(self);
  }

  @Override
  public Optional<PeerId> requesterOf(JobId job) {
    return runsHere.test(job)
        ? Optional.empty()
        : ownerOf(job).map(Columns::peer).filter(this::isOther);
  }

  private Optional<String> ownerOf(JobId job) {
    return JournalFailures.read(
        () ->
            database
                .reads()
                .sql("SELECT owner FROM jobs WHERE id = ? AND outcome IS NULL")
                .param(Columns.id(job))
                .query(String.class)
                .optional());
  }

  @Override
  public void watch(Consumer<JobId> changed, Runnable missed) {
    database
        .notifications()
        .subscribe(
            hint -> {
              if (hint.equals(Notifications.GAP)) {
                missed.run();
              } else {
                JobId.parse(hint).ifPresent(changed);
              }
            });
  }
}
