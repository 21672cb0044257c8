package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.grapevine.coordination.BatchResults;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;

/** The lines of those items of a batch that failed. */
record FailedItems(BatchResults all) implements BatchResults {
  private static final Pattern HEAD =
      Pattern.compile("\\{\"item\":[0-9]+,(\"url\":\"[^\"]*\",)?\"failure\":");

  @Override
  public Optional<byte[]> next(Duration limit) throws InterruptedException {
    return all.next(limit).map(FailedItems::failures);
  }

  private static byte[] failures(byte[] lines) {
    return new String(lines, UTF_8)
        .lines()
        .filter(line -> HEAD.matcher(line).lookingAt())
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
