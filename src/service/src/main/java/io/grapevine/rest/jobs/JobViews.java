package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.queue.StoredQueue.Wait;
import io.grapevine.coordination.store.FailedPart;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.coordination.tree.TreeOrder;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Contact;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.JobView.Circumstances;
import io.grapevine.rest.model.ResultView;
import io.grapevine.rest.model.WaitText;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** Renders jobs for clients. */
@Component
final class JobViews {
  private final CoordinationService service;
  private final JobReader store;
  private final OutcomeLedger ledger;
  private final PeerNames names;

  JobViews(CoordinationService service, JobReader store, OutcomeLedger ledger, PeerNames names) {
    this.service = service;
    this.store = store;
    this.ledger = ledger;
    this.names = names;
  }

  /** Renders the job for lists, without the content of its result. */
  JobView summary(Job job) {
    return JobView.of(
        job,
        ResultView.summary(job),
        (job.isRetrying() ? circumstances(job) : stored(job)).inTree(partOf(job), null),
        payloadFilesOf(job),
        null,
        names);
  }

  /**
   * Returns the payload's file names. This needs an extra query, so it is done only for dead jobs.
   * A child's file names are already in its {@code part}.
   */
  private List<String> payloadFilesOf(Job job) {
    return job.status().isDead() && job.spec().parent() == null
        ? store.trees().payloadFilesOf(job.id())
        : List.of();
  }

  private JobTrees.@Nullable Part partOf(Job job) {
    return job.spec().parent() == null ? null : store.trees().partOf(job.spec()).orElse(null);
  }

  /**
   * Renders a job without reading the store, so that its acceptance is reported even if the store
   * fails.
   */
  JobView accepted(Job job) {
    return JobView.summary(job, names);
  }

  /**
   * Reads the job's state that is not part of its history, such as its wait reason, from the store.
   */
  private Circumstances stored(Job job) {
    if (job.status() == JobStatus.SCHEDULED) {
      Wait wait = store.queue().waitOf(job.id()).orElse(null);
      if (wait == null) {
        return new Circumstances(
            new WaitText.Wait(
                Cause.SLOT, "The job is due and is about to be assigned to a worker."),
            job.refusals(),
            null,
            null);
      }
      Instant nextAttemptAt = job.attempts().isEmpty() ? null : wait.dueAt();
      return new Circumstances(WaitText.of(job, wait), job.refusals(), nextAttemptAt, null);
    }
    if (isResultWaiting(job)) {
      WaitText.Wait reason =
          store.files().outage().isPresent()
              ? WaitText.of(Cause.BUCKET)
              : store
                  .treeOrder()
                  .waitOf(job.spec())
                  .map(WaitText::of)
                  .or(() -> job.openAttempt().flatMap(it -> WaitText.of(it, names)))
                  .orElse(null);
      return new Circumstances(reason, job.refusals(), null, null);
    }
    JobId retriedBy = job.status().isDead() ? store.retriedBy(job.id()).orElse(null) : null;
    return new Circumstances(
        null,
        job.refusals(),
        null,
        retriedBy,
        job.isParent() ? store.trees().counts(job.id()) : null,
        null,
        null);
  }

  private static boolean isResultWaiting(Job job) {
    return job.openAttempt()
        .map(Job.Attempt::lapse)
        .filter(it -> it.contact() == Contact.RESULT_WAITING)
        .isPresent();
  }

  /**
   * Returns the wait reason if a queued job is blocked by a lack of disk space or an unreadable
   * payload.
   */
  private Optional<WaitText.Wait> waitForStorage(Job job) {
    Optional<TreeOrder.Wait> inOrder = store.treeOrder().waitOf(job.spec());
    if (inOrder.isPresent() || job.attempts().isEmpty()) {
      return inOrder.map(WaitText::of);
    }
    Job.Attempt last = job.attempts().getLast();
    if (last.hasEndedWith(FailureCode.PAYLOAD_UNREADABLE)) {
      return Optional.of(WaitText.of(store.files().areInBucket() ? Cause.BUCKET : Cause.STORE));
    }
    return last.hasEndedWith(FailureCode.DEFERRED_FOR_SPACE) && !last.mayHaveStarted()
        ? Optional.of(WaitText.of(Cause.RETAINED_RESULTS))
        : Optional.empty();
  }

  /** Like {@link #stored}, but asks the scheduler for the wait reason if the job is queued. */
  private Circumstances circumstances(Job job) {
    // A batch or a retry may already have a stored list of children before it is marked as a
    // parent.
    boolean mayHaveList =
        job.isParent() || job.spec().isBatch() || job.spec().options().retryOf() != null;
    Optional<Cause> obstacle =
        mayHaveList && job.outcome() == null ? store.trees().obstacle(job.id()) : Optional.empty();
    if (obstacle.isPresent()) {
      return new Circumstances(
          WaitText.of(obstacle.get()), List.of(), null, null, stored(job).children(), null, null);
    }
    if (job.isParent() && job.outcome() == null) {
      // A parent reports the wait reason of its first unfinished child, unless other children are
      // running.
      JobTrees.Counts children = store.trees().counts(job.id());
      Optional<Circumstances> next =
          store
              .trees()
              .firstUnfinished(job.id())
              .flatMap(store::find)
              .filter(it -> children.running() == 0 || isResultWaiting(it))
              .map(this::circumstances);
      return new Circumstances(
          next.map(Circumstances::waitsFor).orElse(null),
          next.map(Circumstances::refusals).orElse(List.of()),
          null,
          null,
          children,
          null,
          null);
    }
    boolean mayWait = job.status() == JobStatus.QUEUED || job.status() == JobStatus.SOLICITING;
    Optional<WaitText.Wait> forStorage = mayWait ? waitForStorage(job) : Optional.empty();
    if (forStorage.isPresent()) {
      return new Circumstances(forStorage.get(), job.refusals(), null, null);
    }
    return (mayWait ? service.waitReason(job.id()) : Optional.<WaitReason>empty())
        .map(
            reason ->
                new Circumstances(
                    WaitText.of(job.spec(), reason, names, service.workers()),
                    reason.refusals(),
                    job.isRetrying() && reason.pausedFor() != null
                        ? service.now().plus(reason.pausedFor())
                        : null,
                    null))
        .orElseGet(() -> stored(job));
  }

  /** Renders the job in full, including its result if it has one. */
  JobView full(Job job) {
    ResultView result =
        job.outcome() != null && job.outcome().hasResult()
            ? store
                .result(job.id())
                .map(it -> ResultView.of(job.id(), it, store.files()))
                .orElse(null)
            : null;
    CallbackStatus callback = store.callbackStatus(job).orElse(null);
    return JobView.of(
        job,
        result,
        circumstances(job).inTree(partOf(job), FailedPart.of(job, store).orElse(null)),
        payloadFilesOf(job),
        callback,
        names);
  }

  /** The outcome that the requester of the job has broadcast. */
  Optional<LedgerEntry> broadcastOutcome(JobId id) {
    return names.peers().stream()
        .filter(id::mayBelongTo)
        .flatMap(requester -> ledger.find(requester, id).stream())
        .findFirst();
  }
}
