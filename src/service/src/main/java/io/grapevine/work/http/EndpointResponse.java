package io.grapevine.work.http;

import io.grapevine.job.Content;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.JsonText;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpHeaders;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/**
 * The response of an endpoint.
 *
 * @param location the raw {@code Location} header: the URL of the result, or the URL to poll
 * @param retryAfter the delay requested by the endpoint
 * @param content the complete body of a successful response, or the beginning of any other body
 */
public record EndpointResponse(
    int status, Optional<String> location, Optional<Duration> retryAfter, Content content) {

  static final int ACCEPTED = 202;
  static final int SEE_OTHER = 303;
  static final int TOO_MANY_REQUESTS = 429;

  /** Statuses that suggest a wrong URL or key in the worker's configuration. */
  private static final Set<Integer> MISCONFIGURED = Set.of(401, 403, 404, 405, 407, 410);

  private static final Set<Integer> TEMPORARY = Set.of(408, 425, 429);

  /** Maximum number of bytes read from a response that is not a result. */
  private static final int MAX_ERROR_SIZE = 1 << 20;

  private static final Pattern MEDIA_TYPE = Pattern.compile("[\\x20-\\x7e]{1,255}");

  /**
   * Reads a response. A result's files and large bodies are streamed to the peer's file storage.
   */
  public static EndpointResponse read(ClassicHttpResponse response, WorkContext job)
      throws IOException {
    int status = response.getCode();
    String header = Responses.header(response, HttpHeaders.CONTENT_TYPE);
    String mediaType = isValidHeaderValue(header) ? header : Content.BINARY;
    if (status / 100 != 2 || status == ACCEPTED) {
      byte[] body =
          status == ACCEPTED
              ? Responses.body(response, MAX_ERROR_SIZE)
              : Responses.content(response).readNBytes(MAX_ERROR_SIZE);
      return of(response, Content.of(mediaType, body));
    }
    if (!Responses.header(response, HttpHeaders.CONTENT_ENCODING).matches("(?i)|identity")) {
      throw WorkFailedException.retryable(
          "The endpoint's response has a Content-Encoding. Send the result without one.");
    }
    Function<Digest, Blob> noReferences =
        _ -> {
          throw new IllegalArgumentException("an endpoint has to send the bytes of each file");
        };
    try {
      Content result =
          FormReader.read(
              mediaType,
              Responses.header(response, "Content-Disposition"),
              Responses.content(response),
              job.blobs(),
              noReferences);
      if (endsWithConnection(response)
          && result.isJson()
          && !result.files().isLone()
          && !JsonText.isWellFormed(result.bytes())) {
        throw new IllegalArgumentException("its JSON is cut off or invalid");
      }
      return of(response, result);
    } catch (IllegalArgumentException malformed) {
      throw WorkFailedException.retryable(
          "The endpoint's response is malformed: " + malformed.getMessage());
    }
  }

  /** Whether the body has no length, so that HTTP cannot tell its end from a crash. */
  private static boolean endsWithConnection(ClassicHttpResponse response) {
    HttpEntity body = response.getEntity();
    return body != null && body.getContentLength() < 0 && !body.isChunked();
  }

  private static EndpointResponse of(ClassicHttpResponse response, Content content) {
    return new EndpointResponse(
        response.getCode(),
        Optional.of(Responses.header(response, HttpHeaders.LOCATION))
            .filter(location -> !location.isEmpty()),
        Responses.retryAfter(
            Responses.header(response, HttpHeaders.RETRY_AFTER),
            Responses.header(response, HttpHeaders.DATE),
            InstantSource.system()),
        content);
  }

  /** Whether the media type is valid as an HTTP header value. */
  static boolean isValidHeaderValue(String mediaType) {
    return MEDIA_TYPE.matcher(mediaType).matches();
  }

  /** Whether the status is 2xx. */
  public boolean isSuccess() {
    return status / 100 == 2;
  }

  /** Whether the same request may succeed later or at another worker. */
  public boolean isRetryable() {
    return status >= 500 || status < 400 || TEMPORARY.contains(status) || isMisconfigured();
  }

  /**
   * Whether the request was rate-limited. A 503 without {@code Retry-After} does not count, because
   * it may be a real fault.
   */
  public boolean isLimit() {
    return Responses.isLimit(status, retryAfter);
  }

  /**
   * The exception for a response that {@linkplain #isRetryable is retryable}.
   *
   * @param hasBegun whether an earlier request started the work
   */
  public WorkFailedException retry(String detail, boolean hasBegun) {
    WorkFailedException failure =
        isLimit() && !hasBegun
            ? WorkFailedException.throttled(detail)
            : WorkFailedException.retryable(detail);
    return retryAfter.map(failure::after).orElse(failure);
  }

  /** Whether the cause is the worker's configuration and not the payload. */
  boolean isMisconfigured() {
    return status < 400 || MISCONFIGURED.contains(status);
  }

  /** The body as JSON; a missing node if it is something else. */
  public JsonNode json() {
    try {
      return content.isJson()
          ? JsonMapper.shared().readTree(content.bytes().array())
          : MissingNode.getInstance();
    } catch (JacksonException _) {
      return MissingNode.getInstance();
    }
  }

  /**
   * Returns the endpoint's error message, from the JSON member {@code error} or a plain-text body;
   * empty if there is none.
   */
  public Optional<String> error() {
    boolean isText = content.mediaType().startsWith("text/plain") || content.isJson();
    return Optional.of(
            json().path("error").stringValue(isText ? content.bytes().text() : "").strip())
        .filter(text -> !text.isEmpty());
  }

  /** Describes the response by its status, and by its body if that is text or JSON. */
  public String describe() {
    boolean isText = content.mediaType().startsWith("text/plain") || content.isJson();
    String text = isText ? content.bytes().text() : "";
    return text.isBlank() ? "answered " + status : "answered " + status + ": " + text.strip();
  }
}
