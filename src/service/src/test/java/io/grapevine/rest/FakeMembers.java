package io.grapevine.rest;

import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/** A network of this peer and one other, whose changes are only noted. */
public final class FakeMembers implements NetworkMembers {
  public static final PeerId OTHER = Peers.numbered(1);
  public static final PeerId POOL = Peers.numbered(77);

  private final Set<PeerId> members = new LinkedHashSet<>(List.of(Peers.SELF, OTHER));
  private final Set<PeerId> administrators = new LinkedHashSet<>(List.of(Peers.SELF));
  private final Map<PeerId, Integer> removals = new HashMap<>();
  private final Map<PeerId, Rights> limited = new HashMap<>();
  private boolean fixed;

  public void reset(boolean isFixed) {
    members.addAll(List.of(Peers.SELF, OTHER));
    administrators.remove(OTHER);
    limited.clear();
    fixed = isFixed;
  }

  @Override
  public boolean needsInvitation(PeerId peer) {
    return !administrators().isEmpty();
  }

  @Override
  public boolean isPrivate() {
    return true;
  }

  @Override
  public Map<PeerId, Integer> removalCounts() {
    return Map.copyOf(removals);
  }

  @Override
  public Invitation invite(Rights rights) throws MembershipException {
    requireChangeable();
    if (rights.isPool()) {
      limited.put(POOL, rights);
    }
    try {
      return new Invitation(
          PreSharedKey.generate(new Random(1)),
          Peers.SELF,
          List.of(Multiaddr.parse("/ip4/192.0.2.1/tcp/4001")),
          new Invitation.Ticket(Digest.of(new byte[1]), Digest.of(new byte[2]), rights.isPool()));
    } catch (MalformedException wrong) {
      throw new AssertionError(wrong);
    }
  }

  @Override
  public void remove(PeerId peer) throws MembershipException {
    requireChangeable();
    members.remove(peer);
    limited.remove(peer);
    removals.merge(peer, 1, Integer::sum);
  }

  @Override
  public void appoint(PeerId peer) throws MembershipException {
    requireChangeable();
    administrators.add(peer);
  }

  @Override
  public List<PeerId> administrators() {
    return fixed ? List.of() : List.copyOf(administrators);
  }

  @Override
  public Optional<PeerId> inviterOf(PeerId member) {
    return Optional.of(Peers.SELF).filter(self -> !self.equals(member));
  }

  @Override
  public Set<PeerId> pools() {
    return limited.containsKey(POOL) ? Set.of(POOL) : Set.of();
  }

  @Override
  public Optional<Rights> rightsOf(PeerId peer) {
    return Optional.of(limited.getOrDefault(peer, Rights.FULL));
  }

  @Override
  public void setTypes(PeerId peer, List<WorkType> types, boolean mayReturnChildren)
      throws MembershipException {
    requireChangeable();
    limited.put(peer, new Rights(types, rightsOf(peer).orElseThrow().pool(), mayReturnChildren));
  }

  /** Adds a further member. */
  public void add(PeerId peer) {
    members.add(peer);
  }

  @Override
  public Set<PeerId> members() {
    return Set.copyOf(members);
  }

  private void requireChangeable() throws MembershipException {
    if (fixed) {
      throw new MembershipException("The key comes from a file.");
    }
  }
}
