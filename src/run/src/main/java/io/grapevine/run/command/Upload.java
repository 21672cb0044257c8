package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.files.Blocks;
import io.grapevine.files.Node;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Gives trees to the peer, which keeps their blocks for an hour, and then while a job names them.
 * An upload that is repeated sends only what has not arrived.
 *
 * <p>It has two steps. First it is the sink of the files that have changed: it collects their
 * blocks in batches, and sends those that the peer lacks on other threads, while the next ones are
 * read. Then {@link #finish} asks for the trees from the top down, and skips each directory that
 * the peer has whole. So an unchanged project costs one question.
 */
final class Upload implements Blocks.Sink {
  private static final Map<String, String> BYTES =
      Map.of("Content-Type", "application/octet-stream");

  private static final int BATCH_COUNT_MAX = 2000;
  private static final int BATCH_BYTES_MAX = BlobId.BLOCK_SIZE;

  /** So few bytes are sent sooner than a question about them is answered. */
  private static final int UNASKED_BYTES_MAX = 32 << 10;

  private static final int IN_FLIGHT_MAX = 2;

  /** Has the files of the trees. */
  @FunctionalInterface
  interface Source {
    /** Writes the blocks of these contents, which the peer lacks in part or in whole. */
    void write(Collection<BlobId> contents, Blocks.Sink sink) throws IOException;
  }

  private final PeerClient peer;
  private final Semaphore senders = new Semaphore(IN_FLIGHT_MAX);
  private final AtomicLong sentBytes = new AtomicLong();
  private volatile @Nullable Throwable failure;

  // Both guarded by this.
  private Map<BlobId, byte[]> batch = new LinkedHashMap<>();
  private long batchBytes;

  Upload(PeerClient peer) {
    this.peer = peer;
  }

  /** It blocks while the peer is behind, and throws if an earlier batch has failed. */
  @Override
  public Digest write(byte[] block) throws IOException {
    Digest digest = Digest.of(block);
    add(new BlobId(digest, block.length), block);
    return digest;
  }

  private synchronized void add(BlobId id, byte[] block) throws IOException {
    if (batch.put(id, block) == null) {
      batchBytes += block.length;
    }
    if (batchBytes >= BATCH_BYTES_MAX || batch.size() >= BATCH_COUNT_MAX) {
      awaitSenders(1);
      Map<BlobId, byte[]> full = takeBatch();
      Thread.ofPlatform().daemon().name("grapevine-upload").start(() -> sendAndRelease(full));
    }
  }

  private synchronized Map<BlobId, byte[]> takeBatch() {
    Map<BlobId, byte[]> taken = batch;
    batch = new LinkedHashMap<>();
    batchBytes = 0;
    return taken;
  }

  private void sendAndRelease(Map<BlobId, byte[]> blocks) {
    try {
      send(blocks);
    } catch (IOException | RuntimeException | Error failed) {
      failure = failed;
    } finally {
      senders.release();
    }
  }

  private void awaitSenders(int count) throws IOException {
    try {
      senders.acquire(count);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The upload was interrupted.");
    }
    Throwable failed = failure;
    if (failed != null) {
      senders.release(count);
      if (failed instanceof IOException cause) {
        throw cause;
      }
      throw new IllegalStateException(failed);
    }
  }

  /** Returns when the peer has all blocks that were written. */
  private void flush() throws IOException {
    send(takeBatch());
    awaitSenders(IN_FLIGHT_MAX);
    senders.release(IN_FLIGHT_MAX);
  }

  private void send(Map<BlobId, byte[]> blocks) throws IOException {
    if (size(blocks) > UNASKED_BYTES_MAX) {
      List<Node> nodes = new ArrayList<>();
      for (BlobId block : blocks.keySet()) {
        nodes.add(Node.blob(block));
      }
      Set<BlobId> wanted = new HashSet<>();
      for (Node node : FileClient.missing(peer, nodes)) {
        wanted.add(node.block());
      }
      blocks.keySet().retainAll(wanted);
    }
    if (blocks.isEmpty()) {
      return;
    }
    PeerClient.Body body =
        out -> {
          for (Map.Entry<BlobId, byte[]> block : blocks.entrySet()) {
            out.write((block.getKey() + "\n").getBytes(US_ASCII));
            out.write(block.getValue());
          }
        };
    peer.open("POST", FileClient.BLOCKS, BYTES, body).close();
    sentBytes.addAndGet(size(blocks));
  }

  private static long size(Map<BlobId, byte[]> blocks) {
    long size = 0;
    for (byte[] block : blocks.values()) {
      size += block.length;
    }
    return size;
  }

  /**
   * Sends all that the peer still lacks of these trees.
   *
   * @return the ids of the trees, in their order
   */
  List<BlobId> finish(List<Tree> trees, Source files) throws IOException {
    flush();
    List<BlobId> ids = new ArrayList<>();
    Map<Node, Blocks> level = new LinkedHashMap<>();
    for (Tree tree : trees) {
      ids.add(tree.id());
      level.put(Node.tree(ids.getLast()), tree.blocks());
    }
    Set<Node> seen = new HashSet<>();
    Map<BlobId, byte[]> directories = new HashMap<>();
    List<BlobId> contents = new ArrayList<>();
    while (!level.isEmpty()) {
      Map<Node, Blocks> next = new LinkedHashMap<>();
      for (Node node : FileClient.missing(peer, List.copyOf(level.keySet()))) {
        Blocks blocks = level.get(node);
        if (blocks == null || node.isBlob()) {
          contents.add(node.blobId());
          continue;
        }
        byte[] bytes = blocks.read(node.block().digest());
        directories.put(node.block(), bytes);
        for (Node child : node.children(bytes)) {
          if (seen.add(child)) {
            next.put(child, blocks);
          }
        }
      }
      level = next;
    }
    if (!contents.isEmpty()) {
      files.write(contents, this);
    }
    for (Map.Entry<BlobId, byte[]> directory : directories.entrySet()) {
      add(directory.getKey(), directory.getValue());
    }
    flush();
    return ids;
  }

  /** The bytes of the blocks that have gone to the peer. */
  long sentBytes() {
    return sentBytes.get();
  }
}
