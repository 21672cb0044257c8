package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.work.WorkFailedException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.net.URIAuthority;

/**
 * An absolute http or https URL (RFC 3986) with a host and without a fragment or user name. Parsing
 * follows browser behavior (WHATWG URL Standard, section 4.4): a backslash before the query is
 * treated as a slash, dot segments are resolved, and characters that the RFC does not allow are
 * escaped.
 *
 * @param uri the URL as a URI, which has no host if the host name has an underscore: use {@link
 *     #host}
 */
public record HttpUrl(URI uri) {
  /** Maximum length of a URL. */
  static final int MAX_LENGTH = 8_192;

  private static final Pattern FORM =
      Pattern.compile("(?i)(https?)://([^/?#\\\\]*)([^#]*)(?:#.*)?", Pattern.DOTALL);
  private static final String OCTET = "(?:25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])";
  private static final String IPV4 = "(?:" + OCTET + "\\.){3}" + OCTET;

  /**
   * Matches a host that "ends in a number" (WHATWG URL Standard, section 3.5) but is not in plain
   * dotted decimal. Parsers disagree about such hosts: Java reads 0177.0.0.1 as a public address,
   * whereas curl reads it as loopback.
   */
  private static final Pattern AMBIGUOUS_NUMBER =
      Pattern.compile("(?!" + IPV4 + "$)(?:.*\\.)?(?:[0-9]+|0x[0-9a-f]*)\\.?");

  private static final Pattern AUTHORITY =
      Pattern.compile(
          "(\\[[0-9a-fA-F:]+(?::"
              + IPV4
              + ")?(?:%[0-9a-zA-Z._-]+)?]|[^:\\[\\]@]+)(?::([0-9]{0,5}))?");
  private static final Pattern ABSOLUTE = Pattern.compile("(?is)([a-z][a-z0-9+.-]*):(.*)");
  private static final Pattern SLASHES = Pattern.compile("^[/\\\\]+");
  private static final Pattern FORBIDDEN =
      Pattern.compile("[^-a-zA-Z0-9._~!$&'()*+,;=:@/?%]|%(?![0-9a-fA-F]{2})");
  private static final HexFormat PERCENT = HexFormat.of().withPrefix("%").withUpperCase();

  /**
   * Parses a URL supplied by a client or a redirect.
   *
   * @throws WorkFailedException (permanent) if it is not a valid absolute http or https URL
   */
  public static HttpUrl parse(String text) {
    String trimmed = text.strip();
    Matcher form = FORM.matcher(trimmed);
    if (trimmed.length() > MAX_LENGTH || !form.matches()) {
      throw malformed(trimmed, "is not an absolute http or https URL");
    }
    if (form.group(2).contains("@")) {
      throw malformed(trimmed, "has a user name, which is not allowed");
    }
    Matcher authority = AUTHORITY.matcher(form.group(2));
    if (!authority.matches()) {
      throw malformed(trimmed, "has no valid host");
    }
    try {
      String host = ascii(authority.group(1));
      if (AMBIGUOUS_NUMBER.matcher(host).matches()) {
        throw malformed(trimmed, "has an ambiguous number as its host; write it like 192.0.2.1");
      }
      String port = authority.group(2) == null ? "" : authority.group(2);
      String origin =
          form.group(1).toLowerCase(Locale.ROOT)
              + "://"
              + host
              + (port.isEmpty() ? "" : ":" + port);
      // Docker Compose and others put underscores in host names, which java.net.URI does not
      // accept.
      URI checked = new URI(origin.replace('_', 'x'));
      if (checked.getHost() == null || checked.getPort() > 65_535 || checked.getPort() == 0) {
        throw malformed(trimmed, "has no valid host and port");
      }
      return new HttpUrl(new URI(origin + path(form.group(3))));
    } catch (URISyntaxException | IllegalArgumentException invalid) {
      throw malformed(trimmed, "is not a valid URL");
    }
  }

