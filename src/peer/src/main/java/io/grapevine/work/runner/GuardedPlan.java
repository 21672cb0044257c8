package io.grapevine.work.runner;

import static java.util.Objects.requireNonNull;

import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.work.BatchPlanner;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wraps a handler's batch plan, so that an exception in it cannot keep the batch from ending. */
final class GuardedPlan implements BatchPlan {
  private static final Logger LOG = LoggerFactory.getLogger(GuardedPlan.class);

  private final AtomicBoolean hasCrashed = new AtomicBoolean();
  private final WorkType type;
  private final BatchPlan plan;
  private final Growth growth;

  GuardedPlan(BatchPlanner handler, Content items) {
    this.type = handler.type();
    this.plan = guarded(() -> handler.plan(items), FIXED);
    this.growth = guarded(plan::growth, Growth.NONE);
  }

  @Override
  public String group(String item) {
    return guarded(() -> plan.group(item), "");
  }

  @Override
  public Growth growth() {
    return growth;
  }

  @Override
  public List<Further> further(String item, String result) {
    return guarded(() -> List.copyOf(plan.further(item, result)), List.of());
  }

  @Override
  public Optional<String> alias(String item, String result) {
    return guarded(
        () -> plan.alias(item, result).filter(key -> key.length() <= Further.MAX_KEY_LENGTH),
        Optional.empty());
  }

  @Override
  public String key(String item) {
    return guarded(() -> plan.key(item), item);
  }

  /**
   * Falls back to an empty item after a crash. That is not valid JSON, so the item fails at its
   * worker and the client sees the error.
   */
  @Override
  public String item(String key) {
    return guarded(() -> plan.item(key), "");
  }

  private <T> T guarded(Supplier<T> call, T otherwise) {
    try {
      return requireNonNull(call.get());
    } catch (RuntimeException | LinkageError | AssertionError | StackOverflowError crash) {
      if (!hasCrashed.getAndSet(true)) {
        LOG.warn("The batch plan of {} crashed. The batch may lack further items", type, crash);
      }
      return otherwise;
    }
  }
}
