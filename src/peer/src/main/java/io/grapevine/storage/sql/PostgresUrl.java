package io.grapevine.storage.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.net.URLDecoder;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.PGProperty;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.ssl.DefaultJavaSSLFactory;

/**
 * Parses the URL of a PostgreSQL store, which is a JDBC URL or a libpq URI. The JDBC driver ignores
 * parameters that it does not know, so this class refuses them. Otherwise a peer with {@code
 * schema=staging} in its URL would run the jobs of the default schema.
 */
final class PostgresUrl {
  static final String JDBC = "jdbc:postgresql:";

  /**
   * Matches a JDBC URL without its parameters. The pattern rejects URLs with embedded credentials.
   */
  private static final Pattern ADDRESS =
      Pattern.compile(JDBC + "(//(([\\w.-]+|\\[[\\w:.%]+])(:\\d+)?,?)*+/)?[^/:;=&@\\s]*");

  /**
   * Matches libpq's connection URI (PostgreSQL manual, section 32.1.1.2). A slash or a question
   * mark in the password must be percent-encoded. Otherwise a part of the password would be taken
   * for the server's address, which messages show, so no {@code @} may follow that address.
   */
  private static final Pattern LIBPQ_URI =
      Pattern.compile(
          "postgres(?:ql)?://(?:(?<user>[^:/?]*)(?::(?<password>[^/?]*))?@)?"
              + "(?<hosts>[^/?@]+)(?:/(?<database>[^?@]*))?(?:\\?(?<parameters>[^@]*))?");

  /**
   * The parameters that libpq and the JDBC driver name differently. These are strings, because an
   * application may have an older driver that lacks some.
   */
  private static final Map<String, String> LIBPQ_NAMES =
      Map.of(
          "application_name", "ApplicationName",
          "channel_binding", "channelBinding",
          "connect_timeout", "connectTimeout",
          "gssencmode", "gssEncMode",
          "require_auth", "requireAuth",
          "sslnegotiation", "sslNegotiation");

  /**
   * Matches the parameters that ask for what the store does anyway. It connects to the primary,
   * uses TCP keep-alive and UTF-8, and detects a pooler, which Supabase's URLs announce with {@code
   * pgbouncer} or {@code supa}.
   */
  private static final Pattern REDUNDANT =
      Pattern.compile(
          "target_session_attrs=(any|read-write|primary)"
              + "|targetServerType=(any|primary|master|preferPrimary)"
              + "|keepalives=1|client_encoding=(?i:utf-?8)|pgbouncer=true|supa=.*");

  private PostgresUrl() {}

  static boolean matches(String url) {
    return url.startsWith(JDBC) || url.startsWith("postgres://") || url.startsWith("postgresql://");
  }

  /**
   * Sets a URL's address and parameters on a data source. The parameters are set individually,
   * because the driver logs URLs that it cannot parse, which could leak the password.
   *
   * @throws StoreException if the URL is invalid, or has a parameter that would have no effect
   */
  static void apply(String url, PGSimpleDataSource source) {
    try {
      String[] parts = (url.startsWith(JDBC) ? url : toJdbc(url)).split("\\?", 2);
      if (!ADDRESS.matcher(parts[0]).matches()) {
        throw new IllegalArgumentException();
      }
      source.setURL(parts[0]);
      for (String parameter : (parts.length == 1 ? "" : parts[1]).split("&", -1)) {
        if (!parameter.isEmpty()) {
          applyParameter(url, parameter, source);
        }
      }
    } catch (IllegalArgumentException _) {
      throw new StoreException(
          "grapevine.storage.url is not a valid PostgreSQL URL, such as"
              + " jdbc:postgresql://host:5432/grapevine or postgres://user:password@host/grapevine."
              + " Percent-encode special characters, such as %, / and @, in a password or a"
              + " parameter.");
    }
    // A standby would refuse writes, and answer reads with stale rows.
    source.setTargetServerType("primary");
    if ("system".equals(source.getSslRootCert())) {
      useTrustStore(source);
    }
    // With sslmode=require, libpq checks the server against this file, but the driver does not.
    if (source.getSslRootCert() != null && !verifiesServer(source)) {
      throw ineffectiveTls();
    }
  }

