package io.grapevine.run.job;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JournalReader;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.run.sandbox.Lending;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/** The state of a job for a call that lasts as long as the job. For one thread. */
public final class JobWatch implements AutoCloseable {
  private static final long PAUSE_MIN_MILLIS = 20;
  private static final long PAUSE_MAX_MILLIS = 1000;

  /** The last output of an attempt may arrive shortly after the news of its end. */
  private static final Executor AFTER_LAST_WORDS =
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Thread::startVirtualThread);

  private record Guarded(AttemptId attempt, JobChannel channel) {}

  private final JournalReader journal;
  private final JobId id;
  private final Consumer<JobWatch> onClose;
  private final Semaphore changes = new Semaphore(0);
  private final CoordinationService.Watch watch;
  private final AtomicBoolean isCheckDue = new AtomicBoolean();
  private volatile @Nullable Guarded guarded;
  private volatile boolean isAborted;
  private long pauseMillis = PAUSE_MIN_MILLIS;

  public JobWatch(
      CoordinationService service, JournalReader journal, JobId id, Consumer<JobWatch> onClose) {
    this.onClose = onClose;
    this.journal = journal;
    this.id = id;
    this.watch = service.watch(id, _ -> onChange());
  }

  private void onChange() {
    changes.release();
    checkSoon();
  }

  /**
   * Opens a channel, which is closed when its attempt is given up while this watch is open. A
   * worker that has fallen silent cannot end the channel itself.
   */
  public JobChannel open(JobChannels channels, Job.Attempt attempt, String name)
      throws IOException {
    JobChannel channel = channels.open(attempt.worker(), attempt.id(), name);
    guarded = new Guarded(attempt.id(), channel);
    if (isAborted) {
      channel.close();
    } else if (hasChanged()) {
      checkSoon();
    }
    return channel;
  }

  private void checkSoon() {
    if (guarded != null && isCheckDue.compareAndSet(false, true)) {
      AFTER_LAST_WORDS.execute(this::closeIfGivenUp);
    }
  }

  private void closeIfGivenUp() {
    isCheckDue.set(false);
    Guarded open = guarded;
    if (open != null) {
      Job.Attempt current = journal.find(id).map(JobWatch::current).orElse(null);
      if (current == null || !current.id().equals(open.attempt())) {
        open.channel().close();
      }
    }
  }

  /** Ends the call from another thread: its channel breaks, and {@link #get} throws. */
  public void abort() {
    isAborted = true;
    changes.release();
    Guarded open = guarded;
    if (open != null) {
      open.channel().close();
    }
  }

  /** Whether this peer has ended the call because it stops. */
  public boolean isAborted() {
    return isAborted;
  }

  public static ProblemException stopping() {
    return ProblemException.temporary(
        ProblemType.REQUESTER_UNREACHABLE, "This peer is stopping. Retry when it is back.");
  }

  public Job get() {
    if (isAborted) {
      throw stopping();
    }
    changes.drainPermits();
    return journal.find(id).orElseThrow(() -> Parameters.jobNotFound(id.toString()));
  }

  /** Whether the job has changed since {@link #get}. */
  private boolean hasChanged() {
    return changes.availablePermits() > 0;
  }

  /** Waits for a change, or for the time to try again, which doubles up to a second. */
  public void pause() throws InterruptedException {
    boolean hasChanged = changes.tryAcquire(pauseMillis, TimeUnit.MILLISECONDS);
    pauseMillis = hasChanged ? PAUSE_MIN_MILLIS : Math.min(2 * pauseMillis, PAUSE_MAX_MILLIS);
  }

  /** The attempt whose streams are the job's: the one that delivered, or the oldest that runs. */
  public static Job.@Nullable Attempt current(Job job) {
    boolean hasResult = job.outcome() != null && job.outcome().hasResult();
    return job.attempts().stream()
        .filter(
            one ->
                one.end() == null
                    ? !hasResult && one.startedAt() != null
                    : hasResult && one.end().hasResult())
        .findFirst()
        .orElse(null);
  }

  /** The result of a command; a missing node if there is none. */
  JsonNode result(Job job) {
    try {
      return journal
          .result(id)
          .filter(result -> !result.bytes().isLarge())
          .filter(_ -> job.spec().type().equals(Lending.TYPE))
          .map(result -> JsonMapper.shared().readTree(result.bytes().array()))
          .orElse(MissingNode.getInstance());
    } catch (JacksonException notJson) {
      return MissingNode.getInstance();
    }
  }

  @Override
  public void close() {
    guarded = null;
    watch.close();
    onClose.accept(this);
  }
}
