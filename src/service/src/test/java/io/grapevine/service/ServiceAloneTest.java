package io.grapevine.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;

/** The service without the modules cli, llm and scraper, which these tests do not have. */
@Tag("slow")
class ServiceAloneTest {
  @Test
  void serviceRunsAJobAndServesItsPageContractAndMeters(@TempDir Path data) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient();
        var service =
            SpringApplication.run(
                GrapevineService.class,
                "--server.port=0",
                "--grapevine.access.open=true",
                "--grapevine.access.key-file=" + data.resolve("access.key"),
                "--grapevine.identity.key-file=" + data.resolve("peer.key"),
                "--grapevine.storage.url=memory",
                "--grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
                "--grapevine.network.mdns=false",
                "--grapevine.network.port-mapping=false")) {
      URI root =
          URI.create(
              "http://127.0.0.1:" + service.getEnvironment().getProperty("local.server.port"));
      HttpRequest job =
          HttpRequest.newBuilder(root.resolve("/api/v1/jobs"))
              .headers("Content-Type", "application/json", "Prefer", "wait=30")
              .POST(BodyPublishers.ofString("{\"type\":\"echo\",\"payload\":\"hello\"}"))
              .build();

      assertThat(http.send(job, BodyHandlers.ofString()).body()).contains("SUCCEEDED", "hello");
      for (String path : new String[] {"/", "/v3/api-docs", "/actuator/prometheus"}) {
        HttpRequest get = HttpRequest.newBuilder(root.resolve(path)).build();
        assertThat(http.send(get, BodyHandlers.discarding()).statusCode()).as(path).isEqualTo(200);
      }
    }
  }
}