  /** Normalizes and escapes the path and query of a URL. */
  private static String path(String text) {
    int query = text.indexOf('?') < 0 ? text.length() : text.indexOf('?');
    Deque<String> segments = new ArrayDeque<>();
    String last = "";
    for (String segment : text.substring(0, query).replace('\\', '/').split("/", -1)) {
      last = segment.replace("%2e", ".").replace("%2E", ".");
      if (last.equals("..")) {
        segments.pollLast();
      } else if (!last.equals(".")) {
        segments.add(segment);
      }
    }
    if (last.equals("..") || last.equals(".")) {
      segments.add("");
    }
    String path = String.join("/", segments);
    return (path.startsWith("/") ? "" : "/") + escape(path + text.substring(query));
  }

  private static WorkFailedException malformed(String text, String what) {
    String shown = text.length() <= 200 ? text : text.substring(0, 200) + "…";
    return WorkFailedException.badInput("'" + shown + "' " + what);
  }

  private static String ascii(String host) {
    return host.startsWith("[")
        ? host.toLowerCase(Locale.ROOT)
        : HostName.ascii(host).orElseThrow(IllegalArgumentException::new);
  }

  /**
   * Percent-encodes characters that RFC 3986 does not allow in a path or query. Existing valid
   * escapes are preserved.
   */
  static String escape(String text) {
    return FORBIDDEN
        .matcher(text)
        .replaceAll(found -> PERCENT.formatHex(found.group().getBytes(UTF_8)));
  }

  /**
   * Resolves the location of a redirect.
   *
   * @throws WorkFailedException (permanent) if the result is not a valid http or https URL
   */
  public HttpUrl resolve(String location) {
    String reference = location.strip().replaceAll("[\t\r\n]", "").split("#", 2)[0];
    String scheme = uri.getScheme();
    Matcher absolute = ABSOLUTE.matcher(reference);
    if (absolute.matches()) {
      scheme = absolute.group(1).toLowerCase(Locale.ROOT);
      if (!scheme.startsWith("http")) {
        throw malformed(reference, "is not an absolute http or https URL");
      }
      reference = absolute.group(2);
    }
    Matcher slashes = SLASHES.matcher(reference);
    int slashCount = slashes.find() ? slashes.end() : 0;
    if (slashCount > 1 || !scheme.equals(uri.getScheme())) {
      return parse(scheme + "://" + reference.substring(slashCount));
    }
    if (reference.isEmpty()) {
      return this;
    }
    String path = uri.getRawPath();
    String folder =
        slashCount == 1
            ? ""
            : reference.startsWith("?") ? path : path.substring(0, path.lastIndexOf('/') + 1);
    return parse(scheme + "://" + uri.getRawAuthority() + folder + reference);
  }

  /** The host name or address, without brackets; an IPv6 address can have a zone. */
  public String host() {
    String authority = uri.getRawAuthority();
    return authority.startsWith("[")
        ? authority.substring(1, authority.indexOf(']')).replaceFirst("%25", "%")
        : authority.split(":", 2)[0];
  }

  /** The port to dial. */
  public int port() {
    return explicitPort() >= 0 ? explicitPort() : "https".equals(uri.getScheme()) ? 443 : 80;
  }

  private int explicitPort() {
    String authority = uri.getRawAuthority();
    int colon = authority.lastIndexOf(':');
    return colon > authority.lastIndexOf(']')
        ? Integer.parseInt(authority, colon + 1, authority.length(), 10)
        : -1;
  }

  /** Whether the other URL has the same scheme, host and port. */
  boolean hasOriginOf(HttpUrl other) {
    return uri.getScheme().equals(other.uri.getScheme())
        && host().equals(other.host())
        && port() == other.port();
  }

  /** Returns the connection target for the given IP address of this URL's host. */
  public HttpHost at(InetAddress address) {
    return new HttpHost(uri.getScheme(), address, name(), port());
  }

  /** A request for this URL. */
  public HttpUriRequestBase request(String method) {
    HttpUriRequestBase request = new HttpUriRequestBase(method, uri);
    request.setAuthority(new URIAuthority(name(), explicitPort()));
    return request;
  }

  /**
   * Returns the host name for the Host header and certificate verification, without a trailing dot
   * or IPv6 zone.
   */
  private String name() {
    return host().replaceFirst("[.]$|%.*", "");
  }

  @Override
  public String toString() {
    return uri.toString();
  }
}
