package io.grapevine.llm.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.JsonText;
import io.grapevine.job.data.KeyedDigest;
import io.grapevine.job.message.Subtype;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.llm.worker.InferenceHandler;
import io.grapevine.llm.worker.ModelCall;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;

/**
 * A call to a language model.
 *
 * @param conversation the same for all calls of a conversation at this peer; absent if the call has
 *     no message of a user
 * @param isStreamed whether the client wants the answer piece by piece
 * @param payload of the job: the path, and the body as the client sent it
 */
record InferenceCall(
    String url, String model, @Nullable Digest conversation, boolean isStreamed, Content payload) {
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              // Long strings are skipped, not read.
              StreamReadConstraints.builder()
                  .maxNestingDepth(JsonText.MAX_DEPTH)
                  .maxStringLength(Bytes.MAX_PIECE)
                  .build())
          .build();

  /**
   * Reads the body of a call as a stream, since images can give it any size.
   *
   * @param url path of the call
   * @param key makes the names of conversations, which then tell nothing of what is said
   * @throws ProblemException if the body is not a JSON object that names a model
   */
  static InferenceCall read(String url, Bytes body, Bytes key) throws IOException {
    String model = "";
    Bytes opening = null;
    ModelCall call = ModelCall.at(url).orElseThrow();
    boolean isStreamed = call.isOllama();
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), body.stream())) {
      if (parser.nextToken() != JsonToken.START_OBJECT || isWide(body.slice(0, 4).array())) {
        throw malformed("The body is not a JSON object in UTF-8.");
      }
      long start = start(parser);
      while (parser.nextToken() != JsonToken.END_OBJECT) {
        String member = parser.currentName();
        JsonToken value = parser.nextToken();
        switch (member) {
          case "model" -> model = textOr(model, value, parser);
          case "name" -> // Ollama's /api/show allows that instead.
              model = model.isEmpty() ? textOr("", value, parser) : model;
          case "messages", "input" -> opening = opening(parser, body);
          case "stream" -> isStreamed = value.isBoolean() ? parser.getBooleanValue() : isStreamed;
          default -> {}
        }
        parser.skipChildren();
      }
      long end = end(parser);
      if (parser.nextToken() != null) {
        throw malformed("There is more after the end of the object.");
      }
      if (!Subtype.isName(model)) {
        throw ProblemException.of(
            ProblemType.INVALID_REQUEST,
            "The member model must be the name of a language model, as text.");
      }
      Digest conversation = opening == null ? null : conversation(key, model, opening);
      return new InferenceCall(
          url,
          model,
          conversation,
          isStreamed && call.kind() == ModelCall.Kind.GENERATION,
          payload(url, conversation, body.slice(start, end)));
    } catch (JacksonException notJson) {
      throw JsonBody.malformed(notJson);
    }
  }

  /**
   * What the job requires. No worker has the attribute of the conversation: the scheduler prefers
   * the one that had the latest job with the same soft requirements.
   */
  Requirements requirements() {
    Requirement ofModel = InferenceHandler.requirementFor(model);
    return new Requirements(
        call().kind() == ModelCall.Kind.LOOKUP
            ? List.of(ofModel, InferenceHandler.SHOW)
            : List.of(ofModel),
        conversation == null
            ? List.of()
            : List.of(new Requirement("conversation", Comparison.EQUALS, conversation.hex())));
  }

  ModelCall call() {
    return ModelCall.at(url).orElseThrow();
  }

  private static String textOr(String other, JsonToken value, JsonParser parser) {
    boolean isText = value == JsonToken.VALUE_STRING && !parser.getString().isEmpty();
    return isText ? parser.getString() : other;
  }

  /** Jackson also reads UTF-16 and UTF-32, in which every JSON text begins with a zero byte. */
  private static boolean isWide(byte[] body) {
    return body.length > 3 && (body[0] == 0 || body[1] == 0 || body[2] == 0 || body[3] == 0);
  }

  private static ProblemException malformed(String detail) {
    return ProblemException.of(ProblemType.MALFORMED_JSON, detail);
  }

  /** The messages up to the first one of the user; null if there is none. */
  private static @Nullable Bytes opening(JsonParser parser, Bytes body) {
    long start = start(parser);
    Bytes opening = null;
    if (parser.currentToken() != JsonToken.START_ARRAY) {
      return null;
    }
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (opening == null && isOfUser(parser)) {
        opening = body.slice(start, end(parser));
      }
      parser.skipChildren();
    }
    return opening;
  }

  /** Reads a message to its end. */
  private static boolean isOfUser(JsonParser parser) {
    boolean isOfUser = false;
    if (parser.currentToken() == JsonToken.START_OBJECT) {
      while (parser.nextToken() != JsonToken.END_OBJECT) {
        String member = parser.currentName();
        JsonToken value = parser.nextToken();
        isOfUser |=
            member.equals("role")
                && value == JsonToken.VALUE_STRING
                && parser.getString().equals("user");
        parser.skipChildren();
      }
    }
    return isOfUser;
  }

  private static long start(JsonParser parser) {
    return parser.currentTokenLocation().getByteOffset();
  }

  private static long end(JsonParser parser) {
    return parser.currentLocation().getByteOffset();
  }

  private static Digest conversation(Bytes key, String model, Bytes opening) throws IOException {
    KeyedDigest digest = new KeyedDigest(key);
    digest.add(Bytes.wrap((model + "\n").getBytes(UTF_8)));
    digest.add(opening, () -> {});
    return digest.finish();
  }

  private static Content payload(String url, @Nullable Digest conversation, Bytes body)
      throws IOException {
    String key = conversation == null ? "" : ",\"conversation\":\"" + conversation.hex() + "\"";
    Bytes before = Bytes.wrap("{\"url\":\"%s\"%s,\"body\":".formatted(url, key).getBytes(UTF_8));
    Bytes payload = before.followedBy(body).followedBy(Bytes.wrap(new byte[] {'}'}));
    return Content.of(Content.JSON, payload, () -> {});
  }
}
