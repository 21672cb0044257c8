package io.grapevine.rest.model;

import io.grapevine.job.batch.LeftOut;
import org.jspecify.annotations.Nullable;

/** What a batch that grows has left out for one reason, as JSON. */
public record LeftOutView(String reason, int count, String example, String detail) {
  /**
   * The view of one reason.
   *
   * @param detail for people; null for the usual text
   */
  public static LeftOutView of(LeftOut part, @Nullable String detail) {
    return new LeftOutView(
        part.reason(), part.count(), part.example(), detail == null ? usual(part) : detail);
  }

  private static String usual(LeftOut part) {
    return switch (part.reason()) {
      case LeftOut.MAX_ITEMS -> "The batch has reached its limit of items.";
      case LeftOut.MAX_DEPTH -> "These items are too many steps away from the submitted ones.";
      case LeftOut.MEMORY ->
          "More was found than the peer keeps in memory. Submit the work in smaller parts.";
      case LeftOut.DUPLICATE -> "These items turned out to be others. The results have each once.";
      default -> "The work type has left these items out.";
    };
  }
}
