package io.grapevine.network;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.Content;
import io.grapevine.job.PackedContent;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.FileRequest;
import io.grapevine.network.wire.WantedBlob;
import io.grapevine.network.wire.WireFields;
import io.grapevine.network.wire.WorkCodec;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the blobs of the payloads and results that this peer sends. The receiver gets a {@link
 * Ticket} for one payload or result, and cannot fetch anything else. {@link Fetch} is the client,
 * and {@code files.proto} defines the protocol. Thread-safe.
 */
final class FileServer {
  private static final Logger LOG = LoggerFactory.getLogger(FileServer.class);

  /** The read and write timeout for both ends of a transfer. */
  static final Duration MAX_STALL = Duration.ofMinutes(1);

  /** Maximum time that a payload waits for the preceding transfer, which could take an hour. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  private static final Duration HEARTBEAT_INTERVAL = Duration.ofMillis(50);
  private static final int STREAMS_PER_PEER = 256;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final NetworkContext context;
  private final Map<Long, Ticket> tickets = new ConcurrentHashMap<>();

  /** For each peer, a latch that is released when the most recent transfer to it finishes. */
  private final Map<PeerId, CountDownLatch> latestTransfers = new ConcurrentHashMap<>();

  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1, Thread.ofPlatform().name("grapevine-file-heartbeats").daemon().factory());

  private record Heartbeats(Future<?> task) implements AutoCloseable {
    @Override
    public void close() {
      task.cancel(false);
    }
  }

  FileServer(NetworkContext context) {
    this.context = context;
    // The timer's thread exits when idle, so the executor needs no shutdown.
    timer.setKeepAliveTime(1, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
  }

  void start() {
    context
        .host()
        .register(new ProtocolBinding(Topics.FILES_PROTOCOL, STREAMS_PER_PEER, this::serve));
  }

  /**
   * Whether the content must be fetched separately, because it has files or is too large for a work
   * stream.
   */
  static boolean needsTicket(Content content) {
    return !content.files().isEmpty() || content.size() > WorkStream.MAX_CONTENT;
  }

  /**
   * Allows a peer to fetch the content's blobs until the returned ticket is closed.
   *
   * @param mayWait whether this is the payload of a held job, in which case it waits for the
   *     preceding transfer, whose data is needed sooner
   * @param heartbeat a callback that runs periodically while a transfer waits for the preceding
   *     transfer or for this peer's store
   * @param unreadable a callback that is invoked if this peer cannot read a blob during a transfer
   */
  Ticket share(
      PeerId peer,
      Content content,
      boolean mayWait,
      Runnable heartbeat,
      Consumer<IOException> unreadable) {
    Ticket ticket = new Ticket(peer, content, mayWait, heartbeat, unreadable);
    tickets.put(ticket.number, ticket);
    return ticket;
  }

  /** Returns content that this peer has sent to itself, without copying it. */
  Content redeemOwn(long number) throws IOException {
    return find(number, context.host().peerId()).content;
  }

  private Ticket find(long number, PeerId peer) throws IOException {
    Ticket ticket = tickets.get(number);
    if (ticket == null || !ticket.peer.equals(peer)) {
      throw new IOException("the ticket is unknown or its attempt has ended");
    }
    return ticket;
  }

  private void serve(Stream stream) {
    try {
      stream.readTimeout(MAX_STALL);
      stream.writeTimeout(MAX_STALL);
      FileRequest request =
          WireFields.read(stream.input(), FileRequest.parser(), WorkCodec.MAX_FRAME);
      Ticket ticket = find(request.getTicket(), stream.remotePeer());
      sendInTurn(ticket, ticket.select(request), stream.output());
      stream.close();
    } catch (IOException | UncheckedIOException | InterruptedException failure) {
      LOG.debug("A transfer to {} was aborted: {}", stream.remotePeer(), failure.toString());
      if (failure instanceof MalformedException) {
        context.observer().streamMalformed(Topics.FILES_PROTOCOL);
      }
      stream.reset();
    }
  }

  private void sendInTurn(Ticket ticket, List<Bytes> blobs, OutputStream out)
      throws IOException, InterruptedException {
    CountDownLatch own = new CountDownLatch(1);
    CountDownLatch ahead = latestTransfers.put(ticket.peer, own);
    try {
      if (ahead != null && ticket.mayWait) {
        try (var _ = ticket.startHeartbeats()) {
          var _ = ahead.await(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        }
      }
      for (Bytes blob : blobs) {
        for (long position = 0; position < blob.size(); ) {
          var _ = find(ticket.number, ticket.peer);
          byte[] piece = ticket.read(blob, position);
          out.write(piece);
          context.observer().fileBytesMoved(piece.length, true);
          position += piece.length;
        }
      }
      out.flush();
    } finally {
      latestTransfers.remove(ticket.peer, own);
      own.countDown();
    }
  }

  /** Authorizes one peer to fetch the blobs of one payload or result. */
  final class Ticket implements AutoCloseable {
    /** The random ticket number. Never 0, which means "no ticket" on the wire. */
    final long number = RANDOM.nextLong() | 1;

    private final PeerId peer;
    private final Content content;
    private final boolean mayWait;
    private final Runnable heartbeat;
    private final Consumer<IOException> unreadable;

    private Ticket(
        PeerId peer,
        Content content,
        boolean mayWait,
        Runnable heartbeat,
        Consumer<IOException> unreadable) {
      this.peer = peer;
      this.content = content;
      this.mayWait = mayWait;
      this.heartbeat = heartbeat;
      this.unreadable = unreadable;
    }

    /**
     * Builds the manifest for the work stream. This runs on a separate thread, because it reads
     * small files in order to inline them.
     */
    void pack(Consumer<Bytes> send, Consumer<IOException> fail) {
      Thread.ofVirtual()
          .name("grapevine-manifest")
          .start(
              () -> {
                try (var _ = startHeartbeats()) {
                  send.accept(manifest());
                } catch (UncheckedIOException failed) {
                  fail.accept(requireNonNull(failed.getCause()));
                }
              });
    }

    /**
     * Returns the manifest. The local worker reads directly from the store and needs no manifest.
     * In that case this only checks that the store is readable, so that a read error does not use
     * up an attempt later.
     */
    private Bytes manifest() {
      if (peer.equals(context.host().peerId())) {
        // Probe the largest blob, because small blobs are not stored in the bucket.
        content
            .blobs()
            .max(Comparator.comparingLong(Blob::size))
            .ifPresent(blob -> blob.bytes().slice(0, 1).array());
        return Blob.EMPTY.bytes();
      }
      return Bytes.wrap(PackedContent.pack(content, WorkStream.MAX_CONTENT));
    }

    /**
     * Sends heartbeats until the returned handle is closed, so that a slow store does not cause the
     * lease to expire.
     */
    private Heartbeats startHeartbeats() {
      long interval = HEARTBEAT_INTERVAL.toMillis();
      return new Heartbeats(
          timer.scheduleWithFixedDelay(heartbeat, interval, interval, TimeUnit.MILLISECONDS));
    }

    private byte[] read(Bytes blob, long position) throws IOException {
      try (var _ = startHeartbeats()) {
        return blob.pieceAt(position);
      } catch (IOException failed) {
        unreadable.accept(failed);
        throw failed;
      }
    }

    /** Returns the requested byte ranges, in request order. */
    private List<Bytes> select(FileRequest request) throws MalformedException {
      SequencedMap<Digest, Long> offsets = new LinkedHashMap<>();
      for (WantedBlob wanted : request.getBlobsList()) {
        offsets.put(WireFields.digest(wanted.getDigest()), wanted.getOffset());
      }
      Map<Digest, Bytes> found = new HashMap<>();
      PackedContent.allOf(content)
          .takeWhile(_ -> found.size() < offsets.size())
          .filter(blob -> offsets.containsKey(blob.digest()))
          .forEach(blob -> found.put(blob.digest(), blob.bytes()));
      WireFields.require(
          found.size() == request.getBlobsCount(), "a requested blob is not part of this content");
      List<Bytes> remainders = new ArrayList<>();
      for (Map.Entry<Digest, Long> wanted : offsets.entrySet()) {
        Bytes blob = requireNonNull(found.get(wanted.getKey()));
        WireFields.require(
            wanted.getValue() >= 0 && wanted.getValue() <= blob.size(),
            "a requested offset is out of range");
        remainders.add(blob.slice(wanted.getValue(), blob.size()));
      }
      return remainders;
    }

    @Override
    public void close() {
      tickets.remove(number);
    }
  }
}
