package io.grapevine.network.membership;

import io.grapevine.libp2p.fuzz.Claims;
import io.grapevine.libp2p.fuzz.DecoderFuzz;
import io.grapevine.libp2p.fuzz.FuzzTarget;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.Statement;
import io.grapevine.network.wire.MemberMessage;
import io.grapevine.network.wire.WireFields;
import java.util.List;

/** The statements about members that a peer shows. */
public final class MemberFuzz {
  /** The seeds have four statements, and each check of a signature allocates. */
  private static final int ALLOWANCE_BYTES = 1 << 20;

  private MemberFuzz() {}

  public static FuzzTarget target() {
    return new DecoderFuzz("members", MalformedException.class, ALLOWANCE_BYTES, MemberFuzz::check);
  }

  private static void check(byte[] input) throws MalformedException {
    List<Statement> shown = MemberCodec.statements(WireFields.parse(MemberMessage.parser(), input));
    MemberList list = MemberList.of(shown);
    Claims.that(list.members().containsAll(list.administrators()), "an administrator is no member");
    Claims.that(!list.administrators().isEmpty(), "the founder was removed");
    Claims.equal(list.statements(), list.with(shown.reversed()).statements(), "read again");
  }
}
