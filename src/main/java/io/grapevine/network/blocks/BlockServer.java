package io.grapevine.network.blocks;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Manifest;
import io.grapevine.job.BlobId;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.Sockets;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.BlockAnswer;
import io.grapevine.network.wire.BlockRequest;
import io.grapevine.network.wire.WireFields;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Answers requests for blocks, and checks each stored block before it is sent. A stream holds one
 * frame and one buffer on the heap.
 */
final class BlockServer {
  /** Longest request or answer, in bytes. */
  static final int FRAME_MAX = 128 << 10;

  static final int RECORD_MAX = 4096;
  private static final int STREAMS_PER_PEER = 32;
  private static final int THREADS_MAX = 256;

  private final BlockStore store;
  private final BiFunction<BlobId, PeerId, Optional<ServedTree>> trees;
  private final Consumer<BlobId> repair;
  private final NetworkObserver observer;
  private final Semaphore threads = new Semaphore(THREADS_MAX);

  BlockServer(
      BlockStore store,
      BiFunction<BlobId, PeerId, Optional<ServedTree>> trees,
      Consumer<BlobId> repair,
      NetworkObserver observer) {
    this.store = store;
    this.trees = trees;
    this.repair = repair;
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

  /** Returns whether the stream has ended in order. */
  private boolean serve(Stream stream) throws IOException {
    try {
      while (true) {
        BlockRequest request = WireFields.read(stream.input(), BlockRequest.parser(), FRAME_MAX);
        BlobId id =
            BlobId.ofText(request.getTree()).orElseThrow(() -> new MalformedException("no tree"));
        Optional<ServedTree> tree = trees.apply(id, stream.remotePeer());
        if (tree.isEmpty()) {
          WireFields.send(stream.output(), BlockAnswer.newBuilder().setUnknown(true));
          return true;
        }
        answer(request, tree.get(), stream);
        stream.output().flush();
      }
    } catch (EOFException end) {
      return true;
    } catch (MalformedException malformed) {
      observer.streamMalformed(stream.protocol());
      return false;
    } catch (SocketException | SocketTimeoutException gone) {
      // A download ends its streams as soon as it has all blocks.
      return false;
    }
  }

  private void answer(BlockRequest request, ServedTree tree, Stream stream) throws IOException {
    require(request.getRecord().size() <= RECORD_MAX, "a peer record is too long");
    BlockAnswer.Builder answer = BlockAnswer.newBuilder();
    BitSet wanted = BitSet.valueOf(request.getWanted().asReadOnlyByteBuffer());
    boolean isSource = tree.isShared();
    if (!isSource) {
      BitSet available = tree.received();
      answer.setAvailable(ByteString.copyFrom(available.toByteArray()));
      wanted.and(available);
    } else if (!request.getRecord().isEmpty()) {
      answer.addAllPartners(tree.introduce(stream.remotePeer(), request.getRecord()));
    }
    Manifest known = tree.manifest(wanted.length());
    if (isSource && !known.isWhole()) {
      repair.accept(tree.id());
    }
    Manifest manifest = known.isWhole() ? known : tree.manifest(wanted.length());
    wanted = wanted.get(0, manifest.count());
    long bytesMax = Integer.toUnsignedLong(request.getBytesMax());
    List<Integer> chosen =
        isSource
            ? tree.leastSent(manifest, wanted, bytesMax)
            : ServedTree.some(manifest, wanted, bytesMax);
    if (!(tree instanceof ServedTree.OfContent)
        && !chosen.stream().map(manifest::block).allMatch(store::isIntact)) {
      if (isSource) {
        repair.accept(tree.id());
      }
      chosen.removeIf(number -> !store.isIntact(manifest.block(number)));
    }
    WireFields.send(stream.output(), answer.addAllBlocks(chosen));
    byte[] buffer = new byte[chosen.isEmpty() ? 0 : 64 << 10];
    for (int number : chosen) {
      try (InputStream block = tree.open(manifest.block(number))) {
        for (int count = block.read(buffer); count > 0; count = block.read(buffer)) {
          stream.output().write(buffer, 0, count);
        }
      }
    }
  }
}
