package io.grapevine.run.result;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.console.InlineOutput;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The result of a job of the type {@code run}: what a worker says about a command that has ended.
 * Its JSON has the names of these components. The requester does not trust it.
 *
 * @param exitCode 0 to 255
 * @param startedAt by the worker's clock, like {@code endedAt}
 * @param machine the name of the worker
 * @param bytesFetched of the files that the worker did not have
 * @param timedOut whether the worker has ended the command because the job's time was up
 * @param cold whether the workspace was new
 * @param gitChanged whether the command has moved HEAD or a ref
 * @param lastLine of the output of an item; null for a single run
 * @param caches the largest that the workspace had afterwards, in that order
 * @param unmatched the patterns of {@code out} that matched nothing
 * @param console the output, if it is small
 * @param outputs the id of the tree with its files and large output; null if it left nothing
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RunResult(
    int exitCode,
    double seconds,
    Instant startedAt,
    Instant endedAt,
    String machine,
    String peerId,
    long bytesFetched,
    boolean outOfMemory,
    boolean timedOut,
    boolean cold,
    boolean gitChanged,
    @Nullable String lastLine,
    List<Cache> caches,
    List<String> unmatched,
    Remarks remarks,
    @Nullable InlineOutput console,
    @Nullable String outputs) {
  private static final JsonMapper READER =
      JsonMapper.builder()
          .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .changeDefaultNullHandling(_ -> JsonSetter.Value.forContentNulls(Nulls.FAIL))
          .build();

  /** A cache that stays on the worker. */
  public record Cache(String path, long bytes) {
    public Cache {
      path = FileNames.printable(path);
      bytes = Math.clamp(bytes, 0, 1L << 50);
    }
  }

  /** Gives a value to each member that a worker has left out. */
  public RunResult {
    exitCode = exitCode < 0 || exitCode > 255 ? 125 : exitCode;
    startedAt = Objects.requireNonNullElse(startedAt, Instant.EPOCH);
    endedAt = Objects.requireNonNullElse(endedAt, Instant.EPOCH);
    machine = Objects.requireNonNullElse(machine, "the other machine");
    peerId = Objects.requireNonNullElse(peerId, "");
    caches = Objects.requireNonNullElse(caches, List.of());
    unmatched = Objects.requireNonNullElse(unmatched, List.of());
    remarks = Objects.requireNonNullElse(remarks, new Remarks());
    Optional.ofNullable(outputs).ifPresent(BlobId::parse);
  }

  /**
   * Reads a result.
   *
   * @throws IOException if it is malformed
   */
  public static RunResult of(JsonNode json) throws IOException {
    try {
      if (json.hasNonNull("exitCode")) {
        return READER.treeToValue(json, RunResult.class);
      }
    } catch (JacksonException _) {
      // Its text could quote the worker, which must not write to the user's terminal.
    }
    throw new IOException("The machine sent a malformed result. Look at its log.");
  }

  /** The output that is in the result itself; it may be empty. */
  public InlineOutput inlineOutput() {
    return Objects.requireNonNullElse(console, InlineOutput.NONE);
  }

  /** Its changes, given the tree of its outputs. */
  public RunChanges changes(Tree tree, Blocks blocks) {
    return new RunChanges(
        Objects.toString(outputs, ""), tree, blocks, nanos(startedAt), nanos(endedAt));
  }

  private static long nanos(Instant time) {
    try {
      return Instant.EPOCH.until(time, ChronoUnit.NANOS);
    } catch (ArithmeticException farAway) {
      return 0;
    }
  }
}
