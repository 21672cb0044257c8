package io.grapevine.llm;

import io.grapevine.job.Content;
import java.util.Optional;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.json.JsonMapper;

/**
 * Finds an error in a response with a status of 2xx. LM Studio answers unknown endpoints that way,
 * and so does any server that fails after it has sent its headers. The body is read as a stream,
 * because embeddings can be large.
 */
final class ReportedError {
  private static final String NOT_JSON = "the response is not JSON, or is incomplete";

  /** The values of {@code status} in the Responses API with which there is no answer. */
  private static final Set<String> UNANSWERED =
      Set.of("failed", "cancelled", "queued", "in_progress");

  private static final Set<String> BROKEN_OFF = Set.of("error", "abort");

  private static final ObjectReader JSON =
      JsonMapper.shared().reader().without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  private ReportedError() {}

  /** Returns the message of the error, or empty if the body is one whole and successful answer. */
  static Optional<String> in(Content body) {
    if (!body.isJson()) {
      return Optional.of(NOT_JSON);
    }
    try (JsonParser parser = JSON.createParser(body.bytes().stream())) {
      if (parser.nextToken() == null) {
        return Optional.of(NOT_JSON);
      }
      Optional<String> error = inAnswer(parser);
      // A second value means that the server has streamed its response.
      return error.or(() -> parser.nextToken() == null ? Optional.empty() : Optional.of(NOT_JSON));
    } catch (JacksonException malformed) {
      return Optional.of(NOT_JSON);
    }
  }

  /** Reads the value at the parser, which is the whole response or one of its choices. */
  private static Optional<String> inAnswer(JsonParser parser) {
    if (!parser.isExpectedStartObjectToken()) {
      parser.skipChildren();
      return Optional.empty();
    }
    String error = null;
    String state = null;
    for (String name; (name = parser.nextName()) != null; ) {
      JsonToken token = parser.nextToken();
      String text = token == JsonToken.VALUE_STRING ? parser.getString() : "";
      if (name.equals("error") && token != JsonToken.VALUE_NULL) {
        JsonNode value = JSON.readTree(parser);
        error = value.path("message").stringValue(value.stringValue(value.toString()));
      } else if (name.equals("choices") && token == JsonToken.START_ARRAY) {
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          error = inAnswer(parser).orElse(error);
        }
      } else if ((name.equals("status") && UNANSWERED.contains(text))
          || (name.equals("finish_reason") && BROKEN_OFF.contains(text))
          || (name.equals("object") && text.equals("error"))) {
        state = "its %s is %s".formatted(name, text);
      } else {
        parser.skipChildren();
      }
    }
    return Optional.ofNullable(error != null ? error : state);
  }
}
