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
 * The folder in which a peer has its blobs, each under its digest. Safe for use by many threads.
 *
 * <pre>
 * 9f86d081…                  of this peer's own jobs. With SQLite, these are part of the store
 * cache/REQUESTER/2c26b46b…  that its worker has got from another requester, or has made for it
 * cache/spares/              copies that attempts have left unchanged; emptied at each start
 * tmp/                       unfinished blobs and workspaces; emptied at each start
 * </pre>
 *
 * <p>Blobs are written and found through a {@link Scope}, which <em>pins</em> them, and a pinned
 * blob is deleted only if it is damaged. The scope of an HTTP request is closed by its owner. That
 * of a job ends a few seconds after the job has left this process. Contents travel through the
 * cores as plain values, which cannot release anything, so the folder asks its peer which jobs it
 * still has.
 *
 * <p>For example, a worker fetches a video, runs its handler, and sends the result. Both are pinned
 * until the requester has acknowledged that. They then join the {@link FileCache}, where the next
 * job of that requester may find them. The requester keeps no cache: without a pin, its blobs are
 * either the store's, or are deleted. The {@link DiskQuota} decides whether a blob may be written.
 */
public final class FileFolder implements AutoCloseable {
  /** Each file counts as at least so many bytes, since it takes a whole block of the disk. */
  public static final int MIN_FILE_BYTES = 4 << 10;

  /** A job's scope ends once this many consecutive sweeps have found it unused. */
  static final int IDLE_SWEEPS = 3;

