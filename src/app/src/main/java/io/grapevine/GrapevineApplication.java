package io.grapevine;

import io.grapevine.cli.CommandLine;
import io.grapevine.service.ServiceConfiguration;
import java.security.Security;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Import;

/**
 * Starts one Grapevine peer, or with the profile {@code local} a network of four on loopback.
 *
 * <p>Only the HTTP API is found by scanning. The peer and the features are auto-configurations, as
 * they are in any other application that depends on Grapevine.
 */
@SpringBootApplication(scanBasePackages = "io.grapevine.rest")
@Import(ServiceConfiguration.class)
public class GrapevineApplication {

  /** Runs the service until the process is told to stop, or one command. */
  public static void main(String[] arguments) {
    String[] settings = CommandLine.runInProcess(arguments);
    // A name may stand for peers that come and go; the JDK would keep an answer for half a minute.
    Security.setProperty("networkaddress.cache.ttl", "5");
    SpringApplication.run(GrapevineApplication.class, settings);
  }
}
