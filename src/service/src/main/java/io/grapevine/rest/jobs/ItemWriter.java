package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.data.JsonText;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Checks the items of a batch one by one, and writes each as a line of JSON. It remembers where
 * each item stood in the request, so that a refusal can name its line or row.
 */
final class ItemWriter {
  /** Each row repeats the names of its columns, so the items can be much larger than a table. */
  private static final long MAX_BYTES = 256L << 20;

  private final OutputStream out;
  private final String unit;
  private final List<Integer> numbers = new ArrayList<>();
  private long bytes;

  /**
   * @param unit what the numbers count, such as "line"
   */
  ItemWriter(OutputStream out, String unit) {
    this.out = out;
    this.unit = unit;
  }

  /** Adds an item for each line that is not blank. */
  void addLines(String text, UnaryOperator<String> toJson) throws IOException {
    int number = 1;
    for (Iterator<String> lines = text.lines().iterator(); lines.hasNext(); number++) {
      String line = lines.next();
      if (!line.isBlank()) {
        add(toJson.apply(line), number);
      }
    }
  }

  /**
   * @throws ProblemException if the item is invalid
   */
  void add(String json, int number) throws IOException {
    byte[] line = JsonText.onOneLine(json.getBytes(UTF_8));
    numbers.add(number);
    bytes += line.length;
    String objection = objection(json, line);
    if (objection != null) {
      throw refusal(List.of(new PayloadError("/" + (numbers.size() - 1), objection)));
    }
    out.write(line);
    out.write('\n');
  }

  private @Nullable String objection(String json, byte[] line) {
    if (numbers.size() > JobTrees.MAX_JOBS) {
      return "exceeds the item limit: a batch has at most " + JobTrees.MAX_JOBS;
    }
    if (line.length > ChildList.MAX_ITEM_SIZE) {
      return "has more than " + ChildList.MAX_ITEM_SIZE + " bytes";
    }
    if (bytes > MAX_BYTES) {
      return "exceeds the size limit: the items have at most " + MAX_BYTES + " bytes as JSON";
    }
    return JsonBody.syntaxError(json);
  }

  void requireItems() {
    if (numbers.isEmpty()) {
      throw ProblemException.of(ProblemType.INVALID_BATCH, "The batch has no items.");
    }
  }

  /** Returns the problem for errors whose pointers begin with the index of an item. */
  ProblemException refusal(List<PayloadError> errors) {
    return ValidationErrors.invalidItems(
        errors, index -> " (%s %s)".formatted(unit, numbers.get(index)));
  }
}
