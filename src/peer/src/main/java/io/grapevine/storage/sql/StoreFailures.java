package io.grapevine.storage.sql;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.StoreFault;
import io.grapevine.coordination.store.KeyTakenException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.springframework.dao.DataAccessException;

/** Translates database failures into the exceptions that the store's interface declares. */
public final class StoreFailures {
  private StoreFailures() {}

  public static Throwable cause(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? cause : failure;
  }

  public static RuntimeException accessException(Throwable failure) {
    return switch (cause(failure)) {
      case KeyTakenException taken -> taken;
      case StoreAccessException own -> own;
      case IllegalStateException misuse -> misuse;
      case TimeoutException late ->
          new StoreAccessException(StoreFault.SLOW, "the store is not responding", late);
      case StoreException failed ->
          new StoreAccessException(failed.fault(), String.valueOf(failed.getMessage()), failed);
      case Throwable other -> new StoreAccessException(String.valueOf(other.getMessage()), other);
    };
  }

  public static <T> T read(Supplier<T> query) {
    try {
      return query.get();
    } catch (UncheckedIOException | StoreException unreadable) {
      throw new StoreAccessException(String.valueOf(unreadable.getMessage()), unreadable);
    } catch (DataAccessException unreachable) {
      throw new StoreAccessException(
          StoreException.faultOf(unreachable.getMostSpecificCause()),
          "the store cannot be read: " + unreachable.getMostSpecificCause().getMessage(),
          unreachable);
    }
  }

  /** Runs an action that reads the store or waits for writes, and translates its failures. */
  public static void run(Runnable work) {
    try {
      read(
          () -> {
            work.run();
            return true;
          });
    } catch (CompletionException failed) {
      throw accessException(failed);
    }
  }

  /**
   * Waits for a write, up to the given timeout. A timeout does not cancel the write.
   *
   * @throws StoreAccessException if it has failed, or is not durable in time
   */
  public static <T> T await(CompletableFuture<T> write, Duration limit) {
    try {
      return write.copy().orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS).join();
    } catch (CompletionException failed) {
      throw accessException(failed);
    }
  }

  /** Waits for a write, without a timeout. */
  public static <T> T join(CompletableFuture<T> write) {
    try {
      return write.join();
    } catch (CompletionException failed) {
      throw accessException(failed);
    }
  }
}
