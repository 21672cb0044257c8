package io.grapevine.files.exchange;

import static io.grapevine.job.data.BlobId.BLOCK_SIZE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.JobFiles.Listener;
import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.files.Blobs;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Tree;
import io.grapevine.files.wire.BlockAnswer;
import io.grapevine.files.wire.BlockReply;
import io.grapevine.files.wire.BlockRequest;
import io.grapevine.files.wire.WantedBlocks;
import io.grapevine.job.Content;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.StreamHandler;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.Networks;
import io.grapevine.network.Topics;
import io.grapevine.network.wire.WireFields;
import io.grapevine.testing.Damage;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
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

@Tag("nightly")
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

    JobFiles.Fetched fetchPinned(Bytes index, Peer source, boolean isPayload)
        throws IOException, InterruptedException {
      PeerId from = source.host.peerId();
      host.connect(from, source.host.addresses(), SOON);
      return files.fetchContent(index, BLOCK_SIZE + 10, from, isPayload, Listener.NONE);
    }

    /** As a worker of the job that the source shares its trees for. */
    long fetch(BlobId tree, Peer source) throws IOException, InterruptedException {
      source.files.allow(JOB, host.peerId());
      return fetch(tree, source.host);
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

    assertThat(worker.fetch(tree, source)).isCloseTo(large.length, within(1000L));
    assertThat(worker.store().hasTree(tree)).isTrue();
    assertThat(worker.fetch(tree, source)).isZero();

    large[BLOCK_SIZE]++;
    BlobId changed = share(source, large);
    assertThat(worker.fetch(changed, source)).isBetween(1000L, 5L << 19);
  }

  @Test
  void editDeepInAProjectTakesOneRequestAndItsDirectories() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    List<Tree.Entry> entries = new ArrayList<>();
    for (int i = 0; i < 3000; i++) {
      entries.add(file(source, "%d/%d/%d/%d".formatted(i % 7, i % 11, i % 13, i), bytes(100)));
    }
    worker.fetch(share(source, Tree.of(entries)), source);
    entries.set(0, file(source, entries.getFirst().path(), bytes(100)));
    BlobId edited = share(source, Tree.of(entries));
    source.files.allow(JOB, worker.host.peerId());

    BlockAnswer answer = ask(worker.host, source.host, root(edited).setPush(true));

    assertThat(answer.getPushedList()).hasSize(4);
    assertThat(worker.fetch(edited, source)).isLessThan(3000);
    assertThat(worker.store().check(edited)).isTrue();
  }

  @Test
  void resultSparesTheInputAndTheNextInputSparesTheResult() throws Exception {
    Peer requester = peer();
    Peer worker = peer();
    byte[] input = bytes(300_000);
    byte[] output = bytes(300_000);
    worker.fetch(share(requester, input), requester);

    assertThat(requester.fetch(share(worker, output, input), worker)).isLessThan(301_000);
    assertThat(worker.fetch(share(requester, input, output), requester)).isLessThan(1000);
  }

  @Test
  void workerGetsFromAPartnerWhatTheSourceHasSentThere() throws Exception {
    Peer source = peer();
    Peer first = peer();
    Peer second = peer();
    BlobId tree = share(source, files(12, 1 << 20));
    first.fetch(tree, source);
    first.files.release(JOB);
    source.files.allow(JOB, second.host.peerId());
    ByteString ticket = ask(second.host, source.host, root(tree)).getTicket();

    var request = file(tree, 0).setRecord(ByteString.copyFromUtf8("a record"));
    assertThat(reply(second.host, source.host, request).getPartner().getPeer().toByteArray())
        .isEqualTo(first.host.peerId().toBytes());
    assertThat(reply(second.host, first.host, file(tree, 0).setTicket(ticket)))
        .isEqualTo(BlockReply.getDefaultInstance());
    second.fetch(tree, source);
    assertThat(second.store().check(tree)).isTrue();
  }

  @Test
  void workerGetsFromTheSourceWhatAPartnerDoesNotSend() throws Exception {
    Peer source = peer();
    Peer first = peer();
    BlobId tree = share(source, files(12, 1 << 20));
    first.fetch(tree, source);
    first.host.close();
    Peer second = peer();

    second.fetch(tree, source);

    assertThat(second.store().check(tree)).isTrue();
  }

  @Test
  void fetchContinuesAfterABreakWithoutTheBlocksThatItHas() throws Exception {
    Peer source = peer();
    byte[][] files = files(3, 1000);
    BlobId tree = share(source, files);
    AtomicInteger streams = new AtomicInteger();
    Host breaking =
        scripted(
            stream -> {
              boolean breaks = streams.incrementAndGet() == 1;
              try (PieceOutput out = new PieceOutput(stream.output(), new LinkRate())) {
                for (int blocks = 0; !breaks || blocks < 2; ) {
                  WantedBlocks wanted = request(stream).getWanted(0);
                  WireFields.send(out, BlockAnswer.newBuilder());
                  for (int i = 0; i < wanted.getChildrenCount() && (!breaks || blocks++ < 2); i++) {
                    WireFields.send(out, BlockReply.newBuilder());
                    out.write(
                        wanted.getPathCount() == 0
                            ? source.store().read(tree.digest())
                            : files[wanted.getChildren(i)]);
                    out.flush();
                  }
                }
              }
            });

    assertThat(peer().fetch(tree, breaking)).isEqualTo(tree.size() + 3000);
    assertThat(streams).hasValueGreaterThan(1);
  }

  @Test
  void borrowerThatHasLearnedTheIdOfATreeGetsItFromNobody() throws Exception {
    Peer victim = peer();
    Peer worker = peer();
    Peer thief = peer();
    BlobId tree = share(victim, "name,salary".getBytes(UTF_8));
    worker.fetch(tree, victim);

    for (Peer holder : List.of(victim, worker)) {
      assertThatThrownBy(() -> thief.fetch(tree, holder.host))
          .isInstanceOf(NoSuchFileException.class);
    }
    // Nor does it get the tree by naming it in a job of its own, even where it is kept.
    worker
        .store()
        .keep(List.of(tree), Instant.now().plusSeconds(600), List.of(), victim.host.peerId());
    thief.files.shareTree(JOB, tree);
    assertThatThrownBy(() -> worker.fetch(tree, thief)).isInstanceOf(NoSuchFileException.class);
    // That fetch has made the worker accept a ticket from the thief.
    ByteString ticket = ask(worker.host, thief.host, root(tree)).getTicket();
    assertThat(reply(thief.host, worker.host, root(tree).setTicket(ticket)).getMissing()).isTrue();
  }

  @Test
  void heirGetsATreeFromAWorkerWithItsTicketOnly() throws Exception {
    Peer requester = peer();
    Peer worker = peer();
    Peer heir = peer();
    BlobId tree = share(requester, bytes(10));
    worker.fetch(tree, requester);
    Digest ticket = Digest.of(bytes(32));
    worker.files.acceptTicket(tree, requester.host.peerId(), ticket);
    PeerId from = worker.host.peerId();
    heir.host.connect(from, worker.host.addresses(), SOON);

    assertThatThrownBy(
            () -> heir.files.fetchWithTickets(JOB, tree, Map.of(from, Digest.of(bytes(32)))))
        .isInstanceOf(NoSuchFileException.class);
    heir.files.fetchWithTickets(JOB, tree, Map.of(from, ticket));

    assertThat(heir.store().hasTree(tree)).isTrue();
  }

  @Test
  void pathThatLeadsOutOfTheTreeEndsTheStream() throws Exception {
    Peer source = peer();
    BlobId tree = share(source, bytes(10));
    Host hostile = host();
    source.files.allow(JOB, hostile.peerId());

    assertThatThrownBy(() -> reply(hostile, source.host, file(tree, 1)))
        .isInstanceOf(IOException.class);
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
  void treeThatNamesTheBlockOfAnotherPeerDoesNotArrive() throws Exception {
    Peer owner = peer();
    Peer successor = peer();
    Peer thief = peer();
    byte[] secret = bytes(10);
    successor.fetch(share(owner, secret), owner);
    BlobId named = new BlobId(Digest.of(secret), secret.length);
    BlobId forged = Tree.of(List.of(Tree.Entry.file("loot", named, 0))).write(thief.store());
    thief.files.shareTree(JOB, forged);

    assertThatThrownBy(() -> successor.fetch(forged, thief))
        .isInstanceOf(NoSuchFileException.class);

    thief.store().write(secret);
    assertThat(successor.fetch(forged, thief)).isEqualTo(secret.length);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 300_000})
  void damagedBlockIsNotStoredAndTheSourceRemovesIt(int size) throws Exception {
    Peer source = peer();
    Peer worker = peer();
    byte[] file = bytes(size);
    BlobId tree = share(source, file);
    BlobId block = new BlobId(Digest.of(file), size);
    Damage.flip(source.folder, file);

    assertThatThrownBy(() -> worker.fetch(tree, source)).hasMessageContaining("again");

    assertThat(worker.store().has(block)).isFalse();
    assertThat(source.store().has(block)).isFalse();
  }

  @Test
  void checkedFetchReplacesADamagedBlockThatWasHereAlready() throws Exception {
    Peer worker = peer();
    Peer requester = peer();
    byte[] file = bytes(10);
    requester.fetch(share(worker, file), worker);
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
    byte[] file = bytes(10);
    BlobId tree = share(worker, file);
    home.fetch(tree, worker);
    List<String> readers = List.of(laptop.host.peerId().toString());
    home.store().keep(List.of(tree), Instant.now().plusSeconds(600), readers, worker.host.peerId());
    worker.files.release(JOB);
    worker.store().keep(tree, Instant.EPOCH, List.of(home.host.peerId().toString()));
    Damage.flip(home.folder, damaged == 0 ? home.store().read(tree.digest()) : file);

    // On a busy machine, the repair may take longer than the home waits for it.
    await()
        .atMost(SOON)
        .untilAsserted(
            () -> assertThatCode(() -> laptop.fetch(tree, home.host)).doesNotThrowAnyException());

    assertThat(home.store().check(tree)).isTrue();
  }

  @Test
  void blockWithOtherBytesIsRefused() throws Exception {
    Bytes reference =
        Bytes.wrap(Blobs.encode(new BlobId(Digest.of(bytes(1)), BLOCK_SIZE + 10, 88)));
    Peer worker = peer();
    Host hostile =
        scripted(
            stream -> {
              var _ = request(stream);
              try (PieceOutput out = new PieceOutput(stream.output(), new LinkRate())) {
                out.write(new byte[2 + 88]); // two empty frames, and zeros as the index
                out.flush();
              }
            });

    assertThatThrownBy(() -> worker.fetch(reference, new Peer(hostile, worker.files, folder), true))
        .hasMessageContaining("wrong content");
  }

  @Test
  void fullDiskFailsTheFetchAndTheNextOneContinuesIt() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    BlobId tree = share(source, files(2, 1000));
    free = BlockStore.RESERVE + 500;

    assertThatThrownBy(() -> worker.fetch(tree, source)).isInstanceOf(DiskFullException.class);

    free = Long.MAX_VALUE / 4;
    assertThat(worker.fetch(tree, source)).isEqualTo(2000);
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
    BlobId id = Blobs.decode(index.array(), content.size());
    assertThat(ask(reader.host, source.host, root(id)).getUnknown()).isTrue();
  }

  @Test
  void cachedContentIsNeitherGivenNorShownToAPeerThatKnowsItsDigests() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    Bytes index = source.share(Content.of("text/plain", bytes(BLOCK_SIZE + 10)), worker);
    var _ = worker.fetch(index, source, true);
    CompletableFuture<BlockRequest> asked = new CompletableFuture<>();
    Host thief = scripted(stream -> asked.complete(request(stream)));

    assertThatThrownBy(() -> worker.fetch(index, new Peer(thief, source.files, folder), true))
        .isInstanceOf(IOException.class);

    assertThat(asked.get().getWanted(0).getChildrenList()).contains(0);
    BlobId id = Blobs.decode(index.array(), BLOCK_SIZE + 10);
    assertThat(ask(thief, worker.host, root(id)).getUnknown()).isTrue();
  }

  @Test
  void cachedBlockThatIsDamagedIsFetchedAgain() throws Exception {
    Peer source = peer();
    Peer worker = peer();
    Content content = Content.of("text/plain", bytes(BLOCK_SIZE + 10));
    Bytes index = source.share(content, worker);
    var _ = worker.fetch(index, source, true);

    assertThat(Damage.flip(worker.folder, content.bytes().slice(0, 100).array())).isOne();

    assertThat(worker.fetch(index, source, true).array()).isEqualTo(content.bytes().array());
  }

  @Test
  void blocksOfAResultGoWhenTheyAreReleasedAndNoSooner() throws Exception {
    Peer source = peer();
    Peer requester = peer();
    Content content = Content.of("text/plain", bytes(BLOCK_SIZE + 10));
    Bytes used = requester.fetch(source.share(content, requester), source, false);
    Bytes index = source.share(Content.of("text/plain", bytes(BLOCK_SIZE + 10)), requester);
    JobFiles.Fetched other = requester.fetchPinned(index, source, false);
    assertThat(bytesOfResults(requester)).isGreaterThan(2L * BLOCK_SIZE);

    other.release().run();

    await().atMost(Duration.ofMinutes(1)).until(() -> bytesOfResults(requester) < 2L * BLOCK_SIZE);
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
    Bytes index = Bytes.wrap(Blobs.encode(new BlobId(Digest.of(bytes(1)), BLOCK_SIZE + 10, 88)));
    Listener over = Listener.until(() -> true, () -> {});
    assertThatThrownBy(() -> worker.files.fetchContent(index, BLOCK_SIZE + 10, source, true, over))
        .hasMessageContaining("over");
    return new WeakReference<>(source);
  }

  private static long bytesOfResults(Peer peer) {
    File[] files = peer.folder.resolve("results/packs").toFile().listFiles();
    return Arrays.stream(files).mapToLong(File::length).sum();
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
      entries.add(file(peer, "%03d".formatted(entries.size()), file));
    }
    return share(peer, Tree.of(entries));
  }

  private static BlobId share(Peer peer, Tree tree) throws IOException {
    peer.files.shareTree(JOB, tree.write(peer.store()));
    return tree.id();
  }

  private static Tree.Entry file(Peer peer, String path, byte[] content) throws IOException {
    return Tree.Entry.file(path, Blobs.write(peer.store(), new ByteArrayInputStream(content)), 0);
  }

  private static BlockRequest.Builder root(BlobId tree) {
    return BlockRequest.newBuilder()
        .setTree(tree.toString())
        .addWanted(WantedBlocks.newBuilder().addChildren(0));
  }

  private static BlockRequest.Builder file(BlobId tree, int number) {
    return root(tree).setWanted(0, WantedBlocks.newBuilder().addPath(0).addChildren(number));
  }

  private static BlockAnswer ask(Host from, Host to, BlockRequest.Builder request)
      throws IOException {
    return BlockAnswer.parseFrom(frame(from, to, request, 0));
  }

  private static BlockReply reply(Host from, Host to, BlockRequest.Builder request)
      throws IOException {
    return BlockReply.parseFrom(frame(from, to, request, 1));
  }

  private static byte[] frame(Host from, Host to, BlockRequest.Builder request, int skipped)
      throws IOException {
    from.connect(to.peerId(), to.addresses(), SOON);
    try (Stream stream = from.open(to.peerId(), List.of(Topics.BLOCKS_PROTOCOL), SOON);
        PieceInput in = new PieceInput(stream.input())) {
      WireFields.send(stream.output(), request);
      for (int i = 0; i < skipped; i++) {
        var _ = LengthPrefixed.read(in, BlockServer.FRAME_MAX);
      }
      return LengthPrefixed.read(in, BlockServer.FRAME_MAX);
    }
  }

  private static BlockRequest request(Stream stream) throws IOException {
    return WireFields.read(stream.input(), BlockRequest.parser(), BlockServer.FRAME_MAX);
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
