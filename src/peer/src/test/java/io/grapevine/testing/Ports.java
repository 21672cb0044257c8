package io.grapevine.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** Ports on loopback for servers that cannot be started with port 0. */
public final class Ports {
  private Ports() {}

  /**
   * A free port that Linux gives to no other socket for a minute. It is left in the state
   * TIME_WAIT, in which only a server that names it and sets SO_REUSEADDR can bind it. Servers in
   * Java and Python do that, and so does PostgreSQL.
   */
  public static int reserve() {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket server = new ServerSocket(0, 1, loopback);
        Socket _ = new Socket(loopback, server.getLocalPort())) {
      // The side that closes first is the one that waits.
      server.accept().close();
      return server.getLocalPort();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
