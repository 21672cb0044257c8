package io.grapevine.job.batch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The progress of a batch, in items unless it says otherwise.
 *
 * @param items all of them
 * @param running in shares that are not over
 * @param succeeded with a result
 * @param failed for good
 * @param shares number of shares so far
 * @param workers number of workers that delivered shares
 * @param leftOut what a batch that grows has found and not added
 */
public record BatchProgress(
    int items,
    int running,
    int succeeded,
    int failed,
    int shares,
    int workers,
    List<LeftOut> leftOut) {
  private static final String FORM =
      "{\"items\":%s,\"running\":%s,\"succeeded\":%s,\"failed\":%s,\"shares\":%s,\"workers\":%s";
  private static final String NUMBER = "([0-9]{1,9})";
  private static final Pattern PATTERN =
      Pattern.compile(
          "\\"
              + FORM.formatted(NUMBER, NUMBER, NUMBER, NUMBER, NUMBER, NUMBER)
              + "(?:,\"leftOut\":\\[(.*)])?}",
          Pattern.DOTALL);
  private static final String LEFT_OUT_FORM = "{\"reason\":\"%s\",\"count\":%s,\"example\":\"%s\"}";
  private static final Pattern LEFT_OUT =
      Pattern.compile("\\" + LEFT_OUT_FORM.formatted("([A-Z_]{1,40})", NUMBER, "([^\"]*+)"));

  public BatchProgress {
    leftOut = List.copyOf(leftOut);
  }

  /** The progress of a batch that has left nothing out. */
  public BatchProgress(int items, int running, int succeeded, int failed, int shares, int workers) {
    this(items, running, succeeded, failed, shares, workers, List.of());
  }

  /** Items that are neither running nor done. */
  public int queued() {
    return items - running - succeeded - failed;
  }

  /** The progress as the result of the batch, which is JSON. */
  public Content toContent() {
    String text = FORM.formatted(items, running, succeeded, failed, shares, workers);
    String end =
        leftOut.stream()
            .map(part -> LEFT_OUT_FORM.formatted(part.reason(), part.count(), part.example()))
            .collect(Collectors.joining(",", ",\"leftOut\":[", "]}"));
    return Content.of(Content.JSON, (text + (leftOut.isEmpty() ? "}" : end)).getBytes(UTF_8));
  }

  /** Reads the result of a batch; empty for any other content. */
  public static Optional<BatchProgress> of(Content content) {
    Matcher parts = PATTERN.matcher(new String(content.bytes().array(), UTF_8));
    return parts.matches()
        ? Optional.of(
            new BatchProgress(
                Integer.parseInt(parts.group(1)),
                Integer.parseInt(parts.group(2)),
                Integer.parseInt(parts.group(3)),
                Integer.parseInt(parts.group(4)),
                Integer.parseInt(parts.group(5)),
                Integer.parseInt(parts.group(6)),
                parts.group(7) == null ? List.of() : leftOut(parts.group(7))))
        : Optional.empty();
  }

  private static List<LeftOut> leftOut(String json) {
    return LEFT_OUT
        .matcher(json)
        .results()
        .map(part -> new LeftOut(part.group(1), Integer.parseInt(part.group(2)), part.group(3)))
        .toList();
  }
}
