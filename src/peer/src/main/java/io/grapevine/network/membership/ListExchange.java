package io.grapevine.network.membership;

import static io.grapevine.network.membership.MemberCodec.MAX_LIST_BYTES;

import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.Statement;
import io.grapevine.network.wire.MemberMessage;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Synchronizes the full member list with the connected peers of one host. */
final class ListExchange {
  static final String PROTOCOL = "/grapevine/1/members";

  private static final Logger LOG = LoggerFactory.getLogger(ListExchange.class);
  private static final int STREAMS_PER_PEER = 2;
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final Host host;
  private final ListedMembership membership;

  /** The peers with an exchange in progress. The value is true if another exchange must follow. */
  private final Map<PeerId, Boolean> running = new ConcurrentHashMap<>();

  ListExchange(Host host, ListedMembership membership) {
    this.host = host;
    this.membership = membership;
  }

  Host host() {
    return host;
  }

  void register() {
    host.register(new ProtocolBinding(PROTOCOL, STREAMS_PER_PEER, this::answer));
  }

  /** Sends the list in the background, retrying until it succeeds or the peer disconnects. */
  void send(PeerId peer) {
    if (running.put(peer, true) == null) {
      Thread.ofVirtual().name("grapevine-members").start(() -> repeat(peer));
    }
  }

  private void repeat(PeerId peer) {
    try {
      do {
        running.put(peer, false);
        while (host.isConnected(peer)
            && host.peerStore().protocols(peer).contains(PROTOCOL)
            && !ask(peer)) {
          Thread.sleep(INTERVAL);
        }
      } while (!running.remove(peer, false));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean ask(PeerId peer) {
    try (Stream stream = host.openConnected(peer, List.of(PROTOCOL), LIMIT)) {
      WireFields.send(stream.output(), MemberCodec.message(listFor(stream)));
      receive(stream);
      return true;
    } catch (IOException failed) {
      LOG.debug("The member list exchange with {} failed", peer, failed);
      return false;
    }
  }

  private void answer(Stream stream) throws IOException {
    List<Statement> theirs = receive(stream);
    List<Statement> own = listFor(stream);
    WireFields.send(stream.output(), MemberCodec.message(own.equals(theirs) ? List.of() : own));
    stream.closeWrite();
  }

  private List<Statement> receive(Stream stream) throws IOException {
    stream.readTimeout(LIMIT);
    List<Statement> theirs =
        MemberCodec.statements(
            WireFields.read(stream.input(), MemberMessage.parser(), MAX_LIST_BYTES));
    membership.learn(stream.remotePeer(), theirs);
    return theirs;
  }

  /**
   * Returns the statements that the remote peer may see. A removed peer stays connected for a
   * moment, and gets only the statements that concern it.
   */
  private List<Statement> listFor(Stream stream) {
    MemberList list = membership.state().list();

    PeerId peer = stream.remotePeer();
    return membership.isMember(peer)
        ? java.util.stream.Stream.concat(
                list.statements().stream(), membership.delegations(true).stream())
            .toList()
        : list.newsFor(membership.entryOf(peer));
  }
}
