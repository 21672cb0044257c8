package io.grapevine.cli.service;

import static java.nio.charset.StandardCharsets.UTF_8;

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
 * Moves a service to the next free ports when another program, or the peer of another user, has the
 * usual ones.
 *
 * <p>The choice is written to a configuration file that ranks below the user's own options,
 * variables and imported files, so a port that the user has set is never replaced. The next start
 * tries the same ports first, since other machines remember the address.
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

  /** Returns the options that make the peer use the ports; none if the usual ones will do. */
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

  /** The line for one setting; empty if the user has set it, or if it gets the usual port. */
  private String line(Settings settings, String name, String prefix, int usual, String former) {
    if (settings.find(name).isPresent()) {
      return "";
    }
    String start = name + "=" + prefix;
    Matcher kept = Pattern.compile(Pattern.quote(start) + "(\\d{4})\n").matcher(former);
    int first = kept.find() ? Integer.parseInt(kept.group(1)) : usual;
    int port =
        IntStream.concat(IntStream.of(first), IntStream.range(usual, usual + TRIES))
            .filter(isFree)
            .findFirst()
            .orElse(usual);
    return port == usual ? "" : start + port + "\n";
  }

  /**
   * macOS and Windows let one socket have all addresses and another one loopback, so both count.
   */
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
