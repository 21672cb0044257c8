package io.grapevine.ledger;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of outcomes, the newest first.
 *
 * @param next the cursor to pass as {@link OutcomeQuery#before} for the next page, or null on the
 *     last page
 */
public record OutcomePage(List<LedgerEntry> outcomes, @Nullable Long next) {
  /**
   * Builds a page from up to {@code limit + 1} entries. The extra entry shows that there is a next
   * page.
   */
  public static OutcomePage of(List<LedgerEntry> found, int limit) {
    if (found.size() <= limit) {
      return new OutcomePage(found, null);
    }
    List<LedgerEntry> page = found.subList(0, limit);
    return new OutcomePage(page, page.getLast().sequence());
  }
}
