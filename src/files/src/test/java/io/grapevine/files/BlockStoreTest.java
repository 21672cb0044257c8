package io.grapevine.files;

import static io.grapevine.job.data.BlobId.BLOCK_SIZE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.machine.DiskException;
import io.grapevine.coordination.machine.DiskFullException;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.testing.Damage;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.FileSystemUtils;

class BlockStoreTest {
  @TempDir Path folder;
  private Instant now = Instant.parse("2030-01-01T00:00:00Z");
  private long free = Long.MAX_VALUE / 4;

  @ParameterizedTest
  @ValueSource(ints = {0, 1, Blobs.UNCUT_MAX, BLOCK_SIZE + 1})
  void blobIsReadAsItWasWritten(int size) throws IOException {
    BlockStore store = store(Long.MAX_VALUE / 2);
    byte[] content = bytes(size, 1);

    BlobId id = Blobs.write(store, new ByteArrayInputStream(content));

    assertThat(id.size()).isEqualTo(size);
    assertThat(id.digest().equals(Digest.of(content))).isEqualTo(size <= Blobs.UNCUT_MAX);
    assertThat(Blobs.read(store, id).readAllBytes()).isEqualTo(content);
    InputStream half = Blobs.read(store, id);
    half.skipNBytes(size / 2);
    assertThat(half.readAllBytes()).isEqualTo(Arrays.copyOfRange(content, size / 2, size));
  }

  @Test
  void blobWithAFalseSizeIsNotRead() throws IOException {
    BlockStore store = store(1000);
    BlobId id = new BlobId(store.write(bytes(100, 1)), 99);

    assertThatThrownBy(() -> Blobs.read(store, id).read()).hasMessageContaining("do not fit");
  }

  @Test
  void blockThatIsWrongOrShortLeavesNoFile() throws IOException {
    BlockStore store = store(1000);
    Digest digest = Digest.of(bytes(100, 1));

    assertThat(store.write(digest, 100, new ByteArrayInputStream(bytes(100, 2)))).isFalse();
    assertThatThrownBy(() -> store.write(digest, 100, new ByteArrayInputStream(bytes(50, 1))))
        .isInstanceOf(EOFException.class);

    try (var files = Files.walk(folder)) {
      assertThat(files.filter(Files::isRegularFile)).isEmpty();
    }
  }

  @Test
  void damagedBlockIsRemovedWhenItIsRead() throws IOException {
    BlockStore store = store(1000);
    Digest digest = store.write(bytes(100, 1));
    assertThat(Damage.flip(folder, bytes(100, 1))).isOne();

    assertThatThrownBy(() -> store.read(digest)).isInstanceOf(NoSuchFileException.class);
    assertThat(has(store, digest)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50, 100})
  void blockThatWasNeverSyncedIsAbsentIfAPowerLossCutOrZeroedIt(int size) throws IOException {
    BlobId tree = tree(store(1000));
    Damage.replace(folder, bytes(100, 1), new byte[size]);

    assertThat(store(1000).hasTree(tree)).isFalse();
  }

  @Test
  void blockThatWasNeverSyncedSurvivesARestartIfItIsIntact() throws IOException {
    BlobId tree = tree(store(1000));

    assertThat(store(1000).hasTree(tree)).isTrue();
  }

  @Test
  void writeReplacesADamagedCopy() throws IOException {
    BlockStore store = store(1000);
    BlobId tree = tree(store);
    store.sync(List.of(tree));
    Damage.flip(folder, bytes(100, 1));

    store.write(bytes(100, 1));

    assertThat(store.check(tree)).isTrue();
  }

  @Test
  void bytesEndBeforeADamagedBlock() throws IOException {
    BlockStore store = store(1000);
    BlobId block = new BlobId(store.write(bytes(100, 1)), 100);
    Damage.flip(folder, bytes(100, 1));

    assertThatThrownBy(() -> store.bytes(block, () -> {}).stream().read())
        .hasMessageContaining("damaged");
  }

