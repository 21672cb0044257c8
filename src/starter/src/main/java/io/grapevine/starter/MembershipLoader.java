package io.grapevine.starter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.UserText;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MembershipException;
import io.grapevine.network.membership.ClusterSecret;
import io.grapevine.network.membership.JoinClient;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.StartupException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a peer's private network at startup. A peer that listens beyond loopback accepts arbitrary
 * peers only if {@code grapevine.network.open} is true.
 */
final class MembershipLoader {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipLoader.class);

  private MembershipLoader() {}

  /**
   * Loads, joins or creates the peer's network.
   *
   * @param keyFile the identity key file, next to which the membership file is stored
   * @throws StartupException if the peer has bootstrap addresses but no network key, or a key
   *     cannot be read
   */
  static Membership of(NetworkProperties properties, KeyPair identity, Path keyFile) {
    try {
      if (properties.invitation() != null) {
        return join(properties, identity, MembershipFile.beside(keyFile));
      }
      Path given = properties.keyFile();
      if (given != null) {
        List<PreSharedKey> keys = readOrCreate(given);
        LOG.info("This peer admits peers with {}, from {}", PreSharedKey.describe(keys), given);
        return Membership.unlisted(identity, keys);
      }
      if (!isPrivate(properties, keyFile)) {
        return Membership.unlisted(identity, List.of());
      }
      MembershipFile file = MembershipFile.beside(keyFile);
      if (Files.notExists(file.path())) {
        createNetwork(properties, identity, file);
      }
      return Membership.load(identity, file, InstantSource.system());
    } catch (IOException unusable) {
      throw new StartupException(String.valueOf(unusable.getMessage()), unusable);
    }
  }

  /**
   * Whether this peer's network is defined by a setting or its membership file, rather than by its
   * store.
   */
  private static boolean hasOwnNetwork(NetworkProperties properties, Path keyFile) {
    return properties.hasKey() || Files.exists(MembershipFile.beside(keyFile).path());
  }

  /**
   * Returns the network that is kept in the store, for a cluster or for the application that owns
   * the store. Returns empty if there is none, or if this peer is configured for another network.
   *
   * @param isEmbedded whether this peer is an instance of an application
   */
  static Optional<Membership> ofStore(
      NetworkProperties properties, Path keyFile, Persistence persistence, boolean isEmbedded) {
    if (isEmbedded && properties.open()) {
      throw new StartupException(
          "An application cannot use grapevine.network.open, because any process could then call"
              + " its handlers. Remove it, and invite workers from the dashboard.");
    }
    try {
      if (properties.secretFile() != null) {
        return Optional.of(
            StoredMembership.ofCluster(persistence, readSecret(properties.secretFile())));
      }
      if (properties.open() || hasOwnNetwork(properties, keyFile)) {
        return Optional.empty();
      }
      if (isEmbedded) {
        StoredMembership.create(persistence.network());
      }
      return StoredMembership.exists(persistence.network())
          ? Optional.of(StoredMembership.ofApplication(persistence))
          : Optional.empty();
    } catch (IOException | IllegalArgumentException damaged) {
      throw new StartupException(
          "The network in the table store_facts cannot be read: " + damaged.getMessage(), damaged);
    }
  }

  /** Redeems the invitation on first startup. Later startups load the membership from its file. */
  private static Membership join(
      NetworkProperties properties, KeyPair identity, MembershipFile file) throws IOException {
    Invitation given = properties.invited();
    if (!JoinClient.rejoin(given, identity.peerId(), file)) {
      try {
        JoinClient.join(given, identity, file);
      } catch (MembershipException | DialException failed) {
        throw new IOException(
            "This peer cannot join with grapevine.network.invitation: %s An invitation can be used only once, so keep %s on a persistent volume."
                .formatted(failed.getMessage(), file.path().toAbsolutePath().getParent()),
            failed);
      }
    }
    return Membership.load(identity, file, InstantSource.system());
  }

  /** Whether the peer has a pre-shared key, or would create one at startup. */
  static boolean isPrivate(NetworkProperties properties, Path keyFile) {
    return !properties.open()
        && (properties.hasKey()
            || isReachable(properties.listen())
            || !Files.notExists(MembershipFile.beside(keyFile).path()));
  }

  private static boolean isReachable(List<Multiaddr> listen) {
    return listen.stream()
        .anyMatch(address -> address.ip().map(ip -> !ip.isLoopbackAddress()).orElse(true));
  }

  private static void createNetwork(
      NetworkProperties properties, KeyPair identity, MembershipFile file) throws IOException {
    if (!properties.bootstrap().isEmpty()) {
      throw new StartupException(
          """
          This peer has no key for the network of %s. Do one of these:
          - Run `grapevine invite --member` on an administrator of that network, and `grapevine serve --join` here with the line that it prints.
          - Set grapevine.network.secret-file or key-file to match the peers of that network.
          - Set grapevine.network.open=true on all peers, if any peer that can reach them may submit and run jobs.\
          """
              .formatted(
                  properties.bootstrap().stream()
                      .map(Multiaddr::toString)
                      .collect(Collectors.joining(", "))));
    }
    Membership.found(identity, file);
    LOG.info("This peer created a new network. To add a worker, run: grapevine invite TYPE...");
  }

  /**
   * Reads the secret, creating the file if necessary. Peers that race to create it get the same
   * secret.
   */
  private static ClusterSecret readSecret(Path file) {
    try {
      if (!Files.exists(file)) {
        String random =
            HexFormat.of().formatHex(PreSharedKey.generate(new SecureRandom()).toBytes());
        SecretFile.createIfAbsent(file, random.getBytes(UTF_8));
      }
      ClusterSecret secret = new ClusterSecret(UserText.read(file));
      LOG.info(
          "This peer belongs to the cluster with network key {}",
          secret.networkKey().fingerprint());
      return secret;
    } catch (IOException unusable) {
      throw new StartupException(
          "The file %s (grapevine.network.secret-file) cannot be used: %s. It must be readable and contain a secret such as the output of `openssl rand -hex 32`."
              .formatted(file, unusable),
          unusable);
    }
  }

  /**
   * Reads the keys, creating the file if necessary. Peers that race to create it get the same key.
   */
  private static List<PreSharedKey> readOrCreate(Path file) throws IOException {
    if (!Files.exists(file)) {
      SecretFile.createIfAbsent(
          file, PreSharedKey.generate(new SecureRandom()).toFileText().getBytes(UTF_8));
    }
    try {
      return PreSharedKey.parseAll(UserText.read(file));
    } catch (MalformedException wrong) {
      throw new IOException(
          "The network key in %s (grapevine.network.key-file) is malformed: %s."
              .formatted(file, wrong.getMessage()),
          wrong);
    } catch (IOException unreadable) {
      throw new IOException(
          "The network key in %s (grapevine.network.key-file) cannot be read: %s."
              .formatted(file, unreadable),
          unreadable);
    }
  }
}
