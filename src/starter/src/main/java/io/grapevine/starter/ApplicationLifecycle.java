package io.grapevine.starter;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Keeps the handlers within the life of their application: they start when it is ready, and stop
 * before Spring destroys the beans that they use.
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
      // Only a SpringApplication says when it is ready.
      if (!context.containsBean("springApplicationArguments")) {
        ready();
      }
    } else if (event instanceof ApplicationReadyEvent) {
      ready();
    }
  }

  /** Sets what runs once the start can no longer fail in a bean or a runner. */
  void whenReady(Runnable action) {
    whenReady.set(action);
  }

  private void ready() {
    whenReady.getAndSet(() -> {}).run();
    startWorking();
  }

  /**
   * Lets the handlers take jobs, if all beans are complete. The client calls this when it is asked
   * for a result, since an application is not ready before its {@code ApplicationRunner}s return.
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

  /** Interrupts the handlers that have outlasted the drain. */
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
