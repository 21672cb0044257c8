package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * A job submission that was spooled to disk, split into its options and its payload.
 *
 * @param options the request body, with a placeholder instead of the payload
 * @param payload one JSON value in UTF-8, without duplicate keys
 */
record LargeJob(Bytes options, Bytes payload) {
  /** The maximum size of the body outside the payload, far more than valid options need. */
  private static final int MAX_OPTIONS_SIZE = 1 << 20;

  /** The estimated heap overhead of one member name in a set, in bytes. */
  private static final int NAME_BYTES = 100;

  /** Member names may use this many bytes of heap without a reservation. */
  private static final int NAMES_FREE = 256 << 10;

  /**
   * Finds the payload, and checks it.
   *
   * @throws ProblemException if the body is not a JSON object, or its options are too large
   */
  static LargeJob of(Bytes body) {
    long start = 0;
    long end = 0;
    // In ISO 8859-1, character offsets equal byte offsets.
    try (JsonParser parser = JsonText.parser(body, ISO_8859_1)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw JsonBody.malformed("The body is not a JSON object", null);
      }
      while (end == 0 && parser.nextToken() != JsonToken.END_OBJECT) {
        boolean isPayload = parser.currentName().equals("payload");
        parser.nextToken();
        long place = parser.currentTokenLocation().getCharOffset();
        parser.skipChildren();
        if (isPayload) {
          parser.nextToken();
          start = place;
          end = JsonText.endOfValue(body, start, parser.currentTokenLocation().getCharOffset());
        }
      }
    } catch (JacksonException notJson) {
      throw JsonBody.malformed(notJson);
    }
    if (body.size() - (end - start) > MAX_OPTIONS_SIZE) {
      throw ProblemException.of(
          ProblemType.CONTENT_TOO_LARGE,
          "The job has more than %s bytes outside of its payload.".formatted(MAX_OPTIONS_SIZE));
    }
    Bytes filler = Bytes.wrap(end == 0 ? new byte[0] : new byte[] {'0'});
    Bytes payload = body.slice(start, end);
    check(payload);
    return new LargeJob(
        body.slice(0, start).followedBy(filler).followedBy(body.slice(end, body.size())),
        payload.isLarge() ? payload : Bytes.wrap(payload.array()));
  }

  /** Checks that a raw payload which claims to be JSON is one valid value. */
  static void checkValue(Bytes payload) {
    check(payload);
    try (JsonParser parser = JsonText.parser(payload, UTF_8)) {
      if (parser.nextToken() == null || parser.skipChildren().nextToken() != null) {
        throw JsonBody.malformed("The body is not one JSON value", null);
      }
    }
  }

  /**
   * Validates the payload, doubling the memory reservation until it is large enough. Jackson's own
   * detection of duplicate keys would use unbounded memory.
   */
  private static void check(Bytes payload) {
    for (long maxHeap = NAMES_FREE; ; maxHeap *= 2) {
      try (var _ = HeapBudget.PARSING.reserve(maxHeap - NAMES_FREE)) {
        if (checkWithin(maxHeap, payload)) {
          return;
        }
      }
    }
  }

  /**
   * Checks syntax, depth and duplicate keys. Returns false if the member names need more than
   * {@code maxHeap} bytes.
   */
  private static boolean checkWithin(long maxHeap, Bytes payload) {
    Deque<Set<String>> open = new ArrayDeque<>();
    long used = 0;
    try (JsonParser parser = JsonText.parser(payload, UTF_8)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (parser.streamReadContext().getNestingDepth() > JsonText.MAX_DEPTH) {
          throw JsonBody.malformed("The payload is nested too deeply", null);
        }
        switch (token) {
          case START_OBJECT -> open.push(new HashSet<>());
          case END_OBJECT -> used -= open.pop().stream().mapToLong(LargeJob::weight).sum();
          case PROPERTY_NAME -> {
            if (!open.element().add(parser.currentName())) {
              throw JsonBody.malformed(
                  "The payload has a duplicate key", parser.currentTokenLocation());
            }
            used += weight(parser.currentName());
          }
          default -> {}
        }
        if (used > maxHeap) {
          return false;
        }
      }
      return true;
    } catch (JacksonException notJson) {
      throw notJson.getCause() instanceof CharacterCodingException
          ? JsonBody.notText()
          : JsonBody.malformed(notJson);
    }
  }

  private static long weight(String name) {
    return NAME_BYTES + 2L * name.length();
  }
}
