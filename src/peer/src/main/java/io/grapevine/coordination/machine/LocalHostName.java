package io.grapevine.coordination.machine;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The name of this machine. */
public final class LocalHostName {
  private LocalHostName() {}

  /** The file with the name that the peer of this identity got when it joined. */
  public static Path givenBeside(Path keyFile) {
    return keyFile.resolveSibling("name");
  }

  /** Asks the system, which may ask a name server. Empty if the name is unknown. */
  public static Optional<String> find() {
    try {
      return Optional.of(InetAddress.getLocalHost().getHostName());
    } catch (UnknownHostException withoutAddress) {
      // The JDK gives only a name that has an address. Many machines lack theirs in /etc/hosts.
      try {
        return Optional.of(Files.readString(Path.of("/proc/sys/kernel/hostname")).strip());
      } catch (IOException notLinux) {
        return Optional.ofNullable(System.getenv("HOSTNAME"));
      }
    }
  }
}
