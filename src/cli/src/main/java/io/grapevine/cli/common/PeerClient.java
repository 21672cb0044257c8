package io.grapevine.cli.common;

import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.job.JobId;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/**
 * Calls the REST API of the peer at {@code GRAPEVINE_URL}, or else of the {@link LocalPeer}.
 *
 * <p>The address of a local peer is read from its {@link AddressFile} on every call and never
 * cached. The peer may have restarted, and another user's process may now own its old port.
 */
public final class PeerClient {
  /** The buffer size for reading, uploading and downloading files. */
  static final int BUFFER_BYTES = 128 << 10;

  /** The {@code Accept} header that requests a list of a result's files with their digests. */
  public static final String LISTED_FILES = "application/vnd.grapevine.files+json, */*;q=0.1";

  static final String ANY_RESULT = "application/json, */*;q=0.1";

  private static final String URL = "GRAPEVINE_URL";
  private static final String KEY = "GRAPEVINE_KEY";
  private static final int TIMEOUT_SECONDS = 60;
  private static final int MAX_RESPONSE_BYTES = 64 << 20;

  private static final int MIN_BYTES_PER_SECOND = 10_000;

  private final Terminal terminal;
  private @Nullable HttpClient http;

  /**
   * A peer's URL and credential, resolved together so that a key is never sent to the wrong peer.
   */
  private record Target(String url, Optional<String> credential) {}

  public PeerClient(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Returns the URL of the peer, without a trailing slash. */
  public String url() throws IOException {
    return target().url();
  }

  private synchronized Target target() throws IOException {
    Optional<String> url = terminal.variable(URL);
    if (url.isPresent()) {
      if (!url.get().matches("https?://[\\w.:\\[\\]-]+(/[\\w./-]*)?")) {
        throw new IOException(URL + " is not a URL. Write it as http://nas:8080");
      }
      return new Target(url.get().replaceFirst("/+$", ""), terminal.variable(KEY));
    }
    Path keyFile = new LocalPeer(terminal).accessKeyFile();
    String address =
        AddressFile.find(keyFile).orElseThrow(() -> notRunning(keyFile.resolveSibling("")));
    return new Target(address, AddressFile.token(keyFile));
  }

  private static IOException notRunning(Path data) {
    return new CallException(
        Joining.lastFailure(data)
            .orElse(
                "The peer of %s is not running. Start it with grapevine serve, or set %s."
                    .formatted(data, URL)),
        null);
  }

  /**
   * Sends a request without a body.
   *
   * @param path the part after {@code /api/v1}, such as {@code /network/members}
   * @return the JSON of the response; a missing node if the response is empty
   * @throws IOException if the peer does not respond or rejects the request
   */
  public JsonNode call(String method, String path) throws IOException {
    return call(path, request -> request.method(method, BodyPublishers.noBody()));
  }

  /**
   * Passes each page of a paginated response to {@code reader}, until it returns false or there are
   * no more pages. The path must already contain a query string.
   */
  public void forEachPage(String method, String path, Predicate<JsonNode> reader)
      throws IOException {
    JsonNode page = call(method, path);
    while (reader.test(page) && page.path("nextCursor").isString()) {
      page = call(method, path + "&" + parameter("cursor", page.path("nextCursor").asString()));
    }
  }

  /** Returns the items of all pages of a list. */
  public List<JsonNode> list(String path) throws IOException {
    List<JsonNode> items = new ArrayList<>();
    forEachPage(
        "GET",
        path + "?limit=100",
        page -> {
          page.path("items").forEach(items::add);
          return true;
        });
    return items;
  }

  /** Returns the id of a job's latest retry, or its own id if it has none. */
  public JobId latestRetry(JobId id) throws IOException {
    Optional<JobId> retry = JobId.parse(call("GET", "/jobs/" + id).path("retriedBy").asString(""));
    if (retry.isEmpty()) {
      return id;
    }
    terminal.note("Job %s was retried as %s.".formatted(id, retry.get()));
    return latestRetry(retry.get());
  }

  /**
   * URL-encodes options of the form NAME=VALUE. Only the first equals sign is a separator, so
   * label=team=search has the value team=search.
   */
  public static String query(List<String> options) {
    return options.stream()
        .map(it -> URLEncoder.encode(it, StandardCharsets.UTF_8).replaceFirst("%3D", "="))
        .collect(Collectors.joining("&"));
  }

  public static String parameter(String name, Object value) {
    return name + "=" + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8);
  }

  /** Opens a streaming response, with no limit on its size or duration. */
  public InputStream open(String path) throws IOException {
    return open(path, ANY_RESULT, 0);
  }

