package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.client.JobClient;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.util.ClassUtils;

/** An application that has only the starter, as the class path of this module's tests has. */
@Tag("slow")
class StarterAloneTest {
  @EnableAutoConfiguration
  static class Application {
    @Bean
    MeterRegistry meters() {
      return new SimpleMeterRegistry();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "io.grapevine.cli.GrapevineCommand",
        "io.grapevine.rest.Contract",
        "io.grapevine.scraper.ScraperAutoConfiguration",
        "jakarta.servlet.Servlet",
        "org.apache.catalina.startup.Tomcat",
        "org.jsoup.Jsoup",
        "org.springframework.web.servlet.DispatcherServlet"
      })
  void starterBringsNoScraperCommandLineOrWebServer(String className) {
    assertThat(ClassUtils.isPresent(className, null)).isFalse();
  }

  @Test
  void applicationWithoutSpringMvcRunsSmallAndLargeJobsAndHasMeters(@TempDir Path data)
      throws Exception {
    try (var application =
        SpringApplication.run(
            Application.class,
            "--grapevine.identity.key-file=" + data.resolve("peer.key"),
            "--grapevine.storage.url=memory",
            "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
            "--grapevine.network.mdns=false")) {
      JobClient jobs = application.getBean(JobClient.class);

      assertThat(jobs.await(jobs.submit("echo", 7), Duration.ofMinutes(1)).as(Integer.class))
          .isEqualTo(7);
      String large = "x".repeat(33 << 20);
      var echoed = jobs.await(jobs.submit("echo", large), Duration.ofMinutes(1));
      assertThat(echoed.stream().transferTo(OutputStream.nullOutputStream()))
          .isEqualTo(large.length() + 2);
      assertThat(application.getBean(MeterRegistry.class).getMeters())
          .anyMatch(meter -> meter.getId().getName().startsWith("grapevine.jobs"));
    }
  }
}
