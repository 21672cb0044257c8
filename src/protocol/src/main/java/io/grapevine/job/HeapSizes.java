package io.grapevine.job;

import io.grapevine.job.selection.Requirement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the bytes that values occupy on the heap, for caches that are bounded by size. It
 * counts the parts whose size a client or a worker controls, and no payloads or results.
 */
public final class HeapSizes {
  /** A small object together with its headers and the reference to it. */
  private static final int OBJECT = 64;

  private HeapSizes() {}

  public static long of(Job job) {
    long bytes = 8 * OBJECT + of(job.spec().options());
    for (Job.Attempt attempt : job.attempts()) {
      bytes +=
          (8 + 4L * attempt.bids().size()) * OBJECT + of(attempt.detail()) + of(attempt.verdict());
    }
    for (Refusal refusal : job.refusals()) {
      bytes += 2 * OBJECT + of(refusal.detail());
    }
    return bytes + (job.outcome() == null ? 0 : of(job.outcome().failure()));
  }

  public static long of(JobOptions options) {
    long labels =
        options.labels().entrySet().stream()
            .mapToLong(it -> of(it.getKey()) + of(it.getValue()))
            .sum();
    return (8 + 2L * options.workers().size() + options.predecessors().size()) * OBJECT
        + labels
        + of(options.requirements().hard())
        + of(options.requirements().soft())
        + of(options.callback());
  }

  public static long of(Kind kind) {
    return 2 * OBJECT + of(kind.requirements());
  }

  public static long of(@Nullable Failure failure) {
    return failure == null ? 0 : OBJECT + of(failure.detail()) + of(failure.stackTrace());
  }

  private static long of(List<Requirement> requirements) {
    return requirements.stream().mapToLong(it -> of(it.attribute()) + of(it.value())).sum();
  }

  private static long of(@Nullable String text) {
    return text == null ? 0 : OBJECT + 2L * text.length();
  }
}
