package io.grapevine.starter;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobRejectedException;
import io.grapevine.client.JobRejectedException.Reason;
import io.grapevine.client.JobResult;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JournalReader;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.Labels;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.WellFormedText;
import java.time.Duration;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** The {@link JobClient} that calls the peer of this process directly. */
final class PeerJobClient implements JobClient, SmartLifecycle {
  private static final int KEY_LENGTH_MAX = 255;

  /** Reads of the store and the application's callbacks must stay off the peer's event loop. */
  private static final Executor VIRTUAL =
      task -> Thread.ofVirtual().name("grapevine-result").start(task);

  private static final Executor AFTER_A_SECOND =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, VIRTUAL);

  private final Supplier<CoordinationService> service;
  private final Supplier<JournalReader> journal;
  private final PeerNames names;
  private final String name;

  /** One check for each future that is not complete. */
  private final Set<Runnable> pending = ConcurrentHashMap.newKeySet();

  private volatile boolean stopped;

  /**
   * @param service is resolved at the first call. The peer depends on its handlers, so a handler
   *     that submits jobs would otherwise be part of a dependency cycle
   * @param journal is resolved at the first call, for the same reason
   * @param name the submitter of the jobs
   */
  PeerJobClient(
      Supplier<CoordinationService> service,
      Supplier<JournalReader> journal,
      PeerNames names,
      String name) {
    this.service = service;
    this.journal = journal;
    this.names = names;
    this.name = name;
  }

  @Override
  public JobId submit(String type, Object payload, JobOptions options, @Nullable String key) {
    JobRequest request = new JobRequest(new WorkType(type), content(payload), options, name, key);
    check(request);
    return accepted(service.get().submit(request));
  }

  private static Content content(Object payload) {
    try {
      return payload instanceof Content content
          ? content
          : Content.of(Content.JSON, JsonMapper.shared().writeValueAsBytes(payload));
    } catch (JacksonException unwritable) {
      throw new IllegalArgumentException(
          "The payload cannot be written as JSON: " + unwritable.getOriginalMessage(), unwritable);
    }
  }

  private static void check(JobRequest request) {
    require(
        !request.isBatch() && request.options().delivery() != Delivery.LIVE,
        "Batches and live output need the HTTP API. Submit single jobs here.");
    String key = request.idempotencyKey();
    require(
        key == null
            || (!key.isEmpty()
                && key.length() <= KEY_LENGTH_MAX
                && WellFormedText.isWellFormed(key)),
        "An idempotency key has 1 to %d characters.".formatted(KEY_LENGTH_MAX));
    var labels = request.options().labels();
    require(
        labels.size() <= Labels.COUNT_MAX,
        "A job has at most %d labels.".formatted(Labels.COUNT_MAX));
    labels.forEach(
        (label, value) -> require(Labels.isValid(label, value), "A label " + Labels.RULE + "."));
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  private static JobId accepted(Submission answer) {
    return switch (answer) {
      case Submission.Accepted(Job job) -> job.id();
      case Submission.Repeated(Job job) -> job.id();
      case Submission.KeyConflict(JobId job) ->
          throw new JobRejectedException(
              Reason.KEY_CONFLICT,
              "Job %s used this idempotency key for another request. Use a new key.".formatted(job),
              null);
      case Submission.InvalidPayload(List<PayloadError> errors) ->
          throw new JobRejectedException(Reason.INVALID, describe(errors), null);
      case Submission.OutOfRange(String field, String detail) ->
          throw new JobRejectedException(Reason.INVALID, field + " " + detail, null);
      case Submission.QueueFull(Duration pause) ->
          throw new JobRejectedException(
              Reason.OVERLOADED, "The queue for this priority is full. Retry later.", pause);
      case Submission.OverQuota(String detail, Duration pause) ->
          throw new JobRejectedException(Reason.OVERLOADED, detail, pause);
      case Submission.StorageUnavailable(var trouble, Duration pause) ->
          throw new JobRejectedException(
              Reason.UNAVAILABLE,
              trouble.sentence()
                  + " The job may not have been stored. Submit it again; with an idempotency key it"
                  + " stays one job.",
              pause);
      case Submission.NotAccepting(String detail, Duration pause) ->
          throw new JobRejectedException(Reason.UNAVAILABLE, detail, pause);
    };
  }

  private static String describe(List<PayloadError> errors) {
    return errors.stream()
        .map(error -> "payload" + error.pointer() + ": " + error.detail())
        .collect(Collectors.joining("; ", "The payload does not fit its schema. ", ""));
  }

  @Override
  public Optional<Job> find(JobId id) {
    return journal.get().find(id);
  }

  @Override
  public CompletableFuture<JobResult> result(JobId id) {
    CompletableFuture<JobResult> future = new CompletableFuture<>();
    Runnable check = () -> completeIfOver(id, future);
    // The watch begins before the first check, so that no outcome falls between the two.
    var watch =
        service
            .get()
            .watch(
                id,
                event -> {
                  if (event instanceof JobEvent.Concluded) {
                    VIRTUAL.execute(check);
                  }
                });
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

  private void completeIfOver(JobId id, CompletableFuture<JobResult> future) {
    try {
      Job job = find(id).orElseThrow(() -> unknown(id));
      Outcome outcome = job.outcome();
      if (outcome != null && outcome.hasResult()) {
        Content content = journal.get().result(id).orElseThrow(() -> unknown(id));
        JobResult result = new JobResult(id, content);
        if (outcome.failure() != null) {
          throw new JobFailedException(outcome, result);
        }
        future.complete(result);
      } else if (outcome != null) {
        throw new JobFailedException(outcome, null);
      } else if (stopped) {
        throw new IllegalStateException(
            "The application stops before job %s has ended.".formatted(id));
      } else if (!isOwn(job) && !future.isDone()) {
        // Another instance on the same database runs this job, so no event arrives here.
        AFTER_A_SECOND.execute(() -> completeIfOver(id, future));
      }
    } catch (RuntimeException failure) {
      future.completeExceptionally(failure);
    }
  }

  private boolean isOwn(Job job) {
    return job.requester().equals(names.self());
  }

  private static NoSuchElementException unknown(JobId id) {
    return new NoSuchElementException(
        "This peer has no job %s. Another peer accepted it, or it was deleted.".formatted(id));
  }

  @Override
  public JobResult await(JobId id, Duration limit) throws InterruptedException, TimeoutException {
    CompletableFuture<JobResult> future = result(id);
    try {
      return future.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
    } catch (TimeoutException late) {
      // With a short limit, the first check of a finished job may not have run yet.
      completeIfOver(id, future);
      if (!future.isDone()) {
        throw new TimeoutException("Job %s has not ended within %s.".formatted(id, limit));
      }
      return completed(future);
    } catch (ExecutionException failed) {
      return completed(future);
    } finally {
      future.cancel(false);
    }
  }

  private static JobResult completed(CompletableFuture<JobResult> future) {
    if (future.isCompletedExceptionally()) {
      // The failure was created on another thread, and the caller needs its own stack.
      throw (RuntimeException) future.exceptionNow().fillInStackTrace();
    }
    return future.resultNow();
  }

  @Override
  public boolean cancel(JobId id) {
    return find(id)
        .filter(this::isOwn)
        .flatMap(_ -> service.get().cancel(id, "cancelled by the client"))
        .filter(answer -> !answer.tooLate())
        .isPresent();
  }

  @Override
  public void start() {}

  /** Ends the waits that the drain has left, so that they do not delay the web server's stop. */
  @Override
  public void stop() {
    stopped = true;
    pending.forEach(Runnable::run);
  }

  @Override
  public boolean isRunning() {
    return !stopped;
  }

  /** Stops directly after {@link PeerDrain}. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1;
  }

  @Override
  public boolean isPauseable() {
    return false;
  }
}
