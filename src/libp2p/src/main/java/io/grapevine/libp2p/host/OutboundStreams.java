package io.grapevine.libp2p.host;

import io.grapevine.libp2p.host.DialException.Reason;
import io.grapevine.libp2p.multistream.MultistreamSelect;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.LimitReached;
import io.grapevine.libp2p.resources.Permit;
import io.grapevine.libp2p.transport.DeadlineInput;
import io.grapevine.libp2p.transport.MuxStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Opens outbound streams and negotiates their protocol. If Identify has reported that the peer
 * supports one of the protocols, the stream is usable immediately and the confirmation is read
 * later, which saves a round trip.
 */
final class OutboundStreams {
  private final HostContext host;
  private final Dialer dialer;

  OutboundStreams(HostContext host, Dialer dialer) {
    this.host = host;
    this.dialer = dialer;
  }

  /**
   * Opens a stream on the preferred connection of a peer.
   *
   * @param mayDial whether to dial the peer if it is not connected
   */
  Stream open(PeerId peer, List<String> ids, Deadline deadline, boolean mayDial)
      throws IOException {
    MuxStream mux = reserve(peer, () -> openMux(peer, deadline, mayDial));
    // js-libp2p (at least 3.3) resets a stream, or misses its FIN, if the protocol proposal, the
    // request and the FIN arrive together. A full negotiation keeps them apart.
    Set<String> known = host.store().isJs(peer) ? Set.of() : host.store().protocols(peer);
    for (String id : ids) {
      if (known.contains(id)) {
        return begin(mux, id, deadline);
      }
    }
    return negotiate(mux, ids, deadline);
  }

  /** Selects a protocol that the peer has advertised, without waiting for its confirmation. */
  private Stream begin(MuxStream mux, String id, Deadline deadline) throws IOException {
    boolean begun = false;
    try {
      // Set a timeout, because the write blocks while too much data is buffered for this peer.
      mux.writeTimeout(deadline.left());
      MultistreamSelect.begin(mux.output(), id);
      begun = true;
      return ready(mux, id, new ConfirmingInput(mux, id));
    } catch (SocketTimeoutException e) {
      throw new DialException(Reason.LIMIT, "no memory is left for a stream to this peer", e);
    } finally {
      if (!begun) {
        mux.reset();
      }
    }
  }

  /** Opens a stream on the given connection and waits for the protocol negotiation to complete. */
  Stream openOn(PeerLink link, List<String> ids, Deadline deadline) throws IOException {
    return negotiate(
        reserve(link.peer(), () -> link.connection().open(deadline.left())), ids, deadline);
  }

  /** Opens a stream whose protocol is not negotiated yet. */
  @FunctionalInterface
  private interface Opening {
    MuxStream run() throws IOException;
  }

  private MuxStream reserve(PeerId peer, Opening opening) throws IOException {
    Permit permit;
    try {
      permit = host.resources().outboundStream(peer);
    } catch (LimitReached e) {
      throw host.refusals().refusedDial(e);
    }
    try {
      MuxStream mux = opening.run();
      mux.onEnd(permit::close);
      return mux;
    } catch (IOException | RuntimeException failed) {
      permit.close();
      throw failed;
    }
  }

  private MuxStream openMux(PeerId peer, Deadline deadline, boolean mayDial) throws IOException {
    for (PeerLink link : host.table().forStreams(peer)) {
      Optional<MuxStream> mux = tryOpen(link, deadline);
      if (mux.isPresent()) {
        return mux.get();
      }
    }
    if (!mayDial) {
      throw new DialException(Reason.CLOSED, "not connected to " + peer);
    }
    return tryOpen(dialer.dial(peer, deadline), deadline)
        .orElseThrow(
            () ->
                new DialException(Reason.CLOSED, "connection to " + peer + " closed immediately"));
  }

  /**
   * Opens a stream, or returns empty if this connection accepts no more streams, so that the caller
   * can try another one.
   */
  private static Optional<MuxStream> tryOpen(PeerLink link, Deadline deadline) throws IOException {
    if (!link.connection().usable()) {
      return Optional.empty();
    }
    try {
      return Optional.of(link.connection().open(deadline.left()));
    } catch (SocketTimeoutException e) {
      throw new DialException(Reason.LIMIT, "too many streams to " + link.peer() + " are open", e);
    } catch (SocketException e) {
      return Optional.empty();
    }
  }

  private Stream negotiate(MuxStream mux, List<String> ids, Deadline deadline) throws IOException {
    boolean agreed = false;
    try {
      mux.writeTimeout(deadline.left());
      DeadlineInput in = Deadline.after(deadline.atMost(host.times().negotiation())).limit(mux);
      Optional<String> id = MultistreamSelect.propose(in, mux.output(), ids);
      if (id.isEmpty()) {
        throw new DialException(
            Reason.PROTOCOL_UNSUPPORTED,
            mux.connection().remotePeer() + " supports none of " + ids);
      }
      agreed = true;
      mux.readTimeout(MuxStream.DEFAULT_TIMEOUT);
      return ready(mux, id.get(), mux.input());
    } catch (SocketTimeoutException e) {
      throw new DialException(Reason.TIMEOUT, "protocol negotiation timed out for " + ids, e);
    } finally {
      if (!agreed) {
        mux.reset();
      }
    }
  }

  private Stream ready(MuxStream mux, String id, InputStream input) {
    mux.writeTimeout(MuxStream.DEFAULT_TIMEOUT);
    host.observer().streamOpened(id, true);
    return new HostStream(mux, id, input);
  }

  /**
   * Reads the remote's protocol confirmation before the first byte, and fails if the protocol was
   * rejected.
   */
  private final class ConfirmingInput extends InputStream {
    private final MuxStream mux;
    private final String protocol;
    private boolean confirmed;

    ConfirmingInput(MuxStream mux, String protocol) {
      this.mux = mux;
      this.protocol = protocol;
    }

    @Override
    public int read() throws IOException {
      confirm();
      return mux.input().read();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      confirm();
      return mux.input().read(target, offset, length);
    }

    @Override
    public int available() throws IOException {
      return confirmed ? mux.input().available() : 0;
    }

    private void confirm() throws IOException {
      if (!confirmed && !MultistreamSelect.confirm(mux.input(), protocol)) {
        mux.reset();
        host.store().forgetProtocol(mux.connection().remotePeer(), protocol);
        throw new ProtocolException("the peer rejected a protocol that it had advertised");
      }
      confirmed = true;
    }
  }
}
