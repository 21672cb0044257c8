package io.grapevine.cli.slots;

import io.grapevine.cli.slots.SlotConnection.Frame;
import io.grapevine.cli.slots.SlotMessage.Value;
import io.grapevine.job.JobId;
import io.grapevine.job.TraceParent;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import java.io.IOException;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

/** One attempt of a job, from its arrival at a {@link SlotPool} until its slot is done with it. */
final class SlotJob {
  private static final int MAX_LINE_LENGTH = 16 << 10;
  private static final AtomicLong IDS = new AtomicLong();

  final long id = IDS.incrementAndGet();
  final TaskDescription task;
  final WorkContext context;
  final String submitter;

  /** Opens when the job's call starts, or when it ends without one. */
  final CountDownLatch turn = new CountDownLatch(1);

  final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  /** Whether the job was cancelled beside others, one of which may keep it from noticing that. */
  volatile boolean mayBeBlocked;

  private final WorkerOutput output;
  private final URI folder;
  private final Value payload;
  private final byte[] body;
  private final StringBuilder line = new StringBuilder();

  sealed interface Outcome {
    /** The slot has sent a result or a failure. */
    record Answered(Frame frame) implements Outcome {}

    /** The slot's process has exited. */
    record Crashed(String how) implements Outcome {}

    /** The slot was killed, because another of its jobs did not end. */
    record Displaced() implements Outcome {}

    record NotStarted(String why) implements Outcome {}
  }

  /** Saves the payload's files, so that no slot has to wait for that. */
  SlotJob(TaskDescription task, WorkContext context, String submitter, WorkerOutput output) {
    this.task = task;
    this.context = context;
    this.submitter = submitter;
    this.output = output;
    try {
      folder = context.workspace().path().toUri();
      payload = SlotValues.payload(context);
      body = payload.body() == null ? context.payload().body().bytes().array() : new byte[0];
    } catch (IOException failed) {
      throw WorkFailedException.unsavedPayload(failed);
    }
  }

  JobId jobId() {
    return context.attempt().job();
  }

  /**
   * A shared call fails as a whole. Its jobs therefore need another attempt, in which each has a
   * call of its own.
   */
  boolean mayShareCall() {
    return task.maxBatchSize() > 1 && context.attempt().number() == 1 && context.mayRetry();
  }

  /**
   * @param more whether another job of the same call follows
   */
  Frame message(boolean more) {
    return new Frame(
        new SlotMessage.Job(
            id,
            task.name(),
            jobId().toString(),
            context.attempt().number(),
            context.trace().map(TraceParent::text).orElse(""),
            folder,
            payload,
            more),
        body);
  }

  /** Appends to the job's log, and copies each complete line to the worker's output. */
  synchronized void log(String text) {
    context.log(text);
    int from = 0;
    for (int end; (end = text.indexOf('\n', from)) >= 0; from = end + 1) {
      line.append(text, from, end);
      reportLine();
    }
    line.append(text, from, text.length());
    if (line.length() > MAX_LINE_LENGTH) {
      reportLine();
    }
  }

  private void reportLine() {
    output.report(this + " | " + line);
    line.setLength(0);
  }

  synchronized void end(Outcome ending) {
    if (!line.isEmpty()) {
      reportLine();
    }
    outcome.complete(ending);
    turn.countDown();
  }

  @Override
  public String toString() {
    return task.name() + " " + jobId();
  }
}
