package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobRunner;
import io.grapevine.job.Content;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Starts nothing by itself; a test takes the runs and ends them as it likes. */
final class FakeRunner implements JobRunner {
  private final BlockingQueue<Run> runs = new LinkedBlockingQueue<>();
  private final BlockingQueue<Assignment> stopped = new LinkedBlockingQueue<>();

  /** Runs when the peer closes its runner. */
  volatile Runnable onClose = () -> {};

  volatile Readiness readiness = Readiness.READY;

  record Run(Assignment assignment, Content payload, RunListener listener) {
    void complete(Content result) {
      listener.completed(
          assignment, result, new Usage(Duration.ofMillis(1), payload.size(), result.size()));
    }
  }

  Run started() throws InterruptedException {
    Run run = runs.poll(5, TimeUnit.SECONDS);
    if (run == null) {
      throw new AssertionError("no run was started in time");
    }
    return run;
  }

  Assignment stopped() throws InterruptedException {
    Assignment assignment = stopped.poll(5, TimeUnit.SECONDS);
    if (assignment == null) {
      throw new AssertionError("no run was stopped in time");
    }
    return assignment;
  }

  SortedMap<WorkType, Integer> concurrency() {
    return new TreeMap<>(Map.of(CoordinationSamples.ECHO, 2));
  }

  @Override
  public Readiness readiness(WorkType type, Requirements wanted) {
    return readiness;
  }

  @Override
  public void start(StartRun run, RunListener listener) {
    runs.add(new Run(run.assignment(), run.payload(), listener));
  }

  @Override
  public void stop(Assignment assignment) {
    stopped.add(assignment);
  }

  @Override
  public void close() {
    onClose.run();
  }
}
