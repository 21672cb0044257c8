package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.grapevine.coordination.BatchResults;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The results of a batch, without the lines of items that succeeded. */
record FailedResults(BatchResults all) implements BatchResults {
  private static final Pattern FAILURE =
      Pattern.compile("\\{\"item\":[0-9]+,(\"url\":\"[^\"]*\",)?\"failure\":");

  @Override
  public Optional<byte[]> next() {
    return all.next().map(FailedResults::failures);
  }

  private static byte[] failures(byte[] lines) {
    return Stream.of(new String(lines, UTF_8).split("\n", -1))
        .filter(line -> FAILURE.matcher(line).lookingAt())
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
