package io.grapevine.llm;

import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Finds the URLs in a request that a model server might fetch, even from a private network (SSRF).
 *
 * <p>Servers keep adding kinds of content parts. So a URL counts wherever it stands, except in the
 * members that are known to hold text or the client's own data.
 */
final class RemoteUrls {
  /** The members whose strings are text. Objects in them are content parts, and are searched. */
  private static final Set<String> TEXT =
      words(
          "text texts content prompt input output system instructions instruction query documents"
              + " suffix stop refusal reasoning reasoning_content thinking summary title name"
              + " description model user");

  /** The members of a request that hold the client's own data, such as a JSON schema. */
  private static final Set<String> REQUEST_DATA =
      words(
          "response_format text metadata json_schema grammar regex structured_outputs guided_json"
              + " guided_choice guided_regex chat_template_kwargs functions");

  /** The same for the items of a list, such as messages and tools. */
  private static final Set<String> ITEM_DATA =
      words(
          "tool_calls function_call arguments annotations action function parameters input_schema");

  /** These members may hold only data: URLs, because SGLang also reads local paths from them. */
  private static final Pattern URL_MEMBER =
      Pattern.compile("(.*_)?urls?|(image|audio|video)(s|_data)?");

  private static final Pattern MEDIA_TYPE =
      Pattern.compile("(input_)?(image|audio|video|file)(_url)?");

  /** URL parsers skip leading blanks, and Python's also skips tabs and line breaks anywhere. */
  private static final Pattern URL =
      Pattern.compile(
          "(?i)[\\x00-\\x20]*+(https?:|file:|[a-z][a-z0-9+.\\t\\r\\n-]*+:[\\t\\r\\n]*+/)");

  /** What the strings at a place in the request may be. */
  private enum Place {
    TEXT,
    DATA_URL,
    OTHER
  }

  private RemoteUrls() {}

  static boolean areIn(JsonNode request) {
    return request.has("mcp_servers") || inMembers(request, REQUEST_DATA, /* isMedia= */ false);
  }

  /**
   * @param isMedia whether the object is within a part such as an image, where nothing is text
   */
  private static boolean inMembers(JsonNode object, Set<String> skipped, boolean isMedia) {
    boolean hasNoText =
        isMedia || MEDIA_TYPE.matcher(object.path("type").stringValue("")).matches();
    for (Map.Entry<String, JsonNode> member : object.properties()) {
      String name = member.getKey().toLowerCase(Locale.ROOT);
      Place place = Place.OTHER;
      if (URL_MEMBER.matcher(name).matches()) {
        place = Place.DATA_URL;
      } else if (TEXT.contains(name) && !hasNoText) {
        place = Place.TEXT;
      }
      if ((hasNoText || !skipped.contains(name))
          && inValue(member.getValue(), place, Set.of(), hasNoText || place == Place.DATA_URL)) {
        return true;
      }
    }
    return false;
  }

  private static boolean inValue(
      JsonNode value, Place place, Set<String> skipped, boolean isMedia) {
    if (value.isArray()) {
      return value.valueStream().anyMatch(item -> inValue(item, place, ITEM_DATA, isMedia));
    }
    if (!value.isString()) {
      return inMembers(value, skipped, isMedia);
    }
    return switch (place) {
      case TEXT -> false;
      case DATA_URL -> !value.stringValue().startsWith("data:");
      case OTHER -> URL.matcher(value.stringValue()).lookingAt();
    };
  }

  private static Set<String> words(String text) {
    return Set.of(text.split(" ", -1));
  }
}
