package io.grapevine.rest.binding;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.JsonToken;
import tools.jackson.core.util.JsonParserDelegate;

/**
 * Parses one request body and collects its validation errors. It limits the number of JSON tokens,
 * and rejects duplicate keys. Neither check applies inside a skipped value, such as a payload.
 */
final class BodyParser extends JsonParserDelegate implements RequestRecord.Errors {
  /**
   * The maximum number of JSON tokens per body. It is enough for 1,000 jobs with every option at
   * its limit.
   */
  static final int MAX_TOKENS = 500_000;

  private final String text;
  private final Map<String, PayloadError> errors = new LinkedHashMap<>();

  /** The keys seen so far in the current object at each nesting depth. */
  private final Map<Integer, Set<String>> names = new HashMap<>();

  private int tokens;

  BodyParser(JsonParser parser, String text) {
    super(parser);
    this.text = text;
  }

  @Override
  public @Nullable JsonToken nextToken() {
    if (++tokens > MAX_TOKENS) {
      throw ProblemException.of(
          ProblemType.CONTENT_TOO_LARGE, "The body has too many values. Send it in several parts.");
    }
    JsonToken token = super.nextToken();

    if (token == JsonToken.START_OBJECT) {
      names.remove(streamReadContext().getNestingDepth());
    } else if (token == JsonToken.PROPERTY_NAME
        && !namesAt(streamReadContext().getNestingDepth()).add(currentName())) {
      throw JsonBody.malformed(
          "The object has a duplicate key",
          currentTokenLocation(),
          streamReadContext().getParent().pathAsPointer());
    }
    return token;
  }

  @Override
  public @Nullable String nextName() {
    return nextToken() == JsonToken.PROPERTY_NAME ? currentName() : null;
  }

  @Override
  public @Nullable String nextStringValue() {
    return nextToken() == JsonToken.VALUE_STRING ? getString() : null;
  }

  /** The keys of the object that was just read, including those whose value is null. */
  Set<String> sentMembers() {
    return namesAt(streamReadContext().getNestingDepth() + 1);
  }

  private Set<String> namesAt(int depth) {
    return names.computeIfAbsent(depth, _ -> new LinkedHashSet<>());
  }

  /** Skips the current value, and returns it as it was sent. */
  String skipValue() {
    int start = (int) currentTokenLocation().getCharOffset();
    skipChildren();
    finishToken();
    return text.substring(start, (int) currentLocation().getCharOffset());
  }

  /** Reports an error. The path is relative to the value that was just read. */
  @Override
  public void add(String detail, Object... path) {
    if (!hasEnoughErrors()) {
      JsonPointer place = streamReadContext().pathAsPointer();
      for (Object step : path) {
        place = place.appendProperty(step.toString());
      }
      errors.putIfAbsent(place.toString(), new PayloadError(place.toString(), detail));
    }
  }

  @Override
  public boolean has(String member) {
    return !errors.isEmpty()
        && errors.containsKey(
            streamReadContext().pathAsPointer().appendProperty(member).toString());
  }

  @Override
  public ProblemException malformed(String sentence) {
    return JsonBody.malformed(sentence, null, streamReadContext().pathAsPointer());
  }

  /** Whether the maximum number of errors is reached, so that further validation can be skipped. */
  boolean hasEnoughErrors() {
    return errors.size() >= ValidationErrors.MAX_COUNT;
  }

  List<PayloadError> errors() {
    return List.copyOf(errors.values());
  }
}
