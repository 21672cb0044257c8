package io.grapevine.rest.problem;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.data.WellFormedText;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Turns validation errors into problems. Their number and length are capped, since they quote the
 * client's input.
 */
public final class ValidationErrors {
  /** The maximum number of errors in one response. */
  public static final int MAX_COUNT = 20;

  private static final int MAX_TEXT_LENGTH = 300;
  private static final Pattern INDEX = Pattern.compile("/([0-9]{1,9})");

  private ValidationErrors() {}

  /**
   * Returns the problem for an invalid job.
   *
   * @param prefix the JSON pointer that the errors are relative to; empty for the root of the body
   */
  public static ProblemException invalidJob(String prefix, List<PayloadError> errors) {
    return invalid(ProblemType.INVALID_JOB, prefix, errors);
  }

  /** Like {@link #invalidJob}, for any other body. */
  public static ProblemException invalid(
      ProblemType type, String prefix, List<PayloadError> errors) {
    List<ValidationError> shown = forResponse(prefix, errors);
    String detail =
        shown.stream()
            .limit(3)
            .map(
                error ->
                    ("".equals(error.pointer()) ? "The body" : error.pointer())
                        + " "
                        + error.detail())
            .collect(Collectors.joining("; ", "", shown.size() > 3 ? "; and more." : "."));
    return ProblemException.of(type, detail, shown);
  }

  /**
   * Returns the problem for a batch with invalid items.
   *
   * @param errors the errors, whose pointers begin with the index of an item
   * @param placeOf says where the item with an index stood in the request, as in " (line 3)"
   */
  public static ProblemException invalidItems(
      List<PayloadError> errors, IntFunction<String> placeOf) {
    List<ValidationError> shown = forResponse("/items", errors);
    Matcher index = INDEX.matcher(errors.getFirst().pointer());
    int item = index.lookingAt() ? Integer.parseInt(index.group(1)) + 1 : 1;
    return ProblemException.of(
        ProblemType.INVALID_BATCH,
        "Item %s%s is invalid: %s %s. Nothing was submitted."
            .formatted(
                item,
                placeOf.apply(item - 1),
                shown.getFirst().pointer(),
                shown.getFirst().detail()),
        shown);
  }

  /** Converts errors for a response: limits their number and length, and prefixes each pointer. */
  public static List<ValidationError> forResponse(String prefix, List<PayloadError> errors) {
    return errors.stream()
        .limit(MAX_COUNT)
        .map(
            error ->
                ValidationError.at(shortened(prefix + error.pointer()), shortened(error.detail())))
        .toList();
  }

  private static String shortened(String text) {
    return WellFormedText.shortened(text, MAX_TEXT_LENGTH);
  }
}
