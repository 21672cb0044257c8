package io.grapevine.work;

import io.grapevine.files.FileFolder;
import io.grapevine.files.Workspace;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.TraceParent;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The job that a handler runs. Thread-safe. */
public interface WorkContext {
  /**
   * The job and the number of this attempt. The number leaves out awards whose work never began,
   * such as those that met a rate limit.
   */
  AttemptId attempt();

  /** The peer that awarded the job and gets its result. */
  PeerId requester();

  /**
   * The payload as the client sent it. It may have any size: read it by {@code bytes().stream()}.
   * If it is JSON with files, {@code files()} has those.
   */
  Content payload();

  /** Whether the payload is the result of another job, and so is no list of named arguments. */
  default boolean isPiped() {
    return false;
  }

  /**
   * The client that submitted the job, with the peer that accepted it and signed the name. Base
   * access decisions on both, because each peer names its own clients. Empty if that peer names
   * none.
   */
  default Optional<Client> submitter() {
    return Optional.empty();
  }

  /** The labels of the job. */
  default Map<String, String> labels() {
    return Map.of();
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
   * Whether the run has been stopped or its time is over. Only handlers that compute without
   * blocking need to check; blocking calls are interrupted. A handler that gives up must throw.
   */
  boolean isCancelled();

  /**
   * Reports progress to the client. Call it as often as you like: only the latest report is sent, a
   * few times a second.
   *
   * @param percent the percentage done, limited to 0 to 100
   * @param message a human-readable message; shortened to 200 characters
   */
  void progress(int percent, String message);

  /**
   * Adds text to the job's log, without waiting. The text brings its own line breaks. The requester
   * stores the last 64 KiB of each attempt.
   */
  void log(String text);

  /**
   * Opens a stream to which the handler writes its result; return {@link WorkResult#WRITTEN}
   * afterwards. Calling it again starts over. The output is buffered, on disk if it is large.
   */
  OutputStream output(String mediaType);

  /** A folder for this attempt alone, which is created at the first call and deleted afterwards. */
  default Path folder() throws IOException {
    return workspace().folder();
  }

  /** Lays out the files of the payload in that folder, and collects those of the result. */
  Workspace workspace();

  /** Takes the blobs of a result, so that they need not be copied when the handler returns. */
  FileFolder.Scope blobs();

  /**
   * The payload as a JSON tree. For a large one, this waits until the worker has the memory.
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
   * The payload as a record or class of the handler's own.
   *
   * @throws WorkFailedException (permanent) if it does not fit
   */
  default <T> T payloadAs(Class<T> form) {
    try {
      return JsonMapper.shared().readValue(payload().bytes().stream(), form);
    } catch (JacksonException unfit) {
      throw WorkFailedException.badInput("the payload does not fit: " + unfit.getOriginalMessage());
    }
  }
}
