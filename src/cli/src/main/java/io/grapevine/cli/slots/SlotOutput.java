package io.grapevine.cli.slots;

import java.io.IOException;
import java.io.Reader;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Reads a slot's stdout and stderr, which share one pipe. The result of a call comes through the
 * socket, and could overtake its last lines. So the slot writes a marker into the pipe after each
 * call, and the result waits until that has been read.
 */
final class SlotOutput {
  /** It has only one NUL, so a part of it at the end of a read is easy to find. */
  private final String marker = "\0" + UUID.randomUUID();

  private final Semaphore markers = new Semaphore(0);
  private final Consumer<String> usualTarget;
  private final Thread reader;
  private volatile Consumer<String> target;

  SlotOutput(Reader pipe, WorkerOutput worker) {
    usualTarget = worker::write;
    target = usualTarget;
    reader = Thread.ofPlatform().daemon().name("grapevine-slot-output").start(() -> read(pipe));
  }

  String marker() {
    return marker;
  }

  /** Sends the text up to the next marker to a job, and not straight to the worker's output. */
  void divertTo(Consumer<String> job) {
    target = job;
  }

  /** Waits for the next marker, or for the end of the pipe. */
  void awaitMarker() {
    markers.acquireUninterruptibly();
  }

  void awaitEnd(Duration limit) throws InterruptedException {
    var _ = reader.join(limit);
  }

  private void read(Reader pipe) {
    char[] buffer = new char[16 << 10];
    String rest = "";
    try (pipe) {
      for (int count; (count = pipe.read(buffer)) >= 0; ) {
        rest = pass(rest + new String(buffer, 0, count));
      }
    } catch (IOException _) {
      // The pipe was closed, because a daemon kept it open after the slot's end.
    } finally {
      emit(rest);
      markers.release(Integer.MAX_VALUE / 2);
    }
  }

  /** Passes text on, and returns its end if that may be the start of a marker. */
  private String pass(String text) {
    int from = 0;
    for (int found; (found = text.indexOf(marker, from)) >= 0; from = found + marker.length()) {
      emit(text.substring(from, found));
      target = usualTarget;
      markers.release();
    }
    int nul = text.lastIndexOf('\0');
    int end = nul >= from && marker.startsWith(text.substring(nul)) ? nul : text.length();
    emit(text.substring(from, end));
    return text.substring(end);
  }

  private void emit(String text) {
    if (!text.isEmpty()) {
      target.accept(text);
    }
  }
}