  private static final Executor AFTER_SWEEP_INTERVAL =
      CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS, Thread::startVirtualThread);

  /**
   * Pins take memory. Above this number, only scopes with {@link #FEW_PINS} get more. Uploads stop
   * at half of it, so that accepted jobs go on.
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

  /** The blobs of own jobs that no row can name yet, and that therefore go with their last pin. */
  private final Set<Name> scratch = new HashSet<>();

  private record Name(Path area, Digest digest) {
    Path path() {
      return area.resolve(digest.hex());
    }
  }

  /**
   * @param peer the peer that distinguishes the scopes of one job
   */
  private record JobOwner(JobId job, Path area, @Nullable PeerId peer) {}

  private static final class Pins {
    final Set<Name> names = new HashSet<>();
    int idleSweeps;
  }

  /**
   * Opens a folder that no other process uses. It is created when it is needed.
   *
   * @param isStore whether the blobs of own jobs have to survive a power cut
   */
  public FileFolder(Path root, boolean isStore) {
    this(root, isStore, () -> DiskRoom.of(Files.exists(root) ? root : root.resolveSibling("")));
  }

  /** A folder whose disk is measured by this probe. */
  public FileFolder(Path root, boolean isStore, Supplier<DiskRoom> disk) {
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

  /** The digest in the name of a file; empty if that is no blob. */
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

  /** Opens a scope that lasts until it is closed, and may use what this function leaves it. */
  public Scope open(ToLongFunction<DiskRoom> room) {
    return new Scope(new Object(), root, quota.allow(room, Purpose.ACCEPTED_JOB));
  }

  /**
   * Opens a scope for one request. A client may use no more of the disk than remains free, so that
   * it cannot crowd out the others.
   *
   * @param stored a function that supplies the bytes that the client has in the store and that
   *     cannot be deleted yet. It is called once at most
   */
  public Scope openFor(String client, LongSupplier stored) {
    Supplier<Long> inStore = SingletonSupplier.of(() -> isStore ? stored.getAsLong() : 0L);
    return new Scope(new Object(), root, quota.allowUpload(client, inStore));
  }

  /** The scope of a job of this requester. It needs no closing. */
  public Scope of(JobId job) {
    return new Scope(new JobOwner(job, root, null), root, quota.allow(DiskRoom::forFiles, null));
  }

  /** Like {@link #of(JobId)}, but it may wait for the store to make room. */
  public Scope forUploadOf(JobId job) {
    return new Scope(
        new JobOwner(job, root, null), root, quota.allow(DiskRoom::forFiles, Purpose.UPLOAD));
  }

  /**
   * The scope of what one worker has sent for a job of this requester. It needs no closing, and
   * leaves the disk's reserve alone.
   *
   * @param mayUseReserve whether it gets half of the reserve if finished jobs will never free
   *     enough. Waiting payloads would otherwise block their own results
   */
  public Scope forResultOf(JobId job, PeerId worker, boolean mayUseReserve) {
    return new Scope(new JobOwner(job, root, worker), root, quota.allowResult(mayUseReserve));
  }

  /**
   * The scope of an attempt at this worker, which sees only its requester's blobs. It needs no
   * closing.
   */
  public Scope of(Assignment attempt, PeerId self) {
    Path area =
        attempt.requester().equals(self)
            ? root
            : root.resolve("cache", attempt.requester().toString());
    return new Scope(
        new JobOwner(attempt.attempt().job(), area, null),
        area,
        quota.allow(DiskRoom::forFiles, area.equals(root) ? Purpose.ACCEPTED_JOB : null));
  }

  /**
   * Adds a peer that uses this folder. No scope of a job ends before the first is added.
   *
   * @param hasJob whether the peer may still read the blobs of a job; may block for a moment
   */
  public void addPeer(Predicate<JobId> hasJob) {
    peers.add(hasJob);
    scheduleSweep();
  }

  /** Schedules the next sweep if there are files, so a peer with only small jobs never sweeps. */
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

  /** Ends the scopes of the jobs that are gone, and shrinks the cache to its limit. */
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
    cache.trim(quota.room());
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
        // The time of the file keeps the order of the cache for the next start.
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

  /** A cleaner of temporary files may have removed a folder, so each use looks for it. */
  private static Path existing(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      PrivateFiles.createDirectories(folder);
    }
    return folder;
  }

  /** Stops the sweeps, so that the next process finds the files of unacknowledged results. */
  @Override
  public void close() {
    peers.clear();
    orphans.close();
  }

  /** Writes, finds and pins blobs for one request or job. It costs nothing until it has a file. */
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

    private BlobFile file(Digest digest, long size) {
      return new BlobFile(area.resolve(digest.hex()), digest, size);
    }

    /** Whether the folder has a blob, pinned or not. */
    public boolean exists(Digest digest, long size) {
      return file(digest, size).exists();
    }

    /** Whether this very scope has written or pinned a blob. */
    public boolean holds(Digest digest, long size) {
      synchronized (FileFolder.this) {
        return pinsOf(owner).names.contains(new Name(area, digest)) && exists(digest, size);
      }
    }

    /** Pins a blob if the folder has it, and returns whether it has. */
    public boolean pin(Digest digest, long size) throws DiskFullException {
      synchronized (FileFolder.this) {
        if (!exists(digest, size)) {
          return false;
        }
        addPin(owner, new Name(area, digest));
        // Until it was pinned, the cache could still evict it.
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

    /** Pins a blob, and copies it here first if the folder lacks it. */
    private void add(Blob blob) throws IOException {
      if (!pin(blob.digest(), blob.size())
          && !writeFile(blob.bytes().stream()::transferTo).digest().equals(blob.digest())) {
        throw new IOException("a file has changed while it was copied");
      }
    }

    /** Pins or copies all blobs of a content, and returns it as it is in this scope. */
    public Content add(Content content) throws IOException {
      for (Iterator<Blob> each = content.blobs().iterator(); each.hasNext(); ) {
        add(each.next());
      }
      return content.withBlobsIn(this);
    }

    /** Pins or copies blobs, and makes them survive a power cut, so that a row may name them. */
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

    /** Writes a blob into the folder, whatever its size. */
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

    /** Moves a file here that has no other name by which it could be changed. */
    void adopt(PlainFile file) throws IOException {
      writer().adopt(file);
    }

    /** Moves the copy of a blob into the cache, for the next attempt of this requester. */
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

    /** Creates an empty folder, which the caller deletes. After a crash, the next start does. */
    public Path newFolder() throws IOException {
      return Files.createTempDirectory(existing(root.resolve("tmp")), "grapevine-job-");
    }

    /** Accounts for a piece that is about to be written. That also keeps the scope from ending. */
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
     * A mere cache needs no fsync, since its reads are checked. But a row may name the file that is
     * replaced.
     */
    boolean needsSync(Digest digest) {
      return isOfStore() || Files.exists(new Name(area, digest).path());
    }

    /** Gives a draft its name. It replaces an earlier file, which might be damaged. */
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
