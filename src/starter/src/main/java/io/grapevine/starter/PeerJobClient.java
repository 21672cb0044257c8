package io.grapevine.starter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.client.BatchItemResult;
import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobRejectedException;
import io.grapevine.client.JobRejectedException.Reason;
import io.grapevine.client.JobResult;
import io.grapevine.coordination.BatchResults;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.Outcome;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.WorkType;
import java.io.ByteArrayOutputStream;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The {@link JobClient} that calls the peer of this process directly. */
final class PeerJobClient implements JobClient, SmartLifecycle {

  /** Reads of the store and the application's callbacks must stay off the peer's event loop. */
  private static final Executor VIRTUAL =
      task -> Thread.ofVirtual().name("grapevine-result").start(task);

  private static final Executor AFTER_A_SECOND =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, VIRTUAL);

  private final Supplier<PeerCoordination> service;
  private final Supplier<Optional<JobTransactions>> transactions;
  private final Runnable beforeWaiting;
  private final String name;

  /** One check for each future that is not complete. */
  private final Set<Runnable> pending = ConcurrentHashMap.newKeySet();

  private volatile boolean stopped;

  /**
   * @param service is resolved at the first call. The peer depends on its handlers, so a handler
   *     that submits jobs would otherwise be part of a dependency cycle
   * @param transactions is empty if the application has no database
   * @param beforeWaiting runs when the application asks for a result
   * @param name the submitter of the jobs
   */
  PeerJobClient(
      Supplier<PeerCoordination> service,
      Supplier<Optional<JobTransactions>> transactions,
      Runnable beforeWaiting,
      String name) {
    this.service = service;
    this.transactions = transactions;
    this.beforeWaiting = beforeWaiting;
    this.name = name;
  }

  @Override
  public JobBuilder job(String type, @Nullable Object payload) {
    return builder(
        type,
        payload instanceof Content content ? content : Content.of(Content.JSON, json(payload)));
  }

  @Override
  public JobBuilder batch(String type, Iterable<?> payloads) {
    ByteArrayOutputStream lines = new ByteArrayOutputStream();
    for (Object payload : payloads) {
      lines.writeBytes(json(payload));
      lines.write('\n');
    }
    return builder(type, Content.of(ShareFormat.ITEMS_MEDIA_TYPE, lines.toByteArray()));
  }

  private JobBuilder builder(String type, Content payload) {
    WorkType workType = new WorkType(type);
    return new JobBuilder(
        (options, key) -> submit(new JobRequest(workType, payload, options, name, key)));
  }

  private JobId submit(JobRequest request) {
    return accepted(
        transactions
            .get()
            .map(it -> it.submit(request))
            .orElseGet(() -> service.get().submit(request)));
  }

  private static byte[] json(@Nullable Object payload) {
    try {
      return JsonMapper.shared().writeValueAsBytes(payload);
    } catch (JacksonException unwritable) {
      throw new IllegalArgumentException(
          "The payload cannot be written as JSON: " + unwritable.getOriginalMessage(), unwritable);
    }
  }

  /**
   * The id of the job that answers a request.
   *
   * @throws JobRejectedException if there is none
   */
  static JobId accepted(Submission answer) {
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
              Reason.OVERLOADED,
              "The queue is full. Retry later, add workers, or raise grapevine.jobs.waiting-max and"
                  + " waiting-size-max.",
              pause);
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
    awaitArrival(id);
    return service.get().journal().find(id);
  }

  private void awaitArrival(JobId id) {
    transactions.get().ifPresent(it -> it.awaitArrival(id));
  }

  @Override
  public List<BatchItemResult> items(JobId batch) {
    awaitArrival(batch);
    BatchResults reader =
        service.get().batches().results(batch, 0).orElseThrow(() -> unknown(batch));
    List<BatchItemResult> items = new ArrayList<>();
    do {
      String lines = new String(reader.next().orElse(new byte[0]), UTF_8);
      lines.lines().map(PeerJobClient::item).forEach(items::add);
    } while (!reader.isCaughtUp());
    items.sort(Comparator.comparingInt(BatchItemResult::index));
    return items;
  }

  /** Reads a line of a batch's results, in which the items are numbered from 1. */
  private static BatchItemResult item(String line) {
    JsonMapper json = JsonMapper.shared();
    JsonNode item = json.reader(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS).readTree(line);
    return new BatchItemResult(
        item.get("item").asInt() - 1,
        item.has("result") ? item.get("result").toString() : null,
        item.has("failure") ? json.treeToValue(item.get("failure"), Failure.class) : null);
  }

  @Override
  public CompletableFuture<JobResult> result(JobId id) {
    beforeWaiting.run();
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
      // A job enters the store before it leaves the outbox, so the second look cannot miss it.
      Optional<Job> job = find(id);
      if (job.isEmpty() && !isOnItsWay(id)) {
        job = Optional.of(find(id).orElseThrow(() -> unknown(id)));
      }
      Outcome outcome = job.map(Job::outcome).orElse(null);
      if (outcome != null) {
        future.complete(resultOf(outcome));
      } else if (stopped) {
        throw new IllegalStateException(
            "The application stops before job %s has ended.".formatted(id));
      } else if (!future.isDone()) {
        // No event tells of a rollback, and the notification of another instance may get lost.
        AFTER_A_SECOND.execute(() -> completeIfOver(id, future));
      }
    } catch (RuntimeException failure) {
      future.completeExceptionally(failure);
    }
  }

  private boolean isOnItsWay(JobId id) {
    return transactions.get().filter(it -> it.isOnItsWay(id)).isPresent();
  }

  private JobResult resultOf(Outcome outcome) {
    if (!outcome.hasResult()) {
      throw new JobFailedException(outcome, null);
    }
    JobId id = outcome.job();
    JobResult result =
        new JobResult(id, service.get().journal().result(id).orElseThrow(() -> unknown(id)));
    if (outcome.failure() != null) {
      throw new JobFailedException(outcome, result);
    }
    return result;
  }

  private static NoSuchElementException unknown(JobId id) {
    return new NoSuchElementException(
        "The store has no job %s. It was rolled back or deleted, or is in another store."
            .formatted(id));
  }

  @Override
  public JobResult await(JobId id, Duration limit) throws InterruptedException, TimeoutException {
    if (transactions.get().filter(it -> it.awaitsCommitOfCaller(id)).isPresent()) {
      throw new IllegalStateException(
          "Job %s starts when this transaction has committed. Wait for it afterwards."
              .formatted(id));
    }
    CompletableFuture<JobResult> future = result(id);
    try {
      return future.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
    } catch (TimeoutException late) {
      // With a short limit, the first check of a finished job may not have run yet.
      completeIfOver(id, future);
      if (!future.isDone()) {
        throw new TimeoutException(
            "Job %s has not ended within %s.%s".formatted(id, limit, hint(id)));
      }
      return completed(future);
    } catch (ExecutionException failed) {
      return completed(future);
    } finally {
      future.cancel(false);
    }
  }

  /** The usual cause of a long wait is a misspelt type. */
  private String hint(JobId id) {
    return find(id)
        .map(job -> job.spec().type())
        .filter(
            type ->
                service.get().workers().stream()
                    .noneMatch(one -> one.announcement().workTypes().contains(type)))
        .map(type -> " No worker offers the type " + type + ".")
        .orElse("");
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
    awaitArrival(id);
    return service
        .get()
        .cancel(id, "cancelled by the client")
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
