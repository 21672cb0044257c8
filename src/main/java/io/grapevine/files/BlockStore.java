package io.grapevine.files;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.grapevine.job.BlobId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Digest;
import io.grapevine.libp2p.peer.PeerId;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Blocks in a folder, one file each. A block is checked, written, and then visible. Safe for use by
 * many threads of one process.
 *
 * <p>A block survives a loss of power once its tree has been {@linkplain #sync synced} or kept.
 * Others may be missing afterwards, but do not count as present if they are damaged. A read checks
 * its block, and removes a damaged one so that it is fetched again. A failure of the disk is a
 * {@link DiskException}.
 *
 * <p>The store is a cache. Above its size, or when the disk runs low, the blocks that were used
 * least recently go. A block stays while a tree with it is pinned or kept, and for an hour after
 * its last use, so that an upload can end before a job pins it. The time of a block's file is its
 * last use, and the store has no index on the heap.
 */
public final class BlockStore implements Blocks, Blocks.Sink {
  private static final long SIZE_MAX = 20_000_000_000L;

  /** No block is written into this rest of the disk: the database needs it. */
  public static final long RESERVE = 256 << 20;

  static final Duration GRACE = Duration.ofHours(1);

  /** Longer than the steps in which file systems count time. */
  private static final Duration CACHE_GRACE = Duration.ofSeconds(3);

  /** A fetch that broke continues within this time, on the next stream of its attempt. */
  public static final Duration BREAK_MAX = Duration.ofMinutes(1);

  private static final Duration TRIM_INTERVAL = Duration.ofMinutes(10);

  /** The least room that a file takes on a disk, in bytes. */
  static final int PAGE = 4096;

  /** Most blocks that a trim has on the heap. */
  private static final int SCAN_MAX = 20_000;

  /** Begins the line of a tree's mark that names its source. The other lines name readers. */
  private static final String SOURCE = "from ";

  private final Path folder;
  private final BlockFiles files;
  private final long sizeMax;
  private final LongSupplier freeBytes;
  private final InstantSource clock;
  private final Map<Object, Set<BlobId>> pins = new ConcurrentHashMap<>();
  private final Set<Runnable> blockPins = ConcurrentHashMap.newKeySet();
  private final AtomicLong parts = new AtomicLong();

  /** Bytes in the store; too high until the first trim has counted them. */
  private final AtomicLong size = new AtomicLong(Long.MAX_VALUE / 2);

  private volatile boolean isCache;
  private volatile boolean prepared;
  private volatile Instant trimmed = Instant.EPOCH;

  /** A store of 20 GB. Its folder is created at the first write, for this user only. */
  public BlockStore(Path folder) {
    this(folder, SIZE_MAX, folder.toFile()::getUsableSpace, InstantSource.system());
  }

  /**
   * @param sizeMax bytes above which unused blocks go
   * @param freeBytes of the folder's disk
   */
  public BlockStore(Path folder, long sizeMax, LongSupplier freeBytes, InstantSource clock) {
    this.folder = folder;
    this.files = new BlockFiles(folder, clock);
    this.sizeMax = sizeMax;
    this.freeBytes = freeBytes;
    this.clock = clock;
  }

  /** A store in a folder of this one, of a tenth of the disk at most, without the hour's grace. */
  public BlockStore cache(String name, long bytesMax) {
    BlockStore cache = new BlockStore(folder.resolve(name), bytesMax, freeBytes, clock);
    cache.isCache = true;
    cache.trimAfter(BREAK_MAX); // for what the process before has left
    return cache;
  }

  /** Whether a block is here and intact. It reads the block. */
  public boolean has(Digest digest) {
    try {
      var _ = read(digest);
      return true;
    } catch (IOException absent) {
      return false;
    }
  }

  /** Whether all blocks of a tree and its files are here. Asking counts as a use. */
  public boolean hasTree(BlobId tree) {
    Manifest manifest = Manifest.known(this, tree);
    return manifest.isWhole() && manifest.blocks().allMatch(this::has);
  }

  /** Whether the block of a node and all blocks below it are here. Asking counts as a use. */
  public boolean isWhole(Node node) {
    try {
      Manifest manifest = Manifest.of(this, node);
      return manifest.isWhole() && manifest.blocks().allMatch(this::has);
    } catch (IOException malformed) {
      return false;
    }
  }

  /** Whether a block is here with this size, in general without reading it. It counts as a use. */
  public boolean has(BlobId block) {
    return files.has(block);
  }

  /** Whether a block is here and has its digest. A damaged one is removed. */
  public boolean isIntact(BlobId block) {
    return files.isIntact(block);
  }

  /** Reads all blocks of a tree, removes the damaged ones, and returns whether it is whole. */
  public boolean check(BlobId tree) {
    Manifest manifest = Manifest.known(this, tree);
    return manifest.blocks().filter(this::isIntact).count() == manifest.count()
        && manifest.isWhole();
  }

  /** As above, if a peer has shown that it has the block, by sending it. */
  public boolean has(BlobId block, PeerId from) {
    return origin(block.digest(), from).setLastModified(clock.millis()) && has(block);
  }

  /** Notes that a peer has sent a stored block. The note goes as an unused block does. */
  public void noteOrigin(Digest digest, PeerId peer) throws IOException {
    try {
      var _ = origin(digest, peer).createNewFile();
    } catch (IOException failed) {
      throw DiskException.of(folder, failed);
    }
  }

  private File origin(Digest digest, PeerId peer) {
    return new File(files.synced(digest) + "." + peer);
  }

  /** Checks the block. A damaged one is removed, so that it is fetched again. */
  @Override
  public byte[] read(Digest digest) throws IOException {
    return files.read(digest);
  }

  /**
   * The bytes of a blob, which are read with no block on the heap. Each block is checked before its
   * first byte is given.
   *
   * @param repair tries to bring back the blocks that are damaged or missing
   */
  public Bytes bytes(List<BlobId> blocks, Runnable repair) {
    BitSet checked = new BitSet();
    return Bytes.of(
        at -> {
          int number = (int) (at / BlobId.BLOCK_SIZE);
          BlobId block = blocks.get(number);
          synchronized (checked) {
            if (!checked.get(number) && !isIntact(block)) {
              repair.run();
              if (!isIntact(block)) {
                throw new NoSuchFileException(block.toString(), null, "damaged or missing");
              }
            }
            checked.set(number);
          }
          try (InputStream in = open(block.digest())) {
            in.skipNBytes(at % BlobId.BLOCK_SIZE);
            byte[] piece = in.readNBytes(Bytes.PIECE_MAX);
            if (piece.length == 0) {
              throw new IOException("the blocks of a blob do not fit its size");
            }
            return piece;
          }
        },
        blocks.stream().mapToLong(BlobId::size).sum());
  }

  /** Does {@link #bytes(List, Runnable)} for a blob that was cut by its content. */
  public Bytes bytes(BlobId blob, Runnable repair) {
    Blobs.Extents extents = new Blobs.Extents(repairedBy(repair::run), blob);
    return Bytes.of(
        new Bytes.Source() {
          private Blobs.Extent extent = new Blobs.Extent(0, 0, null);
          private Bytes block = Bytes.wrap(new byte[0]);

          @Override
          public synchronized byte[] read(long at) throws IOException {
            if (at < extent.offset() || at >= extent.end()) {
              extent = extents.at(at);
              block = extent.block() == null ? block : bytes(List.of(extent.block()), repair);
            }
            return extent.block() == null
                ? new byte[(int) Math.min(extent.end() - at, Bytes.PIECE_MAX)]
                : Objects.requireNonNull(block.source()).read(at - extent.offset());
          }
        },
        blob.size());
  }

  /**
   * Opens a block for a caller that has just found it {@linkplain #isIntact intact}.
   *
   * @throws NoSuchFileException if the block is not here
   */
  public InputStream open(Digest digest) throws IOException {
    return files.open(digest);
  }

  @Override
  public Digest write(byte[] block) throws IOException {
    Digest digest = Digest.of(block);
    if (!isIntact(new BlobId(digest, block.length))) {
      store(digest, block.length, new ByteArrayInputStream(block), () -> true);
    }
    return digest;
  }

  /**
   * Stores the next bytes of a stream as a block, without having it on the heap.
   *
   * @param length in bytes, at most {@link BlobId#BLOCK_SIZE}
   * @return false if the bytes have another digest; then nothing is stored
   * @throws DiskFullException if there is no room
   */
  public boolean write(Digest digest, int length, InputStream in) throws IOException {
    MessageDigest hash = Digest.sha256(length);
    return store(
        digest,
        length,
        new DigestInputStream(in, hash),
        () -> Digest.ofDigest(hash.digest()).equals(digest));
  }

  private boolean store(Digest digest, int length, InputStream in, BooleanSupplier isRight)
      throws IOException {
    Objects.checkIndex(length, BlobId.BLOCK_SIZE + 1);
    makeRoom(length);
    File part = newPart();
    try {
      try (OutputStream out = onDisk(() -> new FileOutputStream(part))) {
        byte[] buffer = new byte[Math.min(length, 64 << 10)];
        for (int left = length; left > 0; left -= buffer.length) {
          int count = Math.min(left, buffer.length);
          if (in.readNBytes(buffer, 0, count) < count) {
            throw new EOFException("a block ends early");
          }
          try {
            out.write(buffer, 0, count);
          } catch (IOException failed) {
            throw DiskException.of(folder, failed);
          }
        }
      }
      if (!isRight.getAsBoolean()) {
        return false;
      }
      if (onDisk(() -> files.add(new BlobId(digest, length), part, isCache))) {
        size.addAndGet(Math.max(length, PAGE));
      }
      return true;
    } finally {
      var _ = part.delete();
    }
  }

  private interface DiskCall<T> {
    T call() throws IOException;
  }

  /** Keeps the errors of the disk apart from those of the stream that a block comes from. */
  private <T> T onDisk(DiskCall<T> call) throws DiskException {
    try {
      return call.call();
    } catch (IOException failed) {
      throw DiskException.of(folder, failed);
    }
  }

  /**
   * Keeps the blocks of a tree, also those that come later, until {@link #unpin} or the end of the
   * process. It does not block.
   *
   * @param owner any value with {@code equals}
   */
  public void pin(Object owner, BlobId tree) {
    pins.computeIfAbsent(owner, _ -> ConcurrentHashMap.newKeySet()).add(tree);
  }

  /** Keeps the blocks that an action uses. It runs before each removal. */
  public void pinBlocks(Runnable use) {
    blockPins.add(use);
  }

  /** Unpins blocks, and soon brings a cache down to its size. It does not block. */
  public void unpinBlocks(Runnable use) {
    blockPins.remove(use);
    trimAfter(Duration.ZERO);
  }

  /**
   * Keeps those of the blocks that a peer has sent for {@link #BREAK_MAX}. The times of their files
   * do that: pins would let a peer fill the heap with fetches that break.
   */
  public void keepForBreak(List<BlobId> blocks, PeerId from) {
    long until = clock.millis() + BREAK_MAX.toMillis();
    for (BlobId block : blocks) {
      var _ =
          origin(block.digest(), from).setLastModified(until) && files.touch(block.digest(), until);
    }
    trimAfter(BREAK_MAX);
  }

  private void trimAfter(Duration delay) {
    Thread.startVirtualThread(
        () -> {
          try {
            Thread.sleep(delay);
            Instant due = clock.instant().plus(CACHE_GRACE);
            Thread.sleep(CACHE_GRACE.plusSeconds(1));
            synchronized (this) {
              if (!trimmed.isAfter(due) && excess(0) > 0) {
                trim(0);
              }
            }
          } catch (IOException | InterruptedException _) {
            // The next write tries again.
          }
        });
  }

  /** Ends all pins of an owner. */
  public void unpin(Object owner) {
    pins.remove(owner);
  }

  /** Does {@link #keep(Collection, Instant, List, PeerId)} for one tree without a source. */
  public void keep(BlobId tree, Instant until, List<String> readers) throws IOException {
    keep(List.of(tree), until, readers, null);
  }

  /**
   * Syncs trees, and keeps their blocks until a time, also across a loss of power. The last call
   * for a tree counts.
   *
   * @param until if it has passed, the trees are released, and nothing is synced
   * @param readers ids of the peers that may fetch the trees for as long as they are here
   * @param source the peer from which damaged blocks can be fetched again
   */
  public void keep(
      Collection<BlobId> trees, Instant until, List<String> readers, @Nullable PeerId source)
      throws IOException {
    prepare();
    boolean isKept = until.isAfter(clock.instant());
    List<String> lines = new ArrayList<>(readers);
    if (source != null) {
      lines.add(SOURCE + source);
    }
    List<Path> marks = new ArrayList<>(List.of(folder.resolve("kept")));
    for (BlobId tree : trees) {
      marks.add(onDisk(() -> writeMark(tree, until, lines, isKept && isKept(tree))));
    }
    if (isKept) {
      files.sync(blocks(trees), marks);
    }
  }

  /**
   * @param isReplacing whether an earlier mark must not be lost
   */
  private Path writeMark(BlobId tree, Instant until, List<String> lines, boolean isReplacing)
      throws IOException {
    // A trim must not see the mark before it has its time.
    Path part = Files.write(newPart().toPath(), lines);
    Files.setLastModifiedTime(part, FileTime.from(until));
    if (isReplacing) {
      Disk.sync(part);
    }
    return Files.move(part, mark(tree), ATOMIC_MOVE);
  }

  private Path mark(BlobId tree) {
    return folder.resolve("kept").resolve(tree.toString());
  }

  private List<String> linesOfMark(BlobId tree) {
    try {
      return Files.readAllLines(mark(tree));
    } catch (IOException removed) {
      return List.of();
    }
  }

  /** Whether a tree is kept. */
  public boolean isKept(BlobId tree) {
    return mark(tree).toFile().lastModified() >= clock.millis();
  }

  /** Whether a tree is kept for the peer with this id. */
  public boolean isKeptFor(BlobId tree, String reader) {
    return isKept(tree) && mayRead(tree, reader);
  }

  /** Whether a tree is or was kept for the peer with this id. */
  public boolean mayRead(BlobId tree, String reader) {
    return linesOfMark(tree).contains(reader);
  }

  /** The peer from which a kept tree has come. */
  public Optional<PeerId> source(BlobId tree) {
    return linesOfMark(tree).stream()
        .filter(line -> line.startsWith(SOURCE) && isKept(tree))
        .findFirst()
        .flatMap(line -> PeerId.ofText(line.substring(SOURCE.length())));
  }

  /**
   * Waits until the blocks that are here of these trees would survive a loss of power. It syncs
   * once, and not at all if no block is new.
   *
   * @throws DiskException if the disk fails; the new blocks are gone then
   */
  public void sync(Collection<BlobId> trees) throws IOException {
    files.sync(blocks(trees), List.of());
  }

  /** Does {@link #sync(Collection)} for a tree whose blocks are known. */
  public void sync(Manifest tree) throws IOException {
    files.sync(tree.blocks(), List.of());
  }

  private Stream<BlobId> blocks(Collection<BlobId> trees) {
    return trees.stream().flatMap(tree -> Manifest.known(this, tree).blocks());
  }

  /**
   * Removes unused blocks if that is due, or if these bytes need it.
   *
   * @throws DiskFullException if the bytes do not fit even then
   */
  public void makeRoom(long bytes) throws IOException {
    prepare();
    long free = freeBytes.getAsLong();
    boolean due = clock.instant().isAfter(trimmed.plus(TRIM_INTERVAL));
    if (free - bytes < RESERVE || (due && excess(bytes) > 0)) {
      trim(bytes);
      free = freeBytes.getAsLong();
    }
    if (free - bytes < RESERVE) {
      throw new DiskFullException(folder, bytes + RESERVE, free);
    }
  }

  /** Bytes that should go before these come. A tenth of the disk stays free, at most 20 GB. */
  private long excess(long bytes) {
    long wanted = Math.clamp(folder.toFile().getTotalSpace() / 10, RESERVE, SIZE_MAX);
    long most = isCache ? Math.min(sizeMax, wanted) : sizeMax;
    return bytes + Math.max(size.get() - most, wanted - freeBytes.getAsLong());
  }

  private synchronized void trim(long bytes) throws IOException {
    trimmed = clock.instant();
    Instant usedBefore = trimmed.minus(isCache ? CACHE_GRACE : GRACE);
    List<Stored> unused = scan(usedBefore);
    long excess = excess(bytes);
    if (excess <= 0 || unused.isEmpty()) {
      return;
    }
    // Blocks that are held count as used, so no list of them is needed.
    blockPins.forEach(Runnable::run);
    for (BlobId tree : held()) {
      Manifest.known(this, tree)
          .blocks()
          .forEach(block -> files.touch(block.digest(), clock.millis()));
    }
    while (true) {
      for (Stored stored : unused) {
        File file = stored.file();
        if (excess > 0
            && file.lastModified() == stored.used()
            && Files.deleteIfExists(file.toPath())) {
          excess -= stored.length();
          size.addAndGet(-stored.length());
        }
      }
      if (excess <= 0 || unused.size() < SCAN_MAX) {
        return;
      }
      unused = scan(usedBefore);
    }
  }

  private record Stored(File file, long used, long length) {}

  /** Counts the bytes of the store, and returns its oldest unused blocks, oldest first. */
  private List<Stored> scan(Instant usedBefore) {
    Comparator<Stored> byUse = Comparator.comparingLong(Stored::used);
    PriorityQueue<Stored> oldest = new PriorityQueue<>(byUse.reversed());
    long total = 0;
    for (File shard : list(folder)) {
      for (File file : shard.getName().length() == 2 ? list(shard.toPath()) : new File[0]) {
        Stored stored = new Stored(file, file.lastModified(), Math.max(file.length(), PAGE));
        total += stored.length();
        if (stored.used() < usedBefore.toEpochMilli()) {
          oldest.add(stored);
        }
        if (oldest.size() > SCAN_MAX) {
          oldest.remove();
        }
      }
    }
    size.set(total);
    return oldest.stream().sorted(byUse).toList();
  }

  /** What is pinned or kept. A mark whose time has passed goes after its tree. */
  private Set<BlobId> held() throws IOException {
    Set<BlobId> trees = new HashSet<>();
    pins.values().forEach(trees::addAll);
    for (File mark : list(folder.resolve("kept"))) {
      BlobId tree = BlobId.ofText(mark.getName()).orElse(null);
      if (tree != null && mark.lastModified() >= clock.millis()) {
        trees.add(tree);
      } else if (tree == null || !files.synced(tree.digest()).exists()) {
        Files.deleteIfExists(mark.toPath());
      }
    }
    return trees;
  }

  /** Creates the folders, also if they have been deleted while the peer runs. */
  private void prepare() throws DiskException {
    Path drafts = folder.resolve("parts");
    if (prepared && Files.isDirectory(drafts) && Files.isDirectory(folder.resolve("kept"))) {
      return;
    }
    synchronized (this) {
      try {
        Files.createDirectories(folder.resolve("kept"));
        if (folder.getFileSystem().supportedFileAttributeViews().contains("posix")) {
          Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
        }
        Files.createDirectories(drafts);
        for (File part : prepared ? new File[0] : list(drafts)) {
          Files.delete(part.toPath());
        }
        prepared = true;
      } catch (IOException failed) {
        throw DiskException.of(folder, failed);
      }
    }
  }

  private File newPart() {
    return folder.resolve("parts").resolve(Long.toString(parts.incrementAndGet())).toFile();
  }

  private static File[] list(Path folder) {
    return Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0]);
  }
}
