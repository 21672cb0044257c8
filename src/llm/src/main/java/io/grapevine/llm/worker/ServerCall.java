package io.grapevine.llm.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Failure;
import io.grapevine.job.data.LineSeparators;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.http.BodyTooLargeException;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.http.EndpointResponse;
import io.grapevine.work.http.Responses;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpHeaders;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * One request to a model server. A streamed answer leaves for the client as it comes. The client
 * gets nothing before the server has begun a good answer, so that until then another worker can
 * take over.
 */
final class ServerCall {
  /** Longest line of a streamed answer that is changed, in bytes. */
  static final int MAX_LINE_LENGTH = 1 << 20;

  private static final int PIECE_SIZE = 8 << 10;
  private static final int OK = 200;
  private static final Set<Integer> KEY_REFUSED = Set.of(401, 403);

  /** The statuses with which an HTTP server refuses a path or method that it does not know. */
  private static final Set<Integer> NO_ROUTE = Set.of(404, 405, 501);

  /** The streams in which model servers send JSON, line by line. Others have audio. */
  private static final Pattern JSON_LINES =
      Pattern.compile("(?i)text/event-stream|application/(?:x-nd)?json");

  /** An answer that begins with an error, although its status is 200. */
  private static final Pattern ERROR =
      Pattern.compile("^(?:event: ?error\\s+(?:data: ?)|(?:data: ?)?(?=\\{\"error\":))");

  /** The event of OpenAI's streams that has no text, but the numbers of tokens. */
  private static final Pattern USAGE =
      Pattern.compile("data:(?=.*\"choices\": ?\\[\\])(?=.*\"usage\": ?\\{)");

  private final Candidate server;
  private final ModelRequest request;
  private final WorkContext job;
  private final int maxAnswerSize;
  private final @Nullable OllamaAnswer translation;
  private final LineSeparators separators = new LineSeparators();
  private final long began = System.nanoTime();
  private @Nullable OutputStream output;

  /**
   * @param maxAnswerSize most bytes of an answer that is not streamed
   */
  ServerCall(Candidate server, ModelRequest request, WorkContext job, int maxAnswerSize) {
    this.server = server;
    this.request = request;
    this.job = job;
    this.maxAnswerSize = maxAnswerSize;
    this.translation =
        request.call().isOllama() && !server.state().isOllama() ? new OllamaAnswer(request) : null;
  }

  WorkResult answer() throws InterruptedException {
    Optional<ObjectNode> known = Optional.ofNullable(translation).flatMap(OllamaAnswer::known);
    if (known.isPresent()) {
      return WorkResult.json(known.get());
    }
    ModelRequest sent = translation == null ? request : OllamaRequest.toOpenAi(request);
    HttpEntity body = sent.bodyFor(server);
    try {
      Optional<EndpointResponse> whole =
          server.server().client().send(sent.url(), body, job.timeLeft(), this::read);
      return whole.isPresent() ? result(whole.get()) : WorkResult.WRITTEN;
    } catch (BodyTooLargeException tooLarge) {
      throw WorkFailedException.permanent("the model server: " + tooLarge.getMessage());
    } catch (AnswerErrorException failed) {
      throw lasting("the model server failed: " + failed.getMessage());
    } catch (ServerClient.HangException silent) {
      throw WorkFailedException.retryable("the model server has stopped answering");
    } catch (IOException fault) {
      server.server().watch().failed();
      String detail = "the model server " + BoundedHttpClient.describe(fault);
      // Such a server has done nothing, and may be back soon.
      throw fault instanceof ConnectException
          ? WorkFailedException.deferred(detail)
          : WorkFailedException.retryable(detail);
    }
  }

  /** The whole response; empty if it was written to the output. */
  private Optional<EndpointResponse> read(ClassicHttpResponse response) throws IOException {
    if (response.getCode() != OK || !request.isStreamed()) {
      return Optional.of(EndpointResponse.read(response, maxAnswerSize, job));
    }
    TokenMeter answer = new TokenMeter(Responses.content(response), System::nanoTime, began);
    String named = Responses.header(response, HttpHeaders.CONTENT_TYPE);
    String mediaType = EndpointResponse.isPresentable(named) ? named : "text/event-stream";
    if (translation != null) {
      translate(answer, translation);
    } else if (request.lacksUsage()) {
      copyEvents(answer, mediaType);
    } else {
      copy(answer, mediaType);
    }
    if (output == null) {
      throw new AnswerErrorException("its answer was empty");
    }
    learn(answer.time());
    return Optional.empty();
  }

  private void copy(InputStream answer, String mediaType) throws IOException {
    byte[] piece = new byte[PIECE_SIZE];
    for (int count = answer.read(piece); count >= 0; count = answer.read(piece)) {
      write(mediaType, Arrays.copyOf(piece, count));
    }
  }

