package io.grapevine.run.result;

import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * What a running command has changed so far, for {@code fetch} and {@code --live}.
 *
 * <p>The requester writes a {@link Request} to the job's channel {@value #CHANNEL}, and the worker
 * answers with this record. Both are JSON with their length in front, and may be repeated. The
 * files then travel by the block exchange, like those of the final result.
 *
 * @param attempt the number of the attempt that runs
 * @param outputs the id of a tree, as in {@link RunChanges}. It is shared until the next answer
 * @param startedNanos the worker's clock at the start of the command, since 1970
 * @param nowNanos the worker's clock now
 * @param gitChanged whether the command has moved HEAD or a ref
 * @param unread the paths that the worker could not read, so that they may differ in any way
 */
public record InterimResult(
    int attempt,
    String outputs,
    long startedNanos,
    long nowNanos,
    boolean gitChanged,
    Set<String> unread) {
  public static final String CHANNEL = "files";

  /**
   * Asks for the changes at and below some paths.
   *
   * @param paths relative to the project's root, for which the empty one stands
   */
  public record Request(Set<String> paths) {
    private static final int BYTES_MAX = 64 << 10;

    /**
     * @throws IllegalArgumentException if a path leads out of the project
     */
    public Request {
      paths = Set.copyOf(paths);
      paths.stream().filter(path -> !path.isEmpty()).forEach(Tree.Entry::folder);
    }

    /** Reads the next request from the channel. */
    public static Request read(InputStream in) throws IOException {
      return parse(LengthPrefixed.read(in, BYTES_MAX), Request.class);
    }

    /** Sends this request, and waits for the answer. */
    public InterimResult call(InputStream in, OutputStream out) throws IOException {
      LengthPrefixed.send(out, JsonMapper.shared().writeValueAsBytes(this));
      return parse(LengthPrefixed.read(in, Tree.TEXT_SIZE_MAX), InterimResult.class);
    }
  }

  /**
   * @throws IllegalArgumentException if {@code outputs} is no id
   */
  public InterimResult {
    var _ = BlobId.parse(outputs);
    unread = Set.copyOf(unread);
  }

  /** Writes this answer to the channel. */
  public void send(OutputStream out) throws IOException {
    LengthPrefixed.send(out, JsonMapper.shared().writeValueAsBytes(this));
  }

  private static <T> T parse(byte[] json, Class<T> type) throws IOException {
    try {
      return Optional.ofNullable(JsonMapper.shared().readValue(json, type)).orElseThrow();
    } catch (JacksonException | NoSuchElementException malformed) {
      throw new IOException("The other machine sent a malformed message about files.", malformed);
    }
  }
}
