package io.grapevine.run;

import io.grapevine.rest.access.Access;
import io.grapevine.run.command.Dispatcher;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.socket.CommandServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Continues the user's open runs and opens the socket when the peer has started. Both go on while
 * the peer drains its jobs, and end before the peer itself does.
 */
final class OwnRunsLifecycle implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(OwnRunsLifecycle.class);

  private final Runs runs;
  private final Access access;
  private volatile @Nullable Closeable server;

  OwnRunsLifecycle(Runs runs, Access access) {
    this.runs = runs;
    this.access = access;
  }

  @Override
  public void start() {
    runs.resume();
    Path data = access.keyFile().resolveSibling("");
    server = () -> {};
    try {
      // A peer without keys may lack the directory.
      if (Files.isDirectory(data)) {
        server = new CommandServer(data, new Dispatcher(runs, access.isOpen()));
      }
    } catch (IOException failed) {
      LOG.warn(
          "grapevine run cannot reach this peer: {}. Set grapevine.access.key-file to a file in a"
              + " writable directory of its own.",
          failed.getMessage());
    }
  }

  @Override
  public void stop() {
    try (runs;
        var _ = server) {
      server = null;
    } catch (IOException failed) {
      LOG.debug("The socket for commands was not removed", failed);
    }
  }

  @Override
  public boolean isRunning() {
    return server != null;
  }

  @Override
  public int getPhase() {
    return WebServerApplicationContext.GRACEFUL_SHUTDOWN_PHASE + 1;
  }
}
