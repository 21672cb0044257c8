package io.grapevine.starter;

import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.network.NetworkObserver;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The optional bean that gives peers a block store. It is called once for the peer of the process,
 * and once for each further worker in the same process. Without it, peers use {@link
 * JobFiles#NONE}.
 */
@FunctionalInterface
public interface JobFilesFactory {

  /**
   * Creates the files of a peer that listens already, but has not dialled any other peer yet.
   *
   * @param localWorker the name of a further worker; null for the peer of the process
   * @param keptFor how long the peer keeps finished jobs
   */
  JobFiles create(
      @Nullable String localWorker,
      Swarm host,
      NetworkObserver observer,
      WorkCatalog catalog,
      Duration keptFor);
}
