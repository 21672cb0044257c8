package io.grapevine.rest.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.PrivateFiles;
import io.grapevine.files.UnsafeFileException;
import io.grapevine.files.UserText;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.SecretFile;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.security.core.Authentication;
import org.springframework.security.web.authentication.preauth.PreAuthenticatedAuthenticationToken;

/** The API keys that this peer accepts. There are none if its API is open. */
public final class Access {
  /** The name that all clients share if the API needs no key. */
  public static final String EVERYONE = "everyone";

  /** The client name of the key that the peer generates for itself. */
  static final String OWN_NAME = "admin";

  /**
   * The request attribute that holds the client's name, for filters outside the Spring Security
   * chain.
   */
  static final String CLIENT = Access.class.getName() + ".client";

  /** 32 characters, so each encodes 5 bits. Letters that are easily misread are omitted. */
  private static final String ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz";

  static final int LENGTH = 26;

  private final @Nullable String ownKey;
  private final Path keyFile;
  private final Map<String, AccessProperties.Key> configured;
  private final List<HashedKey> keys = new ArrayList<>();

  record HashedKey(String name, Digest digest, AccessLevel right) {}

  /**
   * Loads the keys. The peer's generated key is valid alongside the configured ones, so that the
   * command line always has access.
   *
   * @throws UncheckedIOException if the key file cannot be read or created, or is not private
   */
  Access(AccessProperties properties) {
    this.keyFile = properties.keyFile().toAbsolutePath();
    this.configured = properties.keys();
    this.ownKey = properties.open() ? null : readOrCreate(keyFile);
    properties.keys().forEach((name, key) -> add(name, String.valueOf(key.key()), key.right()));
    if (ownKey != null) {
      add(OWN_NAME, ownKey, AccessLevel.ADMIN);
    }
  }

  private void add(String name, String key, AccessLevel right) {
    keys.add(new HashedKey(name, Digest.of(key.getBytes(UTF_8)), right));
  }

  /** Whether clients need no key. */
  public boolean isOpen() {
    return ownKey == null;
  }

  /** The absolute path of the file with the peer's generated key. */
  public Path keyFile() {
    return keyFile;
  }

  /**
   * The account that a request's memory and disk use is charged to: its authenticated client, or
   * else its IP address. The client cannot choose this name.
   */
  public static String accountOf(HttpServletRequest request) {
    return request.getAttribute(CLIENT) instanceof String name && !name.equals(EVERYONE)
        ? "client " + name
        : "address " + request.getRemoteAddr();
  }

  /** The key that this peer generated for itself, or null if the API is open. */
  public @Nullable String ownKey() {
    return ownKey;
  }

  /**
   * Returns the secret that signs a client's callbacks, in the Standard Webhooks format: {@code
   * whsec_} followed by 32 bytes in Base64.
   *
   * <p>The secret is derived from an API key with an HMAC, so it does not reveal the key, need not
   * be stored, and is the same on all peers that have the key. If the client has a configured key,
   * that key is used. For all other clients, such as OIDC clients, the secret is derived from the
   * client name and the {@linkplain #rootKey root key}. If the API is open, client names are not
   * authenticated, so all clients share one secret.
   *
   * @throws UncheckedIOException if the API is open and the key file cannot be read or created
   */
  public String callbackSecret(String client) {
    AccessProperties.Key own = configured.get(client);
    String key = own != null ? String.valueOf(own.key()) : rootKey();
    Digest secret =
        Digest.hmac(
            Digest.of(key.getBytes(UTF_8)).toBytes(),
            ("grapevine-callback " + (isOpen() ? EVERYONE : client)).getBytes(UTF_8));
    return "whsec_" + Base64.getEncoder().encodeToString(secret.toBytes());
  }

  /**
   * The key from which callback secrets are derived for clients without a configured key. A
   * configured administrator key is preferred, since it is the same on all requesters that share a
   * store. If there are several, the one named {@code admin} is used, or else the first by name.
   * The fallback is the key file, which a peer with an open API creates on first use.
   */
  private String rootKey() {
    return Stream.concat(Stream.of(OWN_NAME), configured.keySet().stream().sorted())
        .flatMap(name -> Stream.ofNullable(configured.get(name)))
        .filter(key -> key.right() == AccessLevel.ADMIN)
        .map(key -> String.valueOf(key.key()))
        .findFirst()
        .orElseGet(() -> ownKey != null ? ownKey : readOrCreate(keyFile));
  }

  /** The peer's generated key. Must not be called if the API is open. */
  HashedKey own() {
    return keys.getLast();
  }

  List<HashedKey> keys() {
    return keys;
  }

  /** Authenticates a key with constant-time comparisons. Returns null if the key is unknown. */
  @Nullable Authentication find(String given) {
    byte[] digest = Digest.of(given.getBytes(UTF_8)).toBytes();
    HashedKey found = null;
    for (HashedKey key : keys) {
      if (MessageDigest.isEqual(key.digest().toBytes(), digest)) {
        found = key;
      }
    }
    return found == null
        ? null
        : new KeyAuthentication(found, KeyAuthentication.Evidence.KEY, null);
  }

  /** Whether the client authenticated with one of this peer's keys, as opposed to an OIDC token. */
  public static boolean hasKey(@Nullable Authentication client) {
    return client instanceof KeyAuthentication;
  }

  /**
   * Returns the authentication that the named client's key currently grants, or empty if the client
   * has no key.
   */
  public Optional<Authentication> authenticationOf(String name) {
    return isOpen()
        ? Optional.of(everyone())
        : keys.stream()
            .filter(key -> key.name().equals(name))
            .map(HashedKey::right)
            .max(Comparator.naturalOrder())
            .map(right -> authenticated(name, right));
  }

  static Authentication everyone() {
    return authenticated(EVERYONE, AccessLevel.ADMIN);
  }

  static Authentication authenticated(String name, AccessLevel right) {
    return new PreAuthenticatedAuthenticationToken(name, "", right.authorities());
  }

  private static String readOrCreate(Path file) {
    try {
      PrivateFiles.createDirectoryOf(file);
      if (!Files.exists(file)) {
        SecretFile.createIfAbsent(file, (generated() + "\n").getBytes(UTF_8));
      }
      PrivateFiles.requireSecret(file);
      String key = UserText.read(file).strip();
      if (!AccessProperties.TOKEN.matcher(key).matches()) {
        throw new IOException(
            "it does not contain a key of at least 16 characters; delete it to generate a new one");
      }
      return key;
    } catch (UnsafeFileException unsafe) {
      throw new UncheckedIOException(unsafe.getMessage(), unsafe);
    } catch (IOException unusable) {
      throw new UncheckedIOException(
          "The key file %s cannot be used (%s). Check that this user may read and write there, or set grapevine.access.key-file."
              .formatted(file, unusable.getMessage()),
          unusable);
    }
  }

  private static String generated() {
    return new SecureRandom()
        .ints(LENGTH, 0, ALPHABET.length())
        .mapToObj(place -> ALPHABET.substring(place, place + 1))
        .collect(Collectors.joining());
  }
}