  /**
   * Like {@link #open(String)}, but with the given {@code Accept} header and starting byte offset.
   */
  InputStream open(String path, String accept, long from) throws IOException {
    Target target = target();
    HttpRequest.Builder request = request(target, path).setHeader("Accept", accept);
    if (from > 0) {
      request.header("Range", "bytes=" + from + "-");
    }
    HttpResponse<InputStream> response =
        send(target, request.build(), BodyHandlers.ofInputStream());
    if (response.statusCode() >= 300) {
      try (InputStream problem = response.body()) {
        throw refusal(target, response.statusCode(), parse(problem.readNBytes(MAX_RESPONSE_BYTES)));
      }
    }
    // If a proxy ignored the range and sent the whole body, skip to the requested offset.
    response.body().skipNBytes(response.statusCode() == 206 ? 0 : from);
    return response.body();
  }

  /** Sends a request whose method, headers and body are set by {@code details}. */
  public JsonNode call(String path, UnaryOperator<HttpRequest.Builder> details) throws IOException {
    Target target = target();
    HttpResponse<byte[]> response =
        send(
            target,
            details.apply(request(target, path)).build(),
            BodyHandlers.limiting(BodyHandlers.ofByteArray(), MAX_RESPONSE_BYTES));
    JsonNode body = parse(response.body());
    if (response.statusCode() >= 300) {
      throw refusal(target, response.statusCode(), body);
    }
    if (body.isMissingNode() && response.body().length > 0) {
      throw new IOException(
          "%s did not respond with JSON. Check that it is a peer.".formatted(target.url()));
    }
    return body;
  }

  private static HttpRequest.Builder request(Target target, String path) throws IOException {
    try {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(URI.create(target.url() + "/api/v1" + path))
              .header("Accept", ANY_RESULT);
      target
          .credential()
          .ifPresent(key -> request.header("Authorization", "Bearer " + key.strip()));
      return request;
    } catch (IllegalArgumentException malformed) {
      // Replace the JDK's message, which would reveal the key.
      throw new IOException("%s or %s is malformed. Check both.".formatted(URL, KEY), malformed);
    }
  }

  private <T> HttpResponse<T> send(
      Target target, HttpRequest request, HttpResponse.BodyHandler<T> body) throws IOException {
    long uploadSeconds =
        request.bodyPublisher().map(HttpRequest.BodyPublisher::contentLength).orElse(0L)
            / MIN_BYTES_PER_SECOND;
    var response = http().sendAsync(request, body);
    try {
      // Apply the timeout here, because HttpRequest's own timeout covers only the response headers,
      // not the body.
      return response.get(TIMEOUT_SECONDS + uploadSeconds, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException failed) {
      response.cancel(true);
      for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
        if (cause instanceof FileSystemException ofUpload) {
          throw ofUpload;
        }
      }
      throw new CallException(
          "The peer at %s is not responding (%s). Check its address and its log."
              .formatted(target.url(), Objects.requireNonNullElse(failed.getCause(), failed)),
          failed);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("The call was interrupted.", interrupted);
    }
  }

  private synchronized HttpClient http() {
    if (http == null) {
      // The builder has no option for the buffer size, and the 16 KiB default slows large
      // transfers.
      System.setProperty("jdk.httpclient.bufsize", Integer.toString(BUFFER_BYTES));
      http =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .proxy(HttpClient.Builder.NO_PROXY)
              .build();
    }
    return http;
  }

  /** Stops the HTTP client's threads, which would otherwise delay JVM exit. */
  public synchronized void close() {
    if (http != null) {
      http.shutdownNow();
      http = null;
    }
  }

  private static JsonNode parse(byte[] body) {
    try {
      return JsonMapper.shared().readTree(body);
    } catch (JacksonException _) {
      return MissingNode.getInstance();
    }
  }

  private CallException refusal(Target target, int status, JsonNode problem) {
    return new CallException(
        explain(target, status, problem), status, problem.path("type").asString(""));
  }

  private String explain(Target target, int status, JsonNode problem) {
    if (status == 401 && terminal.variable(URL).isPresent()) {
      return "The peer at %s requires a valid API key. Set it in %s.".formatted(target.url(), KEY);
    }
    String detail = problem.path("detail").asString(problem.path("title").asString(""));
    boolean explainsItself =
        (status == 400 || status == 404 || status == 422 || status == 409 || status == 410)
            && !detail.isEmpty();
    return explainsItself
        ? detail
        : "The peer at %s responded with status %s. %s".formatted(target.url(), status, detail);
  }
}
