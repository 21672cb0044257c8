package io.grapevine.storage.jobs;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Database;
import java.time.InstantSource;

/** Opens stores for tests, most of which need only the jobs of a {@link JobStorage}. */
public final class JobStores {
  private JobStores() {}

  public static SqlJobStore open(
      Database database, PeerId self, JobStoreConfig config, InstantSource clock) {
    return JobStorage.open(database, self, config, clock).jobs();
  }

  public static JobStorage storageOf(SqlJobStore jobs) {
    return jobs.storage;
  }
}
