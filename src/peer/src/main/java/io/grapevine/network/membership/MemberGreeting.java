package io.grapevine.network.membership;

import static io.grapevine.network.membership.MemberCodec.MAX_GREETING_BYTES;
import static io.grapevine.network.wire.MemberVerdict.MEMBER_VERDICT_ADMITTED;
import static io.grapevine.network.wire.MemberVerdict.MEMBER_VERDICT_NO_MEMBER;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.Greeting;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.Statement;
import io.grapevine.network.wire.MemberMessage;
import io.grapevine.network.wire.MemberVerdict;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The handshake that precedes admitting a connection, with one message in each direction. Each side
 * presents the statements that prove its membership, so no third machine is needed. A joining peer
 * presents its invitation instead.
 */
final class MemberGreeting implements Greeting {
  static final String PROTOCOL = "/grapevine/1/greeting";

  private final ListedMembership membership;
  private final PeerId self;

  MemberGreeting(ListedMembership membership, PeerId self) {
    this.membership = membership;
    this.self = self;
  }

  @Override
  public String protocol() {
    return PROTOCOL;
  }

  @Override
  public void exchange(PeerId peer, boolean outbound, InputStream in, OutputStream out)
      throws IOException {
    if (outbound) {
      WireFields.send(out, statementsFor(peer, true));
    }
    MemberMessage theirs = WireFields.read(in, MemberMessage.parser(), MAX_GREETING_BYTES);
    if (!outbound && !theirs.getSecret().isEmpty()) {
      WireFields.send(out, redeem(peer, theirs));
      return;
    }
    membership.learn(peer, MemberCodec.statements(theirs));
    if (!outbound) {
      boolean admits = membership.isMember(peer);
      MemberVerdict verdict = admits ? MEMBER_VERDICT_ADMITTED : MEMBER_VERDICT_NO_MEMBER;
      WireFields.send(out, statementsFor(peer, admits).setVerdict(verdict));
    } else if (theirs.getVerdict() != MEMBER_VERDICT_ADMITTED) {
      throw new IOException("this machine is not on its list of members, and needs an invitation");
    }
  }

  private MemberMessage.Builder statementsFor(PeerId peer, boolean withProof) {
    MemberList list = membership.state().list();
    List<Statement> shown = new ArrayList<>();

    shown.addAll(withProof ? list.proofOf(membership.entryOf(self)) : List.of());
    Optional.ofNullable(membership.state().poolProof()).ifPresent(shown::add);
    shown.addAll(withProof ? membership.delegations(false) : List.of());
    shown.addAll(list.newsFor(membership.entryOf(peer)));
    // Statements that do not fit follow later with the full list. The margin allows for protobuf
    // framing.
    int bytesLeft = MAX_GREETING_BYTES - MAX_GREETING_BYTES / 16;
    List<Statement> fitting = new ArrayList<>();
    for (Statement statement : shown.stream().distinct().toList()) {
      if (statement.size() <= bytesLeft) {
        bytesLeft -= statement.size();
        fitting.add(statement);
      }
    }
    return MemberCodec.message(fitting);
  }

  private MemberMessage.Builder redeem(PeerId peer, MemberMessage request) throws IOException {
    MemberVerdict verdict;
    if (request.getStatementsCount() == 0) {
      verdict = membership.redeem(peer, WireFields.digest(request.getSecret()));
    } else {
      membership.refresh();
      membership.learn(peer, MemberCodec.statements(request));
      verdict = membership.isMember(peer) ? MEMBER_VERDICT_ADMITTED : MEMBER_VERDICT_NO_MEMBER;
    }
    NetworkState state = membership.state();
    if (verdict != MEMBER_VERDICT_ADMITTED) {
      return MemberMessage.newBuilder().setVerdict(verdict);
    }
    return MemberCodec.message(state.list().statements()).setVerdict(verdict);
  }
}
