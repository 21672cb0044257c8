package io.grapevine.rest.binding;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.files.UserText;
import io.grapevine.job.data.JsonText;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/** Validates the JSON that clients send, and converts syntax errors to problem responses. */
public final class JsonBody {
  /** Parses single values, and rejects duplicate keys. */
  public static final JsonMapper VALUES =
      JsonMapper.builder(
              JsonFactory.builder()
                  .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                  .streamReadConstraints(depth(JsonText.MAX_DEPTH))
                  .build())
          .build();

  /**
   * Matches the parts of Jackson's messages that mean nothing to API clients: source references and
   * feature names.
   */
  private static final Pattern FOR_JAVA =
      Pattern.compile(
          " \\([^()]*\\[Source: .*]\\)|, from `[^`]*`"
              + "|: enable `[^`]*` to allow| \\(consider enabling `.*"
              + "| \\(not recognized as one since Feature '[^']*' not enabled for parser\\)");

  private JsonBody() {}

  static StreamReadConstraints depth(int most) {
    return StreamReadConstraints.builder().maxNestingDepth(most).build();
  }

  /**
   * Decodes a body.
   *
   * @throws ProblemException if it is not {@linkplain UserText text}
   */
  public static String text(byte[] body) {
    try {
      return UserText.of(body);
    } catch (IOException _) {
      throw notText();
    }
  }

  public static ProblemException notText() {
    return malformed("The body is not UTF-8. Save it with that encoding", null);
  }

  /** Returns why the text is not exactly one valid JSON value, or null if it is valid. */
  public static @Nullable String syntaxError(String value) {
    try (JsonParser parser =
        VALUES.tokenStreamFactory().createParser(ObjectReadContext.empty(), value)) {
      JsonToken first = parser.nextToken();
      parser.skipChildren();
      return first == null || parser.nextToken() != null ? "is not one JSON value" : null;
    } catch (JacksonException notJson) {
      return "is not one JSON value: " + describe(notJson);
    }
  }

  /** Returns the problem for a body that is not valid JSON. */
  public static ProblemException malformed(JacksonException notJson) {
    return malformed(describe(notJson), notJson.getLocation());
  }

  public static ProblemException malformed(String what, @Nullable TokenStreamLocation where) {
    return malformed(what, where, JsonPointer.empty());
  }

  /**
   * Returns a malformed JSON problem that points to a part of the body, such as one job in a list.
   */
  static ProblemException malformed(
      String what, @Nullable TokenStreamLocation where, JsonPointer part) {
    String place =
        where == null
            ? ""
            : " (line %s, column %s)".formatted(where.getLineNr(), where.getColumnNr());
    return ProblemException.of(
        ProblemType.MALFORMED_JSON,
        what + place + ".",
        part.matches()
            ? List.of()
            : ValidationErrors.forResponse(
                part.toString(), List.of(new PayloadError("", "is malformed"))));
  }

  private static String describe(JacksonException notJson) {
    if (notJson instanceof StreamConstraintsException) {
      // Jackson's message would give the limit of one parser, which allows for enclosing levels.
      return "The JSON exceeds a limit. It may be nested %s levels deep, with 1000 digits in a number and 50000 characters in a name"
          .formatted(JsonText.MAX_DEPTH);
    }
    return FOR_JAVA.matcher(String.valueOf(notJson.getOriginalMessage())).replaceAll("");
  }
}
