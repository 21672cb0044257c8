package io.grapevine.rest.model;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.membership.Invitation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An invitation, encoded as one line of text, with which a machine can join the network. */
public record InvitationView(String line, boolean singleUse, @Nullable String warning) {

  /**
   * Creates the view, with a warning if the invitation has only local addresses. Addresses other
   * than the peer's own never cause a warning, because they were configured deliberately.
   */
  public static InvitationView of(Invitation invitation, List<String> own) {

    boolean isLocal =
        invitation.addresses().stream()
            .allMatch(
                it ->
                    isMachineLocal(it) && own.stream().anyMatch(mine -> mine.startsWith(it + "/")));
    return new InvitationView(
        invitation.toLine(),
        !invitation.ticket().isPool(),
        isLocal
            ? "Other machines may not be able to reach this peer. The invitation contains only"
                + " loopback or container addresses: "
                + invitation.addresses()
                + ". Set grapevine.network.outside-addresses, and invite again."
            : null);
  }

  /**
   * Whether the address is on loopback, or in the range that container engines use (172.16.0.0/12).
   */
  private static boolean isMachineLocal(Multiaddr address) {
    return address
        .ip()
        .map(
            ip ->
                ip.isLoopbackAddress()
                    || (ip.getAddress()[0] == (byte) 172 && (ip.getAddress()[1] & 0xf0) == 16))
        .orElse(false);
  }
}
