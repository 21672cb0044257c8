package io.grapevine.rest;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A network whose members are removed by a note. */
public final class FakeMembers implements NetworkMembers {
  private final Set<PeerId> removed = new LinkedHashSet<>();
  private boolean fixed;

  public void reset(boolean isFixed) {
    removed.clear();
    fixed = isFixed;
  }

  @Override
  public boolean isPrivate() {
    return true;
  }

  @Override
  public Invitation invite() throws MembershipException {
    requireChangeable();
    try {
      return new Invitation(
          PreSharedKey.generate(new Random(1)),
          Peers.SELF,
          List.of(Multiaddr.parse("/ip4/192.0.2.1/tcp/4001")));
    } catch (MalformedException wrong) {
      throw new AssertionError(wrong);
    }
  }

  @Override
  public void remove(PeerId peer) throws MembershipException {
    requireChangeable();
    removed.add(peer);
  }

  @Override
  public Set<PeerId> removed() {
    return Set.copyOf(removed);
  }

  private void requireChangeable() throws MembershipException {
    if (fixed) {
      throw new MembershipException("The key comes from a file.");
    }
  }
}
