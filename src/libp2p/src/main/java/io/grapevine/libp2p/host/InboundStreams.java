package io.grapevine.libp2p.host;

import io.grapevine.libp2p.multistream.MultistreamSelect;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.LimitReached;
import io.grapevine.libp2p.resources.Permit;
import io.grapevine.libp2p.transport.DeadlineInput;
import io.grapevine.libp2p.transport.MuxStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves inbound streams, each on a virtual thread: negotiates the protocol, reserves resources and
 * calls the handler. A stream is acknowledged only when its handler starts, so the limit on
 * unacknowledged streams also bounds the number of concurrent negotiations.
 */
final class InboundStreams {
  private static final Logger LOG = LoggerFactory.getLogger(InboundStreams.class);

  private final HostContext host;

  InboundStreams(HostContext host) {
    this.host = host;
  }

  void opened(MuxStream mux) {
    try {
      Permit stream = host.resources().inboundStream(mux.connection().remotePeer());
      Thread.ofVirtual().name("libp2p-inbound").start(() -> serve(mux, stream));
    } catch (LimitReached e) {
      refuse(mux, e);
    }
  }

  private void serve(MuxStream mux, Permit stream) {
    List<Permit> reserved = new ArrayList<>(List.of(stream));
    try {
      ProtocolBinding binding = negotiate(mux);
      PeerId peer = mux.connection().remotePeer();
      reserved.add(
          host.resources()
              .inboundProtocol(peer, binding.protocolId(), binding.inboundStreamsPerPeer()));
      run(mux, binding);
    } catch (LimitReached e) {
      refuse(mux, e);
    } catch (IOException | RuntimeException e) {
      count(HostRefusal.NEGOTIATION_FAILED, mux);
      mux.reset();
      LOG.debug("negotiation on {} failed", mux, e);
    } finally {
      // Release the permits only after the handler has returned and the stream has ended, so that
      // the limits cover both handlers and streams.
      mux.onEnd(() -> reserved.forEach(Permit::close));
    }
  }

  private void refuse(MuxStream mux, LimitReached limit) {
    mux.reset();
    host.refusals().refused(limit);
  }

  private ProtocolBinding negotiate(MuxStream mux) throws IOException {
    DeadlineInput in = Deadline.after(host.times().negotiation()).limit(mux);
    String id = MultistreamSelect.answer(in, mux.output(), host.protocols()::serves);
    mux.readTimeout(MuxStream.DEFAULT_TIMEOUT);
    return host.protocols().find(id).orElseThrow();
  }

  private void run(MuxStream mux, ProtocolBinding binding) {
    String id = binding.protocolId();
    host.observer().streamOpened(id, false);
    try {
      mux.accept();
      if (mux.input().available() == 0) {
        // The dialer may be waiting for the protocol confirmation before it sends. If it has
        // already sent data, the confirmation is sent with the handler's first bytes instead.
        mux.output().flush();
      }
      binding.handler().handle(new HostStream(mux, id, mux.input()));
      mux.close();
    } catch (IOException e) {
      failed(mux, id, e);
    } catch (RuntimeException e) {
      failed(mux, id, e);
      LOG.warn("The handler of {} failed for {}", id, mux.connection().remotePeer(), e);
    }
  }

  private void failed(MuxStream mux, String id, Exception cause) {
    count(HostRefusal.HANDLER_FAILED, mux);
    mux.reset();
    LOG.debug("the handler of {} failed on {}", id, mux, cause);
  }

  /** Counts a failure, unless it was caused by the connection closing. */
  private void count(HostRefusal reason, MuxStream mux) {
    if (mux.connection().usable()) {
      host.refusals().failed(reason);
    }
  }
}
