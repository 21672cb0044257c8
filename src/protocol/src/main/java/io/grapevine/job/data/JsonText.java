package io.grapevine.job.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.io.JsonStringEncoder;
import tools.jackson.core.json.JsonFactory;

/** Checks and formats JSON (RFC 8259) as text. */
public final class JsonText {
  /** The maximum nesting depth of a payload or result, which matches Jackson's default limit. */
  public static final int MAX_DEPTH = 500;

  /** Limits only the nesting depth, because callers have already checked the size of the text. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH + 1)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .build();

  /**
   * The most characters that a streaming parser buffers for one token. Jackson checks its lower
   * limits for names and numbers only once it has buffered them whole.
   */
  private static final int MAX_TOKEN_LENGTH = 1 << 20;

  private static final JsonFactory STREAMS = streams(MAX_TOKEN_LENGTH);
  private static final JsonFactory LONG_STRINGS = streams(Integer.MAX_VALUE);

  private JsonText() {}

  private static JsonFactory streams(int maxTokenLength) {
    return JsonFactory.builder()
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxNestingDepth(MAX_DEPTH + 1)
                .maxStringLength(maxTokenLength)
                .build())
        .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
        .build();
  }

  /**
   * Creates a streaming parser for JSON of any size, whose memory is bounded. A string value may
   * have any length if the caller does not read it. For input that is not on the heap, bytes that
   * are invalid in the charset cause an error.
   */
  public static JsonParser parser(Bytes text, Charset charset) {
    return parser(STREAMS, text, charset);
  }

  private static JsonParser parser(JsonFactory factory, Bytes text, Charset charset) {
    // Input on the heap is parsed from a String, because allocating a Reader's buffers would
    // dominate the parse time of small documents.
    return text.source() == null
        ? factory.createParser(ObjectReadContext.empty(), new String(text.array(), charset))
        : factory.createParser(
            ObjectReadContext.empty(), new InputStreamReader(text.stream(), charset.newDecoder()));
  }

  /**
   * Creates a parser that reads strings of any length. The caller must have passed the text through
   * {@link #parser}, and have reserved the memory for its strings.
   */
  public static JsonParser unboundedParser(Bytes text) {
    return parser(LONG_STRINGS, text, UTF_8);
  }

  /** Whether a text of any size is exactly one JSON value in UTF-8. */
  public static boolean isWellFormed(Bytes text) throws IOException {
    try (JsonParser parser = parser(text, UTF_8)) {
      return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
    } catch (JacksonIOException unreadable) {
      if (unreadable.getCause() instanceof CharacterCodingException) {
        return false;
      }
      throw unreadable.getCause();
    } catch (JacksonException malformed) {
      return false;
    }
  }

  /** Whether the text is null, or a list without other values. */
  public static boolean hasOnlyNulls(Bytes text) {
    try (JsonParser parser = parser(text, UTF_8)) {
      JsonToken token = parser.nextToken();
      if (token != JsonToken.START_ARRAY) {
        return token == JsonToken.VALUE_NULL && parser.nextToken() == null;
      }
      do {
        token = parser.nextToken();
      } while (token == JsonToken.VALUE_NULL);
      return token == JsonToken.END_ARRAY && parser.nextToken() == null;
    } catch (JacksonException _) {
      return false;
    }
  }

  /**
   * Extracts the named members of a JSON object of any size, as strings. The map is empty if the
   * text is not an object.
   *
   * @param names the names of members whose values are neither objects nor arrays
   * @throws JacksonException if such a value has more than a million characters
   */
  public static Map<String, String> members(Bytes text, Set<String> names) {
    Map<String, String> members = new LinkedHashMap<>();
    try (JsonParser parser = parser(text, UTF_8)) {
      boolean isObject = parser.nextToken() == JsonToken.START_OBJECT;
      while (isObject && parser.nextToken() != JsonToken.END_OBJECT) {
        String name = parser.currentName();
        if (parser.nextToken() != JsonToken.VALUE_NULL && names.contains(name)) {
          members.put(name, parser.getString());
        }
        parser.skipChildren();
      }
    }
    return members;
  }

  /** Whether the bytes are UTF-8 and exactly one JSON value within {@link #MAX_DEPTH}. */
  public static boolean isValue(byte[] text) {
    return isValue(text, MAX_DEPTH);
  }

  /**
   * Whether the bytes are valid UTF-8 and contain exactly one JSON value, nested at most {@code
   * maxDepth} levels deep.
   */
  public static boolean isValue(byte[] text, int maxDepth) {
    try (JsonParser parser =
        FACTORY.createParser(
            ObjectReadContext.empty(),
            UTF_8.newDecoder().decode(ByteBuffer.wrap(text)).toString())) {
      int depth = 0;
      int values = 0;
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token.isStructStart()) {
          depth++;
        } else if (token.isStructEnd()) {
          depth--;
        }
        values += depth == 0 ? 1 : 0;
        if (depth > maxDepth || values > 1) {
          return false;
        }
      }
      return values == 1;
    } catch (CharacterCodingException | JacksonException notJson) {
      return false;
    }
  }

  /**
   * Replaces line breaks and tabs with spaces. This is safe because valid JSON has them only
   * between tokens.
   */
  public static byte[] onOneLine(byte[] text) {
    byte[] flat = text.clone();
    for (int i = 0; i < flat.length; i++) {
      if (flat[i] == '\n' || flat[i] == '\r' || flat[i] == '\t') {
        flat[i] = ' ';
      }
    }
    return flat;
  }

  /**
   * Quotes and escapes a string as JSON. Unpaired surrogates become question marks when the result
   * is encoded.
   */
  public static String quoted(String text) {
    StringBuilder out = new StringBuilder(text.length() + 2).append('"');
    JsonStringEncoder.getInstance().quoteAsString(text, out);
    return out.append('"').toString();
  }

  /**
   * Returns the offset at which a value ends, given the offsets of its start and of the next token.
   * A parser knows the end of a string only after buffering it.
   */
  public static long endOfValue(Bytes text, long start, long nextToken) {
    long end = nextToken;
    while (true) {
      byte[] tail = text.slice(Math.max(start, end - Bytes.MAX_PIECE), end).array();
      for (int at = tail.length - 1; at >= 0; at--, end--) {
        if (" \t\r\n,".indexOf(tail[at]) < 0) {
          return end;
        }
      }
    }
  }
}
