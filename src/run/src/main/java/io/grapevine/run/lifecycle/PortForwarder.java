package io.grapevine.run.lifecycle;

import io.grapevine.cli.client.CommandException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.ports.NetworkId;
import io.grapevine.run.ports.Tunnel;
import io.grapevine.run.request.ForwardedPort;
import java.io.Closeable;
import java.io.IOException;
import java.net.Socket;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the ports of one job. Each connection opens a channel of its own, which goes to the
 * attempt that runs at that moment, so the ports follow the run to another machine.
 */
final class PortForwarder implements Closeable {
  /** An attempt has 128 channels, and its console needs some. */
  private static final int CONNECTIONS_MAX = 100;

  private static final long PAUSE_MILLIS = 250;

  /** Opens a channel of the job by its name. */
  @FunctionalInterface
  interface Channels {
    JobChannel open(String name) throws IOException;
  }

  private final String job;
  private final List<ForwardedPort> mappings;
  private final Channels channels;
  private final Consumer<String> warn;
  private final Semaphore connections = new Semaphore(CONNECTIONS_MAX);

  // All guarded by this.
  private final Map<ForwardedPort, LoopbackPort> bound = new HashMap<>();
  private @Nullable JobChannel control;
  private boolean isClosed;

  /**
   * @param warn gets why a port or a connection does not work, from any thread
   */
  PortForwarder(
      String job, List<ForwardedPort> mappings, Channels channels, Consumer<String> warn) {

    this.job = job;
    this.mappings = mappings;
    this.channels = channels;

    this.warn = warn;
  }

  /** Forwards in the background until it is closed. */
  PortForwarder start() {
    Thread.ofPlatform().daemon().name("grapevine-ports").start(this::run);
    return this;
  }

  private void run() {
    try {
      while (!isClosed()) {
        try {
          // Those with the same port on both sides wait until it is known where the run is.
          bind(mappings.stream().filter(it -> it.local() != it.remote()).toList());
          followAttempt();
        } catch (IOException notRunning) {
          // The follower of the run says why it waits.
        }
        Thread.sleep(PAUSE_MILLIS);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized boolean isClosed() {
    return isClosed;
  }

  /** Returns when the attempt has ended, or a port should be tried again. */
  private void followAttempt() throws IOException {
    try (JobChannel channel = channels.open(Tunnel.KIND)) {
      synchronized (this) {
        control = channel;
      }
      byte[] there = channel.input().readNBytes(Math.max(0, channel.input().read()));
      boolean isHere = there.length > 0 && Arrays.equals(there, NetworkId.of(job));
      if (isHere) {
        release(mappings.stream().filter(it -> it.local() == it.remote()).toList());
      }
      if (bind(mappings.stream().filter(it -> !isHere || it.local() != it.remote()).toList())) {
        int _ = channel.input().read();
      }
    }
  }

  /** Returns whether all are bound now. */
  private synchronized boolean bind(List<ForwardedPort> wanted) {
    for (ForwardedPort mapping : wanted) {
      try {
        if (!isClosed && !bound.containsKey(mapping)) {
          LoopbackPort port = LoopbackPort.bind(mapping);
          bound.put(mapping, port);
          port.accept(socket -> accept(socket, mapping));
        }
      } catch (CommandException taken) {
        warn.accept(
            "another program has taken localhost:%s; it leads to the run when it is free again"
                .formatted(mapping.local()));
      }
    }
    return !isClosed && bound.keySet().containsAll(wanted);
  }

  private synchronized void release(List<ForwardedPort> unwanted) {
    for (ForwardedPort mapping : unwanted) {
      LoopbackPort port = bound.remove(mapping);
      if (port != null) {
        port.close();
      }
    }
  }

  /** At the limit it waits, and so leaves further connections in the backlog of the port. */
  private void accept(Socket socket, ForwardedPort mapping) {
    if (!connections.tryAcquire()) {
      warn.accept("a run has " + CONNECTIONS_MAX + " connections at most; further ones wait");
      connections.acquireUninterruptibly();
    }
    Thread.ofVirtual().name("grapevine-port").start(() -> forward(socket, mapping));
  }

  private void forward(Socket socket, ForwardedPort mapping) {
    boolean isOpen = false;
    try (JobChannel channel = channels.open(Tunnel.KIND + "/" + mapping.remote())) {
      isOpen = true;
      Tunnel.join(socket, channel);
    } catch (IOException | InterruptedException failed) {
      if (!isOpen && !isClosed()) {
        boolean isAway = RunJobs.isTemporary(failed);
        String why =
            isAway ? "The run has not started, or cannot be reached now." : failed.getMessage();
        warn.accept("localhost:" + mapping.local() + ": " + why);
      }
      Tunnel.reset(socket);
    } finally {
      connections.release();
    }
  }

  /** Frees the ports. Open connections go on, since the last answer of a run may be on its way. */
  @Override
  public synchronized void close() throws IOException {
    isClosed = true;
    release(mappings);
    if (control != null) {
      control.close();
    }
  }
}
