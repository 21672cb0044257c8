package io.grapevine.storage.jobs;

import static io.grapevine.storage.jobs.JournalFailures.cause;
import static io.grapevine.storage.jobs.JournalFailures.journalException;
import static io.grapevine.storage.jobs.JournalFailures.read;

import io.grapevine.coordination.CallbackStore;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.ScheduleStore;
import io.grapevine.coordination.ScheduledJobs;
import io.grapevine.coordination.SharedStore;
import io.grapevine.coordination.StoreTrouble;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.coordination.journal.EventCodec;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.storage.jobs.JobTables.KeyTakenException;
import io.grapevine.storage.jobs.JobTables.KeyUse;
import io.grapevine.storage.jobs.UnfinishedJob.Entry;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.LargeContents;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal in SQL: an append-only history of events for each job, with a write-through cache.
 *
 * <p>The events are the truth, and the state of a job is their fold. The table {@code jobs} only
 * repeats the columns by which jobs are searched. The unfinished jobs of this requester and those
 * that finished last are also in memory, so most reads need no query.
 *
 * <p>Appending never waits for the disk, so an {@link UnfinishedJob} has two states: the one that
 * is durable, and the one after all queued events. New events are checked against the second, and
 * readers see only the first. For example, the scheduler appends the end of an attempt and the
 * outcome in quick succession. Both go into the {@link GroupWriter}'s queue in that order, and
 * until their commit a client still reads {@code RUNNING}. So a client never sees a state that a
 * crash could take back.
 *
 * <p>A history must not have a gap. If one event cannot be written, the job is marked as
 * <em>broken</em>, and all its later events fail too, including those that are queued already. The
 * scheduler then suspends the job and reads it back through {@link #unfinished}. That first waits
 * until no earlier transaction can still commit, since a write that timed out may succeed after
 * all, and then rebuilds the job from what the database really has.
 *
 * <p>On PostgreSQL several requesters share these tables. Each write of a job is fenced by the
 * {@link Lease} in the same transaction, so a requester whose jobs were taken over cannot add to
 * them. Safe for use by many threads.
 */
public final class SqlJobJournal implements JobJournal {
  private static final Logger LOG = LoggerFactory.getLogger(SqlJobJournal.class);

  /** How long a reader waits for earlier writes to settle. */
  private static final Duration SETTLE_LIMIT = Duration.ofSeconds(30);

  /**
   * An estimate of an event's size for the queue, since it is encoded only on the writer's thread.
   */
  private static final int ENTRY_BYTES = 512;

  private static final Duration CANCEL_LIMIT = Duration.ofSeconds(8);

  private final Database database;
  private final GroupWriter writer;
  private final JobTables tables;
  private final LargeContents contents;
  private final Lease lease;
  private final Releaser releaser;
  private final Retention retention;
  private final boolean isDurable;
  private final SqlCallbackStore callbacks;
  private final SharedStore shared;

  private final InstantSource clock;

  /**
   * The cache of unfinished jobs, including those whose submission is still queued. Admission
   * control bounds its size.
   */
  private final Map<JobId, UnfinishedJob> unfinished = new ConcurrentHashMap<>();

  private final FinishedJobs finished = new FinishedJobs();

  /**
   * The idempotency keys that are being written. A second request with the same key waits here,
   * because a conflict in the database would roll back the whole group commit.
   */
  private final Map<String, CompletableFuture<Void>> keys = new ConcurrentHashMap<>();

  private volatile @Nullable SecretEraser eraser;

  private SqlJobJournal(PeerId self, Database database, JournalConfig config, InstantSource clock) {
    this.database = database;
    this.writer = database.writer();
    this.tables = new JobTables(self, database, clock);
    this.contents = database.contents();
    this.lease = new Lease(self, database, config, tables, this::load, this::markAllBroken);
    this.releaser = new Releaser(self, database, lease, new ForReleaser(), clock);
    this.retention = new Retention(database, config, clock, this::forget);
    this.isDurable = database.isDurable();
    this.callbacks = new SqlCallbackStore(self, database, tables);
    this.shared =
        config.mayBeShared()
            ? new SqlSharedStore(self, database, unfinished::containsKey)
            : SharedStore.NONE;

    this.clock = clock;
  }

  /**
   * Opens the journal and begins a new epoch, which fences any other process with the same
   * identity.
   *
   * @throws StoreException if the database does not work
   */
  public static SqlJobJournal open(
      Database database, PeerId self, JournalConfig config, InstantSource clock) {
    SqlJobJournal journal = new SqlJobJournal(self, database, config, clock);
    journal.lease.register();
    journal.retention.start();
    return journal;
  }

  /**
   * Checks that this peer can reach the same workers as the others that use the store now.
   *
   * @param networkKeys the fingerprints of this peer's network keys
   * @throws StoreException if a peer with a current lease has none of them
   */
  public void requireOneNetwork(List<String> networkKeys) {
    if (isShared()) {
      lease.requireOneNetwork(networkKeys);
    }
  }

  /**
   * Starts erasing secrets from the payloads of finished jobs. The catalog identifies the secrets.
   */
  public void eraseSecrets(WorkCatalog catalog) {
    eraser = SecretEraser.start(database, tables, catalog);
  }

  @Override
  public Content keep(Content payload) {
    try {
      return contents.write(payload, () -> true).join();
    } catch (CompletionException unwritable) {
      throw journalException(unwritable);
    }
  }

  @Override
  public CompletableFuture<Submission> admit(
      JobEvent.Submitted event, @Nullable Key key, JobEvent.@Nullable Awarded award) {
    if (key == null) {
      return insert(event, null, award);
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    CompletableFuture<Void> earlier = keys.putIfAbsent(key.value(), done);
    CompletableFuture<Submission> admission =
        earlier != null
            ? earlier.thenCompose(_ -> CompletableFuture.failedFuture(new KeyTakenException()))
            : insert(event, key, award)
                .whenComplete(
                    (_, _) -> {
                      keys.remove(key.value());
                      done.complete(null);
                    });
    // The earlier job is read on a thread of its own, not on the writer's.
    return admission.exceptionallyComposeAsync(
        failure ->
            cause(failure) instanceof KeyTakenException
                ? CompletableFuture.completedFuture(earlierAdmission(key))
                : CompletableFuture.failedFuture(failure),
        Thread::startVirtualThread);
  }

  private Submission earlierAdmission(Key key) {
    return recall(key)
        .orElseThrow(
            () -> new JournalException("the job of this idempotency key is being removed"));
  }

  private CompletableFuture<Submission> insert(
      JobEvent.Submitted event, @Nullable Key key, JobEvent.@Nullable Awarded award) {
    if (event.spec().options().isScheduled()) {
      return schedule(event, key, _ -> true)
          .thenApply(_ -> new Submission.Accepted(Job.submitted(event)));
    }
    String encoded = EventCodec.encode(event);
    UnfinishedJob job = UnfinishedJob.submitted(event);
    Entry awarded = award == null ? null : job.next(award);

    // Entries that are appended from now on are queued behind this write.
    synchronized (job) {
      if (unfinished.putIfAbsent(event.job(), job) != null) {
        return CompletableFuture.failedFuture(
            new IllegalStateException("job " + event.job() + " is in the journal already"));
      }
      return job.inTurn(
              contents.write(event.spec().payload(), () -> true),
              payload ->
                  writer.submitNew(
                      batch -> {
                        checkWritable(event.job(), job, batch);
                        addJob(batch, event, payload, encoded, key);
                        if (awarded != null) {
                          addEntry(batch, job, awarded, null);
                        }
                      },
                      encoded.length() + (long) payload.bytes().heapSize()),
              () -> job.written(event, awarded))
          .handle(
              (_, failure) -> {
                if (failure != null) {
                  unfinished.remove(event.job(), job);
                  throw journalException(failure);
                }
                announce(event.job());
                return new Submission.Accepted(Job.submitted(event));
              });
    }
  }

  /** Decides in the transaction of a job whether that job is stored. */
  @FunctionalInterface
  interface Condition {
    boolean holds(WriteBatch batch) throws SQLException;
  }

  /**
   * Stores a scheduled job, which stays out of memory and needs no lease.
   *
   * @return whether the condition held
   */
  CompletableFuture<Boolean> schedule(
      JobEvent.Submitted event, @Nullable Key key, Condition condition) {
    String encoded = EventCodec.encode(event);
    AtomicBoolean isStored = new AtomicBoolean();
    return contents
        .write(event.spec().payload(), () -> true)
        .thenCompose(
            payload ->
                writer.submitNew(
                    batch -> {
                      isStored.set(condition.holds(batch));
                      if (isStored.get()) {
                        addJob(batch, event, payload, encoded, key);
                      }
                    },
                    encoded.length() + (long) payload.bytes().heapSize()))
        .handle(
            (_, failure) -> {
              if (failure != null) {
                throw journalException(failure);
              }
              if (isStored.get()) {
                releaser.scheduled(event.spec());
                announce(event.job());
              }
              return isStored.get();
            });
  }

  private void addJob(
      WriteBatch batch,
      JobEvent.Submitted event,
      Content payload,
      String encoded,
      @Nullable Key key)
      throws SQLException {
    tables.insert(batch, event, payload, encoded, key);
    if (eraser != null) {
      eraser.submitted(batch, event.spec());
    }
  }

  @Override
  public void requestCancellation(CancelRequested request) {
    JournalFailures.await(writer.submit(batch -> Cancellations.add(batch, request)), CANCEL_LIMIT);
    releaser.wake();
  }

  @Override
  public CompletableFuture<Void> append(JobEvent event, @Nullable Content result) {
    UnfinishedJob job = unfinished.get(event.job());
    if (job == null) {
      return CompletableFuture.failedFuture(
          new JournalException("job " + event.job() + " is not an unfinished job of the journal"));
    }
    // The lock makes entries reach the write queue in the order of the history.
    synchronized (job) {
      if (job.isBroken()) {
        return CompletableFuture.failedFuture(gap(event.job()));
      }
      Entry entry = job.next(event);
      if (entry.seq() == Entry.NOT_KEPT) {
        return CompletableFuture.completedFuture(null);
      }
      CompletableFuture<Optional<Content>> parts =
          result == null
              ? CompletableFuture.completedFuture(Optional.empty())
              : contents.write(result, () -> true).thenApply(Optional::of);
      return job.inTurn(
              parts,
              stored -> submit(job, entry, stored.orElse(null)),
              () -> written(job, entry, parts.join().orElse(null)))
          .exceptionallyCompose(
              failure -> CompletableFuture.failedFuture(journalException(failure)));
    }
  }

  private CompletableFuture<Void> submit(UnfinishedJob job, Entry entry, @Nullable Content result) {
    JobEvent event = entry.event();
    Write write =
        batch -> {
          checkWritable(event.job(), job, batch);
          addEntry(batch, job, entry, result);
        };
    long bytes = ENTRY_BYTES + (result == null ? 0L : result.bytes().heapSize());
    return writer.submit(write, bytes, entry.isAwaited() ? Duration.ZERO : GroupWriter.LAZY);
  }

  private void addEntry(WriteBatch batch, UnfinishedJob job, Entry entry, @Nullable Content result)
      throws SQLException {
    JobId id = entry.event().job();
    JobTables.insertEvent(batch, id, entry.seq(), EventCodec.encode(entry.event()));
    if (result != null) {
      tables.insertContent(batch, id, JobTables.RESULT, result);
    }
    long contentSize = job.payload().size() + (result == null ? 0 : result.size());
    tables.update(batch, entry, contentSize);
    if (entry.triggersCallback()) {
      callbacks.insert(batch, entry.after().spec(), CallbackStatus.dueAt(clock.instant()));
    }
  }

  private void checkWritable(JobId id, UnfinishedJob job, WriteBatch batch) throws SQLException {
    if (job.isBroken()) {
      throw gap(id);
    }
    lease.fence(batch);
  }

  /** The callbacks of the jobs that have ended. */
  public CallbackStore callbacks() {
    return callbacks;
  }

  private static JournalException gap(JobId job) {
    return new JournalException("an earlier entry of job " + job + " could not be stored");
  }

  private void written(UnfinishedJob job, Entry entry, @Nullable Content result) {
    job.written(entry);
    if (entry.after().status().isFinal()) {
      finished.add(job.withoutPayload(), result, job.history());
      unfinished.remove(entry.after().id());
      concluded(entry.after());
    } else if (entry.event() instanceof JobEvent.Deferred) {
      unfinished.remove(entry.after().id());
      releaser.scheduled(entry.after().spec());
    }
    announce(entry.after().id());
  }

  /** Tells the other requesters on this store that the history of a job has grown. */
  private void announce(JobId job) {
    database.notifications().publish(job.toString());
  }

  /**
   * Notifies the releaser, the secret eraser and the sender of callbacks that an outcome is
   * committed.
   */
  private void concluded(Job job) {
    releaser.concluded(job.spec());
    Optional.ofNullable(eraser).ifPresent(it -> it.finished(job.spec()));
    if (job.spec().options().callback() != null) {
      callbacks.added();
    }
  }

  @Override
  public Optional<Submission> recall(Key key) {
    Optional<KeyUse> use = read(() -> tables.keyUse(key.value()));
    if (use.isEmpty()) {
      return Optional.empty();
    }
    JobId job = use.get().job();
    return use.get().key().fingerprint().equals(key.fingerprint())
        ? find(job).map(Submission.Repeated::new)
        : Optional.of(new Submission.KeyConflict(job));
  }

  /** Returns a cached unfinished job, provided that its submission is durable. */
  private Optional<UnfinishedJob> stored(JobId id) {
    return Optional.ofNullable(unfinished.get(id)).filter(UnfinishedJob::isStored);
  }

  @Override
  public Optional<Job> find(JobId id) {
    return stored(id)
        .map(UnfinishedJob::job)
        .or(() -> finished.find(id).map(FinishedJobs.Finished::job))
        .or(
            () ->
                Optional.of(read(() -> tables.history(id)))
                    .filter(history -> !history.isEmpty())
                    .map(UnfinishedJob::fold));
  }

  @Override
  public SharedStore shared() {
    return shared;
  }

  @Override
  public List<JobId> open() {
    return read(() -> tables.open(!isShared()));
  }

  private boolean isShared() {
    return shared instanceof SqlSharedStore;
  }

  @Override
  public ScheduledJobs scheduled() {
    return releaser;
  }

  /** For tests of applications: ends every delay and backoff that is in the store now. */
  public void makeScheduledJobsDue() {
    long now = Columns.nanos(clock.instant());
    String sql = "UPDATE jobs SET due_at = ? WHERE waits_for IS NOT NULL AND due_at > ?";
    JournalFailures.await(writer.submit(batch -> batch.add(sql, now, now)), SETTLE_LIMIT);
    releaser.wake();
  }

  /** The schedules of this store. */
  public ScheduleStore schedules() {
    return new SqlScheduleStore(database, this);
  }

  @Override
  public Optional<JobId> retriedBy(JobId id) {
    return read(() -> tables.retriedBy(id));
  }

  @Override
  public long bytesHeldBy(String client) {
    return read(() -> retention.bytesHeldBy(client));
  }

  @Override
  public List<JobEvent> history(JobId id) {
    return stored(id)
        .map(UnfinishedJob::history)
        .or(() -> finished.find(id).map(FinishedJobs.Finished::history))
        .orElseGet(() -> read(() -> tables.history(id)));
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return stored(id)
        .map(UnfinishedJob::payload)
        .or(() -> read(() -> tables.content(id, JobTables.PAYLOAD)));
  }

  @Override
  public Optional<Content> result(JobId id) {
    // Check the status, because a finished job stays in this map briefly after find() shows its
    // outcome.
    if (stored(id).filter(job -> !job.job().status().isFinal()).isPresent()) {
      return Optional.empty();
    }
    return finished
        .find(id)
        .map(FinishedJobs.Finished::result)
        .or(() -> read(() -> tables.content(id, JobTables.RESULT)));
  }

  @Override
  public Optional<CallbackStatus> callbackStatus(Job job) {
    if (job.spec().options().callback() == null) {
      return Optional.empty();
    }
    return job.status().isFinal()
        ? callbacks.status(job.id())
        : Optional.of(CallbackStatus.WAITING);
  }

  @Override
  public JobPage list(JobQuery query) {
    return read(
        () -> {
          List<JobId> ids = tables.page(query);
          boolean isLast = ids.size() <= query.limit();
          List<JobId> shown = isLast ? ids : ids.subList(0, query.limit());
          // Read once, since a job may finish meanwhile and would be in neither map.
          Map<JobId, Job> active = new HashMap<>();
          shown.forEach(id -> stored(id).ifPresent(job -> active.put(id, job.job())));
          Map<JobId, List<JobEvent>> histories =
              tables.histories(shown.stream().filter(id -> !active.containsKey(id)).toList());
          List<Job> jobs = new ArrayList<>();
          for (JobId id : shown) {
            Optional<Job> job =
                Optional.ofNullable(active.get(id))
                    .or(
                        () ->
                            Optional.ofNullable(histories.get(id))
                                .flatMap(UnfinishedJob::foldIfSound));
            // A job that changed since its id was read may not meet the conditions any more.
            job.filter(query::matches).ifPresent(jobs::add);
          }
          return new JobPage(jobs, isLast ? null : shown.getLast());
        });
  }

  @Override
  public List<List<JobEvent>> unfinished(Predicate<JobId> wanted) {
    settle();
    return read(
        () -> {
          List<JobId> ids = tables.unfinished();
          unloadBroken(new HashSet<>(ids));
          return ids.stream()
              .filter(wanted)
              .map(this::load)
              .filter(history -> !history.isEmpty())
              .toList();
        });
  }

  /**
   * Waits until it is certain which writes were committed: a server may commit a transaction after
   * its connection was closed.
   *
   * @throws JournalException if nothing can be written now
   */
  private void settle() {
    JournalFailures.await(writer.submit(lease::outwait), SETTLE_LIMIT);
  }

  /** Removes the jobs with a failed write that are over or belong to another requester. */
  private void unloadBroken(Set<JobId> ours) {
    unfinished.forEach(
        (id, job) -> {
          if (job.isBroken() && !ours.contains(id) && unfinished.remove(id, job)) {
            // Its outcome may have been committed even though the write reported a failure.
            Optional.ofNullable(tables.histories(List.of(id)).get(id))
                .flatMap(UnfinishedJob::foldIfSound)
                .filter(stored -> stored.status().isFinal())
                .ifPresent(this::concluded);
          }
        });
  }

  /**
   * Loads an unfinished job into the cache. A cached job is kept unless it is broken, since further
   * events of it may be queued. A job that is damaged in the database fails here, so its history
   * ends with an outcome.
   *
   * @return the history; empty if the job is too damaged to be given an outcome, or if its
   *     submission is not written yet
   */
  synchronized List<JobEvent> load(JobId id) {
    UnfinishedJob known = unfinished.get(id);
    if (known != null && !known.isBroken()) {
      return known.history();
    }
    try {
      List<JobEvent> history = tables.fullHistory(id);
      if (!history.isEmpty()) {
        unfinished.put(id, UnfinishedJob.stored(history));
      }
      return history;
    } catch (DamagedJobException damaged) {
      LOG.error("Job {} is damaged in the store and cannot continue: {}", id, damaged.getMessage());
      return endDamaged(id);
    }
  }

  /**
   * A damaged job must not continue from the events that are left, since a lost one may be an
   * award.
   */
  private List<JobEvent> endDamaged(JobId id) {
    Instant now = clock.instant();
    Write end =
        batch -> {
          lease.fence(batch);
          tables.markDamaged(batch, id, now);
        };
    JournalFailures.await(writer.submit(end), SETTLE_LIMIT);
    unfinished.remove(id);
    Optional<List<JobEvent>> history = tables.ofDamaged(id);
    history
        .map(Job::of)
        .ifPresent(
            job -> {
              if (job.spec().options().callback() != null) {
                JournalFailures.await(
                    writer.submit(
                        batch -> callbacks.insert(batch, job.spec(), CallbackStatus.dueAt(now))),
                    SETTLE_LIMIT);
              }
              concluded(job);
            });
    return history.orElse(List.of());
  }

  private void markAllBroken() {
    unfinished.values().forEach(UnfinishedJob::markBroken);
  }

  /** Evicts a job that was deleted from the database from the cache. */
  void forget(JobId id) {
    finished.remove(id);
  }

  @Override
  public void own(Ownership ownership) {
    lease.keep(ownership);
    releaser.start(ownership);
  }

  @Override
  public Health health() {
    Health health = writer.health();
    return health.works() && lease.isLost()
        ? new Health(
            StoreTrouble.UNAVAILABLE,
            "this requester has lost its lease: it was silent for too long, or another process"
                + " runs with its key")
        : health;
  }

  @Override
  public boolean isDurable() {
    return isDurable;
  }

  /** Releases the lease. The database stays open. */
  @Override
  public void close() {
    Optional.ofNullable(eraser).ifPresent(SecretEraser::close);
    releaser.close();
    retention.close();
    lease.close();
  }

  private final class ForReleaser implements Releaser.Journal {
    @Override
    public QueueRoom room() {
      QueueRoom room = new QueueRoom();
      unfinished.values().forEach(job -> job.countIn(room));
      return room;
    }

    @Override
    public List<JobEvent> loadIfOwn(JobId job) {
      return tables.isUnfinished(job) ? load(job) : List.of();
    }
  }

  /** The database of this journal, in which features keep their rows too. */
  public Database database() {
    return database;
  }
}
