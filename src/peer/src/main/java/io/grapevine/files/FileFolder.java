package io.grapevine.files;

import static java.util.Objects.requireNonNullElse;

import io.grapevine.files.Reclaimer.Purpose;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.worker.Assignment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.function.SingletonSupplier;

/**
 * A peer's content-addressed blob directory, in which each file is named by its digest.
 * Thread-safe.
 *
 * <pre>
 * 9f86d081…                  blobs of this peer's own jobs; with SQLite, part of the store
 * cache/REQUESTER/2c26b46b…  blobs fetched from, or produced for, another requester
 * cache/spares/              copies that attempts have left unchanged; emptied at each start
 * tmp/                       unfinished blobs and workspaces; emptied at each start
 * </pre>
 *
 * <p>Blobs are written and looked up through a {@link Scope}, which <em>pins</em> them. A pinned
 * blob is deleted only if it is corrupt. An HTTP request's scope is closed explicitly. A job's
 * scope ends a few seconds after the job has left this process. The scheduler and the worker pass
 * contents around as plain values and never release them, so the folder periodically asks its peer
 * which jobs are still active.
 *
 * <p>For example, a worker fetches a video, runs its handler, and sends the result. Both files stay
 * pinned until the requester has acknowledged the result. They then move to the {@link FileCache},
 * where that requester's next job may find them. The requester has no cache: an unpinned blob
 * either belongs to the store or is deleted. The {@link DiskQuota} decides whether a blob may be
 * written.
 */
public final class FileFolder implements AutoCloseable {
  /**
   * Minimum size that is accounted for each file, because a file occupies at least one disk block.
   */
  public static final int MIN_FILE_BYTES = 4 << 10;

  /** A job's scope ends once this many consecutive sweeps have found it unused. */
  static final int IDLE_SWEEPS = 3;

