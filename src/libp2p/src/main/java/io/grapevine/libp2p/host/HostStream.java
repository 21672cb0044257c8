package io.grapevine.libp2p.host;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.MuxStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Optional;

/** A stream with its protocol. */
record HostStream(MuxStream mux, String protocol, InputStream input) implements Stream {

  @Override
  public PeerId remotePeer() {
    return mux.connection().remotePeer();
  }

  @Override
  public OutputStream output() {
    return mux.output();
  }

  @Override
  public void readTimeout(Duration timeout) {
    mux.readTimeout(timeout);
  }

  @Override
  public void writeTimeout(Duration timeout) {
    mux.writeTimeout(timeout);
  }

  @Override
  public void closeWrite() throws IOException {
    mux.closeWrite();
  }

  @Override
  public void reset() {
    mux.reset();
  }

  @Override
  public void close() {
    mux.close();
  }

  @Override
  public boolean goingAway() {
    return !mux.connection().usable() || mux.connection().unansweredProbeAge().isPositive();
  }

  /** The connection that carries the stream. */
  Optional<PeerLink> linkIn(ConnectionTable table) {
    return table.find(mux.connection());
  }

  @Override
  public String toString() {
    return protocol + " " + mux;
  }
}
