package io.grapevine.service;

import java.security.Security;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Import;

/**
 * Starts one Grapevine peer with its HTTP API, or with the profile {@code local} a network of four
 * on loopback.
 *
 * <p>Only the HTTP API is found by scanning. The peer is an auto-configuration, as it is in any
 * other application that has the starter. So is each feature that is on the class path.
 */
@SpringBootApplication(scanBasePackages = "io.grapevine.rest")
@Import(ServiceConfiguration.class)
public class GrapevineService {

  /** Runs the service until the process is told to stop. */
  public static void main(String[] settings) {
    // Shorten the JDK's DNS cache from 30 s, since a name may resolve to peers that come and go.
    Security.setProperty("networkaddress.cache.ttl", "5");
    SpringApplication.run(GrapevineService.class, settings);
  }
}