  private static final Executor AFTER_SWEEP_INTERVAL =
      CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS, Thread::startVirtualThread);

  /**
   * Limit on the total number of pins, to bound memory use. Beyond it, only scopes with fewer than
   * {@link #FEW_PINS} pins can add more. Uploads are limited to half of it, so that accepted jobs
   * can continue.
   */
  private static final int MAX_PINS = 300_000;

  private static final int FEW_PINS = 100;

  private static final Pattern BLOB_NAME = Pattern.compile("[0-9a-f]{64}");

  private final Path root;
  private final boolean isStore;
  private final Orphans orphans;
  private final FileCache cache = new FileCache();
  private final DiskQuota quota;
  private final List<Predicate<JobId>> peers = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isSweepScheduled = new AtomicBoolean();

  // These fields change only under the lock of this folder.
  private final Map<Object, Pins> pinsByOwner = new ConcurrentHashMap<>();
  private final Map<Name, Integer> pinCounts = new HashMap<>();
  private int allPins;

  /**
   * Blobs of this peer's own jobs that no database row references yet. They are deleted when their
   * last pin is released.
   */
  private final Set<Name> scratch = new HashSet<>();

  private record Name(Path area, Digest digest) {
    Path path() {
      return area.resolve(digest.hex());
    }
  }

  /**
   * @param peer the worker that sent the blobs, which distinguishes several scopes of the same job,
   *     or null
   */
  private record JobOwner(JobId job, Path area, @Nullable PeerId peer) {}

  private static final class Pins {
    final Set<Name> names = new HashSet<>();
    int idleSweeps;
  }

  /**
   * Opens a folder, which no other process may use. The directory is created on demand.
   *
   * @param isStore whether the blobs of this peer's own jobs must survive a power failure
   */
  public FileFolder(Path root, boolean isStore) {
    this(root, isStore, () -> DiskSpace.of(Files.exists(root) ? root : root.resolveSibling("")));
  }

  /** Opens a folder that measures its disk space with the given function. */
  public FileFolder(Path root, boolean isStore, Supplier<DiskSpace> disk) {
    this.root = root.toAbsolutePath();
    this.isStore = isStore;
    this.quota = new DiskQuota(disk, cache);
    this.orphans = new Orphans(this.root);
    Disk.deleteTree(root.resolve("tmp"));
    Disk.deleteTree(spares());
    list(this.root.resolve("cache"))
        .flatMap(area -> list(area).flatMap(FileFolder::digestOf).map(it -> new Name(area, it)))
        .map(name -> Map.entry(name.path().toFile().lastModified(), name))
        .sorted(Map.Entry.comparingByKey())
        .forEach(found -> cache.add(found.getValue().path()));
  }

  private Path spares() {
    return root.resolve("cache", "spares");
  }

  private static Stream<Path> list(Path folder) {
    return Stream.ofNullable(folder.toFile().list()).flatMap(Stream::of).map(folder::resolve);
  }

  /** Parses the digest from a file name. Returns an empty stream if the file is not a blob. */
  static Stream<Digest> digestOf(Path file) {
    return Stream.of(file.toFile().getName()).filter(BLOB_NAME.asMatchPredicate()).map(Digest::new);
  }

  public Path root() {
    return root;
  }

  public DiskQuota quota() {
    return quota;
  }

  // Scopes

  /**
   * Opens a scope that lasts until it is closed. The given function computes how many bytes it may
   * use.
   */
  public Scope open(ToLongFunction<DiskSpace> limit) {
    return new Scope(new Object(), root, quota.allow(limit, Purpose.ACCEPTED_JOB));
  }

  /**
   * Opens a scope for one request. A client's total usage may not exceed the space that remains
   * free, so that it cannot crowd out other clients.
   *
   * @param stored supplies the total size of the client's stored data that cannot be deleted yet.
   *     It is called at most once
   */
  public Scope openFor(String client, LongSupplier stored) {
    Supplier<Long> inStore = SingletonSupplier.of(() -> isStore ? stored.getAsLong() : 0L);
    return new Scope(new Object(), root, quota.allowUpload(client, inStore));
  }

  /** Returns the scope of one of this requester's jobs. It does not need to be closed. */
  public Scope of(JobId job) {
    return new Scope(new JobOwner(job, root, null), root, quota.allow(DiskSpace::forFiles, null));
  }

  /** Like {@link #of(JobId)}, but writes may block while the store frees disk space. */
  public Scope forUploadOf(JobId job) {
    return new Scope(
        new JobOwner(job, root, null), root, quota.allow(DiskSpace::forFiles, Purpose.UPLOAD));
  }

  /**
   * Returns the scope for the result that a worker sends for one of this requester's jobs. The
   * scope need not be closed.
   *
   * @param mayUseReserve if true, the result may use up to half of the reserved disk space as a
   *     last resort, when evicting finished jobs would not free enough. Otherwise the payloads of
   *     waiting jobs could fill the disk and leave no space for their results
   */
  public Scope forResultOf(JobId job, PeerId worker, boolean mayUseReserve) {
    return new Scope(new JobOwner(job, root, worker), root, quota.allowResult(mayUseReserve));
  }

  /**
   * Returns the scope of an attempt on this worker, which can access only its requester's blobs. It
   * does not need to be closed.
   */
  public Scope of(Assignment attempt, PeerId self) {
    Path area =
        attempt.requester().equals(self)
            ? root
            : root.resolve("cache", attempt.requester().toString());
    return new Scope(
        new JobOwner(attempt.attempt().job(), area, null),
        area,
        quota.allow(DiskSpace::forFiles, area.equals(root) ? Purpose.ACCEPTED_JOB : null));
  }

  /**
   * Registers a peer that uses this folder. Job scopes are not swept until a peer is registered.
   *
   * @param hasJob whether the peer may still read the blobs of a job; may block for a moment
   */
  public void addPeer(Predicate<JobId> hasJob) {
    peers.add(hasJob);
    scheduleSweep();
  }

  /**
   * Schedules the next sweep only if there are cached or pinned files. A peer with only small jobs
   * therefore never sweeps.
   */
  private void scheduleSweep() {
    if ((cache.bytes() > 0 || !pinsByOwner.isEmpty())
        && !peers.isEmpty()
        && isSweepScheduled.compareAndSet(false, true)) {
      AFTER_SWEEP_INTERVAL.execute(
          () -> {
            try {
              if (!peers.isEmpty()) {
                sweep(job -> peers.stream().anyMatch(hasJob -> hasJob.test(job)));
              }
            } finally {
              isSweepScheduled.set(false);
              scheduleSweep();
            }
          });
    }
  }

  /** Closes the scopes of jobs that have left this process, and shrinks the cache to its limit. */
  void sweep(Predicate<JobId> isPresent) {
    pinsByOwner.forEach(
        (owner, pins) -> {
          boolean isUsed = !(owner instanceof JobOwner it) || isPresent.test(it.job());
          synchronized (this) {
            pins.idleSweeps = isUsed ? 0 : pins.idleSweeps + 1;
            if (pins.idleSweeps >= IDLE_SWEEPS) {
              unpinAll(owner);
            }
          }
        });
    cache.trim(quota.diskSpace());
  }

  private synchronized Pins pinsOf(Object owner) {
    Pins pins = pinsByOwner.computeIfAbsent(owner, _ -> new Pins());
    pins.idleSweeps = 0;
    scheduleSweep();
    return pins;
  }

  private synchronized void addPin(Object owner, Name name) throws DiskFullException {
    Set<Name> names = pinsOf(owner).names;
    if (!names.contains(name)) {
      if (allPins >= (owner instanceof JobOwner ? MAX_PINS : MAX_PINS / 2)
          && names.size() >= FEW_PINS) {
        throw new DiskFullException(MIN_FILE_BYTES, new IOException("too many files are in use"));
      }
      names.add(name);
      allPins++;
      pinCounts.merge(name, 1, Integer::sum);
      cache.remove(name.path());
    }
  }

  private synchronized void unpinAll(Object owner) {
    for (Name name : requireNonNullElse(pinsByOwner.remove(owner), new Pins()).names) {
      allPins--;
      if (pinCounts.computeIfPresent(name, (_, count) -> count == 1 ? null : count - 1) != null) {
        continue;
      }
      if (scratch.remove(name)) {
        cache.delete(name.path());
      } else if (name.area().equals(root)) {
        orphans.suspect(name.digest());
      } else {
        // Update the modification time, so that the LRU order survives a restart.
        var _ = name.path().toFile().setLastModified(System.currentTimeMillis());
        cache.add(name.path());
      }
    }
  }

  /** Deletes a blob of this peer's own jobs, unless it is pinned. */
  public synchronized void deleteUnlessPinned(Digest digest) {
    if (!isPinned(digest)) {
      cache.delete(new Name(root, digest).path());
    }
  }

  /** Whether a scope has pinned this blob of the peer's own jobs. */
  public synchronized boolean isPinned(Digest digest) {
    return pinCounts.containsKey(new Name(root, digest));
  }

  /** The blobs of this peer's own jobs that may have become unused. */
  public Orphans orphans() {
    return orphans;
  }

  /**
   * Creates the folder if it is missing. Called on every use, because a temp file cleaner may have
   * removed it.
   */
  private static Path existing(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      PrivateFiles.createDirectories(folder);
    }
    return folder;
  }

  /**
   * Stops the sweeps, so that the files of unacknowledged results stay on disk for the next
   * process.
   */
  @Override
  public void close() {
    peers.clear();
    orphans.close();
  }

  /**
   * Writes, looks up and pins blobs for one request or job. It holds no resources until it is used.
   */
  public final class Scope implements Blob.Source, AutoCloseable {
    private final Object owner;
    private final Path area;
    private final DiskQuota.Allowance allowance;

    private Scope(Object owner, Path area, DiskQuota.Allowance allowance) {
      this.owner = owner;
      this.area = area;
      this.allowance = allowance;
    }

    public DiskQuota.Allowance allowance() {
      return allowance;
    }

    @Override
    public Bytes open(Digest digest, long size) {
      return Bytes.of(file(digest, size), size);
    }

    BlobFile file(Digest digest, long size) {
      return new BlobFile(area.resolve(digest.hex()), digest, size);
    }

    /** Whether the folder has a blob, pinned or not. */
    public boolean exists(Digest digest, long size) {
      return file(digest, size).exists();
    }

    /** Whether the blob exists and was written or pinned by this particular scope. */
    public boolean holds(Digest digest, long size) {
      synchronized (FileFolder.this) {
        return pinsOf(owner).names.contains(new Name(area, digest)) && exists(digest, size);
      }
    }

    /** Pins a blob if it exists in the folder, and returns whether it does. */
    public boolean pin(Digest digest, long size) throws DiskFullException {
      synchronized (FileFolder.this) {
        if (!exists(digest, size)) {
          return false;
        }
        addPin(owner, new Name(area, digest));
        // Check again, because the cache may have evicted the blob just before it was pinned.
        return exists(digest, size);
      }
    }

    /** Like {@link #pin}, but reads the whole blob, and deletes it if it is damaged. */
    public boolean pinIfIntact(Digest digest, long size) throws IOException {
      if (!pin(digest, size)) {
        return false;
      }
      try {
        file(digest, size).verify();
        return true;
      } catch (DamagedDataException | NoSuchFileException _) {
        return false;
      }
    }

    /** Pins a blob, first copying it into the folder if it is missing. */
    private void add(Blob blob) throws IOException {
      if (!pin(blob.digest(), blob.size())
          && !writeFile(blob.bytes().stream()::transferTo).digest().equals(blob.digest())) {
        throw new IOException("a file changed while it was being copied");
      }
    }

    /**
     * Pins or copies all of the content's blobs, and returns a copy of the content that reads them
     * from this scope.
     */
    public Content add(Content content) throws IOException {
      for (Iterator<Blob> each = content.blobs().iterator(); each.hasNext(); ) {
        add(each.next());
      }
      return content.withBlobsIn(this);
    }

    /** Pins or copies blobs and fsyncs them, so that database rows can safely reference them. */
    public void addDurably(Stream<Blob> blobs) throws IOException {
      for (Iterator<Blob> each = blobs.iterator(); each.hasNext(); ) {
        Blob blob = each.next();
        Name name = new Name(area, blob.digest());
        add(blob);
        synchronized (FileFolder.this) {
          scratch.remove(name);
        }
        if (!isOfStore()) {
          Disk.sync(name.path());
        }
      }
      Disk.sync(existing(area));
    }

    /** Opens a writer for a blob of any size. */
    public BlobWriter writer() {
      return new BlobWriter(this);
    }

    /** Writes a body, which stays on the heap unless it is large. */
    public Blob write(Producer bytes) throws IOException {
      return write(bytes, false);
    }

    /** Writes a blob to a file in the folder, even if it is small. */
    public Blob writeFile(Producer bytes) throws IOException {
      return write(bytes, true);
    }

    private Blob write(Producer bytes, boolean isFile) throws IOException {
      BlobWriter writer = writer();
      try {
        bytes.writeTo(writer);
        return isFile ? writer.finishIn(this) : writer.finish();
      } finally {
        writer.discard();
      }
    }

    /**
     * Moves a file into the folder. The file must have no other hard link through which it could be
     * modified.
     */
    void adopt(PlainFile file) throws IOException {
      writer().adopt(file);
    }

    /**
     * Moves an unchanged copy of a blob into the cache, so that a later attempt for the same
     * requester can reuse it.
     */
    void addSpare(PlainFile copy) throws IOException {
      PlainFile spare = copy.moveTo(existing(spares()).resolve(UUID.randomUUID().toString()));
      cache.addSpare(new Name(area, copy.digest()).path(), spare);
      scheduleSweep();
    }

    /** Removes a spare copy from the cache, and returns it if it still matches its checksums. */
    Optional<PlainFile> takeSpare(Digest digest) {
      Optional<PlainFile> spare = cache.takeSpare(new Name(area, digest).path());
      if (spare.isPresent() && !spare.get().isIntact()) {
        Disk.deleteTree(spare.get().path());
        return Optional.empty();
      }
      return spare;
    }

    /**
     * Returns a real path for a new temporary folder, which the caller must create and delete.
     * Leftovers from a crash are deleted at the next start.
     */
    public Path newFolderPath() throws IOException {
      return existing(root.resolve("tmp"))
          .toRealPath()
          .resolve(
              "grapevine-job-" + Long.toUnsignedString(ThreadLocalRandom.current().nextLong()));
    }

    /**
     * Accounts for a piece that is about to be written, and keeps the scope from being swept as
     * idle.
     */
    void take(long bytes) throws DiskFullException {
      allowance.take(bytes);
      var _ = pinsOf(owner);
    }

    Path newDraft() throws IOException {
      return existing(root.resolve("tmp")).resolve(UUID.randomUUID().toString());
    }

    private boolean isOfStore() {
      return isStore && area.equals(root);
    }

    /**
     * Whether a new blob must be fsynced. A cached blob normally need not be, because reads verify
     * its checksums. The exception is a blob that replaces an existing file, which a database row
     * may reference.
     */
    boolean needsSync(Digest digest) {
      return isOfStore() || Files.exists(new Name(area, digest).path());
    }

    /**
     * Renames a temporary file to its digest, replacing any existing file, which might be corrupt.
     */
    void install(Path draft, Digest digest) throws IOException {
      Name name = new Name(existing(area), digest);
      synchronized (FileFolder.this) {
        boolean isNew = Files.notExists(name.path());
        addPin(owner, name);
        Files.move(draft, name.path(), StandardCopyOption.ATOMIC_MOVE);
        if (isNew && area.equals(root)) {
          scratch.add(name);
        }
      }
    }

    /** Removes the pins of this scope. */
    @Override
    public void close() {
      allowance.release();
      if (pinsByOwner.containsKey(owner)) {
        unpinAll(owner);
      }
    }
  }

  /** Writes the bytes of a blob. */
  @FunctionalInterface
  public interface Producer {
    void writeTo(BlobWriter out) throws IOException;
  }
}
