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
 * Serves the streams that peers open, each on a virtual thread: negotiates the protocol, reserves
 * and calls the handler. A stream is acknowledged only when its handler starts, so the limit of
 * unacknowledged streams also limits the running negotiations.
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
      // Only when the handler has returned and the stream has ended, so that neither accumulates.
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
        // The dialer may wait for the agreement before it sends. Otherwise the agreement travels
        // with the first bytes of the handler.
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

  /** Does not count streams that end because their connection does. */
  private void count(HostRefusal reason, MuxStream mux) {
    if (mux.connection().usable()) {
      host.refusals().failed(reason);
    }
  }
}
