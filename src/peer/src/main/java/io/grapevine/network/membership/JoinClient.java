package io.grapevine.network.membership;

import com.google.protobuf.ByteString;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.host.DialException.Reason;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.Greeting;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.Statement;
import io.grapevine.network.wire.MemberMessage;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Redeems an invitation with the machine that issued it. Runs before the local peer starts. */
public final class JoinClient {
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private static final Set<Reason> SILENT =
      Set.of(Reason.NO_ADDRESS, Reason.TIMEOUT, Reason.REFUSED);

  private JoinClient() {}

  /**
   * Joins the invitation's network, replacing the network stored in the file. If this machine is
   * already a member, it retains its state and updates the inviter's addresses. On failure, the
   * file is unchanged.
   *
   * @throws MembershipException if the inviter refuses, or another peer answers
   * @throws DialException if no peer answers within 20 seconds
   * @throws IOException if the file cannot be written
   */
  public static void join(Invitation invitation, KeyPair identity, MembershipFile file)
      throws MembershipException, IOException {
    Invitation.Ticket ticket = invitation.ticket();

    MemberList list = accepted(ask(invitation, ticket, identity), ticket, identity.peerId());
    NetworkState known = read(file).orElse(null);
    NetworkState state =
        known != null && hasStayedMember(identity.peerId(), known.list(), list)
            ? known.withList(list.with(known.list().statements()))
            : NetworkState.of(List.of(invitation.key()), list);
    file.save(state.joined(inviterAt(invitation), poolProof(ticket, identity.peerId())));
  }

  private static List<Multiaddr> inviterAt(Invitation invitation) {
    return invitation.addresses().stream()
        .map(one -> one.withPeer(invitation.inviter().toMultihash()))
        .toList();
  }

  private static @Nullable Statement poolProof(Invitation.Ticket ticket, PeerId self) {
    return ticket.isPool() ? MemberList.poolProof(ticket, self) : null;
  }

  /**
   * Whether the file lists the peer as a member of the invitation's network. The network key alone
   * proves nothing, since removed machines still have it.
   */
  public static boolean isMember(Invitation invitation, PeerId self, MembershipFile file) {
    return read(file)
        .filter(
            known ->
                known.list().id().equals(invitation.ticket().network())
                    && known.list().rightsOf(known.entryOf(self)).isPresent())
        .isPresent();
  }

  /**
   * Returns whether the peer has already redeemed this invitation, according to the file. If so,
   * and the invitation is for a pool, the file is updated with the invitation's addresses, which
   * may be newer. The inviter need not be online.
   */
  public static boolean rejoin(Invitation invitation, PeerId self, MembershipFile file)
      throws IOException {
    if (!hasRedeemed(invitation, self, file)) {
      return false;
    }
    NetworkState known = file.load();
    if (invitation.ticket().isPool() && !known.inviter().equals(inviterAt(invitation))) {
      file.save(known.joined(inviterAt(invitation), known.poolProof()));
    }
    return true;
  }

  private static boolean hasRedeemed(Invitation invitation, PeerId self, MembershipFile file) {
    Invitation.Ticket ticket = invitation.ticket();
    Statement proof = poolProof(ticket, self);
    if (proof != null) {
      return read(file).map(NetworkState::poolProof).filter(proof::equals).isPresent();
    }
    return read(file)
        .map(NetworkState::list)
        .filter(list -> list.admittedWith(Digest.of(ticket.secret().toBytes())).contains(self))
        .isPresent();
  }

  /** Whether the file lists the peer as a member of a network that it did not found. */
  public static boolean hasJoined(PeerId self, MembershipFile file) {
    return read(file)
        .filter(known -> known.poolProof() != null || known.list().inviterOf(self).isPresent())
        .isPresent();
  }

  private static Optional<NetworkState> read(MembershipFile file) {
    try {
      return Optional.of(file.load());
    } catch (IOException missingOrBroken) {
      return Optional.empty(); // Joining fixes both a missing and a corrupt file.
    }
  }

  /**
   * Whether this machine has been a member without interruption. If not, its old addresses and
   * invitations are discarded.
   */
  private static boolean hasStayedMember(PeerId self, MemberList before, MemberList after) {
    return before.id().equals(after.id())
        && before.members().contains(self)
        && Objects.equals(before.removalCounts().get(self), after.removalCounts().get(self));
  }

