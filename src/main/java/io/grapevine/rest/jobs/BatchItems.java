package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.PayloadError;
import io.grapevine.job.BatchItem;
import io.grapevine.job.CommonMembers;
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
  private static final int COUNT_MAX = 100_000;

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
        null, content(null, endsWithBreak ? lines.subList(0, lines.size() - 1) : lines));
  }

  /**
   * Reads a body of the form {@code {"type":"echo","items":[…]}}. A further member {@code common}
   * is an object with members that each item has besides its own.
   *
   * @throws ProblemException if it has another form or an item is wrong
   */
  static BatchItems ofDocument(byte[] body) {
    Map<String, String> members = JsonBody.members(body);
    JsonNode type = JsonBody.VALUES.readTree(members.getOrDefault("type", "null"));
    String items = members.getOrDefault("items", "");
    String common = members.get("common");
    if (!Set.of("type", "common", "items").containsAll(members.keySet())
        || (common != null && !common.startsWith("{"))
        || !(type.isString() || type.isNull())
        || !items.startsWith("[")) {
      throw ProblemException.of(
          ProblemType.INVALID_BATCH,
          "A batch has the members type, a string; common, an object; and items, an array."
              + " Options are in the query.");
    }
    return new BatchItems(
        type.isNull() ? null : type.asString(),
        content(common, JsonBody.elements(items, COUNT_MAX + 1)));
  }

  private static Content content(@Nullable String common, List<String> items) {
    if (items.isEmpty()) {
      throw ProblemException.of(
          ProblemType.INVALID_BATCH, "The batch has no items. Send one JSON value per line.");
    }
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    byte[] shared = common == null ? null : JsonText.onOneLine(common.getBytes(UTF_8));
    if (shared != null) {
      content.writeBytes(shared);
      content.write('\n');
    }
    long total = 0;
    for (int i = 0; i < items.size(); i++) {
      byte[] item = items.get(i).getBytes(UTF_8);
      total += item.length + (shared == null ? 0 : shared.length);
      String objection =
          i == COUNT_MAX
              ? "is one too many: a batch has at most " + COUNT_MAX
              : total > CommonMembers.TOTAL_SIZE_MAX
                  ? "is one too many: all items have at most "
                      + CommonMembers.TOTAL_SIZE_MAX
                      + " bytes"
                  : objection(shared, item);
      if (objection != null) {
        throw ValidationErrors.invalidItems(List.of(new PayloadError("/" + i, objection)));
      }
      content.writeBytes(JsonText.onOneLine(item));
      content.write('\n');
    }
    return Content.of(
        shared == null ? ShareFormat.ITEMS_MEDIA_TYPE : ShareFormat.COMMON_ITEMS_MEDIA_TYPE,
        content.toByteArray());
  }

  /** Why an item is wrong; null if it is not. A member that is also a common one is there twice. */
  private static @Nullable String objection(byte @Nullable [] common, byte[] own) {
    if (common != null && own[0] != '{') {
      return "is no object, so it cannot have the common members";
    }
    byte[] item = common == null ? own : CommonMembers.join(common, JsonText.onOneLine(own));
    return item.length > BatchItem.SIZE_MAX
        ? "has more than " + BatchItem.SIZE_MAX + " bytes"
        : JsonBody.objection(new String(item, UTF_8));
  }
}
