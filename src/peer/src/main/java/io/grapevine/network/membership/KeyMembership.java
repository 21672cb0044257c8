package io.grapevine.network.membership;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.Greeting;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.Rights;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A network without a list of members. Each peer that has passed the handshake has all rights. */
final class KeyMembership implements Membership {
  private final PeerId self;
  private final List<PreSharedKey> keys;
  private final LocalHosts hosts = new LocalHosts();

  KeyMembership(PeerId self, List<PreSharedKey> keys) {
    this.self = self;
    this.keys = List.copyOf(keys);
  }

  @Override
  public void useNames(PeerNames known) {
    var _ = hosts.useNames(known);
  }

  @Override
  public void serve(Host host, PeerNames known) {
    hosts.add(host);
    useNames(known);
  }

  @Override
  public List<PreSharedKey> keys() {
    return keys;
  }

  @Override
  public Optional<Greeting> greeting() {
    return Optional.empty();
  }

  @Override
  public boolean isMember(PeerId peer) {
    return true;
  }

  @Override
  public Optional<Rights> rightsOf(PeerId peer) {
    return Optional.of(Rights.FULL);
  }

  @Override
  public Set<PeerId> members() {
    return hosts.known(self);
  }

  @Override
  public boolean needsInvitation(PeerId peer) {
    return false;
  }

  @Override
  public Set<PeerId> pools() {
    return Set.of();
  }

  @Override
  public List<PeerId> administrators() {
    return List.of();
  }

  @Override
  public Optional<PeerId> inviterOf(PeerId member) {
    return Optional.empty();
  }

  @Override
  public Map<PeerId, Integer> removalCounts() {
    return Map.of();
  }

  @Override
  public Invitation invite(Rights rights) throws MembershipException {
    throw noList();
  }

  @Override
  public void setTypes(PeerId peer, List<WorkType> types, boolean mayReturnChildren)
      throws MembershipException {
    throw noList();
  }

  @Override
  public void appoint(PeerId peer) throws MembershipException {
    throw noList();
  }

  @Override
  public void remove(PeerId peer) throws MembershipException {
    throw noList();
  }

  private MembershipException noList() {
    return new MembershipException(
        isPrivate()
            ? "This network has no list of members, because every peer with the key in"
                + " grapevine.network.key-file is a member. To invite and remove machines, give"
                + " your peers a grapevine.network.secret-file instead."
            : "This peer has no private network: it is in trial mode, listens on loopback only, or"
                + " is open to all. To create a network, stop it and start it without"
                + " grapevine.network.listen and grapevine.network.open.");
  }
}
