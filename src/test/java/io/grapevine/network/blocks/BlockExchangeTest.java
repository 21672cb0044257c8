package io.grapevine.network.blocks;

import static io.grapevine.job.BlobId.BLOCK_SIZE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.FileExchange;
import io.grapevine.files.FileExchange.Listener;
import io.grapevine.files.Manifest;
import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.StreamHandler;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Networks;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.BlockAnswer;
import io.grapevine.network.wire.BlockRequest;
import io.grapevine.network.wire.TradingPartner;
import io.grapevine.testing.Damage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Timeout(120)
class BlockExchangeTest {
  private static final Duration SOON = Duration.ofSeconds(30);
  private static final String JOB = "job";

  @TempDir Path folder;
  private final List<Host> hosts = new ArrayList<>();
  private final Random random = new Random(1);
  private volatile long free = Long.MAX_VALUE / 4;

  private record Peer(Host host, BlockExchange files, Path folder) {
    BlockStore store() {
      return files.store();
    }

    Bytes share(Content content, Peer reader) throws IOException {
      return files.shareContent(JOB, content, reader.host.peerId(), Listener.NONE);
    }

    /** A content of one block and ten bytes. */
    Bytes fetch(Bytes index, Peer source, boolean isPayload)
        throws IOException, InterruptedException {
      return fetchPinned(index, source, isPayload).bytes();
    }

    FileExchange.Fetched fetchPinned(Bytes index, Peer source, boolean isPayload)
        throws IOException, InterruptedException {
      PeerId from = source.host.peerId();
      host.connect(from, source.host.addresses(), SOON);
      return files.fetchContent(index, BLOCK_SIZE + 10, from, isPayload, Listener.NONE);
    }

    long fetch(BlobId tree, Host source) throws IOException, InterruptedException {
      host.connect(source.peerId(), source.addresses(), SOON);
      return files.fetch(JOB, tree, List.of(source.peerId()), Listener.NONE);
    }
  }

  @AfterEach
  void closeHosts() {
    hosts.forEach(Host::close);
  }

  @Test
  void treeArrivesOnceAndThenOnlyItsChanges() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    byte[] large = bytes(BLOCK_SIZE + 1000);
    BlobId tree = share(source, large, bytes(10), new byte[0]);

    assertThat(worker.fetch(tree, source.host)).isCloseTo(large.length, within(1000L));
    assertThat(worker.store().hasTree(tree)).isTrue();
    assertThat(worker.fetch(tree, source.host)).isZero();

