package io.grapevine.network.membership;

import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.Rights;
import io.grapevine.membership.Statement;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;

/** Membership for an instance of an application, whose database holds the founder's key. */
final class ApplicationMembership extends DelegateMembership {
  ApplicationMembership(KeyPair founder, MembershipStore store, InstantSource clock)
      throws IOException {
    super(founder, store, clock);
  }

  @Override
  public boolean isInstance() {
    return true;
  }

  /**
   * Ignores the received membership statements and rereads the store instead. A former instance
   * still has the founder's key, so it could have forged them.
   */
  @Override
  void merge(List<Statement> statements) {
    refresh();
  }

  /** An application does not show its own instances as members. */
  @Override
  Stream<PeerId> knownDelegates() {
    return Stream.empty();
  }

  @Override
  public synchronized Invitation invite(Rights rights) throws MembershipException {
    requireTypes(rights.types());
    return super.invite(rights);
  }

  @Override
  public synchronized void setTypes(PeerId peer, List<WorkType> types, boolean mayReturnChildren)
      throws MembershipException {
    requireTypes(types);
    super.setTypes(peer, types, mayReturnChildren);
  }

  private static void requireTypes(List<WorkType> types) throws MembershipException {
    if (types.isEmpty()) {
      throw new MembershipException(
          "An application cannot give a worker full rights. Specify the worker's work types.");
    }
  }
}
