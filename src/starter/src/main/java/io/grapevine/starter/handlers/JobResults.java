package io.grapevine.starter.handlers;

import static io.grapevine.starter.handlers.ClientViews.internal;

import io.grapevine.client.BatchItemResult;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobId;
import io.grapevine.client.JobResult;
import io.grapevine.client.JobStoreException;
import io.grapevine.coordination.store.FailedPart;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.Outcome;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.runner.CurrentJob;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.springframework.dao.DataAccessException;

/** Waits for the results of jobs on behalf of a {@link PeerJobClient}, and reads them. */
final class JobResults {
  /**
   * Runs store reads and the application's callbacks, which must stay off the peer's event loop.
   */
  private static final Executor VIRTUAL =
      task -> Thread.ofVirtual().name("grapevine-result").start(task);

  /** The completion checks for the result futures that are still pending. */
  private final Set<Runnable> pending = ConcurrentHashMap.newKeySet();

  private volatile boolean stopped;

  private final Runnable beforeWaiting;

  private final PeerJobClient client;
  private final Supplier<PeerJobClient.Parts> parts;

  JobResults(PeerJobClient client, Supplier<PeerJobClient.Parts> parts, Runnable beforeWaiting) {
    this.client = client;
    this.parts = parts;
    this.beforeWaiting = beforeWaiting;
  }

  /** Completes the futures that are still pending. */
  void stop() {
    stopped = true;
    pending.forEach(Runnable::run);
  }

  boolean isStopped() {
    return stopped;
  }

  List<BatchItemResult> items(JobId batch) {
    client.awaitArrival(batch);
    List<BatchItemResult> items = new ArrayList<>();
    List<JobTrees.Ended> page;
    do {
      page =
          PeerJobClient.callStore(
              () -> client.service().store().trees().endedAfter(internal(batch), items.size()));
      page.forEach(
          it -> items.add(new ClientViews.Item(it, () -> view(it.job(), it.result().get()))));
    } while (!page.isEmpty());
    // This check comes last, because a deletion between two pages would shorten the list.
    var _ =
        client
            .stored(batch)
            .filter(it -> it.spec().isBatch() || it.isParent())
            .orElseThrow(() -> PeerJobClient.unknown(batch));
    items.sort(Comparator.comparingInt(BatchItemResult::index));
    return items;
  }

  CompletableFuture<JobResult> result(JobId id) {
    if (CurrentJob.get()
            .filter(job -> job.handler().concurrency() == WorkHandler.FOUND_BY_WORKER)
            .isPresent()
        && client
            .service()
            .store()
            .find(internal(id))
            .filter(job -> job.status().isFinal())
            .isEmpty()) {
      throw new IllegalStateException(
          "This handler shares its slots, so waiting for another job could deadlock. Set"
              + " concurrency on its @JobHandler, or submit the next step with after or pipe.");
    }
    beforeWaiting.run();
    CompletableFuture<JobResult> future = new CompletableFuture<>();
    Runnable check = () -> completeIfFinished(id, future);
    // Register the watch before the first check, so that no outcome is missed in between.
    var watch = client.service().watchEnd(internal(id), () -> VIRTUAL.execute(check));
    pending.add(check);
    var _ =
        future.whenComplete(
            (_, _) -> {
              watch.close();
              pending.remove(check);
            });
    VIRTUAL.execute(check);
    return future;
  }

  JobResult await(JobId id, Duration limit) throws InterruptedException, TimeoutException {
    client.requireCommitted(id, "Wait for it");
    CompletableFuture<JobResult> future = result(id);
    try {
      return future.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
    } catch (TimeoutException late) {
      // Check once more: with a short limit, the wait can time out before the first check, even
      // though the job has finished.
      completeIfFinished(id, future);
      if (!future.isDone()) {
        throw new TimeoutException(
            "Job %s did not finish within %s.%s".formatted(id, limit, hint(id)));
      }
      return completed(future);
    } catch (ExecutionException failed) {
      return completed(future);
    } finally {
      future.cancel(false);
    }
  }

  private void completeIfFinished(JobId id, CompletableFuture<JobResult> future) {
    try {
      // A job is stored before it is deleted from the outbox, so the second lookup cannot miss it.
      Optional<Job> job = client.stored(id);
      if (job.isEmpty() && !isPending(id)) {
        job = Optional.of(client.stored(id).orElseThrow(() -> PeerJobClient.unknown(id)));
      }
      Outcome outcome = job.map(Job::outcome).orElse(null);
      if (outcome != null) {
        future.complete(resultOf(job.orElseThrow(), outcome));
      } else if (stopped) {
        throw new IllegalStateException(
            "The application stopped before job %s finished.".formatted(id));
      }
    } catch (JobStoreException | DataAccessException outage) {
      // The next poll tries again, unless the client has stopped.
      if (stopped) {
        future.completeExceptionally(outage);
      }
    } catch (RuntimeException failure) {
      future.completeExceptionally(failure);
    }
  }

  private boolean isPending(JobId id) {
    return parts.get().transactions().isPending(internal(id));
  }

  private JobResult resultOf(Job job, Outcome outcome) {
    if (!outcome.hasResult()) {
      throw new JobFailedException(
          client.view(job),
          PeerJobClient.callStore(() -> FailedPart.of(job, client.service().store()))
              .map(
                  part ->
                      "\n"
                          + part.describe(client.service().names())
                          + "\n"
                          + part.stackTrace().orElse(""))
              .orElse(""));
    }
    JobId id = ClientViews.id(job.id());
    Content content =
        PeerJobClient.callStore(() -> client.service().store().result(job.id()))
            .orElseThrow(() -> PeerJobClient.unknown(id));
    return view(job.id(), content);
  }

  private JobResult view(io.grapevine.job.JobId job, Content result) {
    if (PeerJobClient.callStore(() -> client.service().store().files().isAnyGone(job, result))) {
      throw new NoSuchElementException(
          "Job %s succeeded, but one of its result files has since been deleted.".formatted(job));
    }
    return new ClientViews.Result(
        ClientViews.id(job),
        result,
        parts.get().payloads(),
        digests -> {
          var _ = client.service().store().files().recordDownload(job, client.name(), digests);
        });
  }

  /**
   * Returns a hint if no worker offers the job's type. A misspelt type is the usual cause of a
   * timeout.
   */
  private String hint(JobId id) {
    return client
        .stored(id)
        .map(job -> job.spec().type())
        .filter(
            type ->
                client.service().workers().stream()
                    .noneMatch(one -> one.announcement().workTypes().contains(type)))
        .map(type -> " No worker offers the type " + type + ".")
        .orElse("");
  }

  private static JobResult completed(CompletableFuture<JobResult> future) {
    if (future.isCompletedExceptionally()) {
      // The exception was created on another thread, so give it the caller's stack trace.
      throw (RuntimeException) future.exceptionNow().fillInStackTrace();
    }
    return future.resultNow();
  }
}