    large[BLOCK_SIZE]++;
    BlobId changed = share(source, large);
    assertThat(worker.fetch(changed, source.host)).isBetween(1000L, 5L << 19);
  }

  @Test
  void sourceSendsManySmallBlocksInOneAnswerAndOthersToTheNextPeer() throws Exception {
    Peer source = peer();
    BlobId tree = share(source, files(100, 10));
    Host first = host();

    BlockAnswer one = ask(first, source.host, all(tree, 1, 101).setBytesMax(500).setRecord(of(1)));
    BlockAnswer two = ask(host(), source.host, all(tree, 1, 101).setRecord(of(2)));

    assertThat(one.getBlocksList()).hasSize(50);
    assertThat(two.getBlocksList()).hasSize(50).doesNotContainAnyElementsOf(one.getBlocksList());
    assertThat(two.getPartnersList()).containsExactly(partner(first).setRecord(of(1)).build());
  }

  @Test
  void workerGetsFromAPartnerWhatTheSourceDoesNotSend() throws Exception {
    Peer source = peer();
    Peer first = peer();
    BlobId tree = share(source, files(9, 1 << 20));
    first.fetch(tree, source.host);
    first.files.release(JOB);
    Host slow =
        scripted(
            stream -> {
              var _ = request(stream);
              send(stream, source, tree, BlockAnswer.newBuilder().addBlocks(0));
              int number = wanted(request(stream)).nextSetBit(0);
              var answer = BlockAnswer.newBuilder().addPartners(partner(first.host));
              send(stream, source, tree, answer.addBlocks(number));
              stream.input().readAllBytes();
            });
    Peer second = peer();

    second.fetch(tree, slow);

    assertThat(second.store().hasTree(tree)).isTrue();
  }

  @Test
  void fetchContinuesAfterABreakWithoutTheBlocksThatItHas() throws Exception {
    Peer source = peer();
    BlobId tree = share(source, files(3, 1000));
    AtomicInteger streams = new AtomicInteger();
    Host breaking =
        scripted(
            stream -> {
              boolean breaks = streams.incrementAndGet() == 1;
              for (int round = 0; !breaks || round < 2; round++) {
                int number = wanted(request(stream)).nextSetBit(0);
                send(stream, source, tree, BlockAnswer.newBuilder().addBlocks(number));
              }
            });

    assertThat(peer().fetch(tree, breaking)).isEqualTo(tree.size() + 3000);
    assertThat(streams).hasValueGreaterThan(1);
  }

  @Test
  void fetchOfAReleasedTreeFails() throws Exception {
    Peer source = peer();
    BlobId tree = share(source, bytes(10));
    source.files.release(JOB);

    assertThatThrownBy(() -> peer().fetch(tree, source.host))
        .isInstanceOf(NoSuchFileException.class)
        .hasMessageContaining("does not have the files");
  }

  @Test
  void keptTreeIsServedToItsReaderOnly() throws Exception {
    Peer source = peer();
    Peer reader = peer();
    BlobId tree = share(source, bytes(10));
    source.files.release(JOB);
    Instant until = Instant.now().plusSeconds(3600);
    source.store().keep(tree, until, List.of(reader.host.peerId().toString()));

    assertThatThrownBy(() -> peer().fetch(tree, source.host))
        .isInstanceOf(NoSuchFileException.class);
    reader.fetch(tree, source.host);
    assertThat(reader.store().hasTree(tree)).isTrue();
  }

  @Test
  void partnerGivesNoBlockThatItHadBefore() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    byte[] secret = bytes(10);
    worker.fetch(share(source, secret), source.host);
    BlobId tree = share(source, secret, bytes(10));
    worker.fetch(tree, source.host);

    BlockAnswer answer = ask(host(), worker.host, all(tree, 0, 3));

    assertThat(answer.getBlocksList()).containsExactlyInAnyOrder(0, 2);
  }

  @Test
  void treeThatNamesTheBlockOfAnotherPeerDoesNotArrive() throws Exception {
    Peer owner = peer();
    Peer successor = peer();
    Peer thief = peer();
    byte[] secret = bytes(10);
    successor.fetch(share(owner, secret), owner.host);
    BlobId named = new BlobId(Digest.of(secret), secret.length);
    BlobId forged = Tree.of(List.of(Tree.Entry.file("loot", named, 0))).write(thief.store());
    thief.files.shareTree(JOB, forged);

    assertThatThrownBy(() -> successor.fetch(forged, thief.host))
        .isInstanceOf(NoSuchFileException.class);

    thief.store().write(secret);
    assertThat(successor.fetch(forged, thief.host)).isEqualTo(secret.length);
  }

  @Test
  void damagedBlockIsNotStoredAndTheSourceRemovesIt() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    BlobId tree = share(source, bytes(10));
    BlobId block = Manifest.of(source.store(), tree).block(1);
    Damage.flip(source.folder, source.store().read(block.digest()));

    assertThatThrownBy(() -> worker.fetch(tree, source.host)).hasMessageContaining("again");

    assertThat(worker.store().has(block)).isFalse();
    assertThat(source.store().has(block)).isFalse();
  }

  @Test
  void checkedFetchReplacesADamagedBlockThatWasHereAlready() throws Exception {
    Peer worker = peer();
    Peer requester = peer();
    byte[] file = bytes(10);
    requester.fetch(share(worker, file), worker.host);
    Damage.flip(requester.folder, file);
    BlobId next = share(worker, file, bytes(20));

    requester.files.fetchChecked(JOB, next, List.of(worker.host.peerId()), Listener.NONE);

    assertThat(requester.store().check(next)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void keptTreeIsRepairedFromItsWorkerWhileItIsServed(int damaged) throws Exception {
    Peer worker = peer();
    Peer home = peer();
    Peer laptop = peer();
    BlobId tree = share(worker, bytes(10));
    home.fetch(tree, worker.host);
    List<String> readers = List.of(laptop.host.peerId().toString());
    home.store().keep(List.of(tree), Instant.now().plusSeconds(600), readers, worker.host.peerId());
    worker.files.release(JOB);
    worker.store().keep(tree, Instant.EPOCH, List.of(home.host.peerId().toString()));
    Damage.flip(
        home.folder, home.store().read(Manifest.of(home.store(), tree).block(damaged).digest()));

    // On a busy machine, the repair may take longer than the home waits for it.
    await()
        .atMost(SOON)
        .untilAsserted(
            () -> assertThatCode(() -> laptop.fetch(tree, home.host)).doesNotThrowAnyException());

    assertThat(home.store().check(tree)).isTrue();
  }

  @Test
  void answerWithAnUnwantedBlockIsRefused() throws Exception {
    Peer worker = peer();
    Host hostile =
        scripted(
            stream -> {
              var _ = request(stream);
              BlockAnswer answer = BlockAnswer.newBuilder().addBlocks(7).build();
              stream.output().write(LengthPrefixed.frame(answer.toByteArray()));
            });

    assertThatThrownBy(
            () ->
                worker.fetch(Bytes.wrap(bytes(64)), new Peer(hostile, worker.files, folder), true))
        .hasMessageContaining("not wanted");
  }

  @Test
  void fullDiskFailsTheFetchBeforeTheContentComes() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    BlobId tree = share(source, files(2, 1000));
    free = (256 << 20) + 1500;

    assertThatThrownBy(() -> worker.fetch(tree, source.host)).isInstanceOf(DiskFullException.class);

    free = Long.MAX_VALUE / 4;
    assertThat(worker.fetch(tree, source.host)).isEqualTo(2000);
  }

  @Test
  void interruptEndsTheFetchAndItsStream() throws Exception {
    BlobId tree = share(peer(), bytes(10));
    CountDownLatch asked = new CountDownLatch(1);
    CompletableFuture<String> ended = new CompletableFuture<>();
    Host silent =
        scripted(
            stream -> {
              var _ = request(stream);
              asked.countDown();
              stream.readTimeout(Duration.ofMinutes(5));
              try {
                stream.input().readAllBytes();
              } finally {
                ended.complete("");
              }
            });
    Peer worker = peer();
    FutureTask<Long> fetch = new FutureTask<>(() -> worker.fetch(tree, silent));
    Thread thread = Thread.ofVirtual().start(fetch);
    asked.await();

    thread.interrupt();

    assertThatThrownBy(fetch::get).hasCauseInstanceOf(InterruptedException.class);
    assertThat(ended).succeedsWithin(Duration.ofSeconds(25));
  }

  @Test
  void contentIsServedToItsReaderOnlyAndUntilItIsReleased() throws Exception {
    Peer source = peer();
    Peer reader = peer();
    Content content = Content.of("text/plain", bytes(BLOCK_SIZE + 10));
    Bytes index = source.share(content, reader);

    assertThatThrownBy(() -> peer().fetch(index, source, true)).hasMessageContaining("not have");
    assertThat(reader.fetch(index, source, true).array()).isEqualTo(content.bytes().array());

    source.files.release(JOB);
    BlobId id = new BlobId(Digest.of(index.array()), content.size(), (int) index.size());
    assertThat(ask(reader.host, source.host, all(id, 0, 2)).getUnknown()).isTrue();
  }

  @Test
  void cachedContentIsNeitherGivenNorShownToAPeerThatKnowsItsDigests() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    Bytes index = source.share(Content.of("text/plain", bytes(BLOCK_SIZE + 10)), worker);
    var _ = worker.fetch(index, source, true);
    CompletableFuture<BitSet> asked = new CompletableFuture<>();
    Host thief = scripted(stream -> asked.complete(wanted(request(stream))));

    assertThatThrownBy(() -> worker.fetch(index, new Peer(thief, source.files, folder), true))
        .isInstanceOf(IOException.class);

    assertThat(asked.get().cardinality()).isEqualTo(2);
    BlobId id = new BlobId(Digest.of(index.array()), BLOCK_SIZE + 10, (int) index.size());
    assertThat(ask(thief, worker.host, all(id, 0, 2)).getUnknown()).isTrue();
  }

  @Test
  void cachedBlockThatIsDamagedIsFetchedAgain() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    Content content = Content.of("text/plain", bytes(BLOCK_SIZE + 10));
    Bytes index = source.share(content, worker);
    var _ = worker.fetch(index, source, true);

    Files.write(lastBlock(worker, "payloads", index), bytes(10));

    assertThat(worker.fetch(index, source, true).array()).isEqualTo(content.bytes().array());
  }

  @Test
  void blocksOfAResultGoWhenTheyAreReleasedAndNoSooner() throws Exception {
    Peer source = peer();
    Peer requester = peer();
    Content content = Content.of("text/plain", bytes(BLOCK_SIZE + 10));
    Bytes used = requester.fetch(source.share(content, requester), source, false);
    Bytes index = source.share(Content.of("text/plain", bytes(BLOCK_SIZE + 10)), requester);
    FileExchange.Fetched other = requester.fetchPinned(index, source, false);
    assertThat(lastBlock(requester, "results", index)).exists();

    other.release().run();

    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> !Files.exists(lastBlock(requester, "results", index)));
    assertThat(used.array()).isEqualTo(content.bytes().array());
  }

  @Test
  void brokenFetchLeavesItsListOfBlocksNotOnTheHeap() throws Exception {
    Peer worker = peer();
    PeerId source = peer().host.peerId();
    // The first id of a peer stays as the key of its turns.
    var _ = breakFetch(worker, source);
    WeakReference<PeerId> held = breakFetch(worker, PeerId.decode(source.toBytes()));

    await()
        .atMost(BlockStore.BREAK_MAX.minusSeconds(15))
        .until(
            () -> {
              System.gc();
              return held.refersTo(null);
            });
  }

  private WeakReference<PeerId> breakFetch(Peer worker, PeerId source) {
    Bytes index = Bytes.wrap(bytes(2 * Digest.SIZE_BYTES));
    Listener over = Listener.until(() -> true, () -> {});
    assertThatThrownBy(() -> worker.files.fetchContent(index, BLOCK_SIZE + 10, source, true, over))
        .hasMessageContaining("over");
    return new WeakReference<>(source);
  }

  private static Path lastBlock(Peer peer, String cache, Bytes index) {
    String name = Digest.ofDigest(index.slice(Digest.SIZE_BYTES, index.size()).array()).hex();
    return peer.folder.resolve(cache, name.substring(0, 2), name);
  }

  private Host host() throws IOException {
    hosts.add(Networks.host());
    return hosts.getLast();
  }

  private Peer peer() throws IOException {
    Host host = host();
    Path own = folder.resolve("peer-" + hosts.size());
    BlockStore store = new BlockStore(own, 1L << 40, () -> free, InstantSource.system());
    return new Peer(host, new BlockExchange(host, store, NetworkObserver.NONE), own);
  }

  private Host scripted(StreamHandler handler) throws IOException {
    Host host = host();
    host.register(new ProtocolBinding(Topics.BLOCKS_PROTOCOL, 8, handler));
    return host;
  }

  private static BlobId share(Peer peer, byte[]... files) throws IOException {
    List<Tree.Entry> entries = new ArrayList<>();
    for (byte[] file : files) {
      BlobId content = Blobs.write(peer.store(), new ByteArrayInputStream(file));
      entries.add(Tree.Entry.file("%03d".formatted(entries.size()), content, 0));
    }
    BlobId tree = Tree.of(entries).write(peer.store());
    peer.files.shareTree(JOB, tree);
    return tree;
  }

  private static BlockRequest.Builder all(BlobId tree, int from, int to) {
    BitSet wanted = new BitSet();
    wanted.set(from, to);
    return BlockRequest.newBuilder()
        .setTree(tree.toString())
        .setWanted(ByteString.copyFrom(wanted.toByteArray()))
        .setBytesMax(BLOCK_SIZE);
  }

  private static BlockAnswer ask(Host from, Host to, BlockRequest.Builder request)
      throws IOException {
    from.connect(to.peerId(), to.addresses(), SOON);
    try (Stream stream = from.open(to.peerId(), List.of(Topics.BLOCKS_PROTOCOL), SOON)) {
      stream.output().write(LengthPrefixed.frame(request.build().toByteArray()));
      return BlockAnswer.parseFrom(LengthPrefixed.read(stream.input(), BlockServer.FRAME_MAX));
    }
  }

  private static BlockRequest request(Stream stream) throws IOException {
    return BlockRequest.parseFrom(LengthPrefixed.read(stream.input(), BlockServer.FRAME_MAX));
  }

  private static BitSet wanted(BlockRequest request) {
    return BitSet.valueOf(request.getWanted().toByteArray());
  }

  private static void send(Stream stream, Peer source, BlobId tree, BlockAnswer.Builder answer)
      throws IOException {
    BlobId block = Manifest.of(source.store(), tree).block(answer.getBlocks(0));
    stream.output().write(LengthPrefixed.frame(answer.build().toByteArray()));
    stream.output().write(source.store().read(block.digest()));
  }

  private static TradingPartner.Builder partner(Host host) {
    return TradingPartner.newBuilder()
        .setPeer(ByteString.copyFrom(host.peerId().toBytes()))
        .setRecord(ByteString.copyFrom(host.signedRecord().encoded()));
  }

  private static ByteString of(int value) {
    return ByteString.copyFrom(new byte[] {(byte) value});
  }

  private byte[][] files(int count, int size) {
    byte[][] files = new byte[count][];
    Arrays.setAll(files, _ -> bytes(size));
    return files;
  }

  private byte[] bytes(int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return bytes;
  }
}
