package io.grapevine.files;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.coordination.machine.DiskException;
import io.grapevine.files.BlockIndex.Place;
import io.grapevine.files.DigestTable.DigestKey;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain Pack packs} of a {@link BlockStore}: a log-structured store without a policy of
 * its own. Safe for use by many threads.
 *
 * <p>A writer borrows a pack for one block, so a slow sender holds up no other, and the block
 * streams to the disk through a small buffer. A pack that is full is synced in the background,
 * which leaves little for the sync at the end of a transfer.
 *
 * <p>The SHA-256 of a block is checked once, when it is written. Each read checks the CRC-32 of the
 * record, which finds the damage that disks do at a tenth of the cost.
 */
final class Packs {
  private static final System.Logger LOG = System.getLogger(BlockStore.class.getName());
  private static final Pattern NAME = Pattern.compile("(\\d{1,9})-(\\w+)\\" + Pack.SUFFIX);
  private static final int BUFFER_SIZE = 64 << 10;
  private static final int OPEN_MAX = 16;

  final BlockIndex index = new BlockIndex();

  private final Path root;
  private final Path folder;
  private final InstantSource clock;
  private final Set<Pack> dirty = ConcurrentHashMap.newKeySet();
  private final Lock syncing = new ReentrantLock();
  private final AtomicBoolean isSyncQueued = new AtomicBoolean();
  private volatile boolean isLoaded;
  private volatile boolean hasFolder;

  // All guarded by this.
  private final List<Pack> idle = new ArrayList<>();
  private final Set<Pack> borrowed = new HashSet<>();
  private final SequencedSet<Pack> open = new LinkedHashSet<>();
  private int lastNumber;

  Packs(Path root, InstantSource clock) {
    this.root = root;
    this.folder = root.resolve("packs");
    this.clock = clock;
  }

  /** Forgets all blocks if their folder has been deleted while the peer runs. It costs a stat. */
  void refresh() {
    load();
    if (hasFolder && !folder.toFile().isDirectory()) {
      synchronized (this) {
        if (hasFolder && !folder.toFile().isDirectory()) {
          hasFolder = false;
          index.packs().forEach(Pack::delete);
          index.clear();
          idle.clear();
          dirty.clear();
        }
      }
    }
  }

  private void load() {
    if (isLoaded) {
      return;
    }
    synchronized (this) {
      File[] files = isLoaded ? null : folder.toFile().listFiles();
      for (File file : Objects.requireNonNullElse(files, new File[0])) {
        Matcher name = NAME.matcher(file.getName());
        if (name.matches()) {
          load(new Pack(folder, Integer.parseInt(name.group(1)), name.group(2)));
        }
      }
      hasFolder |= files != null;
      isLoaded = true;
    }
  }

  /**
   * Adds a pack to the index. Last-use times are not persisted, so its blocks get the pack's mtime.
   */
  private void load(Pack pack) {
    long used = pack.path().toFile().lastModified() / 1000;
    lastNumber = Math.max(lastNumber, pack.number);
    index.add(pack);
    for (Pack.Entry entry : pack.recover()) {
      index.put(
          new Place(DigestKey.of(entry.digest()), pack, entry.offset(), entry.length(), used));
    }
    if (pack.needsSync()) {
      dirty.add(pack);
    }
  }

  /** Finds a block. That counts as a use. */
  @Nullable Place find(Digest digest) {
    return use(digest, clock.millis() / 1000);
  }

  /**
   * Finds a block, and advances its last use to the given epoch second. Passing 0 only looks it up.
   */
  @Nullable Place use(Digest digest, long second) {
    load();
    return index.use(DigestKey.of(digest), second);
  }

  /** Whether a block is here with this size. That counts as a use. */
  boolean has(BlobId block) {
    Place place = find(block.digest());
    return place != null && place.length() == block.size();
  }

  // Reading

  /**
   * Opens a block. The stream verifies it before returning the last 64 KiB, so a small block is
   * verified before this method returns.
   *
   * @throws NoSuchFileException here or from a read, if the block is missing, or was damaged and
   *     has been removed
   */
  BlockInput open(Digest digest) throws IOException {
    return open(digest, find(digest));
  }

