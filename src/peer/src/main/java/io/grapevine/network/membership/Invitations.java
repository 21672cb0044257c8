package io.grapevine.network.membership;

import static io.grapevine.network.membership.ListedMembership.random;

import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.NetworkState.OpenInvitation;
import io.grapevine.network.wire.MemberVerdict;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and redeems an administrator's invitations. Callers must hold the membership's lock. */
final class Invitations {
  private static final Logger LOG = LoggerFactory.getLogger(Invitations.class);
  private static final Duration INVITATION_LIFE = Duration.ofDays(1);

  /** Maximum number of open invitations. Creating another one invalidates the oldest. */
  static final int MAX_INVITATIONS = 100;

  private final ListedMembership membership;
  private final KeyPair identity;
  private final InstantSource clock;

  Invitations(ListedMembership membership, KeyPair identity, InstantSource clock) {
    this.membership = membership;
    this.identity = identity;
    this.clock = clock;
  }

  Invitation.Ticket ticket(MemberList list, Rights rights) throws MembershipException {
    return rights.isPool() ? poolTicket(list, rights) : machineTicket(list, rights);
  }

  /**
   * Returns a pool's ticket, admitting the pool first if it is new. The secret is derived from this
   * administrator's key and the nonce of the pool's first admission, so the invitation can be
   * reissued with new addresses.
   */
  private Invitation.Ticket poolTicket(MemberList list, Rights rights) throws MembershipException {
    Function<Digest, Invitation.Ticket> derive =
        nonce ->
            new Invitation.Ticket(
                list.id(), Digest.hmac(identity.encodedPrivateKey(), nonce.toBytes()), true);
    if (list.pools().stream()
        .noneMatch(it -> list.rightsOf(it).orElseThrow().pool().equals(rights.pool()))) {
      Digest nonce = random();
      Invitation.Ticket ticket = derive.apply(nonce);
      membership.commit(
          membership
              .state()
              .withList(list.admit(identity, ticket.poolKey().peerId(), rights, nonce)));
      return ticket;
    }
    return list.usedInvitations()
        .map(derive)
        .filter(it -> list.rightsOf(it.poolKey().peerId()).equals(Optional.of(rights)))
        .findFirst()
        .orElseThrow(
            () ->
                new MembershipException(
                    "The pool %s already exists. To see its invitation again, repeat the invitation with the pool's current rights on the machine that created it. To change its rights, use PUT /api/v1/network/members/ID/types or grapevine allow."
                        .formatted(rights.pool())));
  }

  /** Generates the secret of a single-use invitation, and stores its digest. */
  private Invitation.Ticket machineTicket(MemberList list, Rights rights)
      throws MembershipException {
    Digest secret = random();
    Invitation.Ticket ticket = new Invitation.Ticket(list.id(), secret, false);
    // Dry run, so that a full member list fails here rather than on the invited machine.
    var _ = list.admit(identity, ticket.poolKey().peerId(), rights, random());
    Map<Digest, OpenInvitation> open = new HashMap<>();
    membership.state().invitations().entrySet().stream()
        .sorted(
            Map.Entry.comparingByValue(Comparator.comparing(OpenInvitation::expiresAt).reversed()))
        .limit(MAX_INVITATIONS - 1)
        .forEach(invitation -> open.put(invitation.getKey(), invitation.getValue()));
    open.put(
        Digest.of(secret.toBytes()),
        new OpenInvitation(clock.instant().plus(INVITATION_LIFE), rights));
    membership.commit(membership.state().withInvitations(open));
    return ticket;
  }

  /**
   * Computes the proof that a peer holds an invitation. The proof is bound to the peer's id, so a
   * joining peer can safely send it before it knows who it is connected to.
   *
   * @param invitation the digest of the secret
   */
  static Digest proof(Digest invitation, PeerId newcomer) {
    return Digest.hmac(invitation.toBytes(), newcomer.toBytes());
  }

  /**
   * Admits a peer that presents a valid invitation. The use is recorded in the member list, so the
   * invitation stays used even if this peer is restored from a backup and syncs the list from other
   * members.
   *
   * @param proof the proof of the invitation; see {@link #proof}
   */
  MemberVerdict redeem(MemberList list, PeerId peer, Digest proof) {
    if (!list.administrators().contains(identity.peerId())) {
      return MemberVerdict.MEMBER_VERDICT_INVITATION_EXPIRED;
    }
    Digest invitation =
        Stream.concat(membership.state().invitations().keySet().stream(), list.usedInvitations())
            .filter(known -> proof(known, peer).equals(proof))
            .findAny()
            .orElse(null);
    // Refuse a peer that uses a pool's own key. Admitting it would replace the pool's admission,
    // and change the rights of all its machines.
    if (invitation == null || list.wasPool(peer)) {
      return MemberVerdict.MEMBER_VERDICT_INVITATION_EXPIRED;
    }
    List<PeerId> users = list.admittedWith(invitation);
    if (!users.isEmpty()) {
      return users.contains(peer) && list.members().contains(peer)
          ? MemberVerdict.MEMBER_VERDICT_ADMITTED
          : MemberVerdict.MEMBER_VERDICT_INVITATION_USED;
    }
    OpenInvitation open = membership.state().invitations().get(invitation);
    if (open == null || !clock.instant().isBefore(open.expiresAt())) {
      return MemberVerdict.MEMBER_VERDICT_INVITATION_EXPIRED;
    }
    try {
      membership.commit(
          membership.state().withList(list.admit(identity, peer, open.rights(), invitation)));
      return MemberVerdict.MEMBER_VERDICT_ADMITTED;
    } catch (MembershipException failed) {
      LOG.error("The invited peer {} cannot join. {}", peer, failed.getMessage());
      return MemberVerdict.MEMBER_VERDICT_FAILED;
    }
  }
}
