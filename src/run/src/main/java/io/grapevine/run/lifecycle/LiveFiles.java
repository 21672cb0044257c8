package io.grapevine.run.lifecycle;

import io.grapevine.cli.client.CommandException;
import io.grapevine.files.TransferProgress;
import io.grapevine.job.JobId;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.receive.EarlyFetch;
import io.grapevine.run.receive.MergeReport;
import io.grapevine.run.store.Run;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Keeps the paths of {@code --live} up to date while one job runs, on a thread of its own. */
final class LiveFiles implements Closeable {
  private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  /** A pause is so many times as long as its round, which leaves the disks to the command. */
  private static final int PAUSE_FACTOR = 2;

  /**
   * The last block of a growing log travels again in each round, and has about a megabyte. So a
   * round that has moved many bytes is followed by a longer pause, of up to ten seconds.
   */
  private static final long PAUSE_NANOS_PER_BYTE = 5_000;

  private static final long PAUSE_BYTES_MAX = 2_000_000;

  private final Run run;
  private final JobId job;
  private final Runs runs;
  private final List<String> paths;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile @Nullable EarlyFetch current;

  /**
   * @param paths relative to the project's root
   */
  LiveFiles(Run run, JobId job, Runs runs, List<String> paths) {
    this.run = run;
    this.job = job;
    this.runs = runs;
    this.paths = paths;
  }

  LiveFiles start() {
    Thread.ofPlatform().daemon().name("grapevine-live").start(this::run);
    return this;
  }

  private void run() {
    try {
      for (long pause = 0; !closed.await(pause, TimeUnit.NANOSECONDS); ) {
        try (EarlyFetch fetch =
            new EarlyFetch(run, job, runs.jobs(), runs.cache(), TransferProgress.NONE)) {
          current = fetch;
          follow(fetch);
        } catch (IOException failed) {
          boolean isNotRunning = !EarlyFetch.isLocal(failed);
          pause = isNotRunning ? PAUSE_NANOS_MIN : 10 * PAUSE_NANOS_MIN;
          if (!isNotRunning && closed.getCount() > 0) {
            run.say("--live waits: " + CommandException.explain(failed));
          }
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  private void follow(EarlyFetch fetch) throws IOException, InterruptedException {
    for (long pause = 0; !closed.await(pause, TimeUnit.NANOSECONDS); ) {
      long began = System.nanoTime();
      Optional<EarlyFetch.Brought> brought = fetch.bring(paths);
      brought.ifPresent(it -> report(it.outcome()));
      long bytes = Math.min(brought.map(EarlyFetch.Brought::bytes).orElse(0L), PAUSE_BYTES_MAX);
      long wanted = PAUSE_FACTOR * (System.nanoTime() - began) + PAUSE_NANOS_PER_BYTE * bytes;
      pause = Math.clamp(wanted, PAUSE_NANOS_MIN, PAUSE_NANOS_MAX);
    }
  }

  private void report(Outcome outcome) {
    MergeReport report = new MergeReport(outcome, run.project());
    report.warnings().forEach(run::say);
    if (!outcome.failures().isEmpty()) {
      run.say(report.failures());
    }
  }

  @Override
  public void close() {
    closed.countDown();
    EarlyFetch fetch = current;
    if (fetch != null) {
      fetch.close();
    }
  }
}
