package io.grapevine.starter.settings;

import com.sun.management.OperatingSystemMXBean;
import io.grapevine.coordination.machine.LocalHostName;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.os.NvidiaGpus;
import io.grapevine.os.OperatingSystem;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Name, attributes and addresses of this machine. */
public final class LocalMachine {
  private static final String UNKNOWN = "unnamed";

  private LocalMachine() {}

  /** Returns the host name, adjusted to be a valid peer name. */
  public static String name() {
    String variable = System.getenv("HOSTNAME");
    if (variable != null && !variable.isBlank()) {
      return peerName(variable);
    }
    return peerName(LocalHostName.find().orElse(UNKNOWN));
  }

  static String peerName(String host) {
    String printable = host.strip().replaceAll("[^ -~]", "-");
    String cut =
        printable.substring(0, Math.min(printable.length(), Announcement.MAX_NAME_LENGTH)).strip();
    return Announcement.isName(cut) ? cut : UNKNOWN;
  }

  /**
   * Returns the detected attributes, overridden by the configured ones.
   *
   * @param name the peer's name, which a configured attribute cannot override
   * @param processors the number of processors available for jobs
   * @throws IllegalArgumentException if a configured attribute is malformed; the message is meant
   *     for the user
   */
  static Attributes attributes(Map<String, String> configured, String name, int processors) {
    long memoryBytes =
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
    TreeMap<String, String> values = new TreeMap<>();

    values.put("memory-mb", Long.toString(memoryBytes >> 20));
    values.put("os", OperatingSystem.CURRENT.name().toLowerCase(Locale.ROOT));
    values.put("arch", architecture());
    values.putAll(gpuAttributes(NvidiaGpus.ofThisProcess()));
    values.putAll(configured);
    if (values.put("cpus", Integer.toString(processors)) != null) {
      throw new IllegalArgumentException("cpus is set by grapevine.worker.processors");
    }
    values.put("name", name);
    return new Attributes(values);
  }

  /** Different models form a list, so that a job can require one of them with {@code CONTAINS}. */
  static Map<String, String> gpuAttributes(NvidiaGpus gpus) {
    if (gpus.problem() != null) {
      LoggerFactory.getLogger(LocalMachine.class).warn(gpus.problem());
    }
    if (gpus.devices().isEmpty()) {
      return Map.of();
    }
    String models =
        String.join(",", gpus.devices().stream().map(NvidiaGpus.Device::model).distinct().toList());
    return Map.of(
        "gpus",
        Integer.toString(gpus.devices().size()),
        "gpu-model",
        models.substring(0, Math.min(models.length(), Attributes.MAX_VALUE_LENGTH)));
  }

  /**
   * Returns the current addresses of the network interfaces, plus the announced addresses, which
   * differ behind NAT.
   */
  public static Set<InetAddress> addresses(List<Multiaddr> announced) {
    try {
      return Stream.concat(
              NetworkInterface.networkInterfaces().flatMap(NetworkInterface::inetAddresses),
              announced.stream().flatMap(address -> address.ip().stream()))
          .collect(Collectors.toUnmodifiableSet());
    } catch (SocketException unknown) {
      throw new IllegalStateException("the network interfaces cannot be listed", unknown);
    }
  }

  /** Returns the CPU architecture, normalized because operating systems name it differently. */
  private static String architecture() {
    String name = System.getProperty("os.arch", "").toLowerCase(Locale.ROOT);
    return switch (name) {
      case "x86_64" -> "amd64";
      case "arm64" -> "aarch64";
      default -> name;
    };
  }
}
