package io.grapevine.starter;

import io.grapevine.starter.handlers.PeerJobClient;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Ties the handlers to the application's lifecycle: they start when the application is ready, and
 * stop before Spring destroys the beans that they use.
 */
final class ApplicationLifecycle implements SmartLifecycle, ApplicationListener<ApplicationEvent> {
  private final ApplicationContext context;
  private final Peer peer;
  private final AtomicBoolean isWorking = new AtomicBoolean();
  private final AtomicReference<Runnable> whenReady = new AtomicReference<>(() -> {});
  private volatile boolean isRefreshed;
  private volatile boolean isRunning;

  ApplicationLifecycle(ApplicationContext context, Peer peer) {
    this.context = context;
    this.peer = peer;
  }

  @Override
  public void onApplicationEvent(ApplicationEvent event) {
    if (event instanceof ContextRefreshedEvent refreshed
        && context.equals(refreshed.getApplicationContext())) {
      isRefreshed = true;
      // Only a SpringApplication publishes ApplicationReadyEvent.
      if (!context.containsBean("springApplicationArguments")) {
        ready();
      }
    } else if (event instanceof ApplicationReadyEvent) {
      ready();
    }
  }

  /** Sets an action to run once all beans and runners have started successfully. */
  void whenReady(Runnable action) {
    whenReady.set(action);
  }

  private void ready() {
    whenReady.getAndSet(() -> {}).run();
    startWorking();
  }

  /**
   * Lets the handlers accept jobs, provided that the context is refreshed. The client also calls
   * this before waiting for a result, because an {@code ApplicationRunner} that waits for a job
   * would otherwise deadlock: the application is not ready until its runners return.
   */
  void startWorking() {
    if (isRefreshed && isWorking.compareAndSet(false, true)) {
      peer.coordination().startWorking();
    }
  }

  @Override
  public void start() {
    isRunning = true;
  }

  /** Interrupts the handlers that are still running after the drain. */
  @Override
  public void stop() {
    isRunning = false;
    peer.coordination().close();
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  /** Stops after {@link PeerDrain} and {@link PeerJobClient}, and before all other beans. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 2;
  }

  @Override
  public boolean isPauseable() {
    return false;
  }
}
