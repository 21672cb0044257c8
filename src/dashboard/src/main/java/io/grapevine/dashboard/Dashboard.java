package io.grapevine.dashboard;

import io.grapevine.starter.settings.StartupException;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;

/**
 * Starts and stops the service's HTTP API with the application, in a {@link ServiceClassLoader}.
 */
final class Dashboard implements SmartLifecycle {
  private final Map<String, Object> settings;
  private final Function<Class<?>, Object> beans;
  private volatile @Nullable Closeable running;

  Dashboard(Map<String, Object> settings, Function<Class<?>, Object> beans) {
    this.settings = settings;
    this.beans = beans;
  }

  @Override
  public void start() {
    try {
      running = startIn(new ServiceClassLoader());
    } catch (IOException | ReflectiveOperationException failed) {
      Throwable cause = NestedExceptionUtils.getMostSpecificCause(failed);
      throw new StartupException(
          "The dashboard cannot start: %s.%s".formatted(cause, advice(cause)), failed);
    }
  }

  private static String advice(Throwable cause) {
    return switch (cause) {
      case SocketException _, UnknownHostException _ ->
          " Check grapevine.dashboard.port and grapevine.dashboard.address.";
      case IOException _ -> " Check that java.io.tmpdir and the key file's directory are writable.";
      case LinkageError _, ClassNotFoundException _ ->
          " Check that the application uses the library versions of a supported Spring Boot.";
      default -> "";
    };
  }

  private Closeable startIn(ServiceClassLoader loader)
      throws IOException, ReflectiveOperationException {
    ClassLoader before = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(loader);
    try {
      loader.unpack();
      var service =
          (Closeable)
              loader
                  .loadClass("io.grapevine.service.DashboardService")
                  .getMethod("start", Map.class, Function.class)
                  .invoke(null, settings, beans);
      return () -> {
        try (loader) {
          service.close();
        }
      };
    } catch (IOException | ReflectiveOperationException failed) {
      loader.close();
      throw failed;
    } finally {
      Thread.currentThread().setContextClassLoader(before);
    }
  }

  @Override
  public void stop() {
    try (Closeable _ = running) {
      running = null;
    } catch (IOException undeletable) {
      throw new UncheckedIOException(undeletable);
    }
  }

  @Override
  public boolean isRunning() {
    return running != null;
  }

  /**
   * Uses a phase in which the dashboard stops after the peer has drained, but before the peer
   * closes.
   */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1;
  }

  @Override
  public boolean isPauseable() {
    return false;
  }
}
