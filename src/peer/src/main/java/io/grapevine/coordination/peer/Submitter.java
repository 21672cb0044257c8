package io.grapevine.coordination.peer;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.KeyTakenException;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent.Claimed;
import io.grapevine.scheduler.queue.JobQueueLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Stores the jobs that {@link Admission} has accepted, and answers their clients. A single job that
 * is due goes to the scheduler first. If a slot is idle, the job is inserted within a claim, which
 * saves it a commit. Thread-safe, and its methods wait for the store.
 */
final class Submitter {
  /** How long a client waits for its job to be written. The write continues after the timeout. */
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private final JobStore store;
  private final Admission admission;
  private final SchedulerDriver scheduler;
  private final GracefulShutdown shutdown;
  private volatile boolean refusesJobs;

  Submitter(
      JobStore store, Admission admission, SchedulerDriver scheduler, GracefulShutdown shutdown) {
    this.store = store;
    this.admission = admission;
    this.scheduler = scheduler;
    this.shutdown = shutdown;
  }

  /** Starts refusing jobs if the store is not durable, because they would be lost on exit. */
  void prepareToStop() {
    refusesJobs = !store.isDurable();
  }

  Submission submit(NewJob admitted) {
    if (refusesJobs) {
      return stopping();
    }
    JobSpec spec = admitted.spec();
    try {
      NewJob job = spec.payload().hasBlobs() ? withStoredPayload(admitted) : admitted;
      boolean mustWait =
          spec.needsPromotion() || spec.options().uniqueKey() != null || shutdown.isOver();
      JobId id = await(mustWait ? enqueue(job) : route(job));
      return id.equals(spec.id())
          ? new Submission.Accepted(Job.submitted(job.entry()))
          : store.find(id).<Submission>map(Submission.Repeated::new).orElseGet(Submitter::gone);
    } catch (KeyTakenException _) {
      return admission
          .recall(requireNonNull(admitted.key()), spec::withId)
          .orElseGet(Submitter::gone);
    } catch (StoreAccessException failed) {
      return DamagedDataException.isCauseOf(failed) && spec.payload().hasBlobs()
          ? new Submission.OutOfRange(
              "payload",
              "has a file that is damaged or missing in the store; submit the job again and"
                  + " include the file's content")
          : unavailable(failed.fault());
    }
  }

  /**
   * Storing a large payload neither counts against the job's timeout nor keeps a worker waiting.
   */
  private NewJob withStoredPayload(NewJob job) {
    JobSpec spec = job.spec();
    return new NewJob(
        admission.entry(spec.withPayload(store.keep(spec.id(), spec.payload()))), job.key());
  }

  private CompletableFuture<JobId> route(NewJob job) {
    return scheduler
        .route(job.entry())
        .thenCompose(
            way ->
                switch (way) {
                  case Claim claim -> claim(job, claim);
                  case SchedulerEffect.Rejected _ ->
                      throw new StoreAccessException(
                          requireNonNullElse(store.health().fault(), StoreFault.UNAVAILABLE),
                          "the store does not accept writes",
                          null);
                  default -> enqueue(job);
                });
  }

  /** The scheduler gets an answer in any case, since it has set a slot aside. */
  private CompletableFuture<JobId> claim(NewJob job, Claim claim) {
    return CompletableFuture.completedFuture(job)
        .thenCompose(it -> store.add(it, claim))
        .whenComplete(
            (answer, failure) ->
                scheduler.admitted(
                    job.entry(),
                    claim,
                    failure == null
                        ? answer
                        : new Claimed(claim.lane(), List.of(), Claimed.Rest.UNKNOWN)))
        .thenApply(_ -> job.spec().id());
  }

  private CompletableFuture<JobId> enqueue(NewJob job) {
    return enqueue(List.of(job)).thenApply(List::getFirst);
  }

  private CompletableFuture<List<JobId>> enqueue(List<NewJob> jobs) {
    return store
        .add(jobs)
        .thenApply(
            ids -> {
              Set<JobId> answers = Set.copyOf(ids);
              scheduler.enqueued(
                  jobs.stream()
                      .map(NewJob::entry)
                      .filter(it -> answers.contains(it.job()))
                      .toList());
              return ids;
            });
  }

  /**
   * Stores jobs in one transaction.
   *
   * @return the result of the submission, or empty if one of the keys was used before
   */
  Optional<BulkSubmission> submitAll(List<NewJob> jobs) {
    if (refusesJobs) {
      return Optional.of(new BulkSubmission.Refused(0, stopping()));
    }
    List<JobId> ids;
    try {
      // Pin all blobs under the first job's id, so that they stay pinned until every job is stored.
      jobs.forEach(job -> store.keep(jobs.getFirst().spec().id(), job.spec().payload()));
      ids = await(enqueue(jobs));
    } catch (KeyTakenException _) {
      return Optional.empty();
    } catch (StoreAccessException failed) {
      return Optional.of(new BulkSubmission.Refused(0, unavailable(failed.fault())));
    }
    List<Job> answers = new ArrayList<>();
    Set<Integer> duplicates = new HashSet<>();
    for (JobId id : ids) {
      JobEvent.Submitted entry = jobs.get(answers.size()).entry();
      if (!id.equals(entry.job())) {
        duplicates.add(answers.size());
      }
      // The job that holds a unique key is not read, because a failed read would fail a call whose
      // transaction has already committed.
      answers.add(
          Job.submitted(
              new JobEvent.Submitted(id, entry.at(), entry.spec().withId(id), entry.requester())));
    }
    return Optional.of(new BulkSubmission.Accepted(answers, duplicates));
  }

  private static <T> T await(CompletableFuture<T> write) {
    try {
      return write.copy().orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS).join();
    } catch (CompletionException failed) {
      throw switch (failed.getCause()) {
        case KeyTakenException taken -> taken;
        case StoreAccessException own -> own;
        case TimeoutException late ->
            new StoreAccessException(StoreFault.SLOW, "the store is not responding", late);
        case null, default -> new StoreAccessException("the job was not stored", failed);
      };
    }
  }

  /** The result for a submission that the store has not confirmed. */
  static Submission unavailable(StoreFault fault) {
    return new Submission.StorageUnavailable(fault, JobQueueLimits.MIN_RETRY_AFTER);
  }

  /** The job that has the key is being deleted, so the next try succeeds. */
  private static Submission gone() {
    return unavailable(StoreFault.UNAVAILABLE);
  }

  private static Submission stopping() {
    return new Submission.NotAccepting(
        "This peer is about to stop. Use another peer, or retry later.",
        JobQueueLimits.MIN_RETRY_AFTER);
  }
}
