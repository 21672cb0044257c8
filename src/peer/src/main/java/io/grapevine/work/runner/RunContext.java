package io.grapevine.work.runner;

import io.grapevine.files.BlobWriter;
import io.grapevine.files.FileFolder;
import io.grapevine.files.Workspace;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.TraceParent;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.selection.Requirement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.HeapBudget;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** The {@link WorkContext} that is passed to a handler for one run. */
final class RunContext implements WorkContext, AutoCloseable {

  private final HandlerRun run;

  private final FileFolder.Scope blobs;
  private final Workspace workspace;
  private final Queue<HeapBudget.Reserved> memory = new ConcurrentLinkedQueue<>();
  private Content payload;
  private @Nullable Output output;

  RunContext(HandlerRun run, FileFolder.Scope blobs) {
    this.run = run;
    this.blobs = blobs;
    this.workspace = new Workspace(blobs);
    Content sent = run.payload();
    this.payload =
        isPiped()
            ? new Content(
                sent.mediaType().replace(Content.PIPED, ""),
                sent.bytes(),
                sent.digest(),
                sent.files())
            : sent;
  }

  @Override
  public AttemptId attempt() {
    return new AttemptId(run.assignment().attempt().job(), run.start().number());
  }

  @Override
  public PeerId requester() {
    return run.assignment().requester();
  }

  @Override
  public Content payload() {
    return payload;
  }

  /** Sets the payload that the handler sees. A new body that is large moves off the heap. */
  void replacePayload(Content converted) throws IOException {
    payload =
        converted.equals(payload) || !converted.bytes().isLarge()
            ? converted
            : Content.of(
                converted.mediaType(),
                blobs.write(converted.bytes().stream()::transferTo),
                converted.files());
  }

  @Override
  public boolean isPiped() {
    return run.payload().mediaType().endsWith(Content.PIPED);
  }

  @Override
  public Optional<Client> submitter() {
    return Optional.ofNullable(run.start().submitter());
  }

  @Override
  public Map<String, String> labels() {
    return run.start().labels();
  }

  @Override
  public List<Requirement> requirements() {
    return run.start().requirements();
  }

  @Override
  public boolean mayRetry() {
    return run.start().mayRetry();
  }

  @Override
  public void awaitTurn(CountDownLatch turn) throws InterruptedException {
    run.awaitTurn(turn);
  }

  @Override
  public Duration timeLeft() {
    return run.timeLeft();
  }

  @Override
  public Optional<TraceParent> trace() {
    return run.trace();
  }

  @Override
  public boolean isCancelled() {
    return run.isCancelled();
  }

  @Override
  public void progress(int percent, @Nullable String message) {
    run.progress(percent, message);
  }

  @Override
  public void log(@Nullable String text) {
    run.log(text);
  }

  @Override
  public OutputStream output(String mediaType) {
    if (output != null) {
      output.kept.discard();
    }
    output = new Output(mediaType, blobs.writer());
    return output.kept;
  }

  @Override
  public Workspace workspace() {
    return workspace;
  }

  @Override
  public FileFolder.Scope blobs() {
    return blobs;
  }

  /** Parses the payload. A large one is charged to the heap budget until the run ends. */
  @Override
  public JsonNode payloadTree() {
    reserveForTree();
    return WorkContext.super.payloadTree();
  }

  @Override
  public <T> T payloadAs(Class<T> form) {
    reserveForTree();
    return WorkContext.super.payloadAs(form);
  }

  private void reserveForTree() {
    Bytes text = payload().bytes();
    if (text.isLarge() && memory.isEmpty()) {
      try {
        long weight = LargeJson.weigh(text);
        memory.add(withMemory(() -> HeapBudget.PARSING.reserve(weight)));
      } catch (JacksonException notJson) {
        throw WorkFailedException.badInput(
            "the payload is not JSON: " + notJson.getOriginalMessage());
      }
    }
  }

  /**
   * Runs a step, and retries it as long as other work holds the heap budget that it needs.
   *
   * @throws WorkFailedException (retryable) if the heap is too small, since another worker may have
   *     more memory
   */
  <T> T withMemory(Supplier<T> step) {
    while (true) {
      try {
        return step.get();
      } catch (HeapBudget.NoMemoryException none) {
        if (!none.isTemporary() || isCancelled()) {
          throw WorkFailedException.retryable(String.valueOf(none.getMessage()));
        }
      }
    }
  }

  /**
   * Returns the result of the run, with its blobs in the peer's folder. This is the buffered
   * output, unless the handler returned other content instead.
   */
  Content result(Content returned) throws IOException {
    if (output != null && returned.size() == 0 && returned.files().isEmpty()) {
      return workspace.collect(Content.of(output.mediaType, output.kept.finish()));
    }
    return workspace.collect(returned);
  }

  /**
   * Releases the payload's heap reservation, deletes the workspace, and discards unfinished output.
   */
  @Override
  public void close() {
    for (HeapBudget.Reserved next; (next = memory.poll()) != null; ) {
      next.close();
    }
    workspace.close();
    if (output != null) {
      output.kept.discard();
    }
  }

  /** The output that the handler writes as its result. */
  private record Output(String mediaType, BlobWriter kept) {}
}
