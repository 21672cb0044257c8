package io.grapevine.storage.jobs;

import io.grapevine.coordination.store.SharedStore;
import io.grapevine.job.JobId;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Notifications;
import java.util.function.Consumer;

/** Shares change notifications between the requesters on one PostgreSQL database. */
record SqlSharedStore(Database database) implements SharedStore {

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
