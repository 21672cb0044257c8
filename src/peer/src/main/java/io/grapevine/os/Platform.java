package io.grapevine.os;

import java.util.Locale;

/**
 * An operating system with a processor architecture: what a machine is, and what a binary is built
 * for. Workers state theirs in the attributes {@code os} and {@code arch}.
 *
 * @param arch such as {@code amd64} or {@code aarch64}; empty for a binary that runs on several
 */
public record Platform(OperatingSystem system, String arch) {
  /** The platform of this process. */
  public static final Platform CURRENT =
      new Platform(OperatingSystem.CURRENT, System.getProperty("os.arch", ""));

  /**
   * Normalizes the name of the architecture, which differs between systems, as in {@code x86_64}
   * and {@code amd64}.
   */
  public Platform {
    arch = arch.toLowerCase(Locale.ROOT);
    arch = arch.equals("x86_64") ? "amd64" : arch.equals("arm64") ? "aarch64" : arch;
  }

  /** The platform with these attributes. An unknown system is {@link OperatingSystem#OTHER}. */
  public static Platform of(String os, String arch) {
    for (OperatingSystem system : OperatingSystem.values()) {
      if (system.name().equalsIgnoreCase(os)) {
        return new Platform(system, arch);
      }
    }
    return new Platform(OperatingSystem.OTHER, arch);
  }

  /** The attribute {@code os}: linux, macos, windows or other. */
  public String os() {
    return system.name().toLowerCase(Locale.ROOT);
  }

  /** Whether a binary for this platform runs on a machine. Emulators do not count. */
  public boolean runsOn(Platform machine) {
    return system == machine.system && (arch.isEmpty() || arch.equals(machine.arch));
  }

  /** A readable name, such as "macOS on aarch64". */
  @Override
  public String toString() {
    String name =
        switch (system) {
          case LINUX -> "Linux";
          case MACOS -> "macOS";
          case WINDOWS -> "Windows";
          case OTHER -> "another Unix";
        };
    return arch.isEmpty() ? name : name + " on " + arch;
  }
}
