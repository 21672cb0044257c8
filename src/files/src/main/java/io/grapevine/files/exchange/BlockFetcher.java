package io.grapevine.files.exchange;

import static io.grapevine.files.exchange.Download.hasPassed;
import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.machine.DiskException;
import io.grapevine.files.BlockStore;
import io.grapevine.files.exchange.WantList.Batch;
import io.grapevine.files.wire.BlockAnswer;
import io.grapevine.files.wire.BlockReply;
import io.grapevine.files.wire.BlockRequest;
import io.grapevine.files.wire.PushedBlock;
import io.grapevine.files.wire.WantedBlocks;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks one peer for the blocks of a {@link Download}, on a thread of its own. It keeps several
 * requests in flight, so the other peer reads and sends while this one hashes and writes. A source
 * is dialled again if its stream breaks; a partner is not.
 */
final class BlockFetcher {
  private static final Logger LOG = LoggerFactory.getLogger(BlockFetcher.class);

  private static final Duration DIAL_LIMIT = Duration.ofSeconds(10);
  private static final Duration ADDRESS_LIFE = Duration.ofMinutes(10);
  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  /** A source that has been idle for this time is also asked for what partners have not sent. */
  private static final Duration OVERTAKE_AFTER = Duration.ofSeconds(2);

  /** The stream to a partner is closed after this time without a block to ask for. */
  private static final Duration IDLE_MAX = Duration.ofSeconds(10);

  /** The time slice after which a fetcher yields to other downloads from the same peer. */
  private static final Duration TURN = Duration.ofSeconds(1);

  /**
   * The pipelining depth. This many requests fit in a stream's initial window, so sending never
   * blocks.
   */
  private static final int REQUESTS_IN_FLIGHT = 4;

  /**
   * Requests are sized so that each answer takes about this long, within the following byte limits.
   */
  private static final long ANSWER_NANOS = 250_000_000;

  private static final long ANSWER_BYTES_MIN = 512 << 10;
  private static final long ANSWER_BYTES_MAX = 32 << 20;

  final PeerId peer;
  final boolean isSource;

  /** The blocks that were referred to this partner. Guarded by the want list. */
  final Deque<Want> queue = new ArrayDeque<>();

  private final Download download;
  private final WantList wants;
  private final Swarm host;
  private final BlockStore store;
  private final ByteString ticket;
  private final Thread thread;

  /**
   * A signed peer record. When fetching from a partner it is the partner's, and when fetching from
   * a source it is this peer's own, loaded lazily.
   */
  private ByteString record;

  private long bytesMax = ANSWER_BYTES_MIN;
  private boolean isBusy;
  private boolean wasBroken;

  private BlockFetcher(
      Download download, PeerId peer, boolean isSource, ByteString ticket, ByteString record) {
    this.download = download;
    this.wants = download.wants;
    this.host = download.context.host();
    this.store = download.context.store();
    this.peer = peer;
    this.isSource = isSource;
    this.ticket = ticket;
    this.record = record;
    this.thread = Thread.ofPlatform().daemon().name("blocks-fetch").unstarted(this::run);
  }

  static BlockFetcher toSource(Download download, PeerId peer, ByteString ticket) {
    return new BlockFetcher(download, peer, true, ticket, ByteString.EMPTY);
  }

  static BlockFetcher toPartner(Download download, PeerId peer, ByteString record) {
    return new BlockFetcher(download, peer, false, download.ticket(), record);
  }

  void start() {
    thread.start();
  }

  void stop() {
    thread.interrupt();
  }

  private void run() {
    String tag = "blocks " + thread.threadId();
    IOException cause = null;
    host.protect(peer, tag);
    try {
      if (isSource) {
        fetchFromSource();
      } else {
        fetchFromPartner();
      }
    } catch (IOException failed) {
      LOG.debug("Peer {} gives no more blocks of {}", peer, download.id, failed);
      cause = failed;
    } catch (InterruptedException over) {
      thread.interrupt();
    } finally {
      host.unprotect(peer, tag);
      download.ended(this, cause);
    }
  }

  private void fetchFromSource() throws IOException, InterruptedException {
    while (true) {
      try {
        converse();
      } catch (DiskException | NoSuchFileException lasting) {
        throw lasting;
      } catch (IOException broken) {
        if (!download.isPatient()) {
          throw new IOException(
              "The files did not come from peer %s: %s".formatted(peer, broken.getMessage()),
              broken);
        }
        wasBroken = true;
        Thread.sleep(RETRY_PAUSE);
      }
    }
  }

  private void fetchFromPartner() throws IOException, InterruptedException {
    if (!host.isConnected(peer)) {
      PeerRecord addresses = PeerRecord.open(record.toByteArray());
      require(addresses.peerId().equals(peer), "a partner has the record of another peer");
      host.remember(addresses, ADDRESS_LIFE);
    }
    converse();
  }

  /**
   * Fetches blocks over one stream, until it has been idle too long or its connection is replaced.
   */
  private void converse() throws IOException, InterruptedException {
    Stream stream = host.open(peer, List.of(Topics.BLOCKS_PROTOCOL), DIAL_LIMIT);
    try (PieceInput in = new PieceInput(stream.input())) {
      do {
        Batch first = awaitBatch();
        if (first == null) {
          return;
        }
        takeTurn(stream, in, first);
      } while (!stream.goingAway());
    } finally {
      stream.reset();
    }
  }

