package io.grapevine.service;

import io.grapevine.starter.Peer;
import io.grapevine.work.PythonTasks;
import java.io.Closeable;
import java.security.Security;
import java.util.List;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import sun.misc.Signal;

/**
 * Starts one Grapevine peer with its HTTP API, or with the profile {@code local} a network of four
 * on loopback.
 *
 * <p>Only the HTTP API is found by scanning. The peer is an auto-configuration, as it is in any
 * other application that has the starter. So are the built-in work types on the class path.
 */
@SpringBootApplication(scanBasePackages = "io.grapevine.rest")
@Import(ServiceConfiguration.class)
public class GrapevineService {

  /** Runs the service until the process is told to stop. */
  public static void main(String[] settings) {
    var _ = start(settings, PythonTasks.NONE);
  }

  /**
   * Starts the service. Closing the result drains and stops it, so that it can be started again.
   */
  public static Closeable start(String[] settings, PythonTasks tasks) {
    // Shorten the JDK's DNS cache from 30 s, since a name may resolve to peers that come and go.
    Security.setProperty("networkaddress.cache.ttl", "5");
    // The variables DEBUG and TRACE belong to the application beside this peer. --debug still
    // works.
    System.getProperties().putIfAbsent("debug", "false");
    System.getProperties().putIfAbsent("trace", "false");
    SpringApplication application = new SpringApplication(GrapevineService.class);
    application.addInitializers(
        it -> it.getBeanFactory().registerSingleton("grapevinePythonTasks", tasks));
    ConfigurableApplicationContext context = application.run(settings);
    Peer peer = context.getBean(Peer.class);
    Thread hook = new Thread(() -> hurryAtNextSignal(peer));
    Runtime.getRuntime().addShutdownHook(hook);
    return () -> {
      context.close();
      Runtime.getRuntime().removeShutdownHook(hook);
    };
  }

  /** The first signal lets running jobs finish, and a second one hands them back. */
  private static void hurryAtNextSignal(Peer peer) {
    for (String name : List.of("TERM", "INT")) {
      Signal.handle(new Signal(name), _ -> peer.coordination().hurryDrain());
    }
  }
}
