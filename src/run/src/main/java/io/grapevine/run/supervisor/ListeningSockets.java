package io.grapevine.run.supervisor;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The TCP sockets that listen on one port of this machine at one moment. A socket is known by its
 * inode, which {@code /proc/net/tcp} and the file descriptors of its processes both show.
 */
public record ListeningSockets(List<Listener> all) {
  private static final String LISTEN = "0A";

  /** One listening socket. */
  public record Listener(InetAddress address, long inode) {}

  static ListeningSockets on(int port) throws IOException {
    List<Listener> found = new ArrayList<>();
    for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
      try (BufferedReader lines = Files.newBufferedReader(Path.of(table))) {
        String _ = lines.readLine();
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          String[] fields = line.strip().split(" +", -1);
          if (!fields[3].equals(LISTEN)) {
            break; // The kernel lists the listeners before all connections.
          }
          String[] local = fields[1].split(":", 2);
          if (Integer.parseInt(local[1], 16) == port) {
            found.add(new Listener(address(local[0]), Long.parseLong(fields[9])));
          }
        }
      } catch (NoSuchFileException withoutIpv6) {
        // The other table has all.
      }
    }
    return new ListeningSockets(found);
  }

  /** The kernel prints an address as words of 32 bits in the byte order of the processor. */
  private static InetAddress address(String hex) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(hex.length() / 2).order(ByteOrder.nativeOrder());
    for (int at = 0; at < hex.length(); at += 8) {
      bytes.putInt(Integer.parseUnsignedInt(hex, at, at + 8, 16));
    }
    return InetAddress.getByAddress(bytes.array());
  }

  /** The addresses at which a listener may be reached, with the loopback for a wildcard. */
  List<InetAddress> addresses() {
    List<InetAddress> addresses = new ArrayList<>();
    for (Listener listener : all) {
      if (!listener.address().isAnyLocalAddress()) {
        addresses.add(listener.address());
        continue;
      } else if (!(listener.address() instanceof Inet4Address)) {
        addresses.add(InetAddress.ofLiteral("::1"));
      }
      addresses.add(InetAddress.ofLiteral("127.0.0.1"));
    }
    return addresses.stream().distinct().toList();
  }

  /**
   * The inodes of the sockets to which the kernel may give a connection to an address. It prefers
   * those that are bound to this address, then the wildcard of its family, then that of IPv6. There
   * are several only with {@code SO_REUSEPORT}.
   */
  Set<Long> receiversOf(InetAddress target) {
    List<Predicate<InetAddress>> ranks =
        List.of(
            target::equals,
            bound -> bound.isAnyLocalAddress() && bound.getClass() == target.getClass(),
            bound -> bound.isAnyLocalAddress() && !(bound instanceof Inet4Address));
    Set<Long> inodes = new HashSet<>();
    for (int rank = 0; rank < ranks.size() && inodes.isEmpty(); rank++) {
      Predicate<InetAddress> matches = ranks.get(rank);
      all.stream().filter(it -> matches.test(it.address())).forEach(it -> inodes.add(it.inode()));
    }
    return inodes;
  }

  /** The inodes of the sockets of a process; none if it is gone, or hides them. */
  static Set<Long> socketsOf(long process) {
    File folder = new File("/proc/" + process + "/fd");
    Set<Long> inodes = new HashSet<>();
    for (String name : Objects.requireNonNullElse(folder.list(), new String[0])) {
      try {
        String target = Files.readSymbolicLink(folder.toPath().resolve(name)).toString();
        if (target.matches("socket:\\[\\d{1,18}]")) {
          inodes.add(Long.parseLong(target, "socket:[".length(), target.length() - 1, 10));
        }
      } catch (IOException closed) {
        // The process has closed it meanwhile.
      }
    }
    return inodes;
  }
}
