package io.grapevine.network.membership;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.MembershipException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Membership for a machine that is listed under its own key or its pool's key. Its file also stores
 * the addresses needed to reconnect to other members after a restart.
 */
final class MachineMembership extends ListedMembership {
  /** The members whose addresses are waiting to be stored by a background thread. */
  private final Set<PeerId> unremembered = ConcurrentHashMap.newKeySet();

  MachineMembership(KeyPair identity, MembershipFile file, InstantSource clock) throws IOException {
    super(identity, file.load(), file, clock);
  }

  @Override
  public void serve(Host host, PeerNames known) {
    super.serve(host, known);
    host.addListener(
        new PeerListener() {
          @Override
          public void peerLocated(PeerId peer) {
            if (entryOf(peer).equals(peer)
                && !hosts.contains(peer)
                && delegateAddresses().isEmpty()
                && unremembered.add(peer)) {
              // Write the file on another thread, because listeners must not block.
              Thread.ofVirtual().name("grapevine-addresses").start(() -> remember(host, peer));
            }
          }
        });
  }

  /** Stores the current addresses of a member, so that this peer finds it after a restart. */
  private synchronized void remember(Host host, PeerId peer) {
    unremembered.remove(peer);
    if (!host.isConnected(peer)) {
      return;
    }
    List<Multiaddr> addresses =
        MemberAddresses.with(
            addresses(), peer, MemberAddresses.current(host, peer), administrators());
    if (!Set.copyOf(addresses).equals(Set.copyOf(state().addresses()))
        || !hosts.addresses().equals(state().own())) {
      commitOrApply(state().withAddresses(addresses, hosts.addresses()));
    }
  }

  /**
   * The addresses of the application or cluster that has invited this peer. The peer id is
   * stripped, since any instance may respond.
   */
  private List<Multiaddr> delegateAddresses() {
    return state().inviter().stream()
        .filter(address -> PeerId.at(address).filter(this::hasDelegates).isPresent())
        .map(Multiaddr::withoutPeer)
        .toList();
  }

  /** A restricted worker always dials its inviter, because other workers have no jobs for it. */
  @Override
  public List<Multiaddr> bootstrapAddresses() {
    boolean isWorker = rightsOf(identity.peerId()).filter(it -> !it.isFull()).isPresent();
    return isWorker && delegateAddresses().isEmpty() ? state().inviter() : delegateAddresses();
  }

  @Override
  public List<Multiaddr> addresses() {
    return Stream.concat(state().inviter().stream(), state().addresses().stream())
        .distinct()
        .filter(
            address ->
                PeerId.at(address)
                    .filter(peer -> isMember(peer) && !hasDelegates(peer))
                    .isPresent())
        .toList();
  }

  @Override
  public List<Multiaddr> formerAddresses() {
    return Collections.disjoint(state().own(), hosts.addresses()) ? state().own() : List.of();
  }

  @Override
  public synchronized void appoint(PeerId peer) throws MembershipException {
    MemberList list = latestList();

    requireAmong(
        list.administrators().subList(0, 1), "Only the first machine can appoint administrators.");
    if (rightsOf(peer).filter(it -> !it.isFull()).isPresent()) {
      throw new MembershipException(
          "A worker or a pool cannot be an administrator. Appoint a full member.");
    }
    boolean isOne = list.administrators().contains(peer);
    commit(state().withList(isOne ? list : list.appoint(identity, peer, random())));
  }
}
