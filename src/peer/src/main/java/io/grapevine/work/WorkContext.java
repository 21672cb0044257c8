package io.grapevine.work;

import io.grapevine.files.FileFolder;
import io.grapevine.files.Workspace;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.TraceParent;
import io.grapevine.job.selection.Requirement;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Gives a handler access to the job that it is running. Thread-safe. */
public interface WorkContext {
  /**
   * The job id and attempt number. The number does not count awards whose work never started, such
   * as those that hit a rate limit.
   */
  AttemptId attempt();

  /** The peer that awarded the job and gets its result. */
  PeerId requester();

  /**
   * The payload as the client sent it. It can be arbitrarily large, so read it with {@code
   * bytes().stream()}. For JSON with embedded files, {@code files()} returns the files.
   */
  Content payload();

  /** Whether the payload is another job's result, rather than a set of named arguments. */
  default boolean isPiped() {
    return false;
  }

  /**
   * The client that submitted the job, together with the peer that accepted the job and stated the
   * client's name. Base access decisions on both the name and the peer, because client names are
   * unique only within a peer. Empty if that peer did not identify the client.
   */
  default Optional<Client> submitter() {
    return Optional.empty();
  }

  /** The labels of the job. */
  default Map<String, String> labels() {
    return Map.of();
  }

  /** The hard requirements of the job, including the resources that are reserved for it. */
  default List<Requirement> requirements() {
    return List.of();
  }

  /** Whether the job gets another attempt if this one fails. */
  default boolean mayRetry() {
    return false;
  }

  /**
   * Waits for the job's turn in a queue of the handler's own. The attempt's timeout starts
   * afterwards, so the handler must see to it that the turn comes.
   */
  default void awaitTurn(CountDownLatch turn) throws InterruptedException {
    turn.await();
  }

  /** Time until the run is stopped, never negative. */
  Duration timeLeft();

  /**
   * The trace context of the run; empty if the job is not traced. Send it as {@code traceparent}
   * (W3C Trace Context) to other services, so that their work appears in the job's trace.
   */
  default Optional<TraceParent> trace() {
    return Optional.empty();
  }

  /**
   * Whether the run has been stopped or has timed out. Only handlers that compute without blocking
   * need to check; blocking calls are interrupted. The attempt has then failed, even if the handler
   * returns a result.
   */
  boolean isCancelled();

  /**
   * Reports progress to the client. Call it as often as you like: only the latest report is sent, a
   * few times a second.
   *
   * @param percent the percentage done, limited to 0 to 100
   * @param message a human-readable message, or null for none; shortened to 200 characters
   */
  void progress(int percent, @Nullable String message);

  /**
   * Appends text to the job's log without blocking. No line break is added. The requester stores
   * the last 64 KiB of each attempt's log.
   */
  void log(@Nullable String text);

  /**
   * Opens a stream to which the handler writes its result; return {@link WorkResult#WRITTEN}
   * afterwards. Calling this again discards the earlier output. The output is buffered, on disk if
   * it is large.
   */
  OutputStream output(String mediaType);

  /**
   * A temporary folder for this attempt, created on first use and deleted when the attempt ends.
   */
  default Path folder() throws IOException {
    return workspace().folder();
  }

  /**
   * The workspace, which writes the payload's files to {@link #folder} and collects result files.
   */
  Workspace workspace();

  /**
   * Storage for the result's blobs. Blobs written here need not be copied when the handler returns.
   */
  FileFolder.Scope blobs();

  /**
   * The payload as a JSON tree. For a large payload, this blocks until enough memory is available.
   *
   * @throws WorkFailedException (permanent) if it is not JSON
   */
  default JsonNode payloadTree() {
    try {
      return JsonMapper.shared().readTree(payload().bytes().stream());
    } catch (JacksonException notJson) {
      throw WorkFailedException.badInput(
          "the payload is not JSON: " + notJson.getOriginalMessage());
    }
  }

  /**
   * Deserializes the JSON payload to the given record or class.
   *
   * @throws WorkFailedException (permanent) if the payload does not match the class
   */
  default <T> T payloadAs(Class<T> form) {
    try {
      return JsonMapper.shared().readValue(payload().bytes().stream(), form);
    } catch (JacksonException mismatch) {
      throw WorkFailedException.badInput(
          "the payload does not match the expected type: " + mismatch.getOriginalMessage());
    }
  }
}
