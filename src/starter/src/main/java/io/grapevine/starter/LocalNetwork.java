package io.grapevine.starter;

import io.grapevine.storage.sql.Database;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Further peers in this process, for trials. Each has its own identity, host and port, and they
 * talk over TCP.
 *
 * @param workers the peers beside the first one
 * @param databases the temporary stores of the workers
 */
public record LocalNetwork(List<Peer> workers, List<Database> databases) implements AutoCloseable {

  /** Closes all at the same time, since each may wait for running work. */
  @Override
  public void close() {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      workers.forEach(worker -> threads.execute(worker::close));
    }
    databases.forEach(Database::close);
  }
}