  /** Converts a libpq URI, as hosting providers give it, to a JDBC URL. */
  private static String toJdbc(String url) {
    // A plus sign is a space only in a JDBC URL.
    Matcher uri = LIBPQ_URI.matcher(url.replace("+", "%2B"));
    if (!uri.matches()) {
      throw new IllegalArgumentException();
    }
    StringBuilder jdbc = new StringBuilder(JDBC + "//" + uri.group("hosts") + "/");
    jdbc.append(requireNonNullElse(uri.group("database"), "")).append('?');
    for (String name : List.of("user", "password")) {
      if (uri.group(name) != null) {
        jdbc.append(name).append('=').append(uri.group(name).replace("&", "%26")).append('&');
      }
    }
    return jdbc + requireNonNullElse(uri.group("parameters"), "");
  }

  private static void applyParameter(String url, String parameter, PGSimpleDataSource source) {
    String[] pair = parameter.split("=", 2);
    String name = pair[0];
    String value = pair.length == 1 ? "" : URLDecoder.decode(pair[1], UTF_8);
    PGProperty property = PGProperty.forName(LIBPQ_NAMES.getOrDefault(name, name));
    // If the URL uses a wrong parameter separator, the password ends up in another parameter's
    // value, which error messages may quote.
    if (property != PGProperty.PASSWORD && value.contains("password=")) {
      throw new IllegalArgumentException();
    }
    if (REDUNDANT.matcher(parameter).matches()) {
      return;
    }
    if (name.equals("target_session_attrs") || property == PGProperty.TARGET_SERVER_TYPE) {
      throw new StoreException(
          "grapevine.storage.url does not ask for the primary server, which the store needs."
              + " Remove the parameter %s.".formatted(name));
    }
    if (isIneffectiveTlsValue(name, value) || (property == null && name.matches("(?i)ssl.*"))) {
      throw ineffectiveTls();
    }
    if (property == null) {
      throw unknownParameter(url, name);
    }
    source.setProperty(property, value);
  }

  /** Omits a name that may be the rest of a password with an unencoded ampersand. */
  private static StoreException unknownParameter(String url, String name) {
    int password = url.indexOf("password=");
    String which =
        (password >= 0 && url.indexOf("&" + name, password) >= 0) || !name.matches("[\\w.-]+")
            ? "an unsupported parameter, perhaps after the password, in which & must be written as"
                + " %26"
            : "the unsupported parameter '" + name + "'";
    return new StoreException(
        "grapevine.storage.url has %s. Remove the parameter, or use its name in the PostgreSQL JDBC driver, such as currentSchema for the schema."
            .formatted(which));
  }

  /**
   * Implements libpq's {@code sslrootcert=system}, which implies {@code sslmode=verify-full} and
   * allows no other mode. The driver's factory for Java's trust store sends no client certificate.
   */
  private static void useTrustStore(PGSimpleDataSource source) {
    if (!requireNonNullElse(source.getSslMode(), "verify-full").equalsIgnoreCase("verify-full")
        || source.getSslCert() != null
        || source.getSslKey() != null
        || !Objects.equals(source.getSslfactory(), PGProperty.SSL_FACTORY.getDefaultValue())) {
      throw new StoreException(
          "grapevine.storage.url has sslrootcert=system, which works only with sslmode=verify-full,"
              + " and without sslcert, sslkey or sslfactory. Remove the other parameter, or give"
              + " sslrootcert a file.");
    }
    source.setSslMode("verify-full");
    source.setSslfactory(DefaultJavaSSLFactory.class.getName());
  }

  private static boolean verifiesServer(PGSimpleDataSource source) {
    String mode = source.getSslMode();
    return mode == null ? source.getSsl() : mode.matches("(?i)verify-.*");
  }

  private static StoreException ineffectiveTls() {
    return new StoreException(
        "grapevine.storage.url has a TLS parameter that would have no effect in the JDBC driver."
            + " To verify the server, use sslmode=verify-full&sslrootcert=FILE. To encrypt without"
            + " verification, use sslmode=require alone.");
  }

  /** Other drivers have their own spellings, which this one would ignore or fail on forever. */
  private static boolean isIneffectiveTlsValue(String name, String value) {
    return switch (name) {
      case "ssl" -> !value.matches("(?i)|true|false");
      case "sslmode" -> !value.matches("(?i)disable|allow|prefer|require|verify-(ca|full)");
      default -> false;
    };
  }
}
