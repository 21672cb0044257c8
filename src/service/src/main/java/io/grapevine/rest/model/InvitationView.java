package io.grapevine.rest.model;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.membership.Invitation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A line that lets a machine join. */
public record InvitationView(String line, boolean singleUse, @Nullable String warning) {

  /** Warns only of the peer's own addresses, because any others were configured on purpose. */
  public static InvitationView of(Invitation invitation, List<String> own) {

    boolean isLocal =
        invitation.addresses().stream()
            .allMatch(
                it ->
                    isOfOneMachine(it) && own.stream().anyMatch(mine -> mine.startsWith(it + "/")));
    return new InvitationView(
        invitation.toLine(),
        !invitation.ticket().isPool(),
        isLocal
            ? "Other machines may not reach this peer. The line has only addresses that belong to"
                + " one machine or its containers: "
                + invitation.addresses()
                + ". Set grapevine.network.outside-addresses, and invite again."
            : null);
  }

  /**
   * Whether the address is on loopback, or in the range that container engines use (172.16.0.0/12).
   */
  private static boolean isOfOneMachine(Multiaddr address) {
    return address
        .ip()
        .map(
            ip ->
                ip.isLoopbackAddress()
                    || (ip.getAddress()[0] == (byte) 172 && (ip.getAddress()[1] & 0xf0) == 16))
        .orElse(false);
  }
}
