package io.grapevine.work.http;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Converts international host names to ASCII as browsers do, by UTS 46 without transitional
 * processing. {@link java.net.IDN} is unsuitable because it follows IDNA 2003, which turns {@code
 * straße} into {@code strasse}, a different site.
 */
public final class HostName {
  private static final int MAX_TEXT_LENGTH = 2_048;
  private static final Pattern NAME = Pattern.compile("[-_a-z0-9][-_.a-z0-9]*");

  private HostName() {}

  /**
   * Returns the name in lower-case ASCII, or empty if it is not a valid host name.
   *
   * @param host the host part of a URL, possibly percent-encoded; must not be an IPv6 address
   */
  public static Optional<String> ascii(String host) {
    try {
      return Optional.of(host)
          .filter(it -> it.length() <= MAX_TEXT_LENGTH)
          .map(it -> new okhttp3.HttpUrl.Builder().scheme("http").host(it).build().host())
          .filter(NAME.asMatchPredicate());
    } catch (IllegalArgumentException invalid) {
      return Optional.empty();
    }
  }
}
