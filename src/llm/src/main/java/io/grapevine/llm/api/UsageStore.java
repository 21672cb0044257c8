package io.grapevine.llm.api;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Write;
import java.time.LocalDate;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.DataClassRowMapper;

/**
 * What the clients have used, by day. Requesters on the same database share it. Safe for use by
 * many threads.
 */
public record UsageStore(Database database) {
  /** Older days are deleted. */
  public static final int DAYS_KEPT = 92;

  /** What a client has used of one model on one machine, in the units of the work type. */
  public record Use(
      String client, String model, String machine, long requests, long input, long output) {}

  private static final String ADD =
      """
      INSERT INTO client_usage AS kept VALUES (?, ?, ?, ?, ?, ?, ?)
      ON CONFLICT (day, client, model, machine) DO UPDATE SET requests = kept.requests + excluded.requests,
        input = kept.input + excluded.input, output = kept.output + excluded.output
      """;
  private static final String SINCE =
      """
      SELECT client, model, machine, SUM(requests) AS requests, SUM(input) AS input, SUM(output) AS output
      FROM client_usage WHERE day >= ? AND ? IN ('', client)
      GROUP BY client, model, machine ORDER BY SUM(input + output) DESC LIMIT 1000
      """;

  /** Adds usage to a day's total without blocking. The usage is lost if the write fails. */
  public void add(LocalDate day, Use use) {
    long number = day.toEpochDay();
    Object[] values = {
      number, use.client(), use.model(), use.machine(), use.requests(), use.input(), use.output()
    };
    Write write =
        rows -> {
          rows.add(ADD, values);
          rows.add("DELETE FROM client_usage WHERE day <= ?", number - DAYS_KEPT);
        };
    var _ = database.writer().submit(Write.once(database.clock(), write));
  }

  /**
   * Returns the 1 000 largest totals since the given day, for one client or, if it is null, for
   * all.
   *
   * @throws StoreAccessException if the store cannot be read
   */
  public List<Use> since(LocalDate day, @Nullable String client) {
    try {
      return database
          .reads()
          .sql(SINCE)
          .params(day.toEpochDay(), client == null ? "" : client)
          .query(new DataClassRowMapper<>(Use.class))
          .list();
    } catch (DataAccessException broken) {
      throw new StoreAccessException("The usage cannot be read: " + broken.getMessage(), broken);
    }
  }
}
