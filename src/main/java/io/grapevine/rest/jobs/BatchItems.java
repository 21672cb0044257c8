package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.PayloadError;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Content;
import io.grapevine.job.JsonText;
import io.grapevine.job.ShareFormat;
import io.grapevine.rest.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The items of a batch.
 *
 * @param type of the items, if the body names it
 * @param content one item per line
 */
record BatchItems(@Nullable String type, Content content) {
  /** Most items of one request. */
  private static final int COUNT_MAX = 10_000;

  /**
   * Reads a body with one item per line.
   *
   * @throws ProblemException if an item is wrong; names the first such item
   */
  static BatchItems ofLines(byte[] body) {
    // The last part has all lines that are too many.
    List<String> lines = Arrays.asList(JsonBody.text(body).split("\n", COUNT_MAX + 2));
    boolean endsWithBreak = lines.getLast().isEmpty();
    return new BatchItems(
        null, content(endsWithBreak ? lines.subList(0, lines.size() - 1) : lines));
  }

  /**
   * Reads a body of the form {@code {"type":"echo","items":[…]}}.
   *
   * @throws ProblemException if it has another form or an item is wrong
   */
  static BatchItems ofDocument(byte[] body) {
    Map<String, String> members = JsonBody.members(body);
    JsonNode type = JsonBody.VALUES.readTree(members.getOrDefault("type", "null"));
    String items = members.getOrDefault("items", "");
    if (!Set.of("type", "items").containsAll(members.keySet())
        || !(type.isString() || type.isNull())
        || !items.startsWith("[")) {
      throw ProblemException.of(
          ProblemType.INVALID_BATCH,
          "A batch has the members type, a string, and items, an array. Options are in the query.");
    }
    return new BatchItems(
        type.isNull() ? null : type.asString(), content(JsonBody.elements(items, COUNT_MAX + 1)));
  }

  private static Content content(List<String> items) {
    if (items.isEmpty()) {
      throw ProblemException.of(
          ProblemType.INVALID_BATCH, "The batch has no items. Send one JSON value per line.");
    }
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (int i = 0; i < items.size(); i++) {
      byte[] item = items.get(i).getBytes(UTF_8);
      String objection =
          i == COUNT_MAX
              ? "is one too many: a batch has at most " + COUNT_MAX
              : item.length > BatchItem.SIZE_MAX
                  ? "has more than " + BatchItem.SIZE_MAX + " bytes"
                  : JsonBody.objection(items.get(i));
      if (objection != null) {
        throw ValidationErrors.invalidItems(List.of(new PayloadError("/" + i, objection)));
      }
      content.writeBytes(JsonText.onOneLine(item));
      content.write('\n');
    }
    return Content.of(ShareFormat.ITEMS_MEDIA_TYPE, content.toByteArray());
  }
}