  /** Like {@link #open(Digest)}, for a block that has already been looked up. */
  BlockInput open(Digest digest, @Nullable Place place) throws IOException {
    if (place == null) {
      throw missing(digest);
    }
    return new BlockInput(digest, place);
  }

  private static NoSuchFileException missing(Digest digest) {
    return new NoSuchFileException(digest.hex(), null, "this peer does not have the block");
  }

  /** A stream over one block. It needs no closing, and is not thread-safe. */
  final class BlockInput extends InputStream {
    private final Digest digest;
    private final CRC32 crc = new CRC32();
    private final byte[] buffer;
    private Place place;
    private int expected;

    /** Bytes of the record that have been read from the pack. */
    private int loaded;

    private int start;
    private int end;

    private BlockInput(Digest digest, Place place) throws IOException {
      this.digest = digest;
      this.place = place;
      this.buffer = new byte[Pack.HEADER_SIZE + Math.min(place.length(), BUFFER_SIZE)];
      fill();
    }

    int length() {
      return place.length();
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      if (start == end && length > 0) {
        if (loaded == place.recordSize()) {
          return -1;
        }
        fill();
      }
      int count = Math.min(length, end - start);
      System.arraycopy(buffer, start, target, offset, count);
      start += count;
      return count;
    }

    @Override
    public byte[] readAllBytes() throws IOException {
      byte[] rest = new byte[end - start + place.recordSize() - loaded];
      int _ = readNBytes(rest, 0, rest.length);
      return rest;
    }

    /** Reads and discards the rest of the block, to verify its checksum. */
    void check() throws IOException {
      while (loaded < place.recordSize()) {
        fill();
      }
    }

    private void fill() throws IOException {
      int count = Math.min(buffer.length, place.recordSize() - loaded);
      int from = loaded == 0 ? Pack.HEADER_SIZE : 0;
      readPiece(count);
      if (loaded == 0) {
        expected = ByteBuffer.wrap(buffer).getInt(Pack.HEADER_SIZE - Integer.BYTES);
        if (!Pack.digestAtStart(buffer).equals(digest)) {
          throw removeDamaged(digest, place, "its name has changed");
        }
      }
      crc.update(buffer, from, count - from);
      if (loaded + count == place.recordSize() && (int) crc.getValue() != expected) {
        throw removeDamaged(digest, place, "its content has changed");
      }
      loaded += count;
      start = from;
      end = count;
    }

    private void readPiece(int count) throws IOException {
      while (true) {
        try {
          opened(place.pack()).read((long) place.offset() + loaded, buffer, 0, count);
          return;
        } catch (NoSuchFileException deleted) {
          // Either a compaction has moved the block, or another program has deleted the pack.
          index.remove(place.pack());
          Place moved = find(digest);
          if (moved == null) {
            throw missing(digest);
          }
          place = moved;
        } catch (FileNotFoundException cannotOpen) {
          throw DiskException.of(root, cannotOpen);
        } catch (IOException unreadable) {
          throw removeDamaged(
              digest, place, Objects.toString(unreadable.getMessage(), "it is cut"));
        }
      }
    }
  }

  private NoSuchFileException removeDamaged(Digest digest, Place place, String reason) {
    if (index.remove(place.key(), place.pack(), place.offset(), Long.MAX_VALUE)) {
      place.pack().withdraw(digest, place.offset());
      LOG.log(
          System.Logger.Level.WARNING,
          "The block {0} in {1} is damaged on the disk ({2}). It is removed, so that it is fetched"
              + " again.",
          digest,
          place.pack().path(),
          reason);
    }
    return new NoSuchFileException(digest.hex(), null, "the block was damaged on the disk");
  }

  /** Limits the file descriptors by closing the pack that was used least recently. */
  private Pack opened(Pack pack) {
    Pack oldest;
    synchronized (this) {
      open.addLast(pack);
      oldest = open.size() > OPEN_MAX ? open.removeFirst() : null;
    }
    if (oldest != null) {
      oldest.close();
    }
    return pack;
  }

  // Writing

