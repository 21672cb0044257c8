package io.grapevine.starter;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipStore;
import io.grapevine.storage.jobs.StoreNetwork;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HexFormat;

/**
 * The network of an application, which its instances keep in their store together with the
 * founder's key.
 */
final class StoredMembership implements MembershipStore {
  private static final String FOUNDER = "founder key";
  private static final String STATE = "network";

  private final StoreNetwork facts;
  private String lastRead = "";

  private StoredMembership(StoreNetwork facts) {
    this.facts = facts;
  }

  /** Makes the store that of an application. Instances that start together agree on one network. */
  static void create(StoreNetwork facts) throws IOException {
    String founder =
        facts.putIfAbsent(
            FOUNDER,
            HexFormat.of().formatHex(KeyPair.generate(new SecureRandom()).encodedPrivateKey()));
    var _ =
        facts.putIfAbsent(
            STATE,
            HexFormat.of()
                .formatHex(
                    Membership.foundForDelegates(
                        KeyPair.decodePrivateKey(HexFormat.of().parseHex(founder)))));
  }

  static boolean exists(StoreNetwork facts) {
    return facts.get(STATE).isPresent();
  }

  static Membership open(Persistence persistence, PeerId self) throws IOException {
    KeyPair founder =
        KeyPair.decodePrivateKey(
            HexFormat.of().parseHex(persistence.network().get(FOUNDER).orElseThrow()));
    return Membership.ofDelegate(
        self, founder, new StoredMembership(persistence.network()), persistence.database().clock());
  }

  @Override
  public byte[] read() throws IOException {
    try {
      lastRead = facts.get(STATE).orElse("");
      return HexFormat.of().parseHex(lastRead);
    } catch (StoreAccessException | IllegalArgumentException failed) {
      throw new IOException(failed.getMessage(), failed);
    }
  }

  @Override
  public void write(byte[] state) throws IOException {
    try {
      if (!facts.replace(STATE, lastRead, HexFormat.of().formatHex(state))) {
        throw new IOException("another instance has just changed them");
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
