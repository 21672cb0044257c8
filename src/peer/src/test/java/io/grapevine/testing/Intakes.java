package io.grapevine.testing;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.store.KeyTakenException;
import io.grapevine.coordination.store.NewJob;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.scheduler.Grant;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.queue.Lanes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Puts jobs into a store without a running peer, and gives the answers that a client would get. */
public final class Intakes {
  private Intakes() {}

  /** Stores a job within a claim, which awards it unless {@code award} is null. */
  public static CompletableFuture<Submission> admit(
      JobStore store,
      JobEvent.Submitted entry,
      JobRequest.@Nullable Key key,
      JobEvent.@Nullable Awarded award) {
    NewJob job = new NewJob(entry, key);
    return answer(store, job, store.add(job, claimOf(entry, award)).thenApply(_ -> entry.job()));
  }

  public static Claim claimOf(JobEvent.Submitted entry, JobEvent.@Nullable Awarded award) {
    List<Grant> grants =
        award == null
            ? List.of()
            : List.of(
                new Grant(
                    award.at(),
                    award.worker(),
                    award.reservation(),
                    award.token(),
                    award.slot(),
                    award.bids(),
                    award.held(),
                    Long.MAX_VALUE,
                    requireNonNullElse(award.reason(), ChoiceReason.SOONEST)));
    return new Claim(
        Lanes.of(entry.spec()),
        entry.requester(),
        entry.spec(),
        grants,
        award != null,
        Long.MAX_VALUE);
  }

  public static CompletableFuture<Submission> enqueue(
      JobStore store, JobEvent.Submitted entry, JobRequest.@Nullable Key key) {
    NewJob job = new NewJob(entry, key);
    return answer(store, job, store.add(List.of(job)).thenApply(List::getFirst));
  }

  public static CompletableFuture<List<JobId>> enqueueAll(
      JobStore store, List<JobEvent.Submitted> entries) {
    return store.add(entries.stream().map(it -> new NewJob(it, null)).toList());
  }

  private static CompletableFuture<Submission> answer(
      JobStore store, NewJob job, CompletableFuture<JobId> stored) {
    BiFunction<JobId, Throwable, Submission> answer =
        (id, failure) -> {
          Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
          if (cause instanceof KeyTakenException) {
            return store.recall(requireNonNull(job.key()), job.spec()::withId).orElseThrow();
          } else if (cause != null) {
            throw new CompletionException(cause);
          }
          return id.equals(job.spec().id())
              ? new Submission.Accepted(Job.submitted(job.entry()))
              : new Submission.Repeated(store.find(id).orElseThrow());
        };
    // The store's writer must not wait for a read.
    return stored.isDone()
        ? stored.handle(answer)
        : stored.handleAsync(answer, Thread::startVirtualThread);
  }
}
