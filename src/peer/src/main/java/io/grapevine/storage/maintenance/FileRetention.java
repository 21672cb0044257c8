package io.grapevine.storage.maintenance;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.monitoring.FileUsage;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.Reclaimer;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.maintenance.FileReview.Eviction;
import io.grapevine.storage.sql.BlobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.StoreFailures;
import io.grapevine.storage.sql.StoreLock;
import io.grapevine.storage.sql.WriteBatch;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Enforces the size limits on stored files, frees disk space, and computes quota usage. It never
 * deletes a job. Each of its transactions is a {@link FileReview}, so a pass can be interrupted
 * safely, and all requesters on a store may run passes.
 *
 * <p>For example, a video is split into parts, which are converted and merged. Each part is deleted
 * once its child job has succeeded, and the converted parts once the entire tree has succeeded. The
 * original video then counts against {@code max-kept-size}. The merged video is {@linkplain
 * ResultsQuota protected} until its owner has downloaded it, or for a day by default. After that it
 * is retained until {@code max-results-size} is reached or another job needs the disk space.
 */
public final class FileRetention implements Reclaimer, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FileRetention.class);

  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** The time limit for each phase of a pass, so that no phase starves the others. */
  private static final Duration MAX_PHASE_TIME = Duration.ofSeconds(5);

  private static final Duration MAX_WAIT = Duration.ofSeconds(2);

  /**
   * How long the disk must be full before results are evicted for that reason alone. Evicting
   * sooner would let a runaway job consume all freed space. The timeout for stalled trees is longer
   * than this.
   */
  private static final Duration MIN_FULL_TIME = Duration.ofMinutes(5);

  private final Database database;
  private final SqlJobFiles files;
  private final ResultsQuota quota;
  private final JobStoreConfig config;
  private final InstantSource clock;
  private final PeriodicTask task =
      new PeriodicTask("store-files", INTERVAL, () -> StoreFailures.read(this::apply));

  private final Set<Demand> demands = ConcurrentHashMap.newKeySet();
  private final AtomicReference<CompletableFuture<Boolean>> nextPass =
      new AtomicReference<>(new CompletableFuture<>());
  private final Map<FileState, Long> evicted = new ConcurrentHashMap<>();
  private volatile FileAccounts accounts = FileAccounts.EMPTY;
  private volatile long resultsLimit = Long.MAX_VALUE;

  private final PeakDiskSpace peakSpace = new PeakDiskSpace();

  /**
   * When the disk last had space for new jobs, or when space was last reclaimed. Guarded by this.
   */
  private Instant hadSpaceAt;

  /** Whether a phase of this pass has run out of time. Guarded by this. */
  private boolean isBehind;

  private record Demand(long wantedFree, Purpose purpose) {}

  public FileRetention(
      Database database,
      SqlJobFiles files,
      ResultsQuota quota,
      JobStoreConfig config,
      InstantSource clock) {
    this.database = database;
    this.files = files;
    this.quota = quota;
    this.config = config;
    this.hadSpaceAt = clock.instant();
    this.clock = clock;
    // The limit on results is derived from the peak disk space, which is not persisted. Seed the
    // peak from the results that are already stored, so that they are not evicted just because less
    // space is free after the restart.
    readAccounts();
    long kept = accounts.bytes(FileState.RESULTS) + protectedFileBytes();
    var _ = peakSpace.update(Math.min(2 * kept, diskSpace().total()), hadSpaceAt);
  }

  public void start() {
    if (isInFolder()) {
      database.folder().quota().reclaimBy(this);
    }
    task.start();
  }

  private boolean isInFolder() {
    return database.blobs().place() == BlobStore.Place.FOLDER;
  }

  /** Runs one pass, and returns the delay until the next. */
  public synchronized Duration apply() {
    CompletableFuture<Boolean> pass = requireNonNull(nextPass.getAndSet(new CompletableFuture<>()));
    try {
      isBehind = false;
      review();
      deleteUnused();
      resultsLimit = resultsLimit();
      quota.setFiles(
          new ProtectedBytes(accounts.byClient(Set.of(FileState.PROTECTED)), resultsLimit));
      evict(
          FileState.DISPOSABLE,
          config.maxKeptBytes(),
          config.maxKeptBytes(),
          "they exceed grapevine.storage.max-kept-size");
      evict(
          FileState.RESULTS,
          Math.max(0, resultsLimit - protectedBytes()),
          resultsLimit,
          "results exceed grapevine.storage.max-results-size (%s bytes)".formatted(resultsLimit));
      if (isInFolder()) {
        freeDiskSpace();
      }
      return isBehind ? Duration.ZERO : INTERVAL;
    } finally {
      pass.complete(true);
    }
  }

  /** Triggers a pass, and waits up to two seconds for it to finish. */
  public void applySoon() {
    CompletableFuture<Boolean> pass = requireNonNull(nextPass.get()).copy();
    task.wake();
    if (!task.isClosed()) {
      pass.completeOnTimeout(false, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS).join();
    }
  }

  private void review() {
    files.countBegins();
    Instant now = clock.instant();
    boolean hasMore =
        files
            .query(
                files
                    .sql("is_review_due")
                    .with("now", now)
                    .with("protected_since", config.protectedSince(now)),
                (row, _) -> row.getBoolean(1))
            .getFirst();
    boolean isComplete = !hasMore;
    for (BooleanSupplier hasTime = timeLimit(); hasMore && hasTime.getAsBoolean(); ) {
      Optional<Boolean> step = tryWithLock(batch -> reviewIn(batch).reviewChanges());
      hasMore = step.orElse(false);
      isComplete = !step.orElse(true);
    }
    readAccounts();
    // After an incomplete review the totals are missing some new files, so keep the bytes that were
    // provisionally charged to each client's quota.
    if (isComplete) {
      files.counted(accounts.byClient(Set.of(FileState.NEEDED)));
    }
  }

  private void readAccounts() {
    accounts = new FileAccounts(files.query(files.sql("accounts"), FileAccounts.Account::of));
  }

  private void deleteUnused() {
    StoreFailures.run(() -> database.blobs().deleteUnused(timeLimit()));
  }

  private long resultsLimit() {
    if (config.maxResultsBytes() != null) {
      return config.maxResultsBytes();
    }
    return switch (database.blobs().place()) {
      case FOLDER ->
          peakSpace.update(
                  diskSpace().free() + accounts.bytes(FileState.EVICTABLE) + protectedBytes(),
                  clock.instant())
              / 2;
      case DATABASE -> ResultsQuota.DATABASE_LIMIT;
      case BUCKET -> 1L << 40;
    };
  }

  private long protectedFileBytes() {
    return accounts.bytes(Set.of(FileState.PROTECTED));
  }

  private long protectedBytes() {
    return protectedFileBytes() + quota.rowBytes();
  }

  /**
   * Returns the disk space, counting files whose deletion is delayed by a pin or a backup as free.
   * Otherwise other files would be evicted unnecessarily.
   */
  private DiskSpace diskSpace() {
    return database.folder().quota().diskSpace().plus(database.blobs().unusedBytes());
  }

  private void freeDiskSpace() {
    DiskSpace disk = diskSpace();
    free(FileState.DISPOSABLE, disk.reserve() - disk.forNewJobs());
    Instant now = clock.instant();
    if (diskSpace().forNewJobs() > 0) {
      hadSpaceAt = now;
    } else if (now.minus(MIN_FULL_TIME).isAfter(hadSpaceAt)) {
      hadSpaceAt = now;
      // Reclaim enough space to restore the reserve, because until then the rows of children and
      // results cannot be stored either.
      demands.add(new Demand(disk.free() - disk.aboveReserve(), Purpose.ACCEPTED_JOB));
    }
    for (Demand demand :
        demands.stream()
            .sorted(Comparator.comparing(Demand::purpose).thenComparingLong(Demand::wantedFree))
            .toList()) {
      demands.remove(demand);
      long shortage = demand.wantedFree() - diskSpace().free();
      if (shortage <= evictableBytes(demand.purpose())) {
        free(statesFor(demand.purpose()), shortage);
      }
    }
  }

  private void free(Set<FileState> states, long bytes) {
    evict(states, Math.max(0, accounts.bytes(states) - bytes), Long.MAX_VALUE, "disk space is low");
  }

  /** Evicts files in the given states until their total size is at most {@code target} bytes. */
  private void evict(Set<FileState> states, long target, long maxFileSize, String reason) {
    if (accounts.bytes(states) <= target) {
      return;
    }
    boolean hasLock = true;
    for (BooleanSupplier hasTime = timeLimit();
        hasLock && accounts.bytes(states) > target && hasTime.getAsBoolean(); ) {
      Optional<List<Eviction>> evictions =
          tryWithLock(batch -> reviewIn(batch).evict(states, target, maxFileSize));
      evictions.filter(it -> !it.isEmpty()).ifPresent(it -> report(it, reason));
      hasLock = evictions.isPresent();
      readAccounts();
    }
    deleteUnused();
  }

  private void report(List<Eviction> evictions, String reason) {
    evictions.forEach(it -> evicted.merge(it.state(), 1L, Long::sum));
    boolean isLoss = evictions.stream().anyMatch(it -> !FileState.DISPOSABLE.contains(it.state()));
    LOG.atLevel(isLoss ? Level.WARN : Level.DEBUG)
        .log(
            "Deleted {} files of {} ({} bytes), because {}. Affected jobs: {}.",
            evictions.size(),
            isLoss ? "results or dead jobs" : "used payloads or released jobs",
            evictions.stream().mapToLong(Eviction::size).sum(),
            reason,
            evictions.stream().flatMap(it -> it.jobs().stream()).distinct().toList());
  }

  /** Runs a transaction, or returns empty if another requester is working on the files. */
  private <T> Optional<T> tryWithLock(GroupWriter.Call<T> work) {
    return database.call(
        batch ->
            StoreLock.BLOBS.tryAcquire(batch) ? Optional.of(work.runIn(batch)) : Optional.empty());
  }

  private FileReview reviewIn(WriteBatch batch) {
    return new FileReview(batch, database, files, config, clock.instant());
  }

  /**
   * Starts the time limit for one phase of a pass. The returned supplier reports whether the phase
   * may continue.
   */
  private BooleanSupplier timeLimit() {
    long end = System.nanoTime() + MAX_PHASE_TIME.toNanos();
    return () -> {
      boolean isLate = System.nanoTime() - end > 0;
      isBehind |= isLate;
      return !isLate && !task.isClosed();
    };
  }

  @Override
  public void reclaim(long wantedFree, Purpose purpose) {
    demands.add(new Demand(wantedFree, purpose));
    applySoon();
  }

  @Override
  public long evictableBytes(Purpose purpose) {
    return accounts.bytes(statesFor(purpose));
  }

  private static Set<FileState> statesFor(Purpose purpose) {
    return purpose == Purpose.UPLOAD ? FileState.DISPOSABLE : FileState.EVICTABLE;
  }

  @Override
  public long expiringBytes() {
    return protectedFileBytes() + database.blobs().unusedBytes();
  }

  /** Returns the statistics from the latest pass. Does not block. */
  public FileUsage usage() {
    long results = accounts.bytes(FileState.RESULTS) + protectedBytes();
    // Report a lower limit if the disk would fill up before the configured limit is reached.
    DiskSpace disk = isInFolder() ? database.folder().quota().latestDiskSpace() : DiskSpace.UNKNOWN;
    long fitting = results + Math.max(0, disk.aboveReserve() + evictableBytes(Purpose.UPLOAD));
    return new FileUsage(
        accounts.bytes(EnumSet.allOf(FileState.class)),
        results,
        Math.min(resultsLimit, fitting),
        protectedBytes(),
        Math.max(quota.fullest().ratio(), (double) protectedBytes() / Math.max(1, fitting)),
        evicted.getOrDefault(FileState.RESULT, 0L)
            + evicted.getOrDefault(FileState.DEAD_PAYLOAD, 0L),
        evicted.getOrDefault(FileState.RELEASED, 0L)
            + evicted.getOrDefault(FileState.SPENT_PAYLOAD, 0L),
        database.blobs().blockingBackup());
  }

  @Override
  public void close() {
    task.close();
  }
}
