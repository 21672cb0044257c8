package io.grapevine.run.ports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Digest;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Tells whether two processes have the same loopback. A run on the user's own machine listens on
 * {@code localhost:6006} itself, and could not if the command held that port to forward it.
 */
public final class NetworkId {
  private NetworkId() {}

  /**
   * A digest of this boot of the system and of the network namespace of this process. Other systems
   * than Linux have no namespaces, and are known by the addresses of their interfaces.
   *
   * @param job makes it useless for recognising a machine in another job
   * @return empty on a system that does not tell
   */
  public static byte[] of(String job) {
    try {
      if (!OperatingSystem.LINUX.isCurrent()) {
        return Digest.of((job + addresses()).getBytes(UTF_8)).toBytes();
      }
      String boot = Files.readString(Path.of("/proc/sys/kernel/random/boot_id"));
      Path namespace = Files.readSymbolicLink(Path.of("/proc/self/ns/net"));
      return Digest.of((job + boot + namespace).getBytes(UTF_8)).toBytes();
    } catch (IOException unknown) {
      return new byte[0];
    }
  }

  private static List<String> addresses() throws IOException {
    return NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .map(InetAddress::getHostAddress)
        .sorted()
        .toList();
  }
}
