package io.grapevine.storage.jobs;

import static io.grapevine.storage.jobs.JournalFailures.cause;
import static io.grapevine.storage.jobs.JournalFailures.journalException;
import static io.grapevine.storage.jobs.JournalFailures.read;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.CallbackStore;
import io.grapevine.coordination.ChildPolicy;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobLogs;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JobTrees;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.Queues;
import io.grapevine.coordination.ScheduleStore;
import io.grapevine.coordination.SharedStore;
import io.grapevine.coordination.StoreTrouble;
import io.grapevine.coordination.StoredQueue;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.coordination.machine.DiskRoom;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.SchedulerEvent.CancelRequested;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.jobs.JobTables.KeyTakenException;
import io.grapevine.storage.jobs.JobTables.KeyUse;
import io.grapevine.storage.jobs.JobTables.NewJob;
import io.grapevine.storage.jobs.UnfinishedJob.Change;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.LargeContents;
import io.grapevine.storage.sql.Notifications;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.storage.sql.Write;
import io.grapevine.storage.sql.WriteBatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The journal in SQL: one row for what a client has submitted, and one for the job's state, its
 * result and its history of events.
 *
 * <p>The history is the truth, and the state of a job is its fold. The other columns repeat what
 * jobs are searched by, and say where a job waits. A job that no requester has claimed is in the
 * store alone. The {@linkplain Claims claimed} jobs of this requester and those that finished last
 * are also in memory, so most reads need no query.
 *
 * <p>Appending never waits for the disk, so an {@link UnfinishedJob} has two states: the one that
 * is durable, and the one after all pending events. New events are checked against the second, and
 * readers see only the first. For example, the scheduler appends the end of an attempt and the
 * outcome in quick succession, and until their commit a client still reads {@code RUNNING}. So a
 * client never sees a state that a crash could take back.
 *
 * <p>If a write fails, its job is marked as <em>broken</em>, and all its later events fail too. The
 * scheduler then suspends the job and reads it back through {@link #unfinished}, since a write that
 * timed out may have succeeded after all.
 *
 * <p>On PostgreSQL several requesters share these tables. Each write of a claimed job is fenced by
 * the {@link Lease} in the same transaction, so a requester whose jobs were taken over cannot add
 * to them. Safe for use by many threads.
 */
public final class SqlJobJournal implements JobJournal {

  private static final Duration WRITE_LIMIT = Duration.ofSeconds(30);

  /** The plans of so many batches are cached. */
  private static final int MAX_PLANS = 8;

  private static final Duration CANCEL_LIMIT = Duration.ofSeconds(8);

  /** These hints to the other requesters are followed by the id of a job. */
  private static final String DUE_HINT = "due:";

  private static final String DELETED_HINT = "deleted:";

  private final Database database;
  private final GroupWriter writer;
  private final JobTables tables;
  private final LargeContents contents;
  private final Lease lease;
  private final PeerId self;
  private final Claims claims;
  private final QueueWatch queue;
  private final QueueCounts counts;
  private final SqlQueues queues;
  private final Retention retention;
  private final boolean isDurable;
  private final SqlCallbackStore callbacks;
  private final SharedStore shared;

  private final InstantSource clock;

  private final FinishedJobs finished = new FinishedJobs();

  /**
   * The idempotency keys that are being written. A second request with the same key waits here,
   * because a conflict in the database would roll back the whole group commit.
   */
  private final Map<String, CompletableFuture<Void>> keys = new ConcurrentHashMap<>();

  private final SqlJobTrees trees;
  private volatile @Nullable ParentWatch parents;
  private volatile @Nullable SecretEraser eraser;

  private SqlJobJournal(PeerId self, Database database, JournalConfig config, InstantSource clock) {
    this.database = database;
    this.writer = database.writer();
    this.tables = new JobTables(self, database, clock);
    this.contents = database.contents();
    this.self = self;
    this.lease = new Lease(self, database, config);
    this.counts = new QueueCounts(tables, database.reads());
    this.queues = new SqlQueues(database, counts, clock, this::wake);
    this.claims = new Claims(self, database, tables, lease, queues, clock, this::endDamaged);
    this.queue = new QueueWatch(database, tables, claims, queues, clock, this::wakeParent);
    this.trees = new SqlJobTrees(database, tables);
    this.retention = new Retention(database, tables, counts, config, clock, this::forget);
    this.isDurable = database.isDurable();
    this.callbacks = new SqlCallbackStore(self, database, tables);
    this.shared = config.mayBeShared() ? new SqlSharedStore(database) : SharedStore.NONE;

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

  /** Starts making the children of parents, and ending those parents. Only a requester does. */
  public void tendParents(ChildPolicy policy, Spool spool) {
    Map<JobId, BatchPlan> plans = Collections.synchronizedMap(new BoundedMap<>(MAX_PLANS));
    ParentWatch watch =
        new ParentWatch(new Parent.Context(self, this, tables, trees, policy, spool, clock, plans));
    parents = watch;
    watch.start();
  }

  private void wakeParent(@Nullable JobId parent) {
    Optional.ofNullable(parents).ifPresent(it -> it.wake(parent));
  }

  @Override
  public JobTrees trees() {
    return trees;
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
    return unlessRepeated(event, key, () -> insert(event, key, award));
  }

  @Override
  public CompletableFuture<Submission> enqueue(JobEvent.Submitted event, @Nullable Key key) {
    return unlessRepeated(
        event,
        key,
        () -> enqueueIf(event, key, _ -> true).thenCompose(id -> answer(event, id.orElseThrow())));
  }

  /** The job that has the unique key is read on a thread of its own, not on the writer's. */
  private CompletableFuture<Submission> answer(JobEvent.Submitted event, JobId id) {
    return id.equals(event.job())
        ? CompletableFuture.completedFuture(new Submission.Accepted(Job.submitted(event)))
        : CompletableFuture.supplyAsync(
            () -> new Submission.Repeated(find(id).orElseThrow()), Thread::startVirtualThread);
  }

  @Override
  public CompletableFuture<List<JobId>> enqueueAll(
      List<JobEvent.Submitted> events, List<Key> keys) {
    List<NewJob> rows = new ArrayList<>();
    for (JobEvent.Submitted event : events) {
      rows.add(
          unclaimed(
              event, keep(event.spec().payload()), keys.isEmpty() ? null : keys.get(rows.size())));
    }
    List<JobId> ids = new ArrayList<>();
    Write write =
        batch -> {
          ids.clear();
          for (NewJob row : rows) {
            tables.insert(batch, row, ids::add);
          }
        };
    return writer
        .submitNew(write, rows.stream().mapToLong(row -> row.payload().bytes().heapSize()).sum())
        .handle(
            (_, failure) -> {
              if (failure == null) {
                Set<JobId> answers = Set.copyOf(ids);
                events.stream()
                    .filter(event -> answers.contains(event.job()))
                    .forEach(event -> stored(event.spec(), event.spec().needsPromotion()));
              } else if (!(cause(failure) instanceof KeyTakenException)) {
                throw journalException(failure);
              }
              return failure == null ? ids : List.of();
            });
  }

  /**
   * Inserts a job in a transaction of the application, which uses this PostgreSQL database. That
   * only adds rows, so it waits for no other transaction, and works at every isolation level. An
   * idempotency key and predecessors are looked at after the commit, by {@link Promotion}.
   * Inserting the same entry again changes nothing.
   *
   * @return to be run after the commit, so that the job starts at once and not within a second
   */
  public Runnable insertWith(Connection transaction, JobEvent.Submitted event, @Nullable Key key)
      throws SQLException {
    NewJob row = unclaimed(event, event.spec().payload(), key);
    database.writeWith(transaction, batch -> tables.insertArrival(batch, row));
    return () -> arrived(row);
  }

  /**
   * Like {@link #insertWith}, for a job whose transaction has committed in another database. Never
   * waits, and jobs are stored in the order of the calls.
   */
  public CompletableFuture<Void> relay(JobEvent.Submitted event, @Nullable Key key) {
    NewJob row = unclaimed(event, event.spec().payload(), key);
    return writer
        .submitNew(batch -> tables.insertArrival(batch, row), row.payload().size())
        .thenRun(() -> arrived(row));
  }

  private void arrived(NewJob row) {
    JobOptions options = row.job().spec().options();
    stored(
        row.job().spec(),
        row.key() != null || options.uniqueKey() != null || row.job().spec().needsPromotion());
  }

  NewJob unclaimed(JobEvent.Submitted event, Content payload, @Nullable Key key) {
    String history = HistoryText.line(0, event);
    return new NewJob(Job.submitted(event), history, payload, key, false, hasSecrets(event.spec()));
  }

  void stored(JobSpec job, boolean needsPromotion) {
    counts.changed(job, 1);
    waits(needsPromotion);
    announce(job.id());
  }

  private CompletableFuture<Submission> unlessRepeated(
      JobEvent.Submitted event, @Nullable Key key, Supplier<CompletableFuture<Submission>> insert) {
    if (key == null) {
      return insert.get();
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    CompletableFuture<Void> earlier = keys.putIfAbsent(key.value(), done);
    CompletableFuture<Submission> admission =
        earlier != null
            ? earlier.thenCompose(_ -> CompletableFuture.failedFuture(new KeyTakenException()))
            : insert
                .get()
                .whenComplete(
                    (_, _) -> {
                      keys.remove(key.value());
                      done.complete(null);
                    });
    // The earlier job is read on a thread of its own, not on the writer's.
    return admission.exceptionallyComposeAsync(
        failure ->
            cause(failure) instanceof KeyTakenException
                ? CompletableFuture.completedFuture(earlierAdmission(key, event.spec()))
                : CompletableFuture.failedFuture(failure),
        Thread::startVirtualThread);
  }

  private Submission earlierAdmission(Key key, JobSpec job) {
    return recall(key, job::withId)
        .orElseThrow(
            () -> new JournalException("the job of this idempotency key is being removed"));
  }

  private CompletableFuture<Submission> insert(
      JobEvent.Submitted event, @Nullable Key key, JobEvent.@Nullable Awarded award) {
    UnfinishedJob job = UnfinishedJob.submitted(event);
    CompletableFuture<Void> submitted = job.add(event, null);
    CompletableFuture<Void> complete = award == null ? submitted : job.add(award, null);
    job.beginWrite();
    if (!claims.add(event.job(), job)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("job " + event.job() + " is in the journal already"));
    }
    // Later events are left to the next write, so that repeating this one changes nothing.
    Change first = job.change();
    JobWrite write = new JobWrite(job);
    var _ =
        insertRow(
                event.spec(),
                payload ->
                    new NewJob(
                        write.change().job(),
                        write.change().history(),
                        payload,
                        key,
                        true,
                        hasSecrets(event.spec())),
                batch -> {
                  write.prepare(batch, first);
                  return true;
                })
            .whenComplete(
                (_, failure) -> {
                  if (failure != null) {
                    claims.remove(event.job(), job);
                  }
                  ended(write, failure);
                });
    return complete.thenApply(_ -> new Submission.Accepted(Job.submitted(event)));
  }

  private boolean hasSecrets(JobSpec job) {
    return eraser != null && eraser.mayHaveSecrets(job);
  }

  /** Decides in the transaction of a job whether that job is stored. */
  @FunctionalInterface
  interface Condition {
    boolean holds(WriteBatch batch) throws SQLException;
  }

  /**
   * Stores a job without claiming it, so it stays out of memory and needs no lease.
   *
   * @return its id, or that of the job that has its unique key; empty if the condition did not hold
   */
  CompletableFuture<Optional<JobId>> enqueueIf(
      JobEvent.Submitted event, @Nullable Key key, Condition condition) {
    JobSpec job = event.spec();
    return insertRow(job, payload -> unclaimed(event, payload, key), condition)
        .thenApply(
            id -> {
              if (id.equals(Optional.of(job.id()))) {
                waits(job.needsPromotion());
                announce(job.id());
              }
              return id;
            });
  }

  /** A job has entered the queue. The own scheduler knows of one that only needs a worker. */
  private void waits(boolean needsPromotion) {
    if (needsPromotion) {
      queue.wake();
    } else {
      queue.wakeOthers();
    }
  }

  /** Stores a large payload, and then the job that names it. */
  private CompletableFuture<Optional<JobId>> insertRow(
      JobSpec job, Function<Content, NewJob> row, Condition condition) {
    AtomicReference<@Nullable JobId> answer = new AtomicReference<>();
    return contents
        .write(job.payload(), () -> true)
        .thenCompose(
            payload ->
                writer.submitNew(
                    batch -> {
                      answer.set(null);
                      if (condition.holds(batch)) {
                        tables.insert(batch, row.apply(payload), answer::set);
                      }
                    },
                    payload.bytes().heapSize()))
        .handle(
            (_, failure) -> {
              if (failure != null) {
                throw journalException(failure);
              }
              if (job.id().equals(answer.get())) {
                counts.changed(job, 1);
              }
              return Optional.ofNullable(answer.get());
            });
  }

  @Override
  public void requestCancellations(List<CancelRequested> requests) {
    Write write =
        batch -> {
          // Their owner mostly writes them in this order too, which avoids deadlocks.
          for (CancelRequested request :
              requests.stream().sorted(Comparator.comparing(CancelRequested::job)).toList()) {
            batch.add(tables.sql("cancel_job"), Columns.id(request.job()), request.reason());
          }
        };
    JournalFailures.await(writer.submit(write), CANCEL_LIMIT);
    wake();
  }

  @Override
  public void makeDue(JobId id) {
    long now = Columns.nanos(clock.instant());
    JournalFailures.await(
        writer.submit(batch -> batch.add(tables.sql("make_due"), now, now, Columns.id(id), now)),
        WRITE_LIMIT);
    database.notifications().publish(DUE_HINT + id);
    wake();
  }

  @Override
  public Set<JobId> delete(List<JobId> ids) {
    GroupWriter.Call<List<JobId>> deletion =
        batch -> {
          // A job that has just ended stays until those behind it have heard of that.
          var _ = new Promotion(batch, tables, database.dialect(), clock.instant()).run();
          return tables.delete(
              batch,
              batch.query(
                  tables.sql("deletable_jobs"), JobTables::id, database.dialect().anyOf(ids)));
        };
    List<JobId> deleted = JournalFailures.join(writer.call(deletion));
    for (JobId id : deleted) {
      forget(id);
      database.notifications().publish(DELETED_HINT + id);
    }
    wake();
    return Set.copyOf(deleted);
  }

  private void hinted(String hint, Ownership ownership) {
    if (hint.startsWith(DUE_HINT)) {
      JobId.parse(hint.substring(DUE_HINT.length()))
          .map(SchedulerEvent.RunRequested::new)
          .ifPresent(ownership::report);
    } else if (hint.startsWith(DELETED_HINT)) {
      JobId.parse(hint.substring(DELETED_HINT.length())).ifPresent(this::forget);
    } else if (hint.equals(Notifications.GAP)) {
      finished.clear();
    }
  }

  /** Lets all requesters look at the store at once. */
  void wake() {
    wakeParent(null);
    queue.wake();
  }

  @Override
  public Optional<Submission> startLive(WorkType type) {
    return queues.startLive(type);
  }

  /** The queues of this store. */
  public Queues queues() {
    return queues;
  }

  @Override
  public List<CancelRequested> cancellations() {
    return read(claims::cancellations);
  }

  @Override
  public void claim(SchedulerEffect.Claim claim) {
    claims.claim(claim);
  }

  @Override
  public boolean isClaimed(JobId job) {
    return claims.has(job);
  }

  @Override
  public CompletableFuture<Void> giveBack(JobId id, Duration pause) {
    return change(id, job -> job.giveBack(pause));
  }

  @Override
  public CompletableFuture<Void> appendAll(List<JobEvent> events, @Nullable Content result) {
    JobId id = events.getFirst().job();
    if (result == null) {
      return change(id, job -> job.addAll(events, null));
    }
    // A result comes with the last event of its job, so no other event can overtake this one.
    UnfinishedJob claimed = claims.find(id).orElse(null);
    return contents
        .write(result, () -> true)
        .exceptionally(
            failure -> {
              Optional.ofNullable(claimed).ifPresent(UnfinishedJob::markBroken);
              throw journalException(failure);
            })
        .thenCompose(stored -> change(id, job -> job.addAll(events, stored)));
  }

  private CompletableFuture<Void> change(
      JobId id, Function<UnfinishedJob, CompletableFuture<Void>> change) {
    UnfinishedJob job = claims.find(id).orElse(null);
    if (job == null) {
      return CompletableFuture.failedFuture(
          new JournalException("job " + id + " is not an unfinished job of the journal"));
    }
    CompletableFuture<Void> done = change.apply(job);
    writeSoon(job);
    return done;
  }

  private void writeSoon(UnfinishedJob job) {
    if (job.beginWrite()) {
      write(job);
    }
  }

  private void write(UnfinishedJob job) {
    JobWrite written = new JobWrite(job);
    Write write =
        batch -> {
          written.prepare(batch, job.change());
          update(batch, written.change());
        };
    var _ =
        writer
            .submit(write, job.pendingBytes())
            .whenComplete((_, failure) -> ended(written, failure));
  }

  /** Writes the history of a claimed job, and what follows from its outcome. */
  void update(WriteBatch batch, Change change) throws SQLException {
    tables.update(batch, change);
    if (change.job().status().isFinal()) {
      queue.concluding(batch);
      if (change.job().spec().options().callback() != null) {
        callbacks.insert(batch, change.job().spec(), CallbackStatus.dueAt(clock.instant()));
      }
    }
  }

  /** One write of a claimed job. The writer may run it more than once, and the last run counts. */
  private final class JobWrite {
    private final UnfinishedJob job;
    private @Nullable Change change;
    private boolean isAwardRefused;

    JobWrite(UnfinishedJob job) {
      this.job = job;
    }

    /**
     * Checks that this requester may write, and leaves out an award that the queue's rules forbid.
     */
    void prepare(WriteBatch batch, Change wanted) throws SQLException {
      if (job.isBroken()) {
        throw new JournalException(
            "an earlier entry of job " + job.job().id() + " could not be stored");
      }
      lease.fence(batch);
      isAwardRefused = wanted.starts() > 0 && !queues.tryStart(batch, wanted.job().spec().type());
      change = isAwardRefused ? job.changeBeforeAward() : wanted;
    }

    Change change() {
      return requireNonNull(change);
    }
  }

  /** The callbacks of the jobs that have ended. */
  public CallbackStore callbacks() {
    return callbacks;
  }

  /** Applies the result of a job's write, and begins its next one. */
  private void ended(JobWrite write, @Nullable Throwable failure) {
    UnfinishedJob job = write.job;
    if (failure != null) {
      if (cause(failure) instanceof StoreException refused && refused.isRejection()) {
        job.markRejected();
      }
      job.failed().forEach(done -> done.completeExceptionally(journalException(failure)));
      return;
    }
    Change change = write.change();
    List<CompletableFuture<Void>> waiting = job.written(change);
    JobId id = change.job().id();
    if (change.job().status().isFinal()) {
      finished.add(job.withoutPayload(), change.result());
      claims.remove(id, job);
      concluded(change.job());
    } else if (change.job().isParent()) {
      claims.remove(id, job);
      wakeParent(id);
    } else if (change.pause() != null) {
      claims.remove(id, job);
      if (change.pause().isZero()) {
        claims.cursors().rewind(Lanes.of(change.job().spec()));
      }
      waits(change.pause().isPositive() || change.job().status() == JobStatus.SCHEDULED);
    }
    announce(id);
    waiting.forEach(done -> done.complete(null));
    if (write.isAwardRefused) {
      job.failed().forEach(done -> done.completeExceptionally(new AwardRefusedException()));
      queue.wake();
    } else {
      job.endWrite();
      writeSoon(job);
    }
  }

  /** Tells the other requesters on this store that the history of a job has grown. */
  void announce(JobId job) {
    database.notifications().publish(job.toString());
  }

  /** Notifies those who wait for the end of a job that its outcome is committed. */
  void concluded(Job job) {
    Optional.ofNullable(job.spec().parent()).ifPresent(this::wakeParent);
    queue.concluded(job.spec());
    counts.changed(job.spec(), -1);
    Optional.ofNullable(eraser).ifPresent(it -> it.finished(job.spec()));
    if (job.spec().options().callback() != null) {
      callbacks.added();
    }
  }

  @Override
  public Optional<Submission> recall(Key key, Function<JobId, JobSpec> request) {
    return read(() -> tables.keyUse(key.value()))
        .flatMap(
            use ->
                use.fingerprint().equals(key.fingerprint())
                    ? find(use.job()).or(() -> deleted(key, request)).map(Submission.Repeated::new)
                    : Optional.of(new Submission.KeyConflict(use.job())));
  }

  @Override
  public Optional<JobId> jobOf(Key key) {
    return read(() -> tables.keyUse(key.value())).map(KeyUse::job);
  }

  /** Reads the key again, since its job may have been deleted just now. */
  private Optional<Job> deleted(Key key, Function<JobId, JobSpec> request) {
    return read(() -> tables.keyUse(key.value()))
        .filter(use -> use.outcome() != null)
        .map(
            use ->
                new Job(
                    request.apply(use.job()),
                    self,
                    use.submittedAt(),
                    requireNonNull(use.outcome()),
                    List.of(),
                    List.of(),
                    null,
                    use.finishedAt(),
                    false));
  }

  /** Returns a cached unfinished job, provided that its submission is durable. */
  private Optional<UnfinishedJob> stored(JobId id) {
    return claims.find(id).filter(UnfinishedJob::isStored);
  }

  @Override
  public Optional<Job> find(JobId id) {
    return stored(id)
        .map(UnfinishedJob::job)
        .or(() -> finished.find(id).map(FinishedJobs.Finished::job))
        .or(() -> read(() -> tables.find(id)).map(JobTables.Stored::job));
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
  public StoredQueue queue() {
    return counts;
  }

  @Override
  public Collection<Job> findAll(List<JobId> ids) {
    return read(() -> tables.findAll(ids)).values();
  }

  @Override
  public Set<JobId> unfinishedAmong(List<JobId> ids) {
    return read(
        () ->
            database
                .reads()
                .sql(tables.sql("unfinished_among"))
                .param(database.dialect().anyOf(ids))
                .query(JobTables::id)
                .set());
  }

  /** For tests of applications: ends every delay and backoff that is in the store now. */
  public void makeScheduledJobsDue() {
    long now = Columns.nanos(clock.instant());
    String sql =
        "UPDATE jobs SET wake_at = ?, due_at = ? WHERE waits_for IN ('PREDECESSOR', 'TIME') AND"
            + " wake_at > ?";
    JournalFailures.await(writer.submit(batch -> batch.add(sql, now, now, now)), WRITE_LIMIT);
    queue.wake();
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
  public JobLogs logs() {
    return new SqlJobLogs(database, tables);
  }

  @Override
  public long bytesStoredBy(String client) {
    return counts.size(client).bytes() + read(() -> retention.bytesSparedFor(client));
  }

  @Override
  public List<JobEvent> history(JobId id) {
    return stored(id)
        .map(UnfinishedJob::history)
        .orElseGet(
            () -> read(() -> tables.find(id)).map(JobTables.Stored::history).orElse(List.of()));
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return stored(id).map(UnfinishedJob::payload).or(() -> read(() -> tables.payload(id)));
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
        .or(() -> read(() -> tables.result(id)))
        .filter(result -> !ListTypes.isChildren(result.mediaType()));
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
          Map<JobId, Job> found = new HashMap<>();
          shown.forEach(id -> stored(id).ifPresent(job -> found.put(id, job.job())));
          found.putAll(
              tables.findAll(shown.stream().filter(id -> !found.containsKey(id)).toList()));
          // A job that changed since its id was read may not meet the conditions any more.
          List<Job> jobs =
              shown.stream()
                  .map(found::get)
                  .filter(Objects::nonNull)
                  .filter(query::matches)
                  .toList();
          return new JobPage(jobs, isLast ? null : shown.getLast());
        });
  }

  @Override
  public List<List<JobEvent>> unfinished(Predicate<JobId> wanted) {
    // An outcome may have been committed even though its write reported a failure.
    return claims.reload(
        wanted,
        id ->
            read(() -> tables.findAll(List.of(id))).values().stream()
                .filter(job -> job.status().isFinal())
                .forEach(this::concluded));
  }

  /**
   * A damaged job must not continue from the events that are left, since a lost one may be an
   * award.
   */
  private List<JobEvent> endDamaged(JobId id, JobTables.Fault fault) {
    Instant now = clock.instant();
    Write end =
        batch -> {
          lease.fence(batch);
          tables.markDamaged(batch, id, fault, now);
        };
    JournalFailures.await(writer.submit(end), WRITE_LIMIT);
    Optional<Job> failed = Optional.ofNullable(tables.findAll(List.of(id)).get(id));
    failed.ifPresent(
        job -> {
          if (job.spec().options().callback() != null) {
            JournalFailures.await(
                writer.submit(
                    batch -> callbacks.insert(batch, job.spec(), CallbackStatus.dueAt(now))),
                WRITE_LIMIT);
          }
          concluded(job);
        });
    return failed.isPresent() ? history(id) : List.of();
  }

  /** Evicts a job that was deleted from the database from the cache. */
  void forget(JobId id) {
    finished.remove(id);
  }

  @Override
  public void own(Ownership ownership) {
    claims.start(ownership);
    database.notifications().subscribe(hint -> hinted(hint, ownership));
    // A fail-over of the database may have taken back outcomes too.
    writer.onReconnect(
        () -> {
          finished.clear();
          claims.compareSoon();
        });
    lease.keep(ownership, claims);
    queue.start(ownership);
    if (ownership.takesOver()) {
      counts.start();
    }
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
  public Queues.Defaults defaultsOf(WorkType type) {
    return queues.defaultsOf(type);
  }

  @Override
  public DiskRoom room() {
    return database.room();
  }

  @Override
  public boolean isBehind() {
    return writer.isBehind();
  }

  @Override
  public boolean isDurable() {
    return isDurable;
  }

  /** Releases the lease. The database stays open. */
  @Override
  public void close() {
    Optional.ofNullable(eraser).ifPresent(SecretEraser::close);
    Optional.ofNullable(parents).ifPresent(ParentWatch::close);
    queue.close();
    counts.close();
    claims.close();
    retention.close();
    lease.close();
  }

  /** The database of this journal, in which features keep their rows too. */
  public Database database() {
    return database;
  }
}
