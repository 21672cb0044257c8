package io.grapevine.doctor;

import io.grapevine.coordination.monitoring.Finding;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Runs all checks of a peer, anew for each call. Calls that arrive during an examination share the
 * next one, so that many calls do not multiply the dials.
 */
public final class PeerDoctor implements Finding.Doctor {
  private final List<Finding.Check> checks;
  private List<Finding> latest = List.of();
  private long latestBegan = System.nanoTime();

  /**
   * @param checks each looks at one part of the peer
   */
  public PeerDoctor(List<Finding.Check> checks) {
    this.checks = List.copyOf(checks);
  }

  @Override
  public List<Finding> examine() {
    long asked = System.nanoTime();
    synchronized (this) {
      if (asked - latestBegan >= 0) {
        latestBegan = System.nanoTime();
        latest =
            atOnce(checks, Finding.Check::examine).stream()
                .flatMap(List::stream)
                .sorted(Comparator.comparing(Finding::severity).thenComparing(Finding::subject))
                .toList();
      }
      return latest;
    }
  }

  /** The results of {@link #atOnce} that are present. */
  static <T, R> List<R> found(List<T> items, Function<T, Optional<R>> function) {
    return atOnce(items, function).stream().flatMap(Optional::stream).toList();
  }

  /** Applies a function that waits to all items at the same time. The results keep their order. */
  static <T, R> List<R> atOnce(List<T> items, Function<T, R> function) {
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
