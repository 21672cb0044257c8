package io.grapevine.work.runner;

import io.grapevine.job.AttemptId;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Client;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.TraceParent;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.work.Console;
import io.grapevine.work.JobContext;
import io.grapevine.work.WorkException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** What a handler sees of its run: a whole job, or one item of a share. */
final class RunContext implements JobContext {
  /** Spreads numbers over 64 bits: 2^64 divided by the golden ratio. */
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  private final HandlerRun run;
  private final @Nullable BatchItem item;
  private final int resultSizeMax;
  private @Nullable Output output;
  private volatile @Nullable Duration pause;

  /**
   * @param item absent for a whole job
   */
  RunContext(HandlerRun run, @Nullable BatchItem item, int resultSizeMax) {
    this.run = run;
    this.item = item;
    this.resultSizeMax = resultSizeMax;
  }

  /** An item has a job id of its own, which follows from the share and the item's number. */
  @Override
  public AttemptId attempt() {
    AttemptId attempt = run.assignment().attempt();
    if (item == null) {
      return attempt;
    }
    UUID id = attempt.job().value();
    long named = id.getLeastSignificantBits() ^ ((item.number() * SPREAD) >>> 2);
    // Another attempt of the share is another attempt of each item.
    int number = item.attempt() + attempt.number() - 1;
    return new AttemptId(new JobId(new UUID(id.getMostSignificantBits(), named)), number);
  }

  @Override
  public PeerId requester() {
    return run.assignment().requester();
  }

  @Override
  public Optional<JobId> share() {
    return item == null ? Optional.empty() : Optional.of(run.assignment().attempt().job());
  }

  @Override
  public Content payload() {
    return item == null ? run.payload() : Content.of(Content.JSON, item.payload().array());
  }

  @Override
  public Optional<Client> submitter() {
    return run.submitter();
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
  public boolean isSuspended() {
    return run.isSuspended();
  }

  @Override
  public boolean isResumed() {
    return run.isResumed();
  }

  /** An item reports none: its share counts items. */
  @Override
  public void progress(int percent, String message) {
    if (item == null) {
      run.progress(percent, message);
    }
  }

  @Override
  public void pause(Duration time) throws WorkException, InterruptedException {
    if (item != null) {
      pause = time;
      throw WorkException.retryable("This item has to wait.").after(time);
    }
    Thread.sleep(time);
  }

  @Override
  public void attach(Console console) {
    if (item == null) {
      run.console().attach(console);
    }
  }

  @Override
  public long discard(Path file, long end) {
    return item == null ? run.console().discard(file, end) : end;
  }

  /** The pause for which an item has asked; absent if it began its work. */
  @Nullable Duration pause() {
    return pause;
  }

  @Override
  public OutputStream output(String mediaType) {
    if (run.sent() > 0 || isTooLarge()) {
      throw new IllegalStateException("this output cannot begin again");
    }
    output = new Output(mediaType);
    return output;
  }

  /** The output that has not left yet, if the handler has begun one. */
  Optional<Content> written() {
    return Optional.ofNullable(output).map(it -> Content.of(it.mediaType, it.kept.toByteArray()));
  }

  /** Whether more was written than a result may have. */
  boolean isTooLarge() {
    return output != null && output.size > resultSizeMax;
  }

  /** Live output leaves for the client at once; other output becomes a result. For one thread. */
  private final class Output extends OutputStream {
    private final boolean isLive = item == null && run.isLive();
    private final ByteArrayOutputStream kept = new ByteArrayOutputStream();
    private final String mediaType;
    private long size;

    Output(String mediaType) {
      this.mediaType = mediaType;
    }

    @Override
    public void write(int next) throws IOException {
      write(new byte[] {(byte) next});
    }

    @Override
    public void write(byte[] source, int offset, int length) throws IOException {
      if (isLive) {
        run.send(mediaType, source, offset, offset + length);
        return;
      }
      size += length;
      if (size > resultSizeMax) {
        throw new IOException("the result has more than " + resultSizeMax + " bytes, the limit");
      }
      kept.write(source, offset, length);
    }
  }
}
