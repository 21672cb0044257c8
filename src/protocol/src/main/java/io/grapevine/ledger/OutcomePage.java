package io.grapevine.ledger;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of outcomes, the newest first.
 *
 * @param next to be passed as {@link OutcomeQuery#before} for the next page; absent on the last one
 */
public record OutcomePage(List<LedgerEntry> outcomes, @Nullable Long next) {
  /** A page from up to one entry more than it has room for. */
  public static OutcomePage of(List<LedgerEntry> found, int limit) {
    if (found.size() <= limit) {
      return new OutcomePage(found, null);
    }
    List<LedgerEntry> page = found.subList(0, limit);
    return new OutcomePage(page, page.getLast().sequence());
  }
}
