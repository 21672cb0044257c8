package io.grapevine.files.exchange;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.machine.DiskException;
import io.grapevine.files.BlockStore;
import io.grapevine.files.wire.TradingPartner;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the missing blocks of one tree or content, from several peers at once.
 *
 * <p>A <em>source</em> is a peer that has the whole tree, usually the requester of a job. A
 * <em>partner</em> is another peer that fetches the same tree. Suppose that a laptop sends a data
 * set to three workers. Without partners it would upload the data three times. Instead it sends
 * each block to the worker that asks first, and refers the other two to that one. Blocks are named
 * by their SHA-256, so a partner needs no trust: a wrong block is not stored, and the source is
 * asked again. If a slow partner holds the last blocks, an idle source sends them too, which
 * BitTorrent calls the endgame.
 *
 * <p>Each peer has a {@link BlockFetcher} with a thread of its own, which takes blocks from the
 * {@link WantList}. The calling thread only waits and reports. A source whose stream breaks is
 * dialled again, until no block has come for the time of {@code patience}. The download fails when
 * the last source has failed, when the tree is malformed, or when the disk is full or fails.
 */
final class Download {
  private static final Duration REPORT_INTERVAL = Duration.ofMillis(250);

  /** If fewer bytes are missing, dialling a partner takes longer than it saves. */
  private static final long TRADE_BYTES_MIN = 8 << 20;

  private static final int PARTNERS_MAX = 32;

  /**
   * What a download needs from its peer.
   *
   * @param turns gives the semaphore that limits the streams on which a peer sends at one time
   * @param patience time without a block after which a failure of a source is final
   * @param onTicket is told the ticket that a source gives to the partners of the tree; null if
   *     this download has no partners
   */
  record Context(
      Swarm host,
      BlockStore store,
      Function<PeerId, Semaphore> turns,
      Duration patience,
      @Nullable Consumer<ByteString> onTicket) {}

  final Context context;
  final BlobId id;

  /** The missing blocks. The list's monitor also guards the mutable fields of this class. */
  final WantList wants;

  private final AtomicLong receivedBytes = new AtomicLong();
  private final Map<PeerId, BlockFetcher> partners = new HashMap<>();
  private final Set<PeerId> failedPartners = new HashSet<>();
  private final Set<BlockFetcher> links = new HashSet<>();
  private volatile long lastBlock = System.nanoTime();
  private volatile ByteString ticket = ByteString.EMPTY;
  private volatile boolean isOver;
  private int sourcesLeft;
  private @Nullable IOException failure;

  Download(Context context, BlobId id, WantList wants) {
    this.context = context;
    this.id = id;
    this.wants = wants;
  }

  /**
   * Downloads until no block is missing. Call it only once.
   *
   * @param sources the sources, each with the ticket to present to it, which may be empty
   * @return the number of bytes received
   */
  long run(Map<PeerId, ByteString> sources, JobFiles.Listener listener)
      throws IOException, InterruptedException {
    listener.progressed(wants.presentBytes(), wants.totalBytes());
    if (wants.isEmpty()) {
      return 0;
    }
    if (sources.isEmpty()) {
      throw new NoSuchFileException(null, null, "This peer does not have the files.");
    }
    try {
      synchronized (wants) {
        sourcesLeft = sources.size();
        sources.forEach((peer, shown) -> start(BlockFetcher.toSource(this, peer, shown)));
      }
      while (!awaitEnd()) {
        listener.progressed(wants.presentBytes(), wants.totalBytes());
      }
    } finally {
      synchronized (wants) {
        isOver = true;
        links.forEach(BlockFetcher::stop);
      }
    }
    listener.progressed(wants.totalBytes(), wants.totalBytes());
    return receivedBytes.get();
  }

  /** Waits a moment, and returns whether no block is missing. */
  private boolean awaitEnd() throws IOException, InterruptedException {
    long start = System.nanoTime();
    synchronized (wants) {
      while (!wants.isEmpty() && failure == null && !hasPassed(REPORT_INTERVAL, start)) {
        wants.wait(REPORT_INTERVAL.toMillis());
      }
      if (!wants.isEmpty() && failure != null) {
        throw failure;
      }
      return wants.isEmpty();
    }
  }

  private void start(BlockFetcher link) {
    links.add(link);
    link.start();
  }

  /** Records that a block has been stored. */
  void arrived(BlobId block) throws IOException {
    receivedBytes.addAndGet(block.size());
    lastBlock = System.nanoTime();
    try {
      wants.arrived(block);
    } catch (IOException malformed) {
      fail(malformed);
      throw malformed;
    }
  }

  boolean wantsPartners() {
    return !ticket.isEmpty() && wants.missingBlockBytes() >= TRADE_BYTES_MIN;
  }

  /** The ticket to present to partners; empty until a source has issued it. */
  ByteString ticket() {
    return ticket;
  }

  void receivedTicket(ByteString given) {
    Consumer<ByteString> onTicket = context.onTicket();
    if (onTicket != null && ticket.isEmpty()) {
      onTicket.accept(given);
      ticket = given;
    }
  }

  /**
   * Queues a block at the partner that a source has named. If that partner cannot be used, the
   * source is asked again.
   */
  void refer(Want want, TradingPartner partner) throws MalformedException {
    PeerId peer = PeerId.decode(partner.getPeer().toByteArray());
    synchronized (wants) {
      BlockFetcher link = partners.get(peer);
      if (link == null
          && !isOver
          && !failedPartners.contains(peer)
          && partners.size() + failedPartners.size() < PARTNERS_MAX
          && !peer.equals(context.host().peerId())) {
        link = BlockFetcher.toPartner(this, peer, partner.getRecord());
        partners.put(peer, link);
        start(link);
      }
      if (link == null) {
        wants.retry(List.of(want));
      } else {
        wants.refer(want, link.queue);
      }
    }
  }

  boolean isPatient() {
    return !isOver && !hasPassed(context.patience(), lastBlock);
  }

  /**
   * @param cause null if a partner has nothing more to give, or if the download is over
   */
  void ended(BlockFetcher link, @Nullable IOException cause) {
    synchronized (wants) {
      links.remove(link);
      wants.retry(link.queue);
      if (link.isSource) {
        sourcesLeft--;
      } else if (partners.remove(link.peer) != null && cause != null) {
        failedPartners.add(link.peer);
      }
      if (cause instanceof DiskException || sourcesLeft == 0) {
        fail(cause == null ? new IOException("The transfer of the files broke.") : cause);
      }
    }
  }

  private void fail(IOException cause) {
    synchronized (wants) {
      failure = failure == null ? cause : failure;
      wants.notifyAll();
    }
  }

  static boolean hasPassed(Duration time, long sinceNanos) {
    return System.nanoTime() - sinceNanos >= time.toNanos();
  }
}
