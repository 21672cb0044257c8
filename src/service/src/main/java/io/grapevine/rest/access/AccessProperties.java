package io.grapevine.rest.access;

import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Access control settings of the HTTP API. By default, clients need a key, even on loopback.
 *
 * @param open whether every client that reaches the port has full access without a key
 * @param keyFile file in which the peer stores the admin key that it generates at its first start
 * @param keys API keys by client name: {@code grapevine.access.keys.NAME.key} has at least 16
 *     characters; {@code grapevine.access.keys.NAME.right} is metrics, read (the default), submit
 *     or admin, and each right includes the ones before it
 */
@ConfigurationProperties(value = "grapevine.access", ignoreUnknownFields = false)
public record AccessProperties(
    @DefaultValue("false") boolean open,
    @DefaultValue("data/access.key") Path keyFile,
    @DefaultValue Map<String, Key> keys) {
  private static final Pattern NAME = Pattern.compile("[a-z0-9][a-z0-9-]{0,62}");

  /** The syntax of a bearer token (RFC 6750 section 2.1), with a minimum length of 16. */
  static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9._~+/-]{16,}=*");

  /**
   * @throws IllegalArgumentException if a name or a key is malformed, or keys are set for an API
   *     that is open
   */
  public AccessProperties {
    keys = Map.copyOf(keys);
    if (open && !keys.isEmpty()) {
      throw new IllegalArgumentException(
          "grapevine.access.open is true, so the keys in grapevine.access.keys have no effect;"
              + " remove one of the two");
    }
    keys.forEach(
        (name, key) -> {
          if (!NAME.matcher(name).matches() || name.equals(Access.EVERYONE)) {
            throw new IllegalArgumentException(
                "grapevine.access.keys contains the invalid name '%s'; a name must be 1 to 63 lower-case letters, digits and hyphens, and must not be %s"
                    .formatted(name, Access.EVERYONE));
          }
          if (name.equals(Access.OWN_NAME) && key.right() != AccessLevel.ADMIN) {
            throw new IllegalArgumentException(
                "grapevine.access.keys.admin.right has to be admin, since a key named admin shares"
                    + " its jobs with the peer's own key; set the right to admin, or rename the"
                    + " key");
          }
          if (key.key() == null || !TOKEN.matcher(key.key()).matches()) {
            throw new IllegalArgumentException(
                "grapevine.access.keys.%s.key has to be at least 16 letters, digits or characters of -._~+/"
                    .formatted(name));
          }
        });
  }

  /**
   * The key of one client.
   *
   * @param key the secret that the client sends as its bearer token
   * @param right what the client may do
   */
  public record Key(@Nullable String key, @DefaultValue("read") AccessLevel right) {
    /** Strips the key, because one from a file or a Kubernetes Secret often ends in a newline. */
    public Key {
      key = key == null ? null : key.strip();
    }

    /** Omits the key, so that it cannot leak into logs. */
    @Override
    public String toString() {
      return "a key with the " + right.authority() + " right";
    }
  }
}
