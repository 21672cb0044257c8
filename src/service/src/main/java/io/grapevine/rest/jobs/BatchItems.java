package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.JobTrees;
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
 */
record BatchItems(
    @Nullable WorkType type,
    @NotNull(message = "is required: a list of payloads") List<RawJson> items)
    implements RequestRecord {

  /**
   * Reads a body with one item per line.
   *
   * @throws ProblemException for the first invalid item
   */
  static Content ofLines(byte[] body) {
    try (var _ = RequestBinder.reserveFor(body.length)) {
      String text = JsonBody.text(body);
      Writer lines = new Writer(body.length);
      for (int start = 0, end; start < text.length(); start = end + 1) {
        end = text.indexOf('\n', start);
        end = end < 0 ? text.length() : end;
        lines.add(text.substring(start, end));
      }
      return lines.content();
    }
  }

  @Override
  public ProblemException refusal(List<PayloadError> errors) {
    return ProblemException.of(
        ProblemType.INVALID_BATCH,
        "A batch has the fields type (a string) and items (an array). Put options in the query"
            + " string.",
        ValidationErrors.forResponse("", errors));
  }

  /**
   * The payload of the batch, with one item per line.
   *
   * @throws ProblemException if an item is invalid
   */
  Content content() {
    int size = items.stream().mapToInt(item -> item.text().length() + 1).sum();
    try (var _ = RequestBinder.reserveFor(size)) {
      Writer lines = new Writer(size);
      items.forEach(item -> lines.add(item.text()));
      return lines.content();
    }
  }

  /** Checks items one by one, and writes them as the payload of a batch. */
  private static final class Writer {
    private final ByteArrayOutputStream out;
    private int count;

    Writer(int bodySize) {
      this.out = new ByteArrayOutputStream(bodySize + 1);
    }

    void add(String text) {
      byte[] line = JsonText.onOneLine(text.getBytes(UTF_8));
      String objection = objection(text, line);
      if (objection != null) {
        throw ValidationErrors.invalidItems(List.of(new PayloadError("/" + count, objection)));
      }
      count++;
      out.writeBytes(line);
      out.write('\n');
    }

    private @Nullable String objection(String text, byte[] line) {
      if (count == JobTrees.MAX_JOBS) {
        return "exceeds the item limit: a batch has at most " + JobTrees.MAX_JOBS;
      }
      if (line.length > ChildList.MAX_ITEM_SIZE) {
        return "has more than " + ChildList.MAX_ITEM_SIZE + " bytes";
      }
      return JsonBody.syntaxError(text);
    }

    Content content() {
      if (count == 0) {
        throw ProblemException.of(
            ProblemType.INVALID_BATCH, "The batch has no items. Send one JSON value per line.");
      }
      return Content.of(ListTypes.ITEMS, out.toByteArray());
    }
  }
}
