package io.grapevine.storage.maintenance;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.monitoring.FileUsage;
import io.grapevine.files.DiskRoom;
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
 * Keeps the stored files within their limits, makes room on the disk, and counts files for the
 * quota. It never deletes a job. Its transactions are {@link FileReview}s, so a pass may be
 * interrupted, and all requesters on a store may run one.
 *
 * <p>For example, a video is split into parts, which are converted and merged. Each part is deleted
 * when its child has succeeded, and the converted parts when the tree has. The original then counts
 * against {@code max-kept-size}. The merged video must stay for an hour, in which it counts in its
 * client's quota. After that it stays until {@code max-results-size} is reached, or another job
 * needs the room.
 */
public final class FileRetention implements Reclaimer, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FileRetention.class);

  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** The longest time for each part of a pass, so that none starves the others. */
  private static final Duration MAX_PART_TIME = Duration.ofSeconds(5);

  private static final Duration MAX_WAIT = Duration.ofSeconds(2);

  /**
   * A full disk costs results only after this time, because a job that writes without end would
   * take all that is freed. Stalled trees wait longer.
   */
  private static final Duration MIN_FULL_TIME = Duration.ofMinutes(5);

  private final Database database;
  private final SqlJobFiles files;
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

  private final UsualRoom usualRoom = new UsualRoom();

  /** When the disk last had room for new jobs, or was given some. Guarded by this. */
  private Instant hadRoomAt;

  /** Whether a part of this pass has run out of time. Guarded by this. */
  private boolean isBehind;

  private record Demand(long wantedFree, Purpose purpose) {}

  public FileRetention(
      Database database, SqlJobFiles files, JobStoreConfig config, InstantSource clock) {
    this.database = database;
    this.files = files;
    this.config = config;
    this.hadRoomAt = clock.instant();
    this.clock = clock;
    // The results that were kept before this start show how much room the disk has had.
    readAccounts();
    long kept = accounts.bytes(FileState.RESULTS) + freshBytes();
    var _ = usualRoom.update(Math.min(2 * kept, room().total()), hadRoomAt);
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

  /** Makes one pass, and returns the pause before the next. */
  public synchronized Duration apply() {
    CompletableFuture<Boolean> pass = requireNonNull(nextPass.getAndSet(new CompletableFuture<>()));
    try {
      isBehind = false;
      review();
      deleteUnused();
      resultsLimit = resultsLimit();
      evict(
          FileState.DISPOSABLE,
          config.maxKeptBytes(),
          config.maxKeptBytes(),
          "they exceed grapevine.storage.max-kept-size");
      evict(
          FileState.RESULTS,
          resultsLimit,
          resultsLimit,
          "they exceed the %s bytes of grapevine.storage.max-results-size".formatted(resultsLimit));
      if (isInFolder()) {
        makeRoom();
      }
      return isBehind ? Duration.ZERO : INTERVAL;
    } finally {
      pass.complete(true);
    }
  }

  /** Begins a pass, and waits a moment for its end. */
  public void applySoon() {
    CompletableFuture<Boolean> pass = requireNonNull(nextPass.get()).copy();
    task.wake();
    if (!task.isClosed()) {
      pass.completeOnTimeout(false, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS).join();
    }
  }

  private void review() {
    files.countBegins();
    boolean hasMore =
        files
            .query(
                files.sql("is_review_due").with("now", clock.instant()),
                (row, _) -> row.getBoolean(1))
            .getFirst();
    boolean isComplete = !hasMore;
    for (BooleanSupplier hasTime = timeLimit(); hasMore && hasTime.getAsBoolean(); ) {
      Optional<Boolean> step = inTurn(batch -> reviewIn(batch).reviewChanges());
      hasMore = step.orElse(false);
      isComplete = !step.orElse(true);
    }
    readAccounts();
    // Otherwise the accounts lack some new files, whose charges must not be forgotten.
    if (isComplete) {
      files.counted(accounts.byClient(FileState.IN_QUOTA));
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
          usualRoom.update(
                  room().free() + accounts.bytes(FileState.EVICTABLE) + freshBytes(),
                  clock.instant())
              / 2;
      case DATABASE -> 20L << 30;
      case BUCKET -> 1L << 40;
    };
  }

  private long freshBytes() {
    return accounts.bytes(Set.of(FileState.FRESH));
  }

  /**
   * A pin or a backup delays a deletion. Such files count as gone, or others would go in their
   * place.
   */
  private DiskRoom room() {
    return database.folder().quota().room().plus(database.blobs().unusedBytes());
  }

  private void makeRoom() {
    DiskRoom disk = room();
    free(FileState.DISPOSABLE, disk.reserve() - disk.forNewJobs());
    Instant now = clock.instant();
    if (room().forNewJobs() > 0) {
      hadRoomAt = now;
    } else if (now.minus(MIN_FULL_TIME).isAfter(hadRoomAt)) {
      hadRoomAt = now;
      // Within its reserve, the disk has no room for the rows of children and results either.
      demands.add(new Demand(disk.free() - disk.aboveReserve(), Purpose.ACCEPTED_JOB));
    }
    for (Demand demand :
        demands.stream()
            .sorted(Comparator.comparing(Demand::purpose).thenComparingLong(Demand::wantedFree))
            .toList()) {
      demands.remove(demand);
      long shortage = demand.wantedFree() - room().free();
      if (shortage <= evictableBytes(demand.purpose())) {
        free(statesFor(demand.purpose()), shortage);
      }
    }
  }

  private void free(Set<FileState> states, long bytes) {
    evict(
        states,
        Math.max(0, accounts.bytes(states) - bytes),
        Long.MAX_VALUE,
        "the disk is short of room");
  }

  /** Evicts files in these states until they have no more bytes than the target. */
  private void evict(Set<FileState> states, long target, long maxFileSize, String reason) {
    if (accounts.bytes(states) <= target) {
      return;
    }
    boolean hasTurn = true;
    for (BooleanSupplier hasTime = timeLimit();
        hasTurn && accounts.bytes(states) > target && hasTime.getAsBoolean(); ) {
      Optional<List<Eviction>> portion =
          inTurn(batch -> reviewIn(batch).evict(states, target, maxFileSize));
      portion.filter(it -> !it.isEmpty()).ifPresent(it -> report(it, reason));
      hasTurn = portion.isPresent();
      readAccounts();
    }
    deleteUnused();
  }

  private void report(List<Eviction> portion, String reason) {
    portion.forEach(it -> evicted.merge(it.state(), 1L, Long::sum));
    boolean isLoss = portion.stream().anyMatch(it -> !FileState.DISPOSABLE.contains(it.state()));
    LOG.atLevel(isLoss ? Level.WARN : Level.DEBUG)
        .log(
            "{} files of {} with {} bytes were deleted, because {}. They belonged to the jobs {}.",
            portion.size(),
            isLoss ? "results or dead jobs" : "used payloads or released jobs",
            portion.stream().mapToLong(Eviction::size).sum(),
            reason,
            portion.stream().flatMap(it -> it.jobs().stream()).distinct().toList());
  }

  /** Runs a transaction, or returns empty if another requester is working on the files. */
  private <T> Optional<T> inTurn(GroupWriter.Call<T> work) {
    GroupWriter.Call<Optional<T>> call =
        batch ->
            StoreLock.BLOBS.tryAcquire(batch) ? Optional.of(work.runIn(batch)) : Optional.empty();
    return StoreFailures.join(database.writer().call(call));
  }

  private FileReview reviewIn(WriteBatch batch) {
    return new FileReview(batch, database, files, clock.instant());
  }

  /** Tells a part of the pass that begins now whether it may continue. */
  private BooleanSupplier timeLimit() {
    long end = System.nanoTime() + MAX_PART_TIME.toNanos();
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
    return freshBytes() + database.blobs().unusedBytes();
  }

  /** The figures of the latest pass. Never waits. */
  public FileUsage usage() {
    long results =
        accounts.bytes(Set.of(FileState.RESULT, FileState.DEAD_PAYLOAD, FileState.FRESH));
    // The disk may be full before the limit is reached.
    DiskRoom disk = isInFolder() ? database.folder().quota().latestRoom() : DiskRoom.UNKNOWN;
    long fitting = results + Math.max(0, disk.aboveReserve() + evictableBytes(Purpose.UPLOAD));
    return new FileUsage(
        accounts.bytes(EnumSet.allOf(FileState.class)),
        results,
        Math.min(resultsLimit, fitting),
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
