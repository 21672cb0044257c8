package io.grapevine.job.batch;

import java.util.regex.Pattern;

/**
 * Counts the items that a growing batch found but did not add, for one reason.
 *
 * @param reason one of the constants, or one of the batch's plan: up to 40 capitals and underscores
 * @param count of different keys; a lower bound if they are very many
 * @param example the beginning of the first key, with a space for each character that JSON escapes
 */
public record LeftOut(String reason, int count, String example) {
  /** The batch has reached its maximum number of items. */
  public static final String MAX_ITEMS = "MAX_ITEMS";

  /** The item is too many steps away from the submitted ones. */
  public static final String MAX_DEPTH = "MAX_DEPTH";

  /** The key is too long. */
  public static final String MEMORY = "MEMORY";

  /** The item turned out to be the same as another one; see {@link BatchPlan#alias}. */
  public static final String DUPLICATE = "DUPLICATE";

  private static final int MAX_EXAMPLE_LENGTH = 500;
  private static final Pattern REASON = Pattern.compile("[A-Z_]{1,40}");
  private static final Pattern ESCAPED = Pattern.compile("[\"\\\\\\p{Cntrl}\\p{Cs}]");

  /**
   * @throws IllegalArgumentException if the reason has another form
   */
  public LeftOut {
    checkReason(reason);
    String start = example.substring(0, Math.min(example.length(), MAX_EXAMPLE_LENGTH));
    example = ESCAPED.matcher(start).replaceAll(" ");
  }

  static void checkReason(String reason) {
    if (!REASON.matcher(reason).matches()) {
      throw new IllegalArgumentException("a reason has 1 to 40 capitals and underscores");
    }
  }
}
