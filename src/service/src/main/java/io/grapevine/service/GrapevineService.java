package io.grapevine.service;

import io.grapevine.starter.Peer;
import io.grapevine.work.SlotTasks;
import java.io.Closeable;
import java.security.Security;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import sun.misc.Signal;

/**
 * Starts one Grapevine peer with its HTTP API. With the {@code local} profile, it starts a network
 * of four peers on loopback.
 *
 * <p>Component scanning covers only the HTTP API. The peer and the built-in work types are
 * auto-configured, as in any other application that uses the starter.
 */
@SpringBootApplication(scanBasePackages = "io.grapevine.rest")
@Import(ServiceConfiguration.class)
public class GrapevineService {

  /** Runs the service until the process is terminated. */
  public static void main(String[] settings) {
    var _ = start(settings, SlotTasks.NONE);
  }

  /**
   * Starts the service. Closing the result drains and stops it, so that it can be started again.
   */
  public static Closeable start(String[] settings, SlotTasks tasks) {
    // Shorten the JDK's DNS cache from 30 s, because the peers behind a DNS name change frequently.
    Security.setProperty("networkaddress.cache.ttl", "5");
    // Ignore the DEBUG and TRACE environment variables, which are meant for the application that
    // runs alongside this peer. --debug still works.
    System.getProperties().putIfAbsent("debug", "false");
    System.getProperties().putIfAbsent("trace", "false");
    SpringApplication application = new SpringApplication(GrapevineService.class);
    CompletableFuture<Boolean> stopped = new CompletableFuture<>();
    application.addInitializers(
        (GenericApplicationContext it) -> {
          DefaultListableBeanFactory beans = it.getDefaultListableBeanFactory();
          beans.registerSingleton("grapevineSlotTasks", tasks);
          // The first bean is destroyed last.
          beans.registerDisposableBean("grapevineStopped", () -> stopped.complete(true));
        });
    ConfigurableApplicationContext context = application.run(settings);
    if (!tasks.equals(SlotTasks.NONE)) {
      NonBlockingConsole.install();
    }
    Peer peer = context.getBean(Peer.class);
    Thread hook = new Thread(() -> abortDrainOnNextSignal(peer));
    Runtime.getRuntime().addShutdownHook(hook);
    return () -> {
      // This returns at once if another thread is closing the context, such as Spring's hook.
      context.close();
      stopped.join();
      Runtime.getRuntime().removeShutdownHook(hook);
    };
  }

  /**
   * Makes a second SIGTERM or SIGINT hand running jobs back to their requesters. After the first
   * signal they are allowed to finish.
   */
  private static void abortDrainOnNextSignal(Peer peer) {
    for (String name : List.of("TERM", "INT")) {
      Signal.handle(new Signal(name), _ -> peer.coordination().hurryDrain());
    }
  }
}
