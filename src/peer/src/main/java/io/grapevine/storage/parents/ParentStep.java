package io.grapevine.storage.parents;

import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.coordination.tree.JoinedResults;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.FileList;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.scheduler.market.StalledTrees;
import io.grapevine.storage.files.SqlJobFiles.Role;
import io.grapevine.storage.jobs.JobCache;
import io.grapevine.storage.jobs.JobIntake;
import io.grapevine.storage.jobs.JobWriter;
import io.grapevine.storage.parents.ListSummary.RefusedException;
import io.grapevine.storage.parents.ParentState.Phase;
import io.grapevine.storage.queue.Claims;
import io.grapevine.storage.queue.QueueParts;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.rows.UnfinishedJob;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.GroupWriter;
import io.grapevine.storage.sql.Sql;
import io.grapevine.storage.sql.Write;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Runs one step of a parent job. Over successive steps, a parent validates its list of children,
 * creates them in chunks, counts those that have finished, and finally joins their results. See
 * {@code docs/develop/children.md} for the design.
 *
 * <p>The {@link ParentState} determines which step runs. Each step reads what it needs, updates the
 * state, and then {@linkplain #commit commits} the state together with its rows. The commit is a
 * compare-and-set on the parent's version. For example, if a requester dies after storing children
 * 501 to 1,000, the requester that takes over resumes at entry 1,001. If the first requester was
 * only frozen and later tries to store the same chunk, one of the two commits sees a different
 * version and stores nothing.
 */
public final class ParentStep {
  /** Maximum number of children per transaction. */
  public static final int MAX_CHILDREN_PER_STEP = 500;

  static final int MAX_BYTES_PER_STEP = 4 << 20;

  /**
   * The approximate size of a file's database row, as a multiple of the length of its line in the
   * file list.
   */
  private static final int FILE_ROW_WEIGHT = 16;

  /** Maximum depth of a job tree below its root. */
  private static final int MAX_DEPTH = 16;

  /**
   * Maximum number of items of one {@linkplain io.grapevine.work.PayloadInspector#group group} that
   * run concurrently.
   */
  private static final int GROUP_LIMIT = 4;

  /** The dependencies shared by all parent steps of one requester. */
  public record Context(
      PeerId self,
      JobTables tables,
      SqlJobTrees trees,
      QueueParts queue,
      JobIntake intake,
      JobWriter jobWriter,
      JobCache cache,
      ChildPolicy policy,
      InstantSource clock) {
    Database database() {
      return tables.database();
    }

    Sql sql(String name) {
      return trees.sql(name);
    }
  }

  /**
   * @param origin the first job that had this parent's list
   * @param generation the number of retries since that job
   */
  private record Row(
      JobId root,
      JobId origin,
      int generation,
      int depth,
      long version,
      String state,
      String requester,
      boolean isDeleted,
      boolean isWaiting,
      @Nullable String cancellation,
      Instant expiresAt) {}

  /**
   * The columns of a child that its parent needs, so that it never decodes the child's history.
   *
   * @param outcome null if the child is unfinished or has been deleted
   */
  private record ChildRow(
      JobId job,
      @Nullable JobStatus outcome,
      long bytes,
      int place,
      String type,
      @Nullable String codeVersion,
      boolean isOutOfSpace,
      boolean isBlank) {}

  /** Signals that the parent's row has changed since it was read, so the step must be restarted. */
  public static final class VersionConflictException extends RuntimeException {}

  private final Context context;
  private final JobTables tables;
  private final Row row;
  private final UnfinishedJob job;
  private final JobSpec spec;
  private ParentState state;
  private String committed;
  private long version;

  /** The writes and the new children that are pending for the next commit. */
  private final List<Write> writes = new ArrayList<>();

  private final List<NewJob> children = new ArrayList<>();

  private ParentStep(Context context, Row row, UnfinishedJob job) {
    this.context = context;
    this.tables = context.tables();
    this.row = row;
    this.job = job;
    this.spec = job.job().spec();
    this.state = ParentState.of(row.state());
    this.committed = state.toJson();
    this.version = row.version();
  }

  /**
   * Runs the parent's next step, if it has one.
   *
   * @param isStalled whether the parent has been out of disk space for too long, and must fail
   */
  public static void takeStep(Context context, JobId id, boolean isStalled) throws IOException {
    Database database = context.database();
    for (Row row : database.list(context.sql("load_parent").with("job", id), ParentStep::row)) {
      if (!row.requester().equals(context.self().toString())) {
        takeOver(context, id, row);
      } else if (row.isDeleted()) {
        database
            .call(batch -> context.trees().deleteChildren(batch, id, context.clock().instant()))
            .forEach(context.cache()::remove);
      } else if (row.isWaiting()) {
        JobTables tables = context.tables();
        Sql load = tables.sql("load_jobs").with("ids", List.of(id));
        var stored = database.call(batch -> batch.query(load, tables::claimed));
        new ParentStep(context, row, JobTables.load(stored.getFirst())).takeStep(isStalled);
      }
    }
  }

  /**
   * Takes over a parent whose requester has lost its lease. Without a single owner, all other
   * requesters would run its steps concurrently, and each commit would invalidate a join in
   * progress elsewhere.
   */
  private static void takeOver(Context context, JobId id, Row row) throws IOException {
    GroupWriter.Call<Integer> takeOver =
        batch -> {
          context.queue().lease().fence(batch);
          return batch.execute(
              context
                  .sql("take_over_parent")
                  .with("self", context.self())
                  .with("job", id)
                  .with("version", row.version())
                  .with("now_millis", context.clock().millis()));
        };
    if (context.database().call(takeOver) > 0) {
      takeStep(context, id, false);
    }
  }

  private static Row row(ResultSet row, int number) throws SQLException {
    return new Row(
        Columns.job(row, "root"),
        Columns.job(row, "origin"),
        row.getInt("generation"),
        row.getInt("depth"),
        row.getLong("version"),
        row.getString("state"),
        row.getString("requester"),
        row.getBoolean("is_deleted"),
        row.getBoolean("is_waiting"),
        row.getString("cancellation"),
        Columns.instantOrMax(row, "expires_at"));
  }

  private void takeStep(boolean isStalled) throws IOException {
    try {
      if (isStalled) {
        state.askedToStop(StalledTrees.NO_SPACE);
      }
      advance();
    } catch (RefusedException refused) {
      abort(
          Failure.permanent(
              FailureCode.WORK_FAILED,
              "The list of children was refused: %s.".formatted(refused.getMessage())));
    } catch (IOException | RuntimeException failure) {
      if (!DamagedDataException.isCauseOf(failure)) {
        throw failure;
      }
      abort(requireNonNull(Outcome.faulted(job.job(), true).failure()));
    }
  }

  /**
   * Discards the failed step's changes and stops the parent. The next step cancels the children.
   */
  private void abort(Failure failure) {
    writes.clear();
    children.clear();
    state = ParentState.of(committed);
    state.aborted(failure);
    commit();
  }

  private void advance() throws IOException {
    reasonToStop().ifPresent(state::askedToStop);
    count();
    // Commit the stop reason and the counts first, because they must survive a failure of the step,
    // and a join reads them from the store.
    if (state.phase() == Phase.WAITING || !state.toJson().equals(committed)) {
      commit();
    }
    switch (state.phase()) {
      case CHECKING -> {
        check();
        advance();
      }
      case EXPANDING -> expand();
      case CANCELLING -> cancelChildren();
      case WAITING -> {}
      case JOINING -> join();
      case ENDING -> end();
    }
  }

  private Optional<Failure> reasonToStop() {
    if (row.cancellation() != null) {
      return Optional.of(
          Failure.permanent(
              FailureCode.CANCELLED,
              row.cancellation().isBlank() ? "The client cancelled the job." : row.cancellation()));
    }
    return context.clock().instant().isBefore(row.expiresAt())
        ? Optional.empty()
        : Optional.of(
            Failure.transientFailure(
                FailureCode.DEADLINE_EXCEEDED, "The job timed out before its children finished."));
  }

  /** Whether the parent finishes without a list that a retry could use, if it finishes now. */
  private boolean leavesListUnusable() {
    // A list that was never checked is not kept. That is no loss if it is also a payload, or an
    // earlier job has it.
    boolean isOnlyCopy = !spec.isBatch() && row.generation() == 0;
    return state.isListFaulty() || (state.summary() == null && isOnlyCopy);
  }

  /** Stores the state together with the rows that were added since the last commit. */
  private void commit() {
    commit(false);
  }

  private void commit(boolean hasEnded) {
    String next = state.toJson();
    List<Write> rows = List.copyOf(writes);
    Instant wakeAt = hasEnded ? null : state.wakeAt(context.clock().instant(), row.expiresAt());
    GroupWriter.Call<Boolean> save =
        batch -> {
          boolean isCurrent =
              batch.execute(
                      sql("save_parent")
                          .with("wake_at", wakeAt)
                          .with("stopping", state.stop() != null)
                          .with("unusable", hasEnded && leavesListUnusable())
                          .with("state", next)
                          .with("job", spec.id())
                          .with("version", version))
                  > 0;
          Write.all(isCurrent ? rows : List.of()).addTo(batch);
          return isCurrent;
        };
    if (!context.database().call(save)) {
      throw new VersionConflictException();
    }
    version++;
    committed = next;
    context.intake().committed(children);
    context.policy().stored(children.stream().map(NewJob::entry).toList());
    writes.clear();
    children.clear();
  }

  // The list

  private Content list() {
    return spec.isBatch()
        ? spec.payload()
        : context.trees().resultOf(job.job().isParent() ? spec.id() : listHolder());
  }

  /** Returns the newest earlier job that has stored this retry's list as its result. */
  private JobId listHolder() {
    return earlierParents("list_holder").stream().findFirst().orElse(row.origin());
  }

  private List<JobId> earlierParents(String statement) {
    Sql earlier = sql(statement).with("origin", row.origin()).with("generation", row.generation());
    return context.database().list(earlier, JobTables::id);
  }

  private void check() throws IOException {
    Content list = list();
    if (row.depth() > MAX_DEPTH) {
      throw new RefusedException(
          "a tree may have at most %s levels of children".formatted(MAX_DEPTH));
    }
    ListSummary summary = ListSummary.check(list, job.job(), context.policy());
    state.checked(summary);
    // An empty list counts as one job. Otherwise an endless chain of last steps could bypass the
    // limit.
    int jobs = Math.max(1, summary.children());
    long bytes = summary.bytes();
    long maxBytes = context.policy().maxTreeBytes();
    RefusedException tooLarge =
        new RefusedException(
            "a tree may have at most %s jobs and %s bytes".formatted(JobTrees.MAX_JOBS, maxBytes));
    writes.add(
        batch ->
            batch.addRequired(
                sql("grow_tree")
                    .with("jobs", jobs)
                    .with("bytes", bytes)
                    .with("root", row.root())
                    .with("max_jobs_before", JobTrees.MAX_JOBS - jobs)
                    .with("max_bytes_before", maxBytes - bytes),
                () -> tooLarge));
    try {
      if (job.job().isParent()) {
        commit();
      } else {
        if (!spec.isBatch()) {
          JobId holder = listHolder();
          writes.add(batch -> tables.files().shareResult(batch, holder, spec.id(), Role.RESULT));
        }
        record(
            new JobEvent.FannedOut(spec.id(), context.clock().instant(), null, null),
            spec.isBatch() ? null : list);
      }
    } catch (StoreAccessException failed) {
      throw failed.getCause() instanceof RefusedException refused ? refused : failed;
    }
  }

  /**
   * Appends an event to the parent's history and commits. The parent is claimed only within that
   * transaction, and only after the other writes in the same group commit have done their reads.
   * Otherwise the reconciliation in {@link Claims} could mistake it for a lost job, and resume it
   * after it has finished.
   */
  private void record(JobEvent event, @Nullable Content result) {
    var _ = job.add(event, result);
    UnfinishedJob.Change change = job.change();
    boolean isBlank = state.isBlankAs(change.job().status());
    Sql claim = sql("claim_parent").with("owner", context.self()).with("id", spec.id());
    writes.add(
        batch -> {
          batch.beforeRows(first -> first.execute(claim));
          context.jobWriter().update(batch, change.withBlank(isBlank));
        });
    commit(event instanceof JobEvent.Concluded);
    var _ = job.written(change);
  }

  // Creating children

  private void expand() throws IOException {
    int place = state.made();
    int end = Math.min(state.listed(), place + MAX_CHILDREN_PER_STEP);
    Map<Integer, ChildRow> earlier = earlierChildren(place, end);
    Content list = list();
    ChildList entries = new ChildList(list, spec.type(), state.offset());
    for (long bytes = 0; place < end && bytes < MAX_BYTES_PER_STEP; ) {
      Child child = requireNonNull(entries.next());
      ChildRow before = earlier.get(++place);
      if (before != null && before.outcome() == JobStatus.SUCCEEDED) {
        adopt(before);
      } else {
        link(place, insert(grouped(retried(child, before))), 0);
      }
      bytes +=
          child.payload().body().size() + FILE_ROW_WEIGHT * child.payload().files().text().size();
    }
    state.expanded(place - state.made(), entries.offset());
    if (place == state.listed() && !spec.isBatch() && !list.files().isEmpty()) {
      leaveFilesToChildren(list, entries.next());
    }
    commit();
  }

  /**
   * Drops the parent's references to its children's files, so that each file is deleted once the
   * children that use it have succeeded. A retry needs only the files of the failed children.
   */
  private void leaveFilesToChildren(Content list, @Nullable Child lastStep) {
    FileList needed = lastStep == null ? FileList.EMPTY : lastStep.payload().files();
    writes.add(
        batch -> {
          tables.files().dropResult(batch, spec.id());
          tables.files().use(batch, spec, Role.RESULT, list.largeParts().toList(), needed);
        });
  }

  /**
   * Makes a successful child of an earlier job in the series a child of this one, and counts it at
   * once. The size of the series already includes it, through the job that has made it.
   */
  private void adopt(ChildRow earlier) {
    writes.add(
        batch -> batch.add(sql("adopt_child").with("id", earlier.job()).with("parent", spec.id())));
    link(earlier.place(), earlier.job(), recordEnd(earlier, 0));
  }

  /** Counts a finished child, and returns its position in the order of completion. */
  private int recordEnd(ChildRow child, long bytes) {
    Optional.ofNullable(child.codeVersion()).ifPresent(it -> state.ranWith(child.type(), it));
    return state.ended(child.job(), requireNonNull(child.outcome()), bytes, child.isBlank());
  }

  /**
   * Returns, by position, the newest child that an earlier job has made from the same list. A
   * parent makes its children in order, so each of those jobs covers a prefix of the list.
   */
  private Map<Integer, ChildRow> earlierChildren(int after, int end) {
    Map<Integer, ChildRow> byPlace = new HashMap<>();
    for (JobId parent :
        row.generation() == 0 ? List.<JobId>of() : earlierParents("earlier_parents")) {
      if (after + byPlace.size() < end) {
        Sql rest =
            sql("states_between")
                .with("parent", parent)
                .with("after", after + byPlace.size())
                .with("up_to", end);
        context
            .database()
            .list(rest, ParentStep::childRow)
            .forEach(it -> byPlace.put(it.place(), it));
      }
    }
    byPlace.values().removeIf(child -> child.outcome() == null);
    return byPlace;
  }

  private static ChildRow childRow(ResultSet row, int number) throws SQLException {
    String outcome = row.getString("outcome");
    return new ChildRow(
        Columns.job(row, "id"),
        outcome == null ? null : JobStatus.valueOf(outcome),
        row.getLong("content_size"),
        row.getInt("place"),
        row.getString("type"),
        row.getString("code_version"),
        row.getInt("out_of_space") == 1,
        row.getInt("unprotected") == 1);
  }

  private List<JobId> childrenBetween(JobId parent, int after, int end) {
    Sql between =
        sql("children_between").with("parent", parent).with("after", after).with("up_to", end);
    return context.database().list(between, JobTables::id);
  }

  private static Child retried(Child child, @Nullable ChildRow before) {
    return before == null
        ? child
        : new Child(
            child.type(),
            child.payload(),
            child.options().toBuilder().retryOf(before.job()).build());
  }

  /** Gives an item of a batch the concurrency key of its group, if it has one. */
  private Child grouped(Child child) {
    String group =
        spec.isBatch() ? context.policy().catalog().group(child.type(), child.payload()) : "";
    if (group.isEmpty()) {
      return child;
    }
    var key = new Concurrency(WellFormedText.shortened(spec.id() + " " + group, 255), GROUP_LIMIT);
    return new Child(
        child.type(), child.payload(), child.options().toBuilder().concurrency(key).build());
  }

  private JobId insert(Child child) throws IOException {
    Content payload = child.payload();
    // Only large inline parts need new disk space. The child's files are already stored, and so is
    // the entire payload of a last step.
    long newBytes =
        state.phase() == Phase.JOINING ? 0 : payload.largeParts().mapToLong(Blob::size).sum();
    DiskSpace disk = context.database().diskSpace();
    if (!disk.fitsResult(JobTables.ROW_BYTES + payload.inlineSize())
        || newBytes > Math.max(0, disk.aboveReserve())) {
      throw new DiskFullException(payload.body().size(), null);
    }
    if (newBytes > 0) {
      tables.files().put(spec.id(), payload.files(), payload.largeParts());
    }
    NewJob made = new NewJob(context.policy().entry(spec, child), null);
    writes.add(context.intake().insertion(List.of(made)));
    children.add(made);
    return made.spec().id();
  }

  /**
   * @param ended the child's position in the order of completion, or 0 if it is unfinished
   */
  private void link(int place, JobId child, int ended) {
    Sql link =
        sql("insert_child")
            .with("parent", spec.id())
            .with("place", place)
            .with("job", child)
            .with("ended", ended);
    writes.add(batch -> batch.add(link));
  }

  // Cancelling and counting children

  private void cancelChildren() {
    int end = Math.min(state.lastPlace(), state.cancelledUpTo() + MAX_CHILDREN_PER_STEP);
    String reason =
        "Its parent %s has ended. %s".formatted(spec.id(), requireNonNull(state.stop()).detail());
    for (JobId child : childrenBetween(spec.id(), state.cancelledUpTo(), end)) {
      writes.add(
          batch -> batch.add(tables.sql("cancel_job").with("id", child).with("reason", reason)));
    }
    state.childrenCancelled(end);
    commit();
    context.queue().signals().wake();
  }

  private void count() {
    if (state.lastPlace() == 0) {
      return;
    }
    Sql uncounted =
        sql("uncounted_children").with("parent", spec.id()).with("limit", MAX_CHILDREN_PER_STEP);
    for (ChildRow child :
        context.database().call(batch -> batch.query(uncounted, ParentStep::childRow))) {
      int sequence = recordEnd(child, child.bytes() + JobTables.ROW_BYTES);
      writes.add(
          batch -> {
            batch.add(sql("mark_counted").with("id", child.job()));
            batch.add(
                sql("mark_ended")
                    .with("parent", spec.id())
                    .with("place", child.place())
                    .with("ended", sequence));
          });
      // If the child failed for lack of disk space, stop the parent. Otherwise the remaining
      // children would wait for space too, and hold up the next job tree.
      if (child.isOutOfSpace() && !spec.isBatch()) {
        state.askedToStop(StalledTrees.NO_SPACE);
      }
    }
  }

  // Finishing the parent

  private void join() throws IOException {
    if (!requireNonNull(state.summary()).hasLastStep()) {
      end(null, joinedResults(null, spec.payload()));
      return;
    }
    int place = state.made() + 1;
    ChildRow before = earlierChildren(place - 1, place).get(place);
    if (before != null && before.outcome() == JobStatus.SUCCEEDED) {
      state.lastStepMade(before.job());
      adopt(before);
    } else {
      JobId step = insert(retried(lastStep(), before));
      link(place, step, 0);
      state.lastStepMade(step);
    }
    commit();
  }

  /** Returns the last entry of the list, with the children's results in its payload. */
  private Child lastStep() throws IOException {
    Child listed = requireNonNull(new ChildList(list(), spec.type(), state.offset()).next());
    return new Child(
        listed.type(), joinedResults(listed.resultsIn(), listed.payload()), listed.options());
  }

  private Failure failureOf(JobId first) {
    Job child = tables.findAll(List.of(first)).get(first);
    Failure failure = SqlJobTrees.failureOf(child);
    String error = Optional.ofNullable(child).flatMap(Job::error).orElse(failure.detail());
    String where =
        first.equals(state.lastStep())
            ? "The last step failed (job %s).".formatted(first)
            : "%s of %s children have failed, starting with job %s."
                .formatted(state.counts(0).failed(), state.listed(), first);
    return new Failure(FailureCode.WORK_FAILED, error + "\n" + where, failure.retryable());
  }

  /** Joins the children's results into a single {@link Content}, and stores its blobs. */
  private Content joinedResults(@Nullable String member, Content arguments) throws IOException {
    try (FileFolder.Scope files = context.database().folder().open(DiskSpace::aboveReserve);
        JoinedResults joined = new JoinedResults(files, member)) {
      for (int place = 0; place < state.made(); place += SqlJobTrees.PAGE) {
        for (JobTrees.Ended child : context.trees().inOrder(spec.id(), place)) {
          joined.add(child.result().get());
        }
      }
      Content all = joined.finish(arguments);
      if (all.hasBlobs()) {
        // The children's files are already in the store.
        var local = all.blobs().filter(it -> files.holds(it.digest(), it.size()));
        tables.files().put(spec.id(), all.files(), local);
      }
      return all.withBlobsIn(context.database().blobs());
    } catch (IllegalArgumentException tooMany) {
      throw new RefusedException("its results cannot be joined, because " + tooMany.getMessage());
    }
  }

  private void end() {
    if (state.stop() != null) {
      end(state.stop(), null);
    } else if (state.firstFailed() != null) {
      end(failureOf(state.firstFailed()), null);
    } else {
      end(null, context.trees().resultOf(requireNonNull(state.lastStep())));
    }
  }

  private void end(@Nullable Failure failure, @Nullable Content result) {
    JobEvent.FannedOut start = job.history().getLast() instanceof JobEvent.FannedOut it ? it : null;
    Outcome delivery = start == null ? null : start.delivery();
    Receipt receipt = null;
    if (start != null && delivery != null && delivery.receipt() != null) {
      Receipt it = delivery.receipt();
      receipt =
          new Receipt(
              it.attempt(),
              it.requester(),
              it.worker(),
              it.result(),
              it.usage(),
              requireNonNull(start.signature()));
    } else if (result != null) {
      // No worker ran this job, so its receipt lists the requester as the worker and is unsigned.
      Usage usage = new Usage(Duration.ZERO, spec.payload().size(), result.size());
      receipt =
          new Receipt(
              new AttemptId(spec.id(), 1),
              context.self(),
              context.self(),
              result.digest(),
              usage,
              Bytes.wrap(new byte[0]));
    }
    Outcome outcome =
        new Outcome(
            spec.id(),
            spec.type(),
            statusOf(failure),
            job.job().requester(),
            receipt == null ? null : receipt.worker(),
            job.job().attempts().size(),
            failure,
            receipt,
            delivery == null || state.summary() == null ? 0 : delivery.reward());
    Content kept = state.keepsList() && !spec.isBatch() ? list() : result;
    if (kept != null && kept.isDamaged()) {
      throw new UncheckedIOException(new DamagedDataException("the list or the result is damaged"));
    }
    if (!state.keepsList()) {
      writes.add(
          batch -> {
            tables.files().dropResult(batch, spec.id());
            tables.files().use(batch, spec, Role.RESULT, result);
          });
    }
    Sql addSize = sql("add_size").with("bytes", state.bytes()).with("id", spec.id());
    writes.add(batch -> batch.afterRows(last -> last.execute(addSize)));
    record(new JobEvent.Concluded(spec.id(), context.clock().instant(), outcome), kept);
    context.queue().signals().concluded(job.job());
    context.queue().signals().announce(spec.id());
    context
        .policy()
        .ended(
            job.history(),
            delivery != null && delivery.requester().equals(context.self()) ? outcome : null);
  }

  private static JobStatus statusOf(@Nullable Failure failure) {
    return failure == null
        ? JobStatus.SUCCEEDED
        : switch (failure.code()) {
          case CANCELLED -> JobStatus.CANCELLED;
          case DEADLINE_EXCEEDED -> JobStatus.EXPIRED;
          default -> JobStatus.FAILED;
        };
  }

  private Sql sql(String name) {
    return context.sql(name);
  }
}
