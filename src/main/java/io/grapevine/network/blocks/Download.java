package io.grapevine.network.blocks;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.files.BlockStore;
import io.grapevine.files.DiskException;
import io.grapevine.files.FileExchange;
import io.grapevine.files.Manifest;
import io.grapevine.job.BlobId;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.BlockAnswer;
import io.grapevine.network.wire.BlockRequest;
import io.grapevine.network.wire.TradingPartner;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches the blocks of one tree of files, from several peers at once, much as BitTorrent does.
 *
 * <p>A <em>source</em> is a peer that has the whole tree, usually the requester of a job. A
 * <em>partner</em> is another peer that is fetching the same tree, and has only some of its blocks;
 * sources name partners in their answers. Suppose that a laptop sends a data set to three workers.
 * Without partners it would upload the data three times. With them, each worker gets different
 * blocks from the laptop, and the workers trade the rest among themselves. Blocks are named by
 * their SHA-256, so a partner needs no trust: a wrong block is not stored, and the partner is
 * dropped.
 *
 * <p>The blocks have numbers, given by the tree's {@link Manifest}. That is itself read from
 * blocks: an index names the blocks of the tree, and the tree names those of its files. So the
 * calling thread works level by level. It marks the blocks of a level as {@code missing}, waits
 * until they have come, and reads the next level from them.
 *
 * <p>Each peer has a {@link Link} with a thread of its own, which repeats a round of one request
 * and its answer. A link marks the blocks that it is receiving as {@code claimed}, so that the
 * other links ask for different ones. An answer is sized to take about a second. If a slow partner
 * holds the last claims, an idle source sends these blocks again, which BitTorrent calls the
 * endgame.
 *
 * <p>A source whose stream breaks is dialled again, until no block has come for the time of {@code
 * patience}. The download fails when the last source has failed, or when the disk is full or fails.
 */
final class Download {
  private static final Logger LOG = LoggerFactory.getLogger(Download.class);

