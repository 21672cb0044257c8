package io.grapevine.job;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The trace context that one system sends to the next: the {@code traceparent} of W3C Trace Context
 * (section 3.2), in version 00.
 *
 * @param text the value of the {@code traceparent} header, exactly 55 characters
 * @param baggage the value of the W3C {@code baggage} header; empty if the header is missing, is
 *     longer than 8 192 characters, or is not printable ASCII
 */
public record TraceParent(String text, String baggage) {
  /** The maximum length that is parsed. Versions after 00 may be longer than 55 characters. */
  public static final int MAX_LENGTH = 256;

  private static final int LENGTH = 55;
  private static final Pattern FORM =
      Pattern.compile("00-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}");
  private static final Pattern BAGGAGE = Pattern.compile("[ -~]{0,8192}");
  private static final Pattern VERSION = Pattern.compile("(?!ff)[0-9a-f]{2}");

  /**
   * @throws IllegalArgumentException if the value is not in the version 00 format
   */
  public TraceParent {
    if (!FORM.matcher(text).matches()) {
      throw new IllegalArgumentException("not a valid version 00 traceparent");
    }
    baggage = BAGGAGE.matcher(baggage).matches() ? baggage : "";
  }

  /** Creates a context without baggage. */
  public TraceParent(String text) {
    this(text, "");
  }

  public TraceParent withBaggage(String header) {
    return new TraceParent(text, header);
  }

  /**
   * Parses a {@code traceparent} header. If its version is unknown, only the fields of version 00
   * are used, as the specification requires.
   *
   * @return the trace context, or empty if the header is malformed
   */
  public static Optional<TraceParent> parse(String text) {
    if (text.length() < LENGTH || text.length() > MAX_LENGTH) {
      return Optional.empty();
    }
    String version = text.substring(0, 2);
    boolean longer = text.length() > LENGTH;
    if (!VERSION.matcher(version).matches()
        || (longer && (version.equals("00") || text.charAt(LENGTH) != '-'))) {
      return Optional.empty();
    }
    String known = "00" + text.substring(2, LENGTH);
    return FORM.matcher(known).matches() ? Optional.of(new TraceParent(known)) : Optional.empty();
  }

  @Override
  public String toString() {
    return text;
  }
}
