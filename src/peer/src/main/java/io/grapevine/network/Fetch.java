package io.grapevine.network;

import static io.grapevine.network.wire.WireFields.require;

import io.grapevine.files.BlobWriter;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.PackedContent;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.Downloads.Wanted;
import io.grapevine.network.wire.FileRequest;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Gets the blobs that this peer lacks of one payload or result, from the {@link FileServer} of its
 * sender. The list and the body come first, and then the files, thousands in each request.
 *
 * <p>The sender is not trusted. Each blob is hashed while it arrives, and the list has to agree
 * with the manifest. Which blobs need not come is up to the {@link Receiver}.
 */
final class Fetch {
  /** So many fit into one request. */
  private static final int BLOBS_PER_REQUEST = 2_048;

  private static final int LEASE_PARTS = 8;

  private final NetworkContext context;
  private final Downloads downloads;
  private final PeerId sender;
  private final long ticket;
  private final FileFolder.Scope scope;
  private final Receiver receiver;

  private volatile @Nullable Thread thread;
  private volatile @Nullable Stream stream;
  private volatile boolean awaitsSender;
  private volatile boolean isAbandoned;

  /**
   * The attempt that wants the content. It is called on the threads of the fetch, and may block.
   */
  interface Receiver extends Blob.Source {
    /** Whether {@link #open} has this blob already, and the sender is entitled to name it. */
    boolean has(Digest digest, long size) throws IOException;

    /**
     * The missing blobs, which have this size in bytes, fit the disk. Their transfer begins unless
     * this throws.
     */
    default void begins(long bytes) throws DiskFullException {}

    /**
     * Bytes have come, or this peer is itself the cause of a delay. So the lease must not expire.
     */
    void alive();

    void fetched(Content content) throws IOException;

    /** Also gets what {@link #fetched} has thrown. */
    void failed(IOException failure);
  }

  /**
   * @param scope the scope that stores the incoming blobs
   */
  Fetch(
      NetworkContext context,
      Downloads downloads,
      PeerId sender,
      long ticket,
      FileFolder.Scope scope,
      Receiver receiver) {
    this.context = context;
    this.downloads = downloads;
    this.sender = sender;
    this.ticket = ticket;
    this.scope = scope;
    this.receiver = receiver;
  }

  /**
   * Begins on a thread of its own.
   *
   * @param size the size of the whole content, as its award or receipt says
   */
  void start(String mediaType, Bytes manifest, long size, Duration lease) {
    Thread fetching =
        Thread.ofVirtual().name("grapevine-fetch").start(() -> run(mediaType, manifest, size));
    thread = fetching;
    Thread.ofVirtual().name("grapevine-fetch-lease").start(() -> renewLease(fetching, lease));
  }

