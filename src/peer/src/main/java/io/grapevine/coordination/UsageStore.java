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

  /** Adds to the sum of a day. Never waits; what the store cannot write is lost. */
  void add(LocalDate day, Use use);

  /**
   * The 1 000 largest sums from a day on, of one client or of all.
   *
   * @throws JournalException if the store cannot be read
   */
  List<Use> since(LocalDate day, @Nullable String client);
}
