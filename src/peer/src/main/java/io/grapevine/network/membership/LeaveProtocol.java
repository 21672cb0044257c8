package io.grapevine.network.membership;

import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.MembershipException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The protocol by which a member asks an administrator to remove it. Opening the stream is the
 * request, and a one-byte response confirms the removal.
 */
final class LeaveProtocol {
  private static final Logger LOG = LoggerFactory.getLogger(LeaveProtocol.class);
  private static final String PROTOCOL = "/grapevine/1/leave";
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final int REMOVED = 1;

  private LeaveProtocol() {}

  /** Returns the protocol handler for the administrator's side. */
  static ProtocolBinding binding(Membership membership) {
    return new ProtocolBinding(
        PROTOCOL,
        1,
        stream -> {
          try {
            membership.remove(stream.remotePeer());
            stream.output().write(REMOVED);
            stream.output().flush();
          } catch (MembershipException refused) {
            LOG.warn("Peer {} cannot leave. {}", stream.remotePeer(), refused.getMessage());
          }
          stream.closeWrite();
        });
  }

  /** Returns whether the administrator has confirmed the removal of this host. */
  static boolean request(Host host, PeerId administrator) {
    try (Stream stream = host.openConnected(administrator, List.of(PROTOCOL), LIMIT)) {
      stream.closeWrite();
      stream.readTimeout(LIMIT);
      return stream.input().read() == REMOVED;
    } catch (IOException lost) {
      LOG.debug("The administrator {} did not answer", administrator, lost);
      return false;
    }
  }
}
