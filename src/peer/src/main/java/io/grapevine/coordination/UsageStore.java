package io.grapevine.coordination;

import java.time.LocalDate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Port: what the clients of this peer have used, by day. Safe for use by many threads. */
public interface UsageStore {
  /** Older days are deleted. */
  int DAYS_KEPT = 92;

  /** What a client has used of one variant on one machine, in the units of the work type. */
  record Use(
      String client, String variant, String machine, long requests, long input, long output) {}

  /** Adds usage to a day's total without blocking. The usage is lost if the write fails. */
  void add(LocalDate day, Use use);

  /**
   * Returns the 1 000 largest totals since the given day, for one client or, if it is null, for
   * all.
   *
   * @throws JournalException if the store cannot be read
   */
  List<Use> since(LocalDate day, @Nullable String client);
}
