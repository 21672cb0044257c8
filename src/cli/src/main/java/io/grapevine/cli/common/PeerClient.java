package io.grapevine.cli.common;

import io.grapevine.cli.common.HttpTransport.ResponseReader;
import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.job.JobId;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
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
  private static final int MAX_PORT = 65_535;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MAX_RESPONSE_BYTES = 64 << 20;

  private final Terminal terminal;
  private @Nullable HttpTransport http;

  /**
   * A peer's URL and credential, resolved together so that a key is never sent to the wrong peer.
   */
  private record Target(String url, Optional<String> credential) {}

  private record Response<T>(int status, T body) {}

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
      if (!isUrl(url.get())) {
        throw new IOException(URL + " is not a URL. Write it as http://nas:8080");
      }
      return new Target(url.get().replaceFirst("/+$", ""), terminal.variable(KEY));
    }
    Path keyFile = new LocalPeer(terminal).accessKeyFile();
    String address =
        AddressFile.find(keyFile).orElseThrow(() -> notRunning(keyFile.resolveSibling("")));
    return new Target(address, AddressFile.token(keyFile));
  }

  private static boolean isUrl(String text) {
    try {
      return text.matches("https?://[\\w.:\\[\\]-]+(/[\\w./-]*)?")
          && new URI(text).parseServerAuthority().getPort() <= MAX_PORT;
    } catch (URISyntaxException _) {
      return false;
    }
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
    return call(path, Request.of(method));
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
    return open(path, Request.GET, Duration.ZERO).body();
  }

  /**
   * Opens a download with the given {@code Accept} header at a byte offset. A read fails if the
   * peer is silent for a minute.
   */
  public InputStream open(String path, String accept, long from) throws IOException {
    Request request = Request.GET.with("Accept", accept);
    Response<InputStream> response =
        open(path, from > 0 ? request.with("Range", "bytes=" + from + "-") : request, TIMEOUT);
    // If a proxy ignored the range and sent the whole body, skip to the requested offset.
    response.body().skipNBytes(response.status() == 206 ? 0 : from);
    return response.body();
  }

  private Response<InputStream> open(String path, Request request, Duration maxSilence)
      throws IOException {
    Target target = target();
    return send(
        target,
        path,
        request,
        maxSilence,
        (status, body) -> {
          if (status >= 300) {
            throw refusal(target, status, parse(readAll(body)));
          }
          return new Response<>(status, body);
        });
  }

  /**
   * Sends a request, and returns the JSON of the response as {@link #call(String, String)} does.
   */
  public JsonNode call(String path, Request request) throws IOException {
    Target target = target();
    Response<byte[]> response =
        send(
            target,
            path,
            request,
            Duration.ZERO,
            (status, body) -> new Response<>(status, readAll(body)));
    JsonNode body = parse(response.body());
    if (response.status() >= 300) {
      throw refusal(target, response.status(), body);
    }
    if (body.isMissingNode() && response.body().length > 0) {
      throw new IOException(
          "%s did not respond with JSON. Check that it is a peer.".formatted(target.url()));
    }
    return body;
  }

  private static byte[] readAll(InputStream body) throws IOException {
    try (body) {
      byte[] bytes = body.readNBytes(MAX_RESPONSE_BYTES);
      if (body.read() >= 0) {
        throw new IOException("the response exceeds 64 MiB");
      }
      return bytes;
    }
  }

  private <T> T send(
      Target target, String path, Request request, Duration maxSilence, ResponseReader<T> reader)
      throws IOException {
    URI uri = URI.create(target.url() + "/api/v1" + path);
    Request authorized = withAcceptAndKey(request, target);
    try {
      return http().send(uri, authorized, maxSilence, reader);
    } catch (FileSystemException | CallException explained) {
      throw explained;
    } catch (IOException failed) {
      throw new CallException(
          "The peer at %s is not responding (%s). Check its address and its log."
              .formatted(target.url(), Objects.requireNonNullElse(failed.getMessage(), failed)),
          failed);
    }
  }

  private static Request withAcceptAndKey(Request request, Target target) throws IOException {
    Request accepting =
        request.with("Accept", request.headers().getOrDefault("Accept", ANY_RESULT));
    if (target.credential().isEmpty()) {
      return accepting;
    }
    String key = target.credential().get().strip();
    if (!key.matches("\\p{Print}*")) {
      throw new IOException(
          KEY + " contains a non-printable or non-ASCII character. Copy the key again.");
    }
    return accepting.with("Authorization", "Bearer " + key);
  }

  private synchronized HttpTransport http() {
    if (http == null) {
      http = new HttpTransport(TIMEOUT);
    }
    return http;
  }

  /** Closes the connections. A later call opens a new one. */
  public synchronized void close() {
    if (http != null) {
      http.close();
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
