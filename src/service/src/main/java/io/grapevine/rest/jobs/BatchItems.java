package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.CommonMembers;
import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.JsonText;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.binding.RawJson;
import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import jakarta.validation.constraints.NotNull;
import java.io.ByteArrayOutputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The items of a batch, as a JSON document.
 *
 * @param type the work type of the items; null if it is given in the query string
 * @param common an object with the members that all items share
 */
record BatchItems(
    @Nullable WorkType type,
    @Nullable RawJson common,
    @NotNull(message = "is required: a list of payloads") List<RawJson> items)
    implements RequestRecord {
  BatchItems {
    common = RawJson.NULL.equals(common) ? null : common;
  }

  /**
   * Reads a body with one item per line.
   *
   * @throws ProblemException for the first invalid item
   */
  static Content ofLines(byte[] body) {
    try (var _ = RequestBinder.reserveFor(body.length)) {
      String text = JsonBody.text(body);
      Writer lines = new Writer(body.length, null);
      for (int start = 0, end; start < text.length(); start = end + 1) {
        end = text.indexOf('\n', start);
        end = end < 0 ? text.length() : end;
        lines.add(text.substring(start, end));
      }
      return lines.content();
    }
  }

  @Override
  public void check(Errors errors) {
    if (common != null && !common.text().startsWith("{")) {
      errors.add("must be an object", "common");
    }
  }

  @Override
  public ProblemException refusal(List<PayloadError> errors) {
    return ProblemException.of(
        ProblemType.INVALID_BATCH,
        "A batch has the fields type (a string), common (an object) and items (an array). Put"
            + " options in the query string.",
        ValidationErrors.forResponse("", errors));
  }

  /**
   * The payload of the batch, with one item per line.
   *
   * @throws ProblemException if an item is invalid
   */
  Content content() {
    int size = items.stream().mapToInt(item -> item.text().length() + 1).sum();
    try (var _ = RequestBinder.reserveFor(size + (common == null ? 0L : common.text().length()))) {
      Writer lines = new Writer(size, common == null ? null : common.text());
      items.forEach(item -> lines.add(item.text()));
      return lines.content();
    }
  }

  /** Checks items one by one, and writes them as the payload of a batch. */
  private static final class Writer {
    private final ByteArrayOutputStream out;
    private final byte @Nullable [] common;
    private int count;
    private long size;

    /**
     * @param common a JSON object with the members that all items share; null if there are none
     */
    Writer(int bodySize, @Nullable String common) {
      this.out = new ByteArrayOutputStream(bodySize + 1);
      this.common = common == null ? null : JsonText.onOneLine(common.getBytes(UTF_8));
      if (this.common != null) {
        write(this.common);
      }
    }

    void add(String text) {
      byte[] own = JsonText.onOneLine(text.getBytes(UTF_8));
      String objection = objection(text, own);
      if (objection != null) {
        throw ValidationErrors.invalidItems(List.of(new PayloadError("/" + count, objection)));
      }
      count++;
      write(own);
    }

    private @Nullable String objection(String text, byte[] own) {
      if (count == JobTrees.MAX_JOBS) {
        return "exceeds the item limit: a batch has at most " + JobTrees.MAX_JOBS;
      }
      if (common != null && !text.startsWith("{")) {
        return "must be an object, since the batch has common members";
      }
      byte[] whole = common == null ? own : CommonMembers.join(common, own);
      size += whole.length;
      if (whole.length > ChildList.MAX_ITEM_SIZE) {
        return "has more than " + ChildList.MAX_ITEM_SIZE + " bytes";
      }
      if (size > CommonMembers.MAX_TOTAL_SIZE) {
        return "exceeds the size limit: including their common members, the items may total at most %s bytes"
            .formatted(CommonMembers.MAX_TOTAL_SIZE);
      }
      return JsonBody.syntaxError(common == null ? text : new String(whole, UTF_8));
    }

    private void write(byte[] line) {
      out.writeBytes(line);
      out.write('\n');
    }

    Content content() {
      if (count == 0) {
        throw ProblemException.of(
            ProblemType.INVALID_BATCH, "The batch has no items. Send one JSON value per line.");
      }
      return Content.of(
          common == null ? ListTypes.ITEMS : ListTypes.COMMON_ITEMS, out.toByteArray());
    }
  }
}