  private static final Duration DIAL_LIMIT = Duration.ofSeconds(10);
  private static final Duration ADDRESS_LIFE = Duration.ofMinutes(10);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);
  private static final Duration REPORT_INTERVAL = Duration.ofMillis(250);

  /** Pause before a partner without a missing block is asked again. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** A partner that has had no missing block for so long makes room for another one. */
  private static final Duration IDLE_MAX = Duration.ofSeconds(10);

  /**
   * A source that has been idle for this time is also asked for blocks that other links have
   * claimed.
   */
  private static final Duration OVERTAKE_AFTER = Duration.ofSeconds(2);

  /** An answer has the bytes of about a second, within these bounds. Each costs a round trip. */
  private static final int ANSWER_BYTES_MIN = BlobId.BLOCK_SIZE;

  private static final int ANSWER_BYTES_MAX = 64 << 20;

  /** If fewer bytes are missing, dialling a partner takes longer than it saves. */
  private static final long TRADE_BYTES_MIN = 2L * BlobId.BLOCK_SIZE;

  private static final int FAILED_PARTNERS_MAX = 64;

  private final Swarm host;
  private final BlockStore store;
  private final ServedTree tree;
  private final List<PeerId> doubted;
  private final Function<PeerId, Semaphore> rounds;
  private final Duration patience;

  // All guarded by this.
  private final Map<PeerId, Thread> links = new HashMap<>();
  private final Set<PeerId> failedPartners = new HashSet<>();
  private final BitSet missing = new BitSet();
  private final BitSet claimed = new BitSet();
  private Manifest manifest = Manifest.EMPTY;
  private volatile long missingBytes;
  private long receivedBytes;
  private long lastBlock = System.nanoTime();
  private int sourcesLeft;
  private @Nullable IOException failure;
  private boolean isOver;

  /**
   * @param doubted peers that must show that they have the blocks. A block in the store counts only
   *     if it has come from each of them, so that they cannot get a block by guessing its id
   * @param rounds gives the semaphore that limits the requests in flight to a peer, over all
   *     downloads
   * @param patience time without a block after which a failure of a source is final
   */
  Download(
      Swarm host,
      BlockStore store,
      ServedTree tree,
      List<PeerId> doubted,
      Function<PeerId, Semaphore> rounds,
      Duration patience) {
    this.host = host;
    this.store = store;
    this.tree = tree;
    this.doubted = doubted;
    this.rounds = rounds;
    this.patience = patience;
  }

  /** See {@link FileExchange#fetch}. Call it once. */
  long run(List<PeerId> sources, FileExchange.Listener listener)
      throws IOException, InterruptedException {
    Manifest level;
    try {
      do {
        level = tree.manifest(Integer.MAX_VALUE);
        fetch(level, sources, listener);
      } while (!level.isWhole());
    } finally {
      synchronized (this) {
        isOver = true;
        links.values().forEach(Thread::interrupt);
      }
    }
    if (!(tree instanceof ServedTree.OfContent)) {
      Manifest whole = level;
      listener.during(whole.blocks().mapToLong(BlobId::size).sum(), () -> store.sync(whole));
    }
    synchronized (this) {
      return receivedBytes;
    }
  }

  private void fetch(Manifest level, List<PeerId> sources, FileExchange.Listener listener)
      throws IOException, InterruptedException {
    BitSet absent = new BitSet();
    long total = 0;
    for (int number = 0; number < level.count(); number++) {
      total += level.size(number);
      absent.set(number, !isHere(level.block(number)));
    }
    long bytes = absent.stream().mapToLong(level::size).sum();
    listener.progressed(total - bytes, total);
    if (absent.isEmpty()) {
      return;
    }
    store.makeRoom(bytes);
    begin(level, absent, bytes, sources);
    while (!awaitLevel()) {
      listener.progressed(total - missingBytes, total);
    }
    listener.progressed(total, total);
  }

  private boolean isHere(BlobId block) {
    return doubted.stream().allMatch(peer -> store.has(block, peer)) && store.has(block);
  }

  private synchronized void begin(Manifest level, BitSet absent, long bytes, List<PeerId> sources)
      throws IOException {
    if (sources.isEmpty()) {
      throw new NoSuchFileException(null, null, "This peer does not have the files.");
    }
    boolean isFirst = manifest.count() == 0;
    manifest = level;
    missing.or(absent);
    missingBytes = bytes;
    if (isFirst) {
      Set.copyOf(sources).forEach(source -> start(new Link(source, true)));
      sourcesLeft = links.size();
    }
    notifyAll();
  }

  /** Waits a moment, and returns whether no block is missing. */
  @SuppressWarnings("WaitNotInLoop") // the caller loops
  private synchronized boolean awaitLevel() throws IOException, InterruptedException {
    if (!missing.isEmpty() && failure == null) {
      wait(REPORT_INTERVAL.toMillis());
    }
    if (!missing.isEmpty() && failure != null) {
      throw failure;
    }
    return missing.isEmpty();
  }

  private synchronized void start(Link link) {
    links.put(link.peer, Thread.ofPlatform().daemon().name("blocks-fetch").start(link));
  }

  private synchronized boolean wantsPartners() {
    return !isOver
        && !(tree instanceof ServedTree.OfContent)
        && missingBytes >= TRADE_BYTES_MIN
        && links.size() - sourcesLeft < ServedTree.PARTNERS_MAX
        && failedPartners.size() < FAILED_PARTNERS_MAX;
  }

  private synchronized void add(TradingPartner partner) throws MalformedException {
    PeerId peer = PeerId.decode(partner.getPeer().toByteArray());
    boolean isNew = !links.containsKey(peer) && !failedPartners.contains(peer);
    if (isNew && wantsPartners() && !peer.equals(host.peerId())) {
      Link link = new Link(peer, false);
      link.record = partner.getRecord();
      start(link);
    }
  }

  /** Waits until there are blocks to ask a source for. The source chooses among them. */
  private synchronized BitSet awaitWanted() throws InterruptedException {
    long since = System.nanoTime();
    while (!isOver) {
      BitSet wanted = (BitSet) missing.clone();
      if (!hasPassed(OVERTAKE_AFTER, since)) {
        wanted.andNot(claimed);
      }
      if (!wanted.isEmpty()) {
        return wanted;
      }
      wait(POLL_INTERVAL.toMillis());
    }
    throw new InterruptedException();
  }

  /** Claims some of the blocks that a partner has. */
  private synchronized BitSet claim(BitSet available, int bytesMax) {
    BitSet free = (BitSet) missing.clone();
    free.and(available);
    free.andNot(claimed);
    BitSet chosen = new BitSet();
    ServedTree.some(manifest, free, bytesMax).forEach(chosen::set);
    claimed.or(chosen);
    return chosen;
  }

  private synchronized void claim(BitSet blocks) {
    claimed.or(blocks);
  }

  private synchronized void unclaim(BitSet blocks) {
    claimed.andNot(blocks);
  }

  private synchronized BlobId block(int number) {
    return manifest.block(number);
  }

  private synchronized void arrived(int number, long size) {
    receivedBytes += size;
    if (missing.get(number)) {
      missing.clear(number);
      missingBytes -= size;
      lastBlock = System.nanoTime();
    }
    if (missing.isEmpty()) {
      notifyAll();
    }
  }

  private synchronized boolean isPatient() {
    return !isOver && !hasPassed(patience, lastBlock);
  }

  private synchronized void ended(Link link, @Nullable IOException cause) {
    links.remove(link.peer);
    if (link.isSource) {
      sourcesLeft--;
    } else if (cause != null) {
      failedPartners.add(link.peer);
    }
    if (failure == null && (cause instanceof DiskException || sourcesLeft == 0)) {
      failure = cause == null ? new IOException("The transfer of the files broke.") : cause;
      notifyAll();
    }
  }

  private static boolean hasPassed(Duration time, long sinceNanos) {
    return System.nanoTime() - sinceNanos >= time.toNanos();
  }

  /** Asks one peer for blocks. A source is dialled again after a break; a partner is not. */
  private final class Link implements Runnable {
    private final PeerId peer;
    private final boolean isSource;
    private ByteString record = ByteString.EMPTY;
    private BitSet available = new BitSet();
    private int bytesMax = ANSWER_BYTES_MIN;
    private boolean wasBroken;

    Link(PeerId peer, boolean isSource) {
      this.peer = peer;
      this.isSource = isSource;
    }

    @Override
    public void run() {
      String tag = "blocks " + Thread.currentThread().threadId();
      IOException cause = null;
      host.protect(peer, tag);
      try {
        if (isSource) {
          fetchFromSource();
        } else {
          trade();
        }
      } catch (IOException failed) {
        LOG.debug("Peer {} gives no more blocks of {}", peer, tree.id(), failed);
        cause = failed;
      } catch (InterruptedException over) {
        Thread.currentThread().interrupt();
      } finally {
        host.unprotect(peer, tag);
        ended(this, cause);
      }
    }

    private void fetchFromSource() throws IOException, InterruptedException {
      while (true) {
        try {
          converse();
        } catch (DiskException | NoSuchFileException lasting) {
          throw lasting;
        } catch (IOException broken) {
          if (!isPatient()) {
            throw new IOException(
                "The files did not come from peer %s: %s".formatted(peer, broken.getMessage()),
                broken);
          }
          wasBroken = true;
          Thread.sleep(RETRY_PAUSE);
        }
      }
    }

    private void trade() throws IOException, InterruptedException {
      if (!host.isConnected(peer)) {
        PeerRecord addresses = PeerRecord.open(record.toByteArray());
        require(addresses.peerId().equals(peer), "a partner has the record of another peer");
        host.remember(addresses, ADDRESS_LIFE);
      }
      converse();
    }

    /** Returns if a partner has nothing to give, or if a better connection replaces this one. */
    private void converse() throws IOException, InterruptedException {
      Stream stream = host.open(peer, List.of(Topics.BLOCKS_PROTOCOL), DIAL_LIMIT);
      try {
        long useful = System.nanoTime();
        do {
          if (round(stream)) {
            useful = System.nanoTime();
          } else if (!wants(available)) {
            Thread.sleep(POLL_INTERVAL);
          }
        } while (!stream.goingAway() && (isSource || !hasPassed(IDLE_MAX, useful)));
      } finally {
        stream.reset();
      }
    }

    private boolean wants(BitSet blocks) {
      synchronized (Download.this) {
        return blocks.stream().anyMatch(number -> missing.get(number) && !claimed.get(number));
      }
    }

    /** One request and its answer. Returns whether blocks came. */
    private boolean round(Stream stream) throws IOException, InterruptedException {
      BitSet wanted = isSource ? awaitWanted() : claim(available, bytesMax);
      BitSet own = isSource ? new BitSet() : wanted;
      Semaphore permits = rounds.apply(peer);
      try {
        permits.acquire();
        try {
          long start = System.nanoTime();
          List<Integer> numbers = ask(stream, wanted);
          numbers.forEach(own::set);
          claim(own);
          long bytes = receive(stream, numbers);
          if (bytes >= bytesMax || hasPassed(RETRY_PAUSE, start)) {
            long perSecond = bytes * TimeUnit.SECONDS.toNanos(1) / (System.nanoTime() - start + 1);
            bytesMax =
                Math.clamp(Math.min(perSecond, 2 * bytes), ANSWER_BYTES_MIN, ANSWER_BYTES_MAX);
          }
          return !numbers.isEmpty();
        } finally {
          permits.release();
        }
      } finally {
        unclaim(own);
      }
    }

    /** Returns the numbers of the blocks that follow. */
    private List<Integer> ask(Stream stream, BitSet wanted) throws IOException {
      BlockRequest.Builder request =
          BlockRequest.newBuilder()
              .setTree(tree.id().toString())
              .setWanted(ByteString.copyFrom(wanted.toByteArray()))
              .setBytesMax(bytesMax);
      if (isSource && wantsPartners()) {
        request.setRecord(ownRecord());
      }
      WireFields.send(stream.output(), request);
      BlockAnswer answer =
          WireFields.read(stream.input(), BlockAnswer.parser(), BlockServer.FRAME_MAX);
      if (answer.getUnknown() && wasBroken) {
        // A source that has just restarted shares the tree again in a moment.
        throw new IOException("it does not share them any more");
      }
      if (answer.getUnknown() || (answer.getBlocksCount() == 0 && !wanted.isEmpty())) {
        throw new NoSuchFileException(
            null, null, "Peer %s does not have the files. Send them again.".formatted(peer));
      }
      List<Integer> numbers = answer.getBlocksList();
      require(
          numbers.size() <= ServedTree.BLOCKS_MAX
              && numbers.stream().allMatch(number -> number >= 0 && wanted.get(number))
              && Set.copyOf(numbers).size() == numbers.size(),
          "it sent blocks that were not wanted");
      available = BitSet.valueOf(answer.getAvailable().asReadOnlyByteBuffer());
      if (isSource) {
        for (TradingPartner partner : answer.getPartnersList()) {
          require(partner.getRecord().size() <= BlockServer.RECORD_MAX, "a record is too long");
          add(partner);
        }
      }
      return numbers;
    }

    private ByteString ownRecord() {
      if (record.isEmpty()) {
        record = ByteString.copyFrom(host.signedRecord().encoded());
      }
      return record.size() <= BlockServer.RECORD_MAX ? record : ByteString.EMPTY;
    }

    /** Stores the blocks that follow an answer, and returns their bytes. */
    private long receive(Stream stream, List<Integer> numbers) throws IOException {
      long bytes = 0;
      for (int number : numbers) {
        BlobId block = block(number);
        if (!store.write(block.digest(), (int) block.size(), stream.input())) {
          throw new MalformedException("it sent a block with the wrong content");
        }
        for (PeerId source : doubted) {
          store.noteOrigin(block.digest(), source);
        }
        tree.addReceived(number);
        arrived(number, block.size());
        bytes += block.size();
      }
      return bytes;
    }
  }
}
