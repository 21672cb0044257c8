package io.grapevine.run.supervisor;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.ChannelHandler;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.ports.NetworkId;
import io.grapevine.run.ports.Tunnel;
import java.io.IOException;
import java.net.Socket;
import java.util.List;

/** Connects the channels {@code port/N} of an attempt to the sockets of its command. */
public abstract class RunPorts implements ChannelHandler {
  static final int CONNECT_MILLIS = 10_000;

  /** Those that the payload names. */
  final List<Integer> ports;

  private final String job;
  private final boolean sharesLoopback;

  /**
   * @param sharesLoopback false for a container, which has its own network
   */
  RunPorts(String job, List<Integer> ports, boolean sharesLoopback) {
    this.job = job;
    this.ports = ports;
    this.sharesLoopback = sharesLoopback;
  }

  /** The named ports on which the command cannot listen. Ask before it starts. */
  public abstract List<Integer> taken() throws IOException;

  /**
   * Connects to a port of the run.
   *
   * @throws ChannelException if nothing of the run listens there
   */
  abstract Socket connect(int port) throws IOException;

  @Override
  public void serve(JobChannel channel) throws IOException, InterruptedException {
    if (channel.argument().isEmpty()) {
      // It stays open, so that its end tells the command to ask the next attempt.
      byte[] id = sharesLoopback ? NetworkId.of(job) : new byte[0];
      channel.output().write(id.length);
      channel.output().write(id);
      int _ = channel.input().read();
      return;
    }
    int port =
        ports.stream()
            .filter(named -> named.toString().equals(channel.argument()))
            .findAny()
            .orElseThrow(() -> new ChannelException("The run was started without this --port."));
    Tunnel.join(connect(port), channel);
  }

  static ChannelException silent(int port, String advice) {
    return new ChannelException("Nothing in the run listens on port " + port + " yet." + advice);
  }

  static ChannelException foreign(int port) {
    return new ChannelException(
        ("Port %s of that machine belongs to a program outside the run. Let the command listen"
                + " on another port, and name that, as in --port %<s:%s.")
            .formatted(port, port % 60_000 + 1));
  }
}
