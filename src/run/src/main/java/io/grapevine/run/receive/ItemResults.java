package io.grapevine.run.receive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.Json;
import io.grapevine.coordination.BatchResults;
import io.grapevine.job.JobId;
import io.grapevine.run.job.RunJobs;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Reads the results of a batch in the order in which its items have ended. For one thread. */
final class ItemResults {
  private static final int PAGE_MAX = 1000;
  private static final int PAGE_BYTES_MAX = 4 << 20;
  private static final Duration END_WAIT = Duration.ofMillis(100);

  /**
   * The end of one item.
   *
   * @param number of the item in its batch, from 1
   * @param result missing if no machine has delivered one
   * @param failure has the code and the detail then
   */
  record Line(int number, JsonNode result, JsonNode failure) {}

  private final BatchResults reader;

  private ItemResults(BatchResults reader) {
    this.reader = reader;
  }

  /** Begins at the first result; empty if the batch was deleted. */
  static Optional<ItemResults> of(RunJobs jobs, JobId batch) {
    return jobs.batches().results(batch, 0).map(ItemResults::new);
  }

  /**
   * Returns the next lines, about a thousand at most.
   *
   * @param isOver whether the batch has ended, so that no lines mean that all were read
   */
  List<Line> nextPage(boolean isOver) throws InterruptedIOException {
    List<Line> page = new ArrayList<>();
    for (long bytes = 0;
        page.size() < PAGE_MAX && bytes < PAGE_BYTES_MAX && (isOver || !reader.isCaughtUp()); ) {
      byte[] lines = reader.next().orElse(null);
      if (lines == null) {
        break;
      }
      bytes += lines.length;
      for (String text : new String(lines, UTF_8).lines().toList()) {
        JsonNode line = Json.read(text.getBytes(UTF_8));
        page.add(new Line(line.path("item").asInt(0), line.path("result"), line.path("failure")));
      }
      if (lines.length == 0 && isOver && reader.isCaughtUp()) {
        awaitEnd();
      }
    }
    return page;
  }

  /** The outcome of a batch can be known a moment before its last share is. */
  private void awaitEnd() throws InterruptedIOException {
    try {
      reader.await(END_WAIT);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The peer is stopping.");
    }
  }
}