  /**
   * Appends the next bytes of a stream as a block.
   *
   * @param isRight called after the last byte, to check that the bytes match the block's digest
   * @param used the block's last use, in epoch seconds
   * @return false if the digest does not match, in which case nothing is stored
   * @throws DiskException if the disk fails. Other exceptions are those of the stream
   */
  boolean append(String account, BlobId block, InputStream in, BooleanSupplier isRight, long used)
      throws IOException {
    Pack pack = borrow(account);
    boolean isCommitted = false;
    try {
      Pack.Entry entry = new Pack.Entry(block.digest(), pack.size(), (int) block.size());
      if (writeRecord(pack, entry, in, isRight)) {
        commit(pack, entry, used);
        isCommitted = true;
      }
      return isCommitted;
    } finally {
      if (!isCommitted) {
        pack.rollBack();
      }
      giveBack(pack);
    }
  }

  /** Writes a record. A small block takes a single write, and a large one gets its header last. */
  private boolean writeRecord(Pack pack, Pack.Entry entry, InputStream in, BooleanSupplier isRight)
      throws IOException {
    boolean isSmall = entry.length() <= BUFFER_SIZE;
    byte[] buffer = new byte[Pack.HEADER_SIZE + Math.min(entry.length(), BUFFER_SIZE)];
    CRC32 crc = new CRC32();
    for (int done = 0; done < entry.length(); done += BUFFER_SIZE) {
      int count = Math.min(entry.length() - done, BUFFER_SIZE);
      if (in.readNBytes(buffer, Pack.HEADER_SIZE, count) < count) {
        throw new EOFException("a block ends early");
      }
      crc.update(buffer, Pack.HEADER_SIZE, count);
      if (!isSmall) {
        write(pack, entry.offset() + Pack.HEADER_SIZE + done, buffer, Pack.HEADER_SIZE, count);
      }
    }
    if (!isRight.getAsBoolean()) {
      return false;
    }
    ByteBuffer header = ByteBuffer.wrap(buffer).put(entry.digest().toBytes());
    header.putInt(entry.length()).putInt((int) crc.getValue());
    write(pack, entry.offset(), buffer, 0, isSmall ? buffer.length : Pack.HEADER_SIZE);
    return true;
  }

  private void write(Pack pack, int at, byte[] source, int offset, int length)
      throws DiskException {
    try {
      opened(pack).write(at, source, offset, length);
    } catch (NoSuchFileException deleted) {
      delete(pack);
      throw DiskException.of(root, deleted);
    } catch (IOException failed) {
      throw DiskException.of(root, failed);
    }
  }

  /**
   * Commits and indexes a record under the pack's lock, so that a failed sync cannot discard it in
   * between.
   */
  private void commit(Pack pack, Pack.Entry entry, long used) throws DiskException {
    synchronized (pack) {
      try {
        pack.commit(entry);
      } catch (IOException failed) {
        throw DiskException.of(root, failed);
      }
      dirty.add(pack);
      index.put(
          new Place(DigestKey.of(entry.digest()), pack, entry.offset(), entry.length(), used));
    }
  }

  private synchronized Pack borrow(String account) throws DiskException {
    for (int i = idle.size() - 1; i >= 0; i--) {
      if (idle.get(i).account.equals(account)) {
        Pack pack = idle.remove(i);
        if (pack.hasRoom()) {
          borrowed.add(pack);
          return pack;
        }
      }
    }
    createFolder();
    try {
      Pack pack;
      do {
        pack = new Pack(folder, ++lastNumber, account);
      } while (!pack.create());
      index.add(pack);
      borrowed.add(pack);
      return pack;
    } catch (IOException failed) {
      throw DiskException.of(root, failed);
    }
  }

  /** Creates the folder of the store, for this user only. */
  synchronized void createFolder() throws DiskException {
    refresh();
    try {
      if (!hasFolder) {
        Files.createDirectories(root);
        if (root.getFileSystem().supportedFileAttributeViews().contains("posix")) {
          Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwx------"));
        }
        Files.createDirectories(folder);
        hasFolder = true;
      }
    } catch (IOException failed) {
      throw DiskException.of(root, failed);
    }
  }

  private void giveBack(Pack pack) {
    boolean hasRoom = pack.hasRoom() && pack.size() > 0;
    synchronized (this) {
      borrowed.remove(pack);
      if (hasRoom) {
        idle.add(pack);
        return;
      }
    }
    if (pack.size() == 0) {
      delete(pack);
    } else if (isSyncQueued.compareAndSet(false, true)) {
      Thread.ofPlatform().daemon().name("grapevine-pack-sync").start(this::syncInBackground);
    }
  }