  private static MemberMessage ask(
      Invitation invitation, Invitation.Ticket ticket, KeyPair identity)
      throws MembershipException, DialException {
    if (invitation.inviter().equals(identity.peerId())) {
      throw new MembershipException(
          "This machine created the invitation, or has a copy of its data. Run grapevine serve"
              + " --join on the new machine, in a folder of its own.");
    }
    Digest proof = Invitations.proof(Digest.of(ticket.secret().toBytes()), identity.peerId());
    Request request =
        new Request(
            invitation.key(),
            MemberCodec.message(
                    Optional.ofNullable(poolProof(ticket, identity.peerId())).stream().toList())
                .setSecret(ByteString.copyFrom(proof.toBytes()))
                .build());
    String failure = "it does not accept invitations";
    try (Host host = Host.builder().keyPair(identity).network(request).build()) {
      host.start();
      dial(host, invitation, request);
    } catch (IOException failed) {
      if (request.answer == null
          && failed instanceof DialException dial
          && SILENT.contains(dial.reason())) {
        throw dial;
      }
      failure = failed.getMessage();
    }
    MemberMessage answer = request.answer;
    if (answer == null) {
      throw new MembershipException(
          ("The address of the inviting machine has changed, or that machine is now in a different"
                  + " network (%s). Run grapevine invite again.")
              .formatted(failure));
    }
    return answer;
  }

  /**
   * Dials the inviter. If a peer with another id responds, retries without an expected id, because
   * the inviter may be an application or a cluster, where any instance can admit the machine.
   */
  private static void dial(Host host, Invitation invitation, Request request) throws IOException {
    try {
      host.connect(invitation.inviter(), invitation.addresses(), LIMIT);
    } catch (DialException failed) {
      for (Multiaddr address : invitation.addresses()) {
        if (request.answer == null && !SILENT.contains(failed.reason())) {
          try {
            host.connect(address, LIMIT);
          } catch (IOException also) {
            failed.addSuppressed(also);
          }
        }
      }
      throw failed;
    }
  }

  private static MemberList accepted(MemberMessage answer, Invitation.Ticket ticket, PeerId self)
      throws MembershipException {
    String refusal =
        switch (answer.getVerdict()) {
          case MEMBER_VERDICT_ADMITTED -> null;
          case MEMBER_VERDICT_INVITATION_USED ->
              "The invitation has already been used. Run grapevine invite again: each machine needs"
                  + " its own invitation. If you did not use it, run members on the inviting"
                  + " machine and remove the unknown member.";
          case MEMBER_VERDICT_INVITATION_EXPIRED ->
              "The invitation is no longer valid. Invitations expire after a day, or when a"
                  + " machine is removed. Run grapevine invite again.";
          case MEMBER_VERDICT_NO_MEMBER ->
              "This invitation's pool was removed. Run grapevine invite --pool again.";
          default ->
              "The inviting machine cannot store another member. Check its log for the reason.";
        };
    if (refusal != null) {
      throw new MembershipException(refusal);
    }
    try {
      MemberList list = MemberList.of(MemberCodec.statements(answer));
      WireFields.require(
          list.id().equals(ticket.network())
              && list.rightsOf(ticket.isPool() ? ticket.poolKey().peerId() : self).isPresent(),
          "it does not admit this machine to the network of the invitation");
      return list;
    } catch (MalformedException wrong) {
      throw new MembershipException(
          "The inviting machine sent an invalid response: %s. Run grapevine invite again."
              .formatted(wrong.getMessage()));
    }
  }

  /**
   * A stub network used only for joining. It sends the proof of invitation in the greeting, records
   * the response, and then rejects the connection.
   */
  private static final class Request implements PrivateNetwork, Greeting {
    private final PreSharedKey key;
    private final MemberMessage proof;
    private volatile @Nullable MemberMessage answer;

    Request(PreSharedKey key, MemberMessage proof) {
      this.key = key;
      this.proof = proof;
    }

    @Override
    public List<PreSharedKey> keys() {
      return List.of(key);
    }

    @Override
    public Optional<Greeting> greeting() {
      return Optional.of(this);
    }

    @Override
    public boolean admits(PeerId peer, PreSharedKey used) {
      return false;
    }

    @Override
    public String protocol() {
      return MemberGreeting.PROTOCOL;
    }

    @Override
    public void exchange(PeerId peer, boolean outbound, InputStream in, OutputStream out)
        throws IOException {
      WireFields.send(out, proof.toBuilder());
      answer = WireFields.read(in, MemberMessage.parser(), MemberCodec.MAX_LIST_BYTES);
    }
  }
}
