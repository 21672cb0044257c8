package io.grapevine.testing;

import io.grapevine.service.GrapevineService;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.Tag;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.test.annotation.DirtiesContext;

/** The whole service with two keys, for the tests in which a feature switches itself off. */
@SpringBootTest(
    classes = GrapevineService.class,
    webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT,
    properties = {
      "grapevine.access.key-file=target/feature-off/access.key",
      "grapevine.access.keys.owner.key=" + FeatureOffFixture.ADMIN,
      "grapevine.access.keys.owner.right=admin",
      "grapevine.access.keys.user.key=" + FeatureOffFixture.USER,
      "grapevine.access.keys.user.right=submit",
      "grapevine.identity.key-file=target/feature-off/peer.key",
      "grapevine.network.listen=/ip4/127.0.0.1/tcp/0",
      "grapevine.network.mdns=false",
      "grapevine.storage.url=memory"
    })
@DirtiesContext
@Tag("nightly")
public abstract class FeatureOffFixture {
  protected static final String ADMIN = "owner-0123456789abcdef";
  protected static final String USER = "user-0123456789abcdef";

  @LocalServerPort private int port;

  /** The body that an administrator gets. */
  protected String get(String path) throws IOException, InterruptedException {
    return call("GET " + path, "", ADMIN).body();
  }

  /** Makes a call, given as its method and path. */
  protected HttpResponse<String> call(String line, String json, String key)
      throws IOException, InterruptedException {
    String[] words = line.split(" ", 2);
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + words[1]))
            .headers("Authorization", "Bearer " + key, "Content-Type", "application/json")
            .method(words[0], HttpRequest.BodyPublishers.ofString(json))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request, HttpResponse.BodyHandlers.ofString());
    }
  }
}
