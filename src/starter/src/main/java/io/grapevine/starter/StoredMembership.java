package io.grapevine.starter;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.membership.ClusterSecret;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipStore;
import io.grapevine.storage.peers.StoreNetwork;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists a network's membership state in the store that its peers share. An application also
 * stores the founder's key there, whereas a cluster derives that key from its secret.
 */
final class StoredMembership implements MembershipStore {
  private static final Logger LOG = LoggerFactory.getLogger(StoredMembership.class);
  private static final String FOUNDER = "founder key";
  private static final String STATE = "network";
  private static final HexFormat HEX = HexFormat.of();

  private final StoreNetwork facts;
  private final String fact;
  private String lastRead = "";

  private StoredMembership(StoreNetwork facts, String fact) {
    this.fact = fact;
    this.facts = facts;
  }

  /**
   * Creates an application's network in the store, if absent. Instances that start concurrently get
   * the same network.
   */
  static void create(StoreNetwork facts) throws IOException {
    String founder =
        facts.putIfAbsent(
            FOUNDER, HEX.formatHex(KeyPair.generate(new SecureRandom()).encodedPrivateKey()));
    var _ =
        facts.putIfAbsent(
            STATE,
            HEX.formatHex(
                Membership.foundForDelegates(KeyPair.decodePrivateKey(HEX.parseHex(founder)))));
  }

  static boolean exists(StoreNetwork facts) {
    return facts.get(STATE).isPresent();
  }

  static Membership ofApplication(Persistence persistence) throws IOException {
    KeyPair founder =
        KeyPair.decodePrivateKey(HEX.parseHex(persistence.network().get(FOUNDER).orElseThrow()));
    return Membership.ofApplication(
        founder,
        new StoredMembership(persistence.network(), STATE),
        persistence.database().clock());
  }

  /**
   * Loads a cluster's membership. Each secret has its own member list, so starting with the wrong
   * secret overwrites nothing.
   */
  static Membership ofCluster(Persistence persistence, ClusterSecret secret) throws IOException {
    StoreNetwork facts = persistence.network();
    String fact = STATE + " " + secret.networkKey().fingerprint();
    String state = facts.putIfAbsent(fact, HEX.formatHex(secret.firstState()));
    if (Membership.invitedTo(HEX.parseHex(state)) == 0) {
      warnOfOtherSecrets(facts);
    }
    return Membership.ofCluster(
        secret, new StoredMembership(facts, fact), persistence.database().clock());
  }

  private static void warnOfOtherSecrets(StoreNetwork facts) throws IOException {
    long invited = 0;
    for (String state : facts.allWithPrefix(STATE + " ")) {
      invited = Math.max(invited, Membership.invitedTo(HEX.parseHex(state)));
    }
    if (invited > 0) {
      LOG.warn(
          "This store has machines or pools that were invited under another network secret ({} in"
              + " all), and they cannot connect with the new secret. Invite them again, or restore"
              + " the previous secret unless it has leaked.",
          invited);
    }
  }

  @Override
  public byte[] read() throws IOException {
    try {
      lastRead = facts.get(fact).orElse("");
      return HEX.parseHex(lastRead);
    } catch (StoreAccessException | IllegalArgumentException failed) {
      throw new IOException(failed.getMessage(), failed);
    }
  }

  @Override
  public void write(byte[] state) throws IOException {
    try {
      if (!facts.replace(fact, lastRead, HEX.formatHex(state))) {
        throw new IOException("another instance modified it concurrently");
      }
    } catch (StoreAccessException failed) {
      throw new IOException(failed.getMessage(), failed);
    }
  }

  @Override
  public String toString() {
    return "the table store_facts";
  }
}