  /**
   * Waits for blocks to request. Returns null after {@link #IDLE_MAX}, so that the idle stream is
   * closed.
   */
  private @Nullable Batch awaitBatch() throws InterruptedException {
    long since = System.nanoTime();
    synchronized (wants) {
      while (!hasPassed(IDLE_MAX, since)) {
        Batch batch = nextBatch(hasPassed(OVERTAKE_AFTER, since));
        if (batch != null) {
          return batch;
        }
        wants.wait(OVERTAKE_AFTER.toMillis() / 4);
      }
      return null;
    }
  }

  private @Nullable Batch nextBatch(boolean overtakes) {
    return isSource ? wants.takeForSource(bytesMax, overtakes) : wants.takeFrom(queue, bytesMax);
  }

  private void takeTurn(Stream stream, PieceInput in, Batch first)
      throws IOException, InterruptedException {
    Deque<Batch> inFlight = new ArrayDeque<>(List.of(first));
    Semaphore turns = download.context.turns().apply(peer);
    turns.acquire();
    try {
      long start = System.nanoTime();
      // A transfer that cannot fit fails now, and not when the disk has filled up.
      store.makeRoom(wants.missingBlockBytes());
      send(stream, first);
      while (!inFlight.isEmpty()) {
        Batch next =
            inFlight.size() < REQUESTS_IN_FLIGHT && !hasPassed(TURN, start)
                ? nextBatch(false)
                : null;
        if (next != null) {
          inFlight.add(next);
          send(stream, next);
        } else {
          receive(in, inFlight.getFirst());
          inFlight.removeFirst();
        }
      }
    } finally {
      turns.release();
      inFlight.forEach(batch -> wants.retry(batch.wants));
    }
  }

  private void send(Stream stream, Batch batch) throws IOException {
    BlockRequest.Builder request =
        BlockRequest.newBuilder().setTree(download.id.toString()).setTicket(ticket).setBusy(isBusy);
    request.setPush(isSource && batch.wants.getFirst().parent == null);
    if (!batch.isDirect && download.wantsPartners()) {
      request.setRecord(ownRecord());
    }
    for (int next = 0; next < batch.wants.size(); ) {
      Want first = batch.wants.get(next);
      WantedBlocks.Builder siblings = WantedBlocks.newBuilder().addAllPath(first.pathToParent());
      while (next < batch.wants.size() && batch.wants.get(next).isSiblingOf(first)) {
        siblings.addChildren(batch.wants.get(next++).number);
      }
      request.addWanted(siblings);
    }
    WireFields.send(stream.output(), request);
  }

  private ByteString ownRecord() {
    if (record.isEmpty()) {
      record = ByteString.copyFrom(host.signedRecord().encoded());
    }
    return record.size() <= BlockServer.RECORD_MAX ? record : ByteString.EMPTY;
  }

  private void receive(PieceInput in, Batch batch) throws IOException {
    long start = System.nanoTime();
    long waitedBefore = in.waitedNanos();
    BlockAnswer answer = WireFields.read(in, BlockAnswer.parser(), BlockServer.FRAME_MAX);
    if (answer.getUnknown()) {
      // A source that has just restarted shares the tree again in a moment.
      throw wasBroken ? new IOException("it does not share them any more") : notThere();
    }
    if (isSource && answer.getTicket().size() == Digest.SIZE_BYTES) {
      download.receivedTicket(answer.getTicket());
    }
    long bytes = 0;
    for (Want want : batch.wants) {
      BlockReply reply = WireFields.read(in, BlockReply.parser(), BlockServer.FRAME_MAX);
      if (reply.hasPartner()) {
        require(!batch.isDirect, "it referred to a partner although it was asked not to");
        download.refer(want, reply.getPartner());
      } else if (!reply.getMissing()) {
        store(in, want.block());
        bytes += want.block().size();
      } else if (isSource) {
        throw notThere();
      } else {
        wants.retry(List.of(want));
      }
    }
    receivePushed(in, answer.getPushedList());
    long nanos = System.nanoTime() - start + 1;
    if (bytes >= ANSWER_BYTES_MIN || batch.wants.size() == BlockServer.WANTED_MAX) {
      long fitting = Math.min(bytes * ANSWER_NANOS / nanos, 2 * bytesMax);
      bytesMax = Math.clamp(fitting, ANSWER_BYTES_MIN, ANSWER_BYTES_MAX);
      isBusy = in.waitedNanos() - waitedBefore < nanos / 2;
    }
  }

  private void receivePushed(PieceInput in, List<PushedBlock> blocks) throws IOException {
    long bytes = 0;
    for (PushedBlock pushed : blocks) {
      bytes += Integer.toUnsignedLong(pushed.getSize());
      require(
          bytes <= BlockServer.PUSHED_BYTES_MAX && pushed.getDigest().size() == Digest.SIZE_BYTES,
          "it pushed too much");
      BlobId block =
          new BlobId(Digest.ofDigest(pushed.getDigest().toByteArray()), pushed.getSize());
      if (wants.contains(block)) {
        store(in, block);
      } else {
        in.skipNBytes(block.size());
      }
    }
  }

  private void store(PieceInput in, BlobId block) throws IOException {
    require(
        store.write(block.digest(), (int) block.size(), in),
        "it sent a block with the wrong content");
    download.arrived(block);
  }

  private NoSuchFileException notThere() {
    return new NoSuchFileException(
        null, null, "Peer %s does not have the files. Send them again.".formatted(peer));
  }
}
