package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.grapevine.coordination.BatchResults;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The results of a batch with each line replaced while it is read.
 *
 * @param mapping gives the new line without its line break; empty to leave the line out
 */
record MappedResults(BatchResults all, Function<String, Optional<String>> mapping)
    implements BatchResults {

  @Override
  public Optional<byte[]> next(Duration limit) throws InterruptedException {
    return all.next(limit).map(this::map);
  }

  private byte[] map(byte[] lines) {
    return Stream.of(new String(lines, UTF_8).split("\n", -1))
        .flatMap(line -> mapping.apply(line).stream())
        .map(line -> line + "\n")
        .collect(joining())
        .getBytes(UTF_8);
  }

  @Override
  public void await(Duration limit) throws InterruptedException {
    all.await(limit);
  }

  @Override
  public boolean isCaughtUp() {
    return all.isCaughtUp();
  }
}
