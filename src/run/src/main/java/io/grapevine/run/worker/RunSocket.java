package io.grapevine.run.worker;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.ports.Tunnel;
import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Connects the channel {@code socket} of an attempt to the Unix socket on which its command
 * listens. The socket lies in the temporary directory of the run, so no other run can reach it, and
 * a later process of the peer finds it again.
 *
 * <p>The command controls what has the socket's name, but cannot replace the directory. The name is
 * therefore opened without following a symlink, and the connection goes to that open file. This
 * also keeps the address within the 107 bytes of {@code sun_path}, however long the path is.
 */
final class RunSocket implements ChannelHandler {
  /** The kind of the channel. */
  static final String KIND = "socket";

  /** The variable that tells the command where to listen. */
  static final String VARIABLE = "GRAPEVINE_SOCKET";

  /** The name of the socket in the temporary directory. */
  static final String FILE_NAME = ".grapevine.sock";

  /** How long a channel waits for the command to listen. */
  static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int O_PATH = 0x200000;
  private static final int O_NOFOLLOW = Linux.IS_X86 ? 0x20000 : 0x8000;

  private final Path file;
  private final Duration patience;

  /**
   * @param temporary the temporary directory of the run, as this peer sees it
   */
  RunSocket(Path temporary, Duration patience) {
    this.file = temporary.resolve(FILE_NAME);
    this.patience = patience;
  }

  /**
   * The socket of a run. Without {@code /proc}, the peer connects by the same short path as the
   * command. There is no sandbox then, so a symlink leads nowhere that the command could not go.
   *
   * @param name that of the run's {@link Supervisor}
   */
  static RunSocket of(Path temporary, String name) {
    return new RunSocket(Linux.IS_HERE ? temporary : Supervisor.link(name), PATIENCE);
  }

  @Override
  public void serve(JobChannel channel) throws IOException, InterruptedException {
    Tunnel.join(awaitConnection(), channel);
  }

  /**
   * Polls, since the kernel sends no event when a socket begins to listen.
   *
   * @throws ChannelException a temporary one, if the command does not listen in time
   */
  SocketChannel awaitConnection() throws IOException, InterruptedException {
    long begun = System.nanoTime();
    while (true) {
      Optional<SocketChannel> connection = connect();
      long waited = System.nanoTime() - begun;
      if (connection.isPresent()) {
        return connection.get();
      } else if (waited >= patience.toNanos()) {
        throw ChannelException.temporary(
            "The command does not listen on " + VARIABLE + " yet. Try again.");
      }
      TimeUnit.NANOSECONDS.sleep(Math.clamp(waited / 50, PAUSE_NANOS_MIN, PAUSE_NANOS_MAX));
    }
  }

  private Optional<SocketChannel> connect() throws IOException {
    if (!Linux.IS_HERE) {
      return connect(UnixDomainSocketAddress.of(file));
    }
    int descriptor = Linux.open(file, O_PATH | O_NOFOLLOW);
    if (descriptor < 0) {
      return Optional.empty();
    }
    try {
      return connect(UnixDomainSocketAddress.of("/proc/self/fd/" + descriptor));
    } finally {
      Linux.call("close", descriptor);
    }
  }

  private static Optional<SocketChannel> connect(UnixDomainSocketAddress address)
      throws IOException {
    SocketChannel socket = SocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      // A blocking connect would wait for as long as the command leaves its backlog full.
      socket.configureBlocking(false);
      if (socket.connect(address)) {
        socket.configureBlocking(true);
        return Optional.of(socket);
      }
    } catch (IOException refused) {
      // The file is no socket, or nothing accepts connections on it now.
    }
    socket.close();
    return Optional.empty();
  }
}
