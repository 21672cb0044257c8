package io.grapevine.run.send;

import io.grapevine.cli.client.Words;
import io.grapevine.files.TransferProgress;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Describes a transfer that takes more than a second, such as "run 7 sends [===== ] 250 MB of 500
 * MB, 100 MB/s, 3 s left". The rate is that of the whole transfer so far.
 */
public final class ProgressBar implements TransferProgress {
  private static final long SILENCE_NANOS = 1_000_000_000;
  private static final long PAUSE_NANOS = 100_000_000;
  private static final int WIDTH = 8;

  private final String subject;
  private final Consumer<String> display;
  private final LongSupplier clock;
  private final long start;
  private long due;
  private long total;
  private long done;

  /**
   * @param subject such as "run 7 sends"
   * @param display gets the line, ten times a second at most
   */
  public ProgressBar(String subject, Consumer<String> display) {
    this(subject, display, System::nanoTime);
  }

  ProgressBar(String subject, Consumer<String> display, LongSupplier nanoClock) {
    this.subject = subject;
    this.display = display;
    this.clock = nanoClock;
    this.start = nanoClock.getAsLong();
    this.due = start + SILENCE_NANOS;
  }

  @Override
  public synchronized void expect(long bytes) {
    total += bytes;
  }

  @Override
  public synchronized void advance(long bytes) {
    done += bytes;
    long now = clock.getAsLong();
    if (now - due >= 0 && total > 0) {
      due = now + PAUSE_NANOS;
      display.accept(line(Math.min(done, total), (now - start) / 1e9));
    }
  }

  private String line(long bytes, double seconds) {
    int filled = (int) (WIDTH * bytes / total);
    String bar = "=".repeat(filled) + " ".repeat(WIDTH - filled);
    String line = subject + " [" + bar + "] " + Words.size(bytes) + " of " + Words.size(total);
    // The first bytes mostly measure the start-up, and would promise hours.
    if (bytes == 0 || (bytes < total / 20 && seconds < 30)) {
      return line;
    }
    double rate = bytes / seconds;
    String left = Words.time(Math.ceil((total - bytes) / rate));
    return line + ", " + Words.size((long) rate) + "/s, " + left + " left";
  }
}
