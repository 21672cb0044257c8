package io.grapevine.run.ports;

import io.grapevine.run.channel.JobChannel;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Joins a socket to a channel. Each direction ends by itself, so a half-close passes. A break on
 * one side resets the other, so that a cut download never passes for a whole one.
 */
public final class Tunnel {
  /** The kind of the channel. Its argument is the port; without one it gives a NetworkId. */
  public static final String KIND = "port";

  private static final int BUFFER_SIZE = 64 << 10;

  private final JobChannel channel;
  private final Runnable reset;
  private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();

  private Tunnel(JobChannel channel, Runnable reset) {
    this.channel = channel;
    this.reset = reset;
  }

  /**
   * Copies until both directions have ended, and closes the socket.
   *
   * @throws IOException if either side has broken
   */
  public static void join(Socket socket, JobChannel channel)
      throws IOException, InterruptedException {
    boolean isOrderly = false;
    try {
      socket.setTcpNoDelay(true);
      new Tunnel(channel, () -> reset(socket))
          .run(socket.getInputStream(), socket.getOutputStream(), socket::shutdownOutput);
      isOrderly = true;
    } finally {
      if (isOrderly) {
        socket.close();
      } else {
        reset(socket);
      }
    }
  }

  /**
   * As {@link #join(Socket, JobChannel)} for a Unix socket in blocking mode. It has no reset, so
   * its other end cannot tell a break from an end.
   */
  public static void join(SocketChannel socket, JobChannel channel)
      throws IOException, InterruptedException {
    try (socket) {
      new Tunnel(channel, () -> close(socket))
          .run(
              Channels.newInputStream(socket),
              Channels.newOutputStream(socket),
              socket::shutdownOutput);
    }
  }

  private void run(InputStream fromSocket, OutputStream toSocket, End endOfOutput)
      throws IOException, InterruptedException {
    InputStream fromChannel = channel.input();
    OutputStream toChannel = channel.output();
    Thread other =
        Thread.ofVirtual()
            .name("grapevine-port")
            .start(() -> copy(fromChannel, toSocket, endOfOutput));
    copy(fromSocket, toChannel, channel::closeWrite);
    other.join();
    IOException failed = failure.get();
    if (failed != null) {
      throw failed;
    }
  }

  private interface End {
    void send() throws IOException;
  }

  /**
   * A failed write ends only this direction. A server may answer and close before it has read the
   * whole request, and that answer must still arrive.
   */
  private void copy(InputStream from, OutputStream to, End end) {
    byte[] buffer = new byte[BUFFER_SIZE];
    for (int count = 0; count >= 0; ) {
      try {
        count = from.read(buffer);
      } catch (IOException broken) {
        failure.compareAndSet(null, broken);
        reset.run();
        channel.close();
        return;
      }
      try {
        if (count < 0) {
          end.send();
        } else {
          to.write(buffer, 0, count);
        }
      } catch (IOException closed) {
        return;
      }
    }
  }

  private static void close(SocketChannel socket) {
    try {
      socket.close();
    } catch (IOException closed) {
      // It is closed either way.
    }
  }

  /** Closes a socket so that the other end sees an error instead of an end. */
  public static void reset(Socket socket) {
    try (socket) {
      socket.setSoLinger(true, 0);
    } catch (IOException closed) {
      // It is closed either way.
    }
  }
}