  /** A wait for another job's transfer, a check of the cache or an fsync may outlast the lease. */
  private void renewLease(Thread fetching, Duration lease) {
    try {
      while (!fetching.join(Duration.ofMillis(Math.max(10, lease.toMillis() / LEASE_PARTS)))) {
        if (!awaitsSender) {
          receiver.alive();
        }
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends the fetch, and keeps what has come for the next one. Never blocks. */
  void stop() {
    Optional.ofNullable(thread).ifPresent(Thread::interrupt);
    Optional.ofNullable(stream).ifPresent(Stream::reset);
  }

  /** Like {@link #stop}, but deletes an unfinished blob, because its rest will never come. */
  void abandon() {
    isAbandoned = true;
    stop();
  }

  private void run(String mediaType, Bytes manifest, long size) {
    try {
      PackedContent packed = new PackedContent(manifest.array());
      require(packed.size() == size, "the content has another size than was announced");
      fetchMissing(packed, packed.parts().toList());
      Content content = packed.unpack(mediaType, receiver);
      content.files().verify();
      require(content.size() == size, "a lone file has a body");
      fetchMissing(packed, () -> content.files().stream().map(FileEntry::blob).iterator());
      receiver.fetched(content);
    } catch (IllegalArgumentException malformed) {
      receiver.failed(new MalformedException(String.valueOf(malformed.getMessage()), malformed));
    } catch (IOException failure) {
      receiver.failed(failure);
    } catch (RuntimeException failure) {
      receiver.failed(new IOException(failure.getMessage(), failure));
    } catch (InterruptedException _) {
      // The attempt has ended.
    } finally {
      scope.allowance().expectNoMore();
    }
  }

  private void fetchMissing(PackedContent packed, Iterable<Blob> blobs)
      throws IOException, InterruptedException {
    SequencedSet<Wanted> missing = new LinkedHashSet<>();
    for (Blob blob : blobs) {
      if (!packed.has(blob.digest(), blob.size()) && !receiver.has(blob.digest(), blob.size())) {
        missing.add(new Wanted(sender, blob.digest(), blob.size()));
      }
    }
    if (!missing.isEmpty()) {
      long bytes = missing.stream().mapToLong(downloads::remaining).sum();
      scope.allowance().expect(bytes);
      receiver.begins(bytes);
    }
    // A fetch has no claim while it waits for another, so two cannot wait for each other.
    while (!missing.isEmpty()) {
      // The small ones come first, since another job may need only those.
      List<Wanted> claimed =
          downloads.claim(
              missing.stream()
                  .limit(BLOBS_PER_REQUEST)
                  .sorted(Comparator.comparingLong(Wanted::size))
                  .toList());
      try {
        download(claimed);
      } finally {
        downloads.release(claimed);
      }
      claimed.forEach(missing::remove);
    }
  }

  private void download(List<Wanted> claimed) throws IOException, InterruptedException {
    SequencedMap<Wanted, BlobWriter> unfinished = new LinkedHashMap<>();
    try {
      for (Wanted key : claimed) {
        // The fetch that had the claim before may have brought it.
        if (!receiver.has(key.digest(), key.size())) {
          unfinished.put(key, downloads.resume(key, scope));
        }
      }
      if (!unfinished.isEmpty()) {
        transfer(unfinished);
      }
    } catch (DiskFullException | MalformedException hopeless) {
      isAbandoned = true;
      throw hopeless;
    } finally {
      unfinished.forEach(isAbandoned ? (_, begun) -> begun.discard() : downloads::keep);
    }
  }

  /** Fills and finishes these writers, and removes each from the map. */
  private void transfer(SequencedMap<Wanted, BlobWriter> unfinished)
      throws IOException, InterruptedException {
    FileRequest.Builder request = FileRequest.newBuilder().setTicket(ticket);
    unfinished.forEach(
        (key, begun) ->
            request
                .addBlobsBuilder()
                .setDigest(WireFields.digest(key.digest()))
                .setOffset(begun.size()));
    CompletableFuture<Boolean> permit = downloads.permit(sender);
    try {
      awaitsSender = true;
      Stream open =
          context.host().open(sender, List.of(Topics.FILES_PROTOCOL), FileServer.MAX_STALL);
      stream = open;
      open.readTimeout(FileServer.MAX_STALL);
      WireFields.send(open.output(), request);
      byte[] buffer = new byte[WorkStream.MAX_CONTENT];
      while (!unfinished.isEmpty()) {
        Wanted key = unfinished.firstEntry().getKey();
        receive(open.input(), buffer, unfinished.firstEntry().getValue(), key.size());
        Blob blob = unfinished.pollFirstEntry().getValue().finishIn(scope);
        require(blob.digest().equals(key.digest()), "a file is not the one that was announced");
        downloads.release(List.of(key));
      }
      stream = null;
      open.close();
    } finally {
      Optional.ofNullable(stream).ifPresent(Stream::reset);
      awaitsSender = false;
      permit.complete(true);
    }
  }

  private void receive(InputStream in, byte[] buffer, BlobWriter writer, long size)
      throws IOException {
    while (writer.size() < size) {
      awaitsSender = true;
      int count = in.read(buffer, 0, (int) Math.min(buffer.length, size - writer.size()));
      awaitsSender = false;
      require(count >= 0, "the stream ends within a file");
      receiver.alive();
      writer.write(buffer, 0, count);
      context.observer().fileBytesMoved(count, false);
    }
  }
}
