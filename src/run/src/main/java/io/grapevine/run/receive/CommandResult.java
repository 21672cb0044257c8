package io.grapevine.run.receive;

import io.grapevine.cli.client.CommandException;
import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.folder.RunChanges;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * What a worker says about a command that has ended; {@code Execution} writes it. The worker is not
 * trusted, so each member has a value whatever it has sent.
 *
 * @param exitCode within what a process can return
 * @param worker the peer id of the machine
 * @param isCold whether its workspace was new
 * @param caches the bytes of each cache that the workspace had afterwards, the largest first
 * @param unmatched the patterns of {@code out} that matched nothing
 * @param outputs the tree with its files and large output; null if it left nothing
 * @param startedNanos by the worker's clock, since 1970
 */
public record CommandResult(
    int exitCode,
    double seconds,
    String machine,
    String worker,
    boolean isOutOfMemory,
    boolean isTimedOut,
    boolean isCold,
    boolean isGitChanged,
    long bytesFetched,
    String lastLine,
    Map<String, Long> caches,
    List<String> unmatched,
    InlineOutput console,
    @Nullable BlobId outputs,
    long startedNanos,
    long endedNanos) {

  /**
   * Reads a result.
   *
   * @throws CommandException if it names its files by something that is no id
   */
  public static CommandResult of(JsonNode json) throws CommandException {
    BlobId outputs = BlobId.ofText(json.path("outputs").asString("")).orElse(null);
    if (outputs == null && json.hasNonNull("outputs")) {
      throw new CommandException("The machine sent a malformed result. Look at its log.");
    }
    Map<String, Long> caches = new LinkedHashMap<>();
    for (JsonNode cache : json.path("caches")) {
      caches.put(
          cache.path("path").asString(""), Math.clamp(cache.path("bytes").asLong(0), 0, 1L << 50));
    }
    int exitCode = json.path("exitCode").asInt(Run.FAILED);
    return new CommandResult(
        exitCode < 0 || exitCode > 255 ? Run.FAILED : exitCode,
        json.path("seconds").asDouble(0),
        json.path("machine").asString("the other machine"),
        json.path("peerId").asString(""),
        json.path("outOfMemory").asBoolean(false),
        json.path("timedOut").asBoolean(false),
        json.path("cold").asBoolean(false),
        json.path("gitChanged").asBoolean(false),
        json.path("bytesFetched").asLong(Long.MAX_VALUE),
        json.path("lastLine").stringValue(""),
        caches,
        json.path("unmatched").valueStream().map(it -> it.asString("")).toList(),
        InlineOutput.of(json),
        outputs,
        nanos(json.path("startedAt")),
        nanos(json.path("endedAt")));
  }

  private static long nanos(JsonNode time) {
    try {
      return Instant.EPOCH.until(Instant.parse(time.asString("")), ChronoUnit.NANOS);
    } catch (DateTimeException | ArithmeticException malformed) {
      return 0;
    }
  }

  /** The id of its tree as text; empty if it has none. */
  String outputsId() {
    return Objects.toString(outputs, "");
  }

  /** Its changes, given its tree. */
  RunChanges changes(Tree tree, Blocks blocks) {
    return new RunChanges(outputsId(), tree, blocks, startedNanos, endedNanos);
  }

  /** The patterns of {@code --out} that matched nothing in an item, as the user wrote them. */
  List<String> unmatchedAsWritten(RunRequest request, int item) throws IOException {
    List<String> written = request.arguments().all(RunOption.OUT);
    List<String> sent = unmatched.isEmpty() ? List.of() : request.out(item);
    return IntStream.range(0, Math.min(written.size(), sent.size()))
        .filter(i -> unmatched.contains(sent.get(i)))
        .mapToObj(written::get)
        .distinct()
        .toList();
  }
}
