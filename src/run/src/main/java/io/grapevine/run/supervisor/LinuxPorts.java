package io.grapevine.run.supervisor;

import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.ports.Tunnel;
import io.grapevine.run.system.InstalledPrograms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The ports of a run on Linux, which tells whose a socket is.
 *
 * <p>A command shares the network with the owner of the machine and with other runs, so a port
 * number says nothing of whose socket it is. Therefore a connection goes only to an address whose
 * listeners are all held by processes of this run. A listener may close and another take its port
 * between that check and the connect. So the listeners are read again afterwards, and no byte
 * passes if another socket has taken their place.
 *
 * <p>A container has its own network. Its engine publishes each port on a free one of this
 * machine's loopback, and then decides where a connection goes.
 */
public final class LinuxPorts extends RunPorts {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final Pattern PUBLISHED = Pattern.compile("(?m)^127\\.0\\.0\\.1:(\\d{1,5})$");

  /** The listeners that were last found to be the run's. Looking at all its processes is slow. */
  private record Verified(Processes processes, int port, Set<Long> inodes) {}

  private final String engine;
  private final Supplier<Processes> processes;
  private final Map<Integer, Verified> verified = new ConcurrentHashMap<>();

  /**
   * @param ports those that the payload names
   * @param engine the program that runs the container; empty if there is none
   * @param processes those of the present start of the command
   */
  LinuxPorts(String job, List<Integer> ports, String engine, Supplier<Processes> processes) {
    super(job, ports, engine.isEmpty());
    this.engine = engine;
    this.processes = processes;
  }

  /** The options with which a container engine publishes ports for this class. */
  public static List<String> publishing(List<Integer> ports) {
    return ports.stream().map(port -> "--publish=127.0.0.1::" + port).toList();
  }

  @Override
  public List<Integer> taken() throws IOException {
    Set<Integer> taken = new HashSet<>();
    for (int port : engine.isEmpty() ? ports : List.<Integer>of()) {
      if (!ListeningSockets.on(port).all().isEmpty()) {
        taken.add(port);
      }
    }
    return taken.stream().sorted().toList();
  }

  @Override
  Socket connect(int port) throws IOException {
    Processes run = processes.get();
    if (!engine.isEmpty()) {
      return connectToContainer(run, port);
    }
    ListeningSockets listeners = ListeningSockets.on(port);
    boolean isForeign = false;
    for (InetAddress address : listeners.addresses()) {
      Set<Long> inodes = listeners.receiversOf(address);
      if (!isVerified(run, port, port, inodes)) {
        if (!belongTo(run, inodes)) {
          isForeign = true;
          continue;
        }
        verified.put(port, new Verified(run, port, inodes));
      }
      Optional<Socket> socket = connect(address, port, inodes);
      if (socket.isPresent()) {
        return socket.get();
      }
    }
    throw isForeign ? foreign(port) : silent(port, "");
  }

  private boolean isVerified(Processes run, int port, int at, Set<Long> inodes) {
    return new Verified(run, at, inodes).equals(verified.get(port));
  }

  /** Without a sandbox a command could take a socket of the peer, so those never count. */
  private static boolean belongTo(Processes run, Set<Long> inodes) {
    Set<Long> left = new HashSet<>(inodes);
    for (int process : run.all()) {
      if (!left.isEmpty()) {
        left.removeAll(ListeningSockets.socketsOf(process));
      }
    }
    return left.isEmpty() && !isOfPeer(inodes);
  }

  private static boolean isOfPeer(Set<Long> inodes) {
    return ListeningSockets.socketsOf(ProcessHandle.current().pid()).stream()
        .anyMatch(inodes::contains);
  }

  /** An engine that forwards by rules of the firewall may have no listener at all. */
  private Socket connectToContainer(Processes run, int port) throws IOException {
    Verified known = verified.get(port);
    if (known == null
        || !isVerified(
            run, port, known.port(), ListeningSockets.on(known.port()).receiversOf(LOOPBACK))) {
      int at = published(run, port);
      known = new Verified(run, at, ListeningSockets.on(at).receiversOf(LOOPBACK));
      // The container may have ended, and left its port to another program.
      if (isOfPeer(known.inodes()) || published(run, port) != at) {
        throw silent(port, "");
      }
      verified.put(port, known);
    }
    return connect(LOOPBACK, known.port(), known.inodes())
        .orElseThrow(() -> silent(port, " In a container, listen on 0.0.0.0."));
  }

  private int published(Processes run, int port) throws ChannelException {
    Matcher line =
        PUBLISHED.matcher(
            InstalledPrograms.ask(engine, "port", run.name(), port + "/tcp").orElse(""));
    if (!line.find()) {
      throw silent(port, "");
    }
    return Integer.parseInt(line.group(1));
  }

  /** Empty if the connection is refused, or the address has other listeners by now. */
  static Optional<Socket> connect(InetAddress address, int port, Set<Long> inodes) {
    Socket socket = new Socket(Proxy.NO_PROXY);
    try {
      socket.connect(new InetSocketAddress(address, port), CONNECT_MILLIS);
      Set<Long> now = ListeningSockets.on(port).receiversOf(address);
      // A server for one connection closes its listener as soon as it has accepted.
      if (now.isEmpty() || now.equals(inodes)) {
        return Optional.of(socket);
      }
    } catch (IOException refused) {
      // The listener is gone, or serves only the other family of addresses.
    }
    Tunnel.reset(socket);
    return Optional.empty();
  }
}
