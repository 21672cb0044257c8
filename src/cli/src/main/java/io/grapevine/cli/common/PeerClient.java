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
 * <p>Each call finds a local peer anew, and by its {@link AddressFile} only. The peer may have been
 * restarted, and a program of another user may have its old port.
 */
public final class PeerClient {
  /** The size of the pieces in which files are read, sent and received. */
  static final int BUFFER_BYTES = 128 << 10;

  /** With this {@code Accept} header, the files within a result are listed with their digests. */
  public static final String LISTED_FILES = "application/vnd.grapevine.files+json, */*;q=0.1";

  static final String ANY_RESULT = "application/json, */*;q=0.1";

  private static final String URL = "GRAPEVINE_URL";
  private static final String KEY = "GRAPEVINE_KEY";
  private static final int TIMEOUT_SECONDS = 60;
  private static final int MAX_RESPONSE_BYTES = 64 << 20;

  private static final int MIN_BYTES_PER_SECOND = 10_000;

  private final Terminal terminal;
  private @Nullable HttpClient http;

  /** The URL and the credential are found together, so that one peer never gets that of another. */
  private record Target(String url, Optional<String> credential) {}

  public PeerClient(Terminal terminal) {
    this.terminal = terminal;
  }

  /** Returns the URL of the peer, without a slash at its end. */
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
   * Makes a call without a body.
   *
   * @param path the part after {@code /api/v1}, such as {@code /network/members}
   * @return the JSON of the response; a missing node if the response is empty
   * @throws IOException if the peer does not answer, or refuses
   */
  public JsonNode call(String method, String path) throws IOException {
    return call(path, request -> request.method(method, BodyPublishers.noBody()));
  }

  /**
   * Passes the pages of a list or of a call by filter to a reader, for as long as that returns
   * true. The path must have a query.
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
   * Encodes options of the form NAME=VALUE. Only the first equals sign separates, as in
   * label=team=search.
   */
  public static String query(List<String> options) {
    return options.stream()
        .map(it -> URLEncoder.encode(it, StandardCharsets.UTF_8).replaceFirst("%3D", "="))
        .collect(Collectors.joining("&"));
  }

  public static String parameter(String name, Object value) {
    return name + "=" + URLEncoder.encode(value.toString(), StandardCharsets.UTF_8);
  }

  /** Opens a response of any length and duration. */
  public InputStream open(String path) throws IOException {
    return open(path, ANY_RESULT, 0);
  }

  /** Like {@link #open(String)}, but with this {@code Accept} header, and from this byte on. */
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
    // A proxy may ignore the range.
    response.body().skipNBytes(response.statusCode() == 206 ? 0 : from);
    return response.body();
  }

  /** Makes a call whose method, headers and body the caller sets. */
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
          "%s did not answer with JSON. Check that it is a peer.".formatted(target.url()));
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
      // The JDK's message would show the key.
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
      // The timeout of a request would cover only the headers of the response.
      return response.get(TIMEOUT_SECONDS + uploadSeconds, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException failed) {
      response.cancel(true);
      for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
        if (cause instanceof FileSystemException ofUpload) {
          throw ofUpload;
        }
      }
      throw new CallException(
          "The peer at %s does not answer (%s). Check its address and its log."
              .formatted(target.url(), Objects.requireNonNullElse(failed.getCause(), failed)),
          failed);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("The call was interrupted.", interrupted);
    }
  }

  private synchronized HttpClient http() {
    if (http == null) {
      // The client has no option for this, and its default of 16 KiB makes large files slow.
      System.setProperty("jdk.httpclient.bufsize", Integer.toString(BUFFER_BYTES));
      http =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .proxy(HttpClient.Builder.NO_PROXY)
              .build();
    }
    return http;
  }

  /** Ends the client's threads, for which the JVM would wait a moment at its exit. */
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
      return "The peer at %s needs one of its keys. Put it into %s.".formatted(target.url(), KEY);
    }
    String detail = problem.path("detail").asString(problem.path("title").asString(""));
    boolean explainsItself =
        (status == 400 || status == 404 || status == 422 || status == 409 || status == 410)
            && !detail.isEmpty();
    return explainsItself
        ? detail
        : "The peer at %s answered with status %s. %s".formatted(target.url(), status, detail);
  }
}
