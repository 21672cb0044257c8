package io.grapevine.work;

import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Readiness;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the version of the user code that a worker runs. The operator can set it with the {@value
 * #VERSION} attribute. Otherwise, the component that loads the code may report it here, as {@code
 * grapevine work} does for Python. Thread-safe.
 */
public final class RunningCode {
  /** The name of the attribute that holds the code version. */
  public static final String VERSION = Attributes.CODE_VERSION;

  /** The name of the attribute that holds the error if the last reload failed. */
  public static final String RELOAD_FAILURE = "reload-failure";

  private static volatile Map<String, String> reported = Map.of();

  private RunningCode() {}

  /**
   * Reports the code version that this process now runs, and the error if the last reload failed.
   */
  public static void report(String version, @Nullable String reloadFailure) {
    reported =
        reloadFailure == null
            ? Map.of(VERSION, printable(version))
            : Map.of(VERSION, printable(version), RELOAD_FAILURE, printable(reloadFailure));
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(text.length(), Attributes.MAX_VALUE_LENGTH))
        .replaceAll("[^ -~]", "?");
  }

  /** Returns the code version from the given attributes, or else the reported version, if any. */
  public static Optional<String> version(Attributes own) {
    return own.find(VERSION).or(() -> Optional.ofNullable(reported.get(VERSION)));
  }

  /**
   * Adds the reported values to a worker's attributes, unless that would exceed the attribute
   * limit.
   */
  public static Attributes addTo(Attributes own) {
    Map<String, String> all = new HashMap<>(reported);
    all.putAll(own.values());
    return all.size() > Attributes.MAX_COUNT ? own : Attributes.of(all);
  }

  /** Adds the code version to a bid's attributes, unless that would exceed the attribute limit. */
  public static Readiness addTo(Readiness ready, Attributes own) {
    Map<String, String> all = new HashMap<>(ready.attributes().values());
    version(own).ifPresent(it -> all.putIfAbsent(VERSION, it));
    return all.size() + own.values().size() > Attributes.MAX_COUNT
        ? ready
        : new Readiness(
            ready.obstacle(),
            ready.isFault(),
            Attributes.of(all),
            ready.slots(),
            ready.slotGroup());
  }
}
