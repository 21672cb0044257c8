package io.grapevine.doctor;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Runs probes in parallel, since each may wait seconds for an answer. */
public final class Probes {
  private Probes() {}

  /** Like {@link #inParallel}, but returns only the non-empty results. */
  public static <T, R> List<R> found(List<T> items, Function<T, Optional<R>> function) {
    return inParallel(items, function).stream().flatMap(Optional::stream).toList();
  }

  /**
   * Applies a blocking function to all items in parallel, and returns the results in the same
   * order.
   */
  public static <T, R> List<R> inParallel(List<T> items, Function<T, R> function) {
    // Use platform threads, because a ping or DNS lookup blocks in native code and would pin a
    // virtual thread's carrier.
    Executor threads = Thread.ofPlatform().daemon().name("grapevine-doctor")::start;
    List<CompletableFuture<R>> all =
        items.stream()
            .map(item -> CompletableFuture.supplyAsync(() -> function.apply(item), threads))
            .toList();
    return all.stream().map(CompletableFuture::join).toList();
  }
}
