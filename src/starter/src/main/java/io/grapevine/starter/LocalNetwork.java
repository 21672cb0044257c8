package io.grapevine.starter;

import io.grapevine.storage.sql.Database;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Additional peers that run in this process, for experiments. Each has its own identity, host and
 * port, and they communicate over TCP.
 *
 * @param workers the peers other than the main one
 * @param databases the workers' temporary stores
 */
public record LocalNetwork(List<Peer> workers, List<Database> databases) implements AutoCloseable {

  /** Closes all workers in parallel, since each may wait for running jobs. */
  @Override
  public void close() {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      workers.forEach(worker -> threads.execute(worker::close));
    }
    databases.forEach(Database::close);
  }
}
