package io.grapevine.files.exchange;

import com.google.protobuf.ByteString;
import io.grapevine.files.wire.BlockAnswer;
import io.grapevine.files.wire.BlockRequest;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.WireFields;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Accepts the streams on which peers ask for blocks, and gives each a thread. */
final class BlockServer {
  private static final Logger LOG = LoggerFactory.getLogger(BlockServer.class);

  /** Longest frame, in bytes. */
  static final int FRAME_MAX = 64 << 10;

  /** Most blocks that one request wants. */
  static final int WANTED_MAX = 1024;

  /**
   * The maximum number of blocks that one answer pushes. The next constant limits their total size.
   */
  static final int PUSHED_MAX = 256;

  static final int PUSHED_BYTES_MAX = 256 << 10;

  static final int RECORD_MAX = 4096;
  private static final int STREAMS_PER_PEER = 32;
  private static final int THREADS_MAX = 256;

  /** Authorizes each request for blocks. */
  @FunctionalInterface
  interface Permissions {
    Optional<AllowedBlocks> find(BlobId id, PeerId asker, ByteString ticket);
  }

  private final Permissions permissions;
  private final NetworkObserver observer;
  private final Semaphore threads = new Semaphore(THREADS_MAX);
  private final Map<PeerId, LinkRate> rates = new BoundedMap<>(1024);

  BlockServer(Permissions permissions, NetworkObserver observer) {
    this.permissions = permissions;
    this.observer = observer;
  }

  ProtocolBinding binding() {
    return new ProtocolBinding(Topics.BLOCKS_PROTOCOL, STREAMS_PER_PEER, this::handle);
  }

  private void handle(Stream stream) throws IOException {
    if (!threads.tryAcquire()) {
      stream.reset();
      return;
    }
    FutureTask<Boolean> served = new FutureTask<>(() -> serve(stream));
    try {
      Thread.ofPlatform().daemon().name("blocks-send").start(served);
      if (!served.get()) {
        stream.reset();
      }
    } catch (ExecutionException failed) {
      throw new IOException("blocks cannot be served", failed.getCause());
    } catch (InterruptedException interrupted) {
      throw Sockets.interrupted(interrupted);
    } finally {
      threads.release();
    }
  }

  private synchronized LinkRate rate(PeerId peer) {
    return rates.computeIfAbsent(peer, _ -> new LinkRate());
  }

  /** Serves requests, and returns whether the stream can be closed gracefully rather than reset. */
  private boolean serve(Stream stream) throws IOException {
    try (PieceOutput out = new PieceOutput(stream.output(), rate(stream.remotePeer()))) {
      try {
        while (answer(stream, out)) {
          out.flush();
        }
      } catch (EOFException end) {
        return true;
      } catch (MalformedException malformed) {
        observer.streamMalformed(stream.protocol());
        return false;
      } catch (SocketException | SocketTimeoutException gone) {
        // A download ends its streams as soon as it has all blocks.
        return false;
      } catch (IOException unreadable) {
        // The stream ends in the middle of a block. The fetcher keeps the earlier blocks and asks
        // again.
        LOG.debug("A block cannot be sent to {}", stream.remotePeer(), unreadable);
      }
      out.flush();
      return true;
    }
  }

  /** Answers one request, and returns whether to go on serving the stream. */
  private boolean answer(Stream stream, PieceOutput out) throws IOException {
    BlockRequest request = WireFields.read(stream.input(), BlockRequest.parser(), FRAME_MAX);
    BlobId id =
        BlobId.ofText(request.getTree()).orElseThrow(() -> new MalformedException("no tree"));
    Optional<AllowedBlocks> served = permissions.find(id, stream.remotePeer(), request.getTicket());
    if (served.isEmpty()) {
      WireFields.send(out, BlockAnswer.newBuilder().setUnknown(true));
      return false;
    }
    out.mayCompress(!request.getBusy());
    new BlockResponse(request, served.get(), out).send();
    return true;
  }
}
