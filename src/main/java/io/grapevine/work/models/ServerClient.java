package io.grapevine.work.models;

import io.grapevine.job.Content;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.HttpUrl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.core5.http.HttpHeaders;
import org.apache.hc.core5.http.io.HttpClientResponseHandler;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.jspecify.annotations.Nullable;

/** Sends requests to one model server. Thread-safe. */
final class ServerClient {
  private final BoundedHttpClient client;
  private final String base;
  private final @Nullable String key;

  /**
   * @param url of the server; a path {@code /v1} at its end, as OpenAI's clients want it, is
   *     dropped
   * @param key that the server needs; absent if it needs none
   */
  ServerClient(BoundedHttpClient client, HttpUrl url, @Nullable String key) {
    this.client = client;
    this.key = key;
    this.base = url.toString().replaceFirst("(/v1)?/*$", "");
  }

  /** Posts JSON to a path, or gets the path if there is none. */
  <T> T send(
      String path, byte @Nullable [] json, Duration limit, HttpClientResponseHandler<T> reader)
      throws IOException, InterruptedException {
    HttpUrl url = new HttpUrl(URI.create(base + path));
    HttpUriRequestBase request = url.request(json == null ? "GET" : "POST");
    if (json != null) {
      request.setHeader(HttpHeaders.CONTENT_TYPE, Content.JSON);
      request.setEntity(new ByteArrayEntity(json, null));
    }
    if (key != null) {
      request.setHeader(HttpHeaders.AUTHORIZATION, "Bearer " + key);
    }
    return client.exchange(
        url, List.of(InetAddress.getAllByName(url.host())), request, limit, reader);
  }

  /** The address, for logs. */
  @Override
  public String toString() {
    return base;
  }
}
