package io.grapevine.cli.slots;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.Reader;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SlotOutputTest {
  /** Each element is one read from the pipe, and an empty one is its end. */
  private final BlockingQueue<String> reads = new LinkedBlockingQueue<>();

  private final ByteArrayOutputStream worker = new ByteArrayOutputStream();
  private final StringBuilder job = new StringBuilder();
  private final SlotOutput output =
      new SlotOutput(new Pipe(), new WorkerOutput(new PrintStream(worker, true, UTF_8)));

  private final class Pipe extends Reader {
    @Override
    public int read(char[] buffer, int offset, int length) throws IOException {
      try {
        String next = reads.take();
        next.getChars(0, next.length(), buffer, offset);
        return next.isEmpty() ? -1 : next.length();
      } catch (InterruptedException stopped) {
        throw new IOException(stopped);
      }
    }

    @Override
    public void close() {}
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 5, 39, 100})
  void jobGetsTheTextUpToTheMarkerHoweverItIsSplit(int size) {
    output.divertTo(job::append);
    String text = "a\0b\0" + output.marker() + "later";
    for (int from = 0; from < text.length(); from += size) {
      reads.add(text.substring(from, Math.min(text.length(), from + size)));
    }
    reads.add("");

    output.awaitMarker();

    assertThat(job).hasToString("a\0b\0");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> worker.toString(UTF_8).equals("later"));
  }

  @Test
  void endOfThePipeEndsTheWaitAndLosesNoText() {
    output.divertTo(job::append);
    reads.add("last\0");
    reads.add("");

    output.awaitMarker();

    assertThat(job).hasToString("last\0");
  }
}
