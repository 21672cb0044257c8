package io.grapevine.run.supervisor;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.ports.Tunnel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The ports of a run on a system that does not tell whose a socket is. A connection goes to the
 * loopback address, unless the port was in use before the command began. Such a system has no
 * sandbox either, so the requester reaches nothing here that its command could not.
 */
final class LoopbackPorts extends RunPorts {
  /** Loopback answers within a millisecond, unless a firewall drops the packets. */
  private static final int PROBE_MILLIS = 250;

  private volatile List<Integer> taken = List.of();

  LoopbackPorts(String job, List<Integer> ports) {
    super(job, ports, true);
  }

  @Override
  public List<Integer> taken() {
    List<Integer> found = new ArrayList<>();
    for (int port : new TreeSet<>(ports)) {
      Optional<Socket> answer = connect(port, PROBE_MILLIS);
      if (answer.isPresent()) {
        Tunnel.reset(answer.get());
        found.add(port);
      }
    }
    taken = List.copyOf(found);
    return taken;
  }

  @Override
  Socket connect(int port) throws ChannelException {
    if (taken.contains(port)) {
      throw foreign(port);
    }
    return connect(port, CONNECT_MILLIS).orElseThrow(() -> silent(port, ""));
  }

  private static Optional<Socket> connect(int port, int millis) {
    for (String address : List.of("127.0.0.1", "::1")) {
      Socket socket = new Socket(Proxy.NO_PROXY);
      try {
        socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), port), millis);
        return Optional.of(socket);
      } catch (IOException refused) {
        Tunnel.reset(socket);
      }
    }
    return Optional.empty();
  }
}