  private void delete(Pack pack) {
    pack.delete();
    index.remove(pack);
    dirty.remove(pack);
  }

  // Syncing

  private void syncInBackground() {
    syncing.lock();
    try {
      isSyncQueued.set(false);
      sync();
    } catch (IOException failed) {
      LOG.log(System.Logger.Level.WARNING, "New blocks are lost. {0}", failed.getMessage());
    } finally {
      syncing.unlock();
    }
  }

  /**
   * Waits until all blocks are durable. It does nothing if none is new.
   *
   * @throws DiskException if the disk fails; the new blocks are gone then
   */
  void sync() throws IOException {
    if (dirty.isEmpty()) {
      return;
    }
    try {
      syncing.lockInterruptibly();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The wait for the disk was interrupted.");
    }
    try {
      Map<Pack, Integer> sizes = new HashMap<>();
      dirty.forEach(pack -> sizes.put(pack, pack.size()));
      sync(sizes);
    } finally {
      syncing.unlock();
    }
  }

  private void sync(Map<Pack, Integer> sizes) throws IOException {
    List<Path> paths = new ArrayList<>(sizes.keySet().stream().map(Pack::path).toList());
    if (sizes.keySet().stream().anyMatch(Pack::isNew)) {
      paths.addAll(List.of(folder, root, Disk.parent(root)));
    }
    try {
      BulkSync.sync(paths);
    } catch (InterruptedIOException interrupted) {
      throw interrupted;
    } catch (IOException failed) {
      sizes.keySet().forEach(this::abandonUnsynced);
      throw DiskException.of(root, failed);
    }
    sizes.forEach(this::synced);
  }

  private void synced(Pack pack, int bytes) {
    synchronized (pack) {
      pack.synced(bytes);
      if (!pack.needsSync()) {
        dirty.remove(pack);
      }
    }
  }

  private void abandonUnsynced(Pack pack) {
    synchronized (pack) {
      for (Pack.Entry lost : pack.abandonUnsynced()) {
        index.remove(DigestKey.of(lost.digest()), pack, lost.offset(), Long.MAX_VALUE);
      }
      dirty.remove(pack);
    }
  }

  // Compacting

  /**
   * Copies the blocks that were used at or after {@code usedBefore} to another pack, fsyncs the
   * copies, and deletes this pack. If the disk fails, the blocks stay where they were.
   *
   * @return false if the pack was not deleted, because it is being written or the copies were lost
   */
  boolean compact(Pack pack, long usedBefore) throws IOException {
    synchronized (this) {
      if (borrowed.contains(pack)) {
        return false;
      }
      idle.remove(pack);
    }
    List<Place> places = index.placesIn(pack);
    places.sort(Comparator.comparingInt(Place::offset));
    List<Place> moved = new ArrayList<>();
    boolean isDurable = false;
    try {
      for (Place place : places) {
        if (!index.remove(place.key(), pack, place.offset(), usedBefore) && move(place)) {
          moved.add(place);
        }
      }
      if (!moved.isEmpty()) {
        sync();
      }
      // A failed sync on another thread may have discarded the copies.
      isDurable = moved.stream().allMatch(place -> index.contains(place.key()));
    } finally {
      if (!isDurable) {
        moved.forEach(index::put);
      }
    }
    if (isDurable) {
      syncing.lock();
      try {
        delete(pack);
      } finally {
        syncing.unlock();
      }
    }
    return isDurable;
  }

  /** Copies a block to another pack. Returns false if the block is damaged. */
  private boolean move(Place place) throws IOException {
    byte[] name = new byte[Digest.SIZE_BYTES];
    byte[] block;
    try {
      opened(place.pack()).read(place.offset(), name, 0, name.length);
      block = new BlockInput(Digest.ofDigest(name), place).readAllBytes();
    } catch (FileNotFoundException | DiskException cannotOpen) {
      throw DiskException.of(root, cannotOpen);
    } catch (IOException damaged) {
      return false;
    }
    BlobId id = new BlobId(Digest.ofDigest(name), block.length);
    return append(
        place.pack().account,
        id,
        new ByteArrayInputStream(block),
        () -> Digest.of(block).equals(id.digest()),
        place.used());
  }
}
