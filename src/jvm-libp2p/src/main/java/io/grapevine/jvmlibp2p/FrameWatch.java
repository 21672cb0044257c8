package io.grapevine.jvmlibp2p;

import io.libp2p.core.Connection;
import io.libp2p.etc.util.netty.mux.MuxId;
import io.libp2p.mux.yamux.YamuxFrame;
import io.libp2p.mux.yamux.YamuxType;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.AttributeKey;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Observes a connection's outbound Yamux frames, and notifies each stream's {@link SendGate} when
 * its data has been written to the socket. The library offers no other way to find this out.
 */
final class FrameWatch extends ChannelOutboundHandlerAdapter {
  private static final AttributeKey<FrameWatch> KEY =
      AttributeKey.valueOf(FrameWatch.class, "connection");

  private final Map<Long, SendGate> gates = new ConcurrentHashMap<>();

  /** Installs the handler on a connection before its first frame is sent. */
  static void install(Connection connection) {
    connection.pushHandler(new FrameWatch());
  }

  /** Reports the stream's written bytes to the gate until the stream closes. */
  static void follow(Channel stream, SendGate gate) {
    @Nullable FrameWatch watch = stream.parent().attr(KEY).get();
    if (watch != null && stream.id() instanceof MuxId id) {
      watch.gates.put(id.getId(), gate);
      stream.closeFuture().addListener(_ -> watch.gates.remove(id.getId(), gate));
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ctx.channel().attr(KEY).set(this);
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    ChannelPromise followed = promise;
    if (message instanceof YamuxFrame frame && frame.getType() == YamuxType.DATA) {
      SendGate gate = gates.get(frame.getId().getId());
      int bytes = Math.toIntExact(frame.getLength());
      if (gate != null && bytes > 0) {
        followed = promise.unvoid();
        followed.addListener(_ -> gate.release(bytes));
      }
    }
    var _ = ctx.write(message, followed);
  }
}
