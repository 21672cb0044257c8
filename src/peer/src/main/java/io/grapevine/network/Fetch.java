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
 * Downloads the missing blobs of one payload or result from the sender's {@link FileServer}. The
 * file list and the body are fetched first, followed by the files in batches of up to 2,048.
 *
 * <p>The sender is not trusted. Each blob is hashed as it arrives, and the file list must match the
 * manifest. The {@link Receiver} decides which blobs are already available locally.
 */
final class Fetch {
  /** Maximum number of blobs per request, chosen so that a request fits in one frame. */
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
   * Callbacks for the attempt that needs the content. They run on the fetch's threads and may
   * block.
   */
  interface Receiver extends Blob.Source {
    /**
     * Whether the blob is already available from {@link #open} and the sender is allowed to
     * reference it without sending it.
     */
    boolean has(Digest digest, long size) throws IOException;

    /**
     * Called with the total size of the missing blobs, once the disk space check has passed.
     * Throwing prevents the transfer.
     */
    default void beforeTransfer(long bytes) throws DiskFullException {}

    /** Called to renew the lease when data arrives, or while the delay is on this peer's side. */
    void renewLease();

    void fetched(Content content) throws IOException;

    /** Called if the fetch fails, or if {@link #fetched} throws. */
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
   * Starts the fetch on a new thread.
   *
   * @param size the total size of the content, as stated in the award or receipt
   */
  void start(String mediaType, Bytes manifest, long size, Duration lease) {
    Thread fetching =
        Thread.ofVirtual().name("grapevine-fetch").start(() -> run(mediaType, manifest, size));
    thread = fetching;
    Thread.ofVirtual().name("grapevine-fetch-lease").start(() -> renewLease(fetching, lease));
  }

  /**
   * Renews the lease during local delays that may outlast it, such as waiting for another job's
   * transfer, verifying the cache, or an fsync.
   */
  private void renewLease(Thread fetching, Duration lease) {
    try {
      while (!fetching.join(Duration.ofMillis(Math.max(10, lease.toMillis() / LEASE_PARTS)))) {
        if (!awaitsSender) {
          receiver.renewLease();
        }
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
    }
  }

  /** Stops the fetch, retaining partial data so that a later fetch can resume. Never blocks. */
  void stop() {
    Optional.ofNullable(thread).ifPresent(Thread::interrupt);
    Optional.ofNullable(stream).ifPresent(Stream::reset);
  }

  /** Like {@link #stop}, but discards partial data because the download will not be resumed. */
  void abandon() {
    isAbandoned = true;
    stop();
  }

  private void run(String mediaType, Bytes manifest, long size) {
    try {
      PackedContent packed = new PackedContent(manifest.array());
      require(packed.size() == size, "the content size differs from the announced size");
      fetchMissing(packed, packed.parts().toList());
      Content content = packed.unpack(mediaType, receiver);
      content.files().verify();
      require(content.size() == size, "a single-file content must not have a body");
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
      receiver.beforeTransfer(bytes);
    }
    // A fetch holds no claims while it waits for another fetch, which prevents deadlock.
    while (!missing.isEmpty()) {
      // Download small blobs first, because another job may be waiting for only those.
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
        // The fetch that previously held the claim may have downloaded the blob already.
        if (!receiver.has(key.digest(), key.size())) {
          unfinished.put(key, downloads.resume(key, scope));
        }
      }
      if (!unfinished.isEmpty()) {
        transfer(unfinished);
      }
    } catch (DiskFullException | MalformedException fatal) {
      isAbandoned = true;
      throw fatal;
    } finally {
      unfinished.forEach(isAbandoned ? (_, partial) -> partial.discard() : downloads::keep);
    }
  }

  /**
   * Downloads each blob into its writer, and removes the writer from the map when it is complete.
   */
  private void transfer(SequencedMap<Wanted, BlobWriter> unfinished)
      throws IOException, InterruptedException {
    FileRequest.Builder request = FileRequest.newBuilder().setTicket(ticket);
    unfinished.forEach(
        (key, partial) ->
            request
                .addBlobsBuilder()
                .setDigest(WireFields.digest(key.digest()))
                .setOffset(partial.size()));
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
        require(blob.digest().equals(key.digest()), "a file does not match its announced digest");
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
      require(count >= 0, "the stream ended in the middle of a file");
      receiver.renewLease();
      writer.write(buffer, 0, count);
      context.observer().fileBytesMoved(count, false);
    }
  }
}
