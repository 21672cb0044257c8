package io.grapevine.cli.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Settings;
import io.grapevine.libp2p.identity.SecretFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Chooses the ports of a service at its first start: the usual ones, or the next free ones if
 * another program or the peer of another user has those.
 *
 * <p>Later starts use the same ports, or fail. Other machines, bookmarks and scripts remember the
 * address, so a peer that moved silently would let another program collect the user's key.
 *
 * <p>The choice is written to a configuration file that ranks below the user's own options,
 * variables and imported files, so a port that the user has set is never replaced.
 *
 * @param isFree whether this process could listen at a TCP port
 */
record FreePorts(Path folder, IntPredicate isFree) {
  private static final int TRIES = 100;
  private static final String FILE = "data/ports.properties";
  private static final String LOCATION = "spring.config.additional-location";

  /** The user's files of these kinds would rank below the file with the ports. */
  private static final List<String> OWN_FILES =
      List.of(LOCATION, "spring.config.location", "spring.profiles.active");

  /**
   * Returns the options that make the peer use the ports.
   *
   * @throws CommandException if a port of an earlier start is taken
   */
  List<String> choose(Settings settings) throws IOException {
    if (OWN_FILES.stream().anyMatch(name -> settings.find(name).isPresent())) {
      return List.of();
    }
    Path file = folder.resolve(FILE);
    String former = Files.exists(file) ? Files.readString(file) : "";
    String chosen =
        line(settings, "server.port", "", 8080, former)
            + line(settings, "grapevine.network.listen", "/ip4/0.0.0.0/tcp/", 4001, former);
    if (chosen.isEmpty()) {
      Files.deleteIfExists(file);
      return List.of();
    }
    SecretFile.replace(file, chosen.getBytes(UTF_8));
    return List.of("--%s=file:%s".formatted(LOCATION, FILE));
  }

  /** The line for one setting; empty if the user has set it. */
  private String line(Settings settings, String name, String prefix, int usual, String former)
      throws CommandException {
    if (settings.find(name).isPresent()) {
      return "";
    }
    String start = name + "=" + prefix;
    Matcher kept = Pattern.compile(Pattern.quote(start) + "(\\d{4})\n").matcher(former);
    if (!kept.find()) {
      return start + firstFree(usual) + "\n";
    } else if (isFree.test(Integer.parseInt(kept.group(1)))) {
      return kept.group();
    }
    throw new CommandException(
        ("Another program listens at port %s, which this peer has used so far. Do not send your API"
                + " key there. End that program, or choose another port: grapevine start --%s%s")
            .formatted(kept.group(1), start, firstFree(usual)));
  }

  private int firstFree(int usual) {
    return IntStream.range(usual, usual + TRIES).filter(isFree).findFirst().orElse(usual);
  }

  /** macOS lets one socket have all addresses and another one loopback, so both count. */
  static boolean canListenAt(int port) {
    return Stream.of(
            new InetSocketAddress(port),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
        .allMatch(FreePorts::canBind);
  }

  private static boolean canBind(InetSocketAddress address) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(address);
      return true;
    } catch (IOException taken) {
      return false;
    }
  }
}
