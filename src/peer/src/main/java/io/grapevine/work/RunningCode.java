package io.grapevine.work;

import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Readiness;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Which version of its owner's code a worker runs. The owner can name it in the attribute {@value
 * #VERSION}. Otherwise whatever loads code for this process may report it here, as {@code grapevine
 * work} does for Python. Thread-safe.
 */
public final class RunningCode {
  /** The attribute with the version. */
  public static final String VERSION = Attributes.CODE_VERSION;

  /** The attribute that says why the latest reload has failed, so that older code runs. */
  public static final String RELOAD_FAILURE = "reload-failure";

  private static volatile Map<String, String> reported = Map.of();

  private RunningCode() {}

  /**
   * Reports the code that this process runs from now on, and why that is not the newest, if it is
   * not.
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

  /** The version of a worker with these attributes; empty if it has none. */
  public static Optional<String> version(Attributes own) {
    return own.find(VERSION).or(() -> Optional.ofNullable(reported.get(VERSION)));
  }

  /** Adds what was reported to the attributes that a worker announces, if they have room. */
  public static Attributes addTo(Attributes own) {
    Map<String, String> all = new HashMap<>(reported);
    all.putAll(own.values());
    return all.size() > Attributes.MAX_COUNT ? own : Attributes.of(all);
  }

  /** Adds the version to the attributes of a bid, if they have room. */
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
