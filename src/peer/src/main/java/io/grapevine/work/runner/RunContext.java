package io.grapevine.work.runner;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.TraceParent;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.HeapBudget;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** What a handler sees of its run. */
final class RunContext implements WorkContext, AutoCloseable {

  /**
   * Limits concurrent hashing of large results. I/O-bound handlers have many slots, which must not
   * all use the CPU at once.
   */
  private static final Semaphore DIGESTS =
      new Semaphore(Runtime.getRuntime().availableProcessors(), true);

  private final HandlerRun run;

  private final Spool.Scope spool;
  private final Queue<HeapBudget.Reserved> memory = new ConcurrentLinkedQueue<>();
  private @Nullable Output output;

  RunContext(HandlerRun run, Spool spool) {
    this.run = run;
    this.spool = spool.of(run.assignment().attempt().job());
  }

  @Override
  public AttemptId attempt() {
    return new AttemptId(run.assignment().attempt().job(), run.number());
  }

  @Override
  public PeerId requester() {
    return run.assignment().requester();
  }

  @Override
  public Content payload() {
    return run.payload();
  }

  @Override
  public Optional<Client> submitter() {
    return run.submitter();
  }

  @Override
  public Map<String, String> labels() {
    return run.labels();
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
  public void progress(int percent, String message) {
    run.progress(percent, message);
  }

  @Override
  public void log(String text) {
    run.log(text);
  }

  @Override
  public OutputStream output(String mediaType) {
    if (output != null) {
      output.kept.discard();
    }
    output = new Output(mediaType, spool.writer());
    return output.kept;
  }

  @Override
  public void movePayload(Path file) throws IOException {
    spool.move(payload().bytes(), file);
  }

  @Override
  public WorkResult resultFrom(Path file, String mediaType)
      throws IOException, InterruptedException {
    Optional<Bytes> adopted =
        Files.size(file) > Bytes.MAX_PIECE ? spool.adopt(file) : Optional.empty();
    return adopted.isPresent()
        ? new WorkResult(digested(mediaType, adopted.get()))
        : WorkContext.super.resultFrom(file, mediaType);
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
   * @throws WorkFailedException if the heap is too small, which is no fault of the job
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
   * Returns the result of the run, spooled to disk if it is large. This is the buffered output,
   * unless the handler returned other content instead.
   */
  Content result(Content returned) throws IOException, InterruptedException {
    if (output != null && returned.size() == 0) {
      return digested(output.mediaType, output.kept.finish());
    }
    return returned.bytes().heapSize() > Bytes.MAX_PIECE
        ? returned.from(spool.read(returned.bytes().stream(), returned.size()))
        : returned;
  }

  private static Content digested(String mediaType, Bytes bytes)
      throws IOException, InterruptedException {
    if (!bytes.isLarge()) {
      return Content.of(mediaType, bytes.array());
    }
    DIGESTS.acquire();
    try {
      return Content.of(mediaType, bytes, () -> {});
    } finally {
      DIGESTS.release();
    }
  }

  /** Frees the memory of the payload, and the output if it is not finished. */
  @Override
  public void close() {
    for (HeapBudget.Reserved next; (next = memory.poll()) != null; ) {
      next.close();
    }
    if (output != null) {
      output.kept.discard();
    }
  }

  /** The result that the handler writes. */
  private record Output(String mediaType, Spool.Writer kept) {}
}