  @Test
  void threadsWriteAndSyncTheSameTreeAtOnce() throws Exception {
    BlockStore store = store(1000);
    Callable<Boolean> upload =
        () -> {
          BlobId tree = tree(store);
          store.sync(List.of(tree));
          return store.check(tree);
        };

    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<Boolean> isWhole : threads.invokeAll(Collections.nCopies(8, upload))) {
        assertThat(isWhole.get()).isTrue();
      }
    }
  }

  @Test
  void deletedFolderIsMadeAgainAndAnotherErrorIsNamed() throws IOException {
    Path blocks = folder.resolve("blocks");
    BlockStore store = new BlockStore(blocks);
    tree(store);

    FileSystemUtils.deleteRecursively(blocks);
    assertThat(store.hasTree(tree(store))).isTrue();

    FileSystemUtils.deleteRecursively(blocks);
    Files.createFile(blocks);
    assertThatThrownBy(() -> tree(store))
        .isExactlyInstanceOf(DiskException.class)
        .hasMessageContaining(blocks.toString());
  }

  @Test
  void leastRecentlyUsedBlocksGoAboveTheSize() throws IOException {
    BlockStore store = store(3L * (100 + Pack.HEADER_SIZE));
    Digest first = writeLater(store, 1);
    Digest second = writeLater(store, 2);
    Digest third = writeLater(store, 3);
    now = now.plusSeconds(1);
    var _ = store.read(first);

    Digest fourth = writeLater(store, 4);

    assertThat(List.of(first, second, third, fourth))
        .filteredOn(it -> has(store, it))
        .containsExactly(first, third, fourth);
  }

  @Test
  void recentBlockStaysAboveTheSize() throws IOException {
    BlockStore store = store(100);
    Digest first = store.write(bytes(100, 1));
    now = now.plus(BlockStore.GRACE).minusSeconds(1);

    store.write(bytes(100, 2));

    assertThat(has(store, first)).isTrue();
  }

  @Test
  void pinnedTreeStaysUntilItsLastOwnerUnpinsIt() throws IOException {
    BlockStore store = store(0);
    BlobId tree = tree(store);
    store.pin("one", tree);
    store.pin("two", tree);

    store.unpin("one");
    writeLater(store, 2);
    assertThat(store.hasTree(tree)).isTrue();

    store.unpin("two");
    writeLater(store, 3);
    assertThat(store.hasTree(tree)).isFalse();
  }

  @Test
  void keptTreeStaysAcrossARestartUntilItsTime() throws IOException {
    BlobId tree = tree(store(0));
    store(0).keep(tree, now.plus(Duration.ofHours(3)), List.of());
    BlockStore restarted = store(0);

    writeLater(restarted, 2);
    assertThat(restarted.hasTree(tree)).isTrue();

    writeLater(restarted, 3);
    assertThat(restarted.hasTree(tree)).isFalse();
  }

  @Test
  void fullDiskRefusesBlocksUntilThereIsRoom() throws IOException {
    BlockStore store = store(1000);
    free = BlockStore.RESERVE + 99;

    assertThatThrownBy(() -> store.write(bytes(100, 1)))
        .isInstanceOf(DiskFullException.class)
        .hasMessageContaining("is full");

    free++;
    assertThat(has(store, store.write(bytes(100, 1)))).isTrue();
  }

  @Test
  void cacheFreesItsSpaceWithinSecondsButForPinnedBlocks() throws IOException {
    BlockStore cache = store(1000).cache("results", 0);
    Digest pinned = cache.write(bytes(100, 1));
    Digest other = cache.write(bytes(100, 2));
    cache.pinBlocks(() -> assertThat(has(cache, pinned)).isTrue());
    now = now.plusSeconds(5);
    free = BlockStore.RESERVE;

    assertThatThrownBy(() -> cache.makeRoom(1)).isInstanceOf(DiskFullException.class);

    assertThat(List.of(pinned, other)).filteredOn(it -> has(cache, it)).containsExactly(pinned);
  }

  @Test
  void cacheKeepsTheBlocksOfABrokenFetchForAMinute() throws IOException {
    BlockStore cache = store(1000).cache("results", 0);
    BlobId block = new BlobId(cache.write(bytes(100, 1)), 100);
    cache.inventory(List.of(Peers.SELF)).add(block.digest());
    cache.keepForBreak(List.of(block), Peers.SELF);
    free = BlockStore.RESERVE;

    for (boolean isKept : List.of(true, false)) {
      now = now.plus(BlockStore.BREAK_MAX);
      assertThatThrownBy(() -> cache.makeRoom(1)).isInstanceOf(DiskFullException.class);
      assertThat(cache.has(block)).isEqualTo(isKept);
    }
  }

  @Test
  void thousandsOfBlocksTakeOnePackAndAreFoundAfterARestart() throws IOException {
    BlockStore store = store(1 << 30);
    List<Digest> digests = new ArrayList<>();
    for (int seed = 0; seed < 3000; seed++) {
      digests.add(store.write(bytes(100, seed)));
    }
    store.sync();

    assertThat(folder.resolve("packs").toFile().list()).hasSize(2);
    BlockStore restarted = store(1 << 30);
    assertThat(digests).allMatch(digest -> has(restarted, digest));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 50})
  void indexThatAPowerLossCutIsRebuiltFromItsPack(int size) throws IOException {
    BlockStore store = store(1000);
    BlobId tree = tree(store);
    store.sync();

    try (var index = new RandomAccessFile(folder.resolve("packs/1-own.index").toFile(), "rw")) {
      index.setLength(size);
    }

    assertThat(store(1000).check(tree)).isTrue();
  }

  @Test
  void damagedBlockStaysRemovedAfterARestartAndItsNeighboursStay() throws IOException {
    BlockStore store = store(1000);
    Digest damaged = store.write(bytes(100, 1));
    Digest neighbour = store.write(bytes(100, 2));
    store.sync();
    Damage.flip(folder, bytes(100, 1));
    assertThat(store.isIntact(new BlobId(damaged, 100))).isFalse();

    BlockStore restarted = store(1000);

    assertThat(has(restarted, damaged)).isFalse();
    assertThat(restarted.read(neighbour)).isEqualTo(bytes(100, 2));
  }

  @Test
  void streamOfALargeDamagedBlockFailsBeforeItsEnd() throws IOException {
    BlockStore store = store(1 << 30);
    byte[] block = bytes(300_000, 1);
    Digest digest = store.write(block);
    Damage.flip(folder, block);
    ByteArrayOutputStream given = new ByteArrayOutputStream();

    assertThatThrownBy(() -> store.open(digest).transferTo(given)).hasMessageContaining("damaged");
    assertThat(given.size()).isLessThan(block.length);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void wholeTreeIsKnownWithoutTheDiskUntilABlockIsLost(boolean isRoot) throws IOException {
    BlockStore store = store(1000);
    BlobId tree = tree(store);
    assertThat(store.hasTree(tree)).isTrue();
    Damage.flip(folder, isRoot ? store.read(tree.digest()) : bytes(100, 1));

    assertThat(store.hasTree(tree)).isTrue();
    assertThat(store.check(tree)).isFalse();
    assertThat(store.hasTree(tree)).isFalse();
  }

  @Test
  void useOfAWholeTreeKeepsItsFilesAlthoughItDoesNotTouchThem() throws IOException {
    BlockStore store = store(0);
    BlobId tree = tree(store);
    Digest other = store.write(bytes(100, 2));
    assertThat(store.hasTree(tree)).isTrue();
    now = now.plus(Duration.ofHours(2));
    assertThat(store.hasTree(tree)).isTrue();

    store.makeRoom(0);

    assertThat(has(store, other)).isFalse();
    assertThat(store.check(tree)).isTrue();
    assertThat(store(0).check(tree)).as("after the compaction and a restart").isTrue();
  }

  @Test
  void inventoryOfAPeerHasOnlyItsBlocksAlsoAfterARestart() throws IOException {
    BlockStore store = store(1000);
    BlobId block = new BlobId(store.write(bytes(100, 1)), 100);
    Inventory inventory = store.inventory(List.of(Peers.numbered(1)));
    inventory.add(block.digest());
    inventory.flush();

    BlockStore restarted = store(1000);

    assertThat(restarted.inventory(List.of(Peers.numbered(1))).has(block)).isTrue();
    assertThat(restarted.inventory(List.of(Peers.numbered(2))).has(block)).isFalse();
  }

  @Test
  void senderCannotTakeTheLastRoomOfTheDiskFromOthers() throws IOException {
    BlockStore store = store(Long.MAX_VALUE / 4);
    free = BlockStore.RESERVE + 1_000_000_000;

    store.chargedTo("greedy").makeRoom(890_000_000);
    assertThatThrownBy(() -> store.chargedTo("greedy").makeRoom(910_000_000))
        .isInstanceOf(DiskFullException.class)
        .hasMessageContaining("left for others");
  }

  @Test
  void senderCannotTakeTheLastEntriesOfTheIndexFromOthers() throws IOException {
    var limits = new Collector.Limits(1 << 30, 100, BlockStore.GRACE, false);
    BlockStore store = new BlockStore(folder, limits, () -> free, () -> now);
    BlockStore greedy = store.chargedTo("greedy");

    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < 100; seed++) {
                greedy.makeRoom(100);
                greedy.write(bytes(100, seed));
              }
            })
        .isInstanceOf(DiskFullException.class);

    assertThat(has(store, store.chargedTo("modest").write(bytes(100, -1)))).isTrue();
  }

  /** Whether a block of 100 bytes is here. */
  private static boolean has(BlockStore store, Digest digest) {
    return store.has(new BlobId(digest, 100));
  }

  private BlockStore store(long sizeMax) {
    return new BlockStore(folder, sizeMax, () -> free, () -> now);
  }

  private Digest writeLater(BlockStore store, int seed) throws IOException {
    now = now.plus(Duration.ofHours(2));
    return store.write(bytes(100, seed));
  }

  private static BlobId tree(BlockStore store) throws IOException {
    BlobId file = new BlobId(store.write(bytes(100, 1)), 100);
    return Tree.of(List.of(Tree.Entry.file("a", file, 0))).write(store);
  }

  private static byte[] bytes(int size, int seed) {
    byte[] bytes = new byte[size];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }
}
