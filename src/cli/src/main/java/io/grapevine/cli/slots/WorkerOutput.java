package io.grapevine.cli.slots;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.PrintStream;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Writes to the worker's stderr without ever blocking. A log collector that stops reading would
 * otherwise stop all jobs. So a thread does the writing, and text is dropped while too much of it
 * waits. Thread-safe.
 */
public final class WorkerOutput {
  private static final int MAX_WAITING_CHARACTERS = 4 << 20;
  private static final Duration FLUSH_LIMIT = Duration.ofSeconds(2);

  /** A pause after each write, so that the lines of many short jobs share the next one. */
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(10);

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss ", Locale.ROOT);

  /** A carriage return or an escape sequence from a payload could forge a line of another job. */
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\t]]");

  private final PrintStream stream;
  private final ZoneId zone = ZoneId.systemDefault();
  private StringBuilder waiting = new StringBuilder();
  private long droppedLines;
  private boolean isWriting;

  public WorkerOutput(PrintStream stream) {
    this.stream = stream;
    Thread.ofPlatform().daemon().name("grapevine-output").start(this::keepWriting);
  }

  /** Writes one line, after the time. */
  public void report(String line) {
    write(stamped(CONTROL.matcher(line).replaceAll(" ")));
  }

  private String stamped(String line) {
    return TIME.format(LocalDateTime.now(zone)) + line + "\n";
  }

  synchronized void write(String text) {
    if (waiting.length() > MAX_WAITING_CHARACTERS) {
      droppedLines += text.chars().filter(it -> it == '\n').count();
    } else {
      waiting.append(text);
      notifyAll();
    }
  }

  /** Waits until all is written, but only briefly if nobody reads it. */
  public synchronized void flush() {
    long end = System.nanoTime() + FLUSH_LIMIT.toNanos();
    try {
      while ((isWriting || !waiting.isEmpty()) && System.nanoTime() - end < 0) {
        wait(WRITE_INTERVAL.toMillis());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void keepWriting() {
    try {
      while (true) {
        stream.writeBytes(take().getBytes(UTF_8));
        stream.flush();
        Thread.sleep(WRITE_INTERVAL);
      }
    } catch (InterruptedException _) {
      // Nothing interrupts this thread, which ends with the process.
    }
  }

  private synchronized String take() throws InterruptedException {
    isWriting = false;
    while (waiting.isEmpty()) {
      wait();
    }
    if (droppedLines > 0) {
      waiting.append(
          stamped(droppedLines + " lines were dropped, because this output was read too slowly."));
    }
    String text = waiting.toString();
    waiting = new StringBuilder();
    droppedLines = 0;
    isWriting = true;
    return text;
  }
}
