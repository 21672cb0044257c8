package io.grapevine.work.command;

import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Readiness;
import io.grapevine.os.GpuPool;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import java.math.BigDecimal;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Gives the job of a command the GPUs that it has reserved. */
record CommandGpus(GpuPool pool) {
  private static final String GPUS = "gpus";

  /** Offers fewer GPUs than the machine has if slots hold some. */
  Readiness readiness() {
    if (pool.size() == pool.devices()) {
      return Readiness.READY;
    }
    String left = BigDecimal.valueOf(pool.size()).stripTrailingZeros().toPlainString();
    return new Readiness(Attributes.of(Map.of(GPUS, left)));
  }

  /**
   * Returns null if the job has reserved none, or if the worker knows its GPUs only as a number
   * that its owner has set.
   */
  GpuPool.@Nullable Lease take(WorkContext job) {
    double amount =
        job.requirements().stream()
            .filter(it -> it.comparison() == Comparison.USES && it.attribute().equals(GPUS))
            .mapToDouble(it -> Double.parseDouble(it.value()))
            .max()
            .orElse(0);
    if (amount <= 0 || pool.devices() == 0) {
      return null;
    }
    // The worker reserves by the sum of the shares, which may be spread over several GPUs.
    return pool.take(amount)
        .orElseThrow(() -> WorkFailedException.deferred("this worker has too few free GPUs"));
  }
}
