package io.grapevine.run.socket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.coordination.machine.PrivateFiles;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.BufferUnderflowException;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts the commands of this peer's own user. Each command has platform threads of its own, so
 * that neither a long scan nor a client that stops reading holds up anything else in the peer.
 */
public final class CommandServer implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(CommandServer.class);
  private static final int CONNECTIONS_MAX = 1024;
  private static final int KEY_BYTES_MAX = 64;
  private static final long PAUSE_NANOS = 100_000_000;

  /** The longest path of a Unix socket on macOS; Linux allows four bytes more. */
  private static final int PATH_BYTES_MAX = 103;

  private static final Executor AFTER_GREETING =
      CompletableFuture.delayedExecutor(5, TimeUnit.SECONDS, Runnable::run);

  /** Carries out a command. */
  @FunctionalInterface
  public interface Handler {
    /** Returns the exit code. An error of the command must have been printed. */
    int serve(Session session) throws IOException;
  }

  private final ServerSocketChannel server;
  private final CommandAddress address;
  private final Handler handler;
  private final Set<SocketChannel> connections = ConcurrentHashMap.newKeySet();

  /**
   * Starts to listen: on a Unix socket, or on loopback where the directory cannot have one.
   *
   * @param data the peer's private directory
   */
  public CommandServer(Path data, Handler handler) throws IOException {
    this.handler = handler;
    PrivateFiles.createDirectories(data.resolve("commands").toAbsolutePath());
    ServerSocketChannel unix = listenOnSocket(data);
    server =
        unix != null
            ? unix
            : ServerSocketChannel.open(StandardProtocolFamily.INET)
                .bind(CommandAddress.onLoopback(0), CONNECTIONS_MAX);
    address = CommandAddress.create(data, unix != null ? 0 : server.socket().getLocalPort());
    address.write();
    Thread.ofPlatform().daemon().name("grapevine-commands").start(this::accept);
  }

  private static @Nullable ServerSocketChannel listenOnSocket(Path data) throws IOException {
    UnixDomainSocketAddress place = CommandAddress.socket(data);
    if (place.toString().getBytes(UTF_8).length > PATH_BYTES_MAX) {
      return null;
    }
    ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      Files.deleteIfExists(place.getPath());
      server.bind(place, CONNECTIONS_MAX);
      Files.setPosixFilePermissions(place.getPath(), PosixFilePermissions.fromString("rw-------"));
      return server;
    } catch (IOException unsupported) {
      server.close();
      return null;
    }
  }

  private void accept() {
    while (server.isOpen()) {
      try {
        SocketChannel socket = server.accept();
        if (connections.size() < CONNECTIONS_MAX) {
          connections.add(socket);
          Thread.ofPlatform().daemon().name("grapevine-client").start(() -> converse(socket));
        } else {
          socket.close();
        }
      } catch (IOException closedOrOutOfFiles) {
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }

  private void converse(SocketChannel socket) {
    Session session = null;
    try (socket) {
      if (address.port() != 0) {
        socket.setOption(StandardSocketOptions.TCP_NODELAY, true);
      }
      DataInputStream in =
          new DataInputStream(new BufferedInputStream(Channels.newInputStream(socket)));
      OutputStream out = Channels.newOutputStream(socket);
      if (isOwnUser(socket, in)) {
        Frame.of(Frame.Kind.KEY, address.proof()).writeTo(out);
        Session started =
            new Session(
                socket, out, Invocation.of(Frame.read(in, Frame.BODY_MAX)), () -> !server.isOpen());
        session = started;
        Thread.ofPlatform().daemon().name("grapevine-command").start(() -> serve(started));
        started.receive(in);
      }
    } catch (IOException | IllegalArgumentException | BufferUnderflowException ended) {
      LOG.trace("A client of the command socket has left", ended);
    } finally {
      connections.remove(socket);
      Optional.ofNullable(session).ifPresent(Session::close);
    }
  }

  /** A stranger who stays silent loses the connection after a few seconds. */
  private boolean isOwnUser(SocketChannel socket, DataInputStream in) throws IOException {
    AtomicBoolean isSilent = new AtomicBoolean(true);
    AFTER_GREETING.execute(
        () -> {
          if (isSilent.get()) {
            close(socket);
          }
        });
    Frame greeting = Frame.read(in, KEY_BYTES_MAX);
    isSilent.set(false);
    return CommandAddress.shows(greeting, address.key());
  }

  private void serve(Session session) {
    try {
      session.exit(handler.serve(session));
    } catch (IOException | RuntimeException | Error failed) {
      // Also after an OutOfMemoryError the client needs an answer, or it would wait for ever.
      if (server.isOpen()) {
        LOG.error("A command has failed", failed);
        session.fail(
            "Your peer met an internal error during this command. See: grapevine logs --peer");
      }
    }
  }

  /**
   * Refuses a client that came with another jar than this peer. It does not restart the peer, which
   * may hold the jobs of others. A command that is under way may continue after an upgrade.
   */
  public static void requireSameBuild(Invocation client) throws CommandException {
    String own = Invocation.ownBuild();
    if (client.bookmark().isEmpty()
        && !own.isEmpty()
        && !client.build().isEmpty()
        && !own.equals(client.build())) {
      throw new CommandException(
          "Your peer runs another build than this command. To restart it with this one, run:"
              + " grapevine start");
    }
  }

  static void close(SocketChannel socket) {
    try {
      socket.close();
    } catch (IOException closed) {
      // The connection is gone either way.
    }
  }

  /** Drops all clients. Those with a bookmark wait for the next start of the peer. */
  @Override
  public void close() throws IOException {
    server.close();
    connections.forEach(CommandServer::close);
    Files.deleteIfExists(CommandAddress.file(address.data()));
  }
}
