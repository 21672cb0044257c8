package io.grapevine.doctor;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Runs probes in parallel, since each may wait seconds for an answer. */
public final class Probes {
  private Probes() {}

  /** The results of {@link #atOnce} that are present. */
  public static <T, R> List<R> found(List<T> items, Function<T, Optional<R>> function) {
    return atOnce(items, function).stream().flatMap(Optional::stream).toList();
  }

  /** Applies a function that waits to all items at the same time. The results keep their order. */
  public static <T, R> List<R> atOnce(List<T> items, Function<T, R> function) {
    // A ping or a look-up blocks in native code, which would occupy the carrier of a virtual
    // thread.
    Executor threads = Thread.ofPlatform().daemon().name("grapevine-doctor")::start;
    List<CompletableFuture<R>> all =
        items.stream()
            .map(item -> CompletableFuture.supplyAsync(() -> function.apply(item), threads))
            .toList();
    return all.stream().map(CompletableFuture::join).toList();
  }
}
