package io.grapevine.network.membership;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.NetworkMembers;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;

/**
 * Decides which peers belong to the network of this process. The implementation is chosen once,
 * through one of the static factory methods:
 *
 * <ul>
 *   <li>{@link KeyMembership} admits any peer that has a shared key, or all peers if no key is
 *       configured.
 *   <li>{@link MachineMembership} keeps a signed list of members in the peer's own file.
 *   <li>{@link ClusterMembership} keeps such a list in the store of peers that share a secret.
 *   <li>{@link ApplicationMembership} keeps it in the database of an application.
 * </ul>
 *
 * <p>All implementations are thread-safe.
 */
public sealed interface Membership extends PrivateNetwork, NetworkMembers
    permits KeyMembership, ListedMembership {
  /**
   * Creates a membership without a member list.
   *
   * @param keys the keys that the operator distributes, each of which admits a peer; empty if all
   *     may connect
   */
  static Membership unlisted(KeyPair identity, List<PreSharedKey> keys) {
    return new KeyMembership(identity.peerId(), keys);
  }

  /**
   * Loads the membership from a peer's own file.
   *
   * @param clock the clock used to expire invitations
   * @throws IOException if the file cannot be read; the message says what to do
   */
  static Membership load(KeyPair identity, MembershipFile file, InstantSource clock)
      throws IOException {
    return new MachineMembership(identity, file, clock);
  }

  /** Writes the file of a new network whose first administrator is this peer. */
  static void found(KeyPair identity, MembershipFile file) throws IOException {
    file.create(
        PreSharedKey.generate(new SecureRandom()),
        MemberList.found(identity, ListedMembership.random()));
  }

  /** Returns the initial state of an application's network, encoded for its store. */
  static byte[] foundForDelegates(KeyPair founder) {
    return MembershipFile.format(
        NetworkState.of(
            List.of(PreSharedKey.generate(new SecureRandom())),
            MemberList.foundForDelegates(founder, ListedMembership.random())));
  }

  /** Creates the membership for an instance of an application. */
  static Membership ofApplication(KeyPair founder, MembershipStore store, InstantSource clock)
      throws IOException {
    return new ApplicationMembership(founder, store, clock);
  }

  /** Creates the membership for a peer of a cluster. */
  static Membership ofCluster(ClusterSecret secret, MembershipStore store, InstantSource clock)
      throws IOException {
    return new ClusterMembership(secret, store, clock);
  }

  /** Counts the invited machines and pools in an encoded network state. */
  static long invitedTo(byte[] state) throws IOException {
    MemberList list = MembershipFile.parse(state).list();
    return list.pools().size()
        + list.members().stream().filter(it -> !list.hasDelegates(it)).count();
  }

  /** Sets the directory used to look up peer names. Only the first call has an effect. */
  void useNames(PeerNames known);

  /** Adds a host of this process that uses this network. */
  void serve(Host host, PeerNames known);

  /**
   * Sets the addresses to put in invitations. If the list is empty, the host's addresses are used.
   */
  default void useOutsideAddresses(List<Multiaddr> addresses) {}

  /**
   * Whether this peer is an instance of an application, in which case only the application's store
   * determines who is a full member.
   */
  default boolean isInstance() {
    return false;
  }

  /** Reloads changes that other peers have made to a shared store. */
  default void refresh() {}

  /** The addresses that this peer always dials, regardless of how many connections it has. */
  default List<Multiaddr> bootstrapAddresses() {
    return List.of();
  }

  /** The last known addresses of members, most recent first, each with its peer id. */
  default List<Multiaddr> addresses() {
    return List.of();
  }

  /**
   * Returns the addresses that this peer had when it was last connected to a member. The list is
   * empty unless all of them have since changed.
   */
  default List<Multiaddr> formerAddresses() {
    return List.of();
  }

  /**
   * Returns who is credited for the work of a currently or recently connected peer. Never blocks.
   */
  default Payee payeeOf(PeerId worker) {
    return Payee.machine(worker);
  }

  /** Whether this peer knows that an administrator removed it. */
  default boolean isRemoved() {
    return false;
  }

  @Override
  default boolean isPrivate() {
    return !keys().isEmpty();
  }

  @Override
  default boolean admits(PeerId peer, PreSharedKey key) {
    return isMember(peer);
  }
}
