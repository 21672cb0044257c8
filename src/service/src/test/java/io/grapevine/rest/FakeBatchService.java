package io.grapevine.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.BatchResults;
import io.grapevine.coordination.BatchService;
import io.grapevine.job.JobId;
import io.grapevine.job.batch.BatchProgress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;

/** Has one batch, whose progress and results the test sets. Each item is a block. */
public final class FakeBatchService implements BatchService {
  private volatile BatchProgress progress = new BatchProgress(0, 0, 0, 0, 0, 0);
  private volatile List<String> blocks = List.of();
  private volatile boolean known;

  public void say(BatchProgress batch, String... lines) {
    progress = batch;
    blocks = List.of(lines);
    known = true;
  }

  @Override
  public Optional<BatchProgress> progress(JobId batch) {
    return Optional.of(progress);
  }

  @Override
  public Optional<BatchResults> results(JobId batch, int after) {
    Queue<String> left = new ArrayDeque<>(blocks.subList(after, blocks.size()));
    BatchResults results =
        new BatchResults() {
          @Override
          public Optional<byte[]> next() {
            return Optional.ofNullable(left.poll()).map(block -> block.getBytes(UTF_8));
          }

          @Override
          public void await(Duration limit) {}

          @Override
          public boolean isCaughtUp() {
            return left.isEmpty();
          }
        };
    return known ? Optional.of(results) : Optional.empty();
  }
}