  /** The client has not asked for the event with the usage, so that becomes a comment. */
  private void copyEvents(InputStream answer, String mediaType) throws IOException {
    InputStream buffered = new BufferedInputStream(answer, PIECE_SIZE);
    StringBuilder event = new StringBuilder();
    for (String line = line(buffered); line != null; line = line(buffered)) {
      event.append(USAGE.matcher(line).lookingAt() ? InferenceHandler.USAGE_COMMENT : "");
      event.append(line).append('\n');
      if (line.isBlank() || event.length() > MAX_LINE_LENGTH) {
        write(mediaType, event.toString().getBytes(UTF_8));
        event.setLength(0);
      }
    }
    write(mediaType, event.toString().getBytes(UTF_8));
  }

  private void translate(InputStream answer, OllamaAnswer translation) throws IOException {
    InputStream buffered = new BufferedInputStream(answer, PIECE_SIZE);
    for (String line = line(buffered); line != null; line = line(buffered)) {
      if (line.startsWith("data:")) {
        write(OllamaAnswer.STREAM, translation.next(line.substring("data:".length()).strip()));
      }
    }
    write(OllamaAnswer.STREAM, translation.end());
  }

  static @Nullable String line(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    int next = in.read();
    if (next < 0) {
      return null;
    }
    for (; next >= 0 && next != '\n'; next = in.read()) {
      if (line.size() == MAX_LINE_LENGTH) {
        throw new AnswerErrorException("a line of its answer is too long");
      }
      line.write(next);
    }
    return line.toString(UTF_8);
  }

  private void write(String mediaType, byte[] piece) throws IOException {
    server.server().watch().heard();
    if (piece.length == 0) {
      return;
    }
    if (output == null) {
      String beginning = new String(piece, UTF_8);
      if (ERROR.matcher(beginning).lookingAt()) {
        throw new AnswerErrorException(message(beginning));
      }
      output = job.output(mediaType);
    }
    output.write(JSON_LINES.matcher(mediaType).lookingAt() ? separators.escapeNext(piece) : piece);
  }

  private WorkResult result(EndpointResponse response) {
    if (!response.isSuccess()) {
      if (response.isRetryable() && !response.isLimit()) {
        server.server().watch().failed();
      }
      throw failure(response);
    }
    if (response.isWritten()) {
      return WorkResult.WRITTEN;
    }
    if (translation == null && !request.isGeneration()) {
      return new WorkResult(response.content());
    }
    try {
      JsonNode answer = JsonMapper.shared().readTree(response.content().bytes().array());
      if (request.isGeneration()) {
        learn(AnswerTime.of(answer, Duration.ofNanos(System.nanoTime() - began)));
      }
      return translation == null
          ? new WorkResult(response.content())
          : WorkResult.json(translation.whole(answer));
    } catch (JacksonException notJson) {
      throw WorkFailedException.retryable("the model server sent no JSON");
    } catch (IOException unusable) {
      throw WorkFailedException.retryable("the model server: " + unusable.getMessage());
    }
  }

  private void learn(AnswerTime time) {
    server.server().answered(server, request.conversation(), time);
  }

  /** The same request would fail here again, so only other machines get it. A batch has time. */
  private WorkFailedException lasting(String detail) {
    return WorkFailedException.unreachable(detail).after(Failure.MAX_RETRY_AFTER);
  }

  private WorkFailedException failure(EndpointResponse response) {
    if (KEY_REFUSED.contains(response.status())) {
      // The text may quote the key.
      return lasting(
          "the model server answered %s: it needs another grapevine.inference.key at this worker"
              .formatted(response.status()));
    }
    String body = new String(response.content().bytes().array(), UTF_8);
    // A known call for an unknown model gives 404 too, but with an error in the form of the API.
    if (NO_ROUTE.contains(response.status()) && error(body).isMissingNode()) {
      return lasting("its model server does not have this call; another kind of server may");
    }
    if (!response.isRetryable()) {
      return WorkFailedException.badInput(message(body));
    }
    String detail = "the model server answered %s: %s".formatted(response.status(), message(body));
    return response.isLimit() || response.status() == 503
        ? response.retry(detail, false)
        : lasting(detail);
  }

  /** The text of an error, which OpenAI's and Ollama's servers wrap differently. */
  private static String message(String body) {
    JsonNode error = error(body);
    String whole = body.isBlank() ? "without a reason" : body.strip();
    return error.path("message").stringValue(error.stringValue(whole));
  }

  /** The member {@code error} of a JSON body; a missing node for any other body. */
  private static JsonNode error(String body) {
    try {
      return JsonMapper.shared().readTree(ERROR.matcher(body).replaceFirst("")).path("error");
    } catch (JacksonException notJson) {
      return JsonMapper.shared().missingNode();
    }
  }

  /** The server says that it failed, or its answer is unusable. */
  private static final class AnswerErrorException extends IOException {
    AnswerErrorException(String message) {
      super(message);
    }
  }
}
