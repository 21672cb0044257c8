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
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.NetworkMembers;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;

/**
 * Decides which peers belong to the network of this process. The kind of network is chosen once, by
 * one of the factories here:
 *
 * <ul>
 *   <li>{@link KeyMembership} admits each peer that has a shared key, or all peers if there is
 *       none.
 *   <li>{@link MachineMembership} keeps a signed list of members in the peer's own file.
 *   <li>{@link ClusterMembership} keeps such a list in the store of peers that share a secret.
 *   <li>{@link ApplicationMembership} keeps it in the database of an application.
 * </ul>
 *
 * <p>All are safe for use by many threads.
 */
public sealed interface Membership extends PrivateNetwork, NetworkMembers
    permits KeyMembership, ListedMembership {
  /**
   * A network without a list of members.
   *
   * @param keys the keys that the operator distributes, each of which admits a peer; empty if all
   *     may connect
   */
  static Membership unlisted(KeyPair identity, List<PreSharedKey> keys) {
    return new KeyMembership(identity.peerId(), keys);
  }

  /**
   * The network in a peer's own file.
   *
   * @param clock the clock that decides when invitations end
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

  /** The first state of an application's network, for its store. */
  static byte[] foundForDelegates(KeyPair founder) {
    return MembershipFile.format(
        NetworkState.of(
            List.of(PreSharedKey.generate(new SecureRandom())),
            MemberList.foundForDelegates(founder, ListedMembership.random())));
  }

  /** The network of an application, as one of its instances sees it. */
  static Membership ofApplication(KeyPair founder, MembershipStore store, InstantSource clock)
      throws IOException {
    return new ApplicationMembership(founder, store, clock);
  }

  /** The network of a cluster, as one of its own peers sees it. */
  static Membership ofCluster(ClusterSecret secret, MembershipStore store, InstantSource clock)
      throws IOException {
    return new ClusterMembership(secret, store, clock);
  }

  /** The number of machines and pools that were invited to the network with this stored state. */
  static long invitedTo(byte[] state) throws IOException {
    MemberList list = MembershipFile.parse(state).list();
    return list.pools().size()
        + list.members().stream().filter(it -> !list.hasDelegates(it)).count();
  }

  /** Takes the names of peers from the first directory that it is given. */
  void useNames(PeerNames known);

  /** Adds a host of this process that uses this network. */
  void serve(Host host, PeerNames known);

  /** Puts these addresses into invitations in place of the host's own, unless there are none. */
  default void useOutsideAddresses(List<Multiaddr> addresses) {}

  /** Whether this peer is an instance of an application, where only the store says who belongs. */
  default boolean isInstance() {
    return false;
  }

  /** Reads what the other peers on a shared store have changed. */
  default void refresh() {}

  /** The addresses that this peer dials however many connections it has. */
  default List<Multiaddr> bootstrapAddresses() {
    return List.of();
  }

  /** The addresses at which members were last known, the latest first, each with its peer id. */
  default List<Multiaddr> addresses() {
    return List.of();
  }

  /** The addresses that this peer had when it last met a member, if it has lost all of them. */
  default List<Multiaddr> formerAddresses() {
    return List.of();
  }

  /** Who is paid for the work of a peer that is connected, or was a moment ago. Never waits. */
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

  @Override
  default void leave() throws MembershipException {
    throw new MembershipException(
        "This peer is on no list of members, so there is none to leave. Stop the peer instead.");
  }
}
