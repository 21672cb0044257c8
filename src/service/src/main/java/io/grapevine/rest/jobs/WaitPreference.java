package io.grapevine.rest.jobs;

import static io.grapevine.limits.Comparables.min;

import io.grapevine.rest.Parameters;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses the {@code wait} preference of the {@code Prefer} header (RFC 7240 section 4.3). As
 * section 2 requires, unknown preferences are ignored, and only the first occurrence of a
 * preference is used.
 */
final class WaitPreference {

  private static final Pattern WAIT = Pattern.compile("wait\\s*=\\s*\"?(\\d{1,9})\"?(\\s*;.*)?");

  /** The reads that support {@code Prefer: wait}. */
  private static final Pattern WAITING_READS =
      Pattern.compile("(GET|HEAD) /api/v1/jobs/[^/]+(/result)?");

  private WaitPreference() {}

  /**
   * How long a read of a job or a result may wait.
   *
   * @return the wait, or empty if the endpoint does not support waiting or the client did not
   *     request it
   */
  static Optional<Duration> ofRead(HttpServletRequest request, Duration limit) {
    return parse(Parameters.header(request, "Prefer"), limit)
        .filter(
            _ ->
                WAITING_READS
                    .matcher(request.getMethod() + " " + request.getServletPath())
                    .matches());
  }

  /** Formats a wait for the {@code Preference-Applied} header. */
  static String format(Duration wait) {
    return "wait=" + wait.toSeconds();
  }

  /** Returns the requested wait, capped at the limit, or empty if it is absent or zero. */
  static Optional<Duration> parse(@Nullable String header, Duration limit) {
    if (header == null) {
      return Optional.empty();
    }
    for (String preference : header.split(",", -1)) {
      Matcher wait = WAIT.matcher(preference.trim().toLowerCase(Locale.ROOT));
      if (wait.matches()) {
        Duration asked = Duration.ofSeconds(Long.parseLong(wait.group(1)));
        return Optional.of(min(asked, limit)).filter(Duration::isPositive);
      }
    }
    return Optional.empty();
  }
}
