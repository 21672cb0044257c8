package io.grapevine.work.runner;

import io.grapevine.job.AttemptId;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.TraceParent;
import io.grapevine.work.WorkException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The context of one item of a share. The item has a job id of its own, which follows from the
 * share and the item's number. Progress is that of the share, which counts items.
 */
final class ItemContext extends RunContext {
  /** Spreads numbers over 64 bits: 2^64 divided by the golden ratio. */
  private static final long SPREAD = 0x9E3779B97F4A7C15L;

  private final HandlerRun share;
  private final AttemptId attempt;
  private final Content payload;
  private final int resultSizeMax;
  private volatile @Nullable Duration pause;

  ItemContext(HandlerRun share, BatchItem item, int resultSizeMax) {
    this.resultSizeMax = resultSizeMax;
    this.share = share;
    UUID id = share.attempt().job().value();
    long named = id.getLeastSignificantBits() ^ ((item.number() * SPREAD) >>> 2);
    // Another attempt of the share is another attempt of each item.
    int number = item.attempt() + share.attempt().number() - 1;
    this.attempt = new AttemptId(new JobId(new UUID(id.getMostSignificantBits(), named)), number);
    this.payload = Content.of(Content.JSON, item.payload().array());
  }

  @Override
  RunOutput open(String mediaType) {
    return new RunOutput.Collected(mediaType, resultSizeMax);
  }

  @Override
  public AttemptId attempt() {
    return attempt;
  }

  @Override
  public Content payload() {
    return payload;
  }

  @Override
  public Duration timeLeft() {
    return share.timeLeft();
  }

  @Override
  public void pause(Duration time) throws WorkException {
    pause = time;
    throw WorkException.retryable("This item has to wait.").after(time);
  }

  /** The pause for which the handler has asked; absent if it began its work. */
  @Nullable Duration pause() {
    return pause;
  }

  @Override
  public Optional<TraceParent> trace() {
    return share.trace();
  }

  @Override
  public boolean isCancelled() {
    return share.isCancelled();
  }

  @Override
  public void progress(int percent, String message) {}
}
