package io.grapevine.ledger;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of outcomes, the newest first.
 *
 * @param next to be passed as {@link OutcomeQuery#before} for the next page; absent on the last one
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
