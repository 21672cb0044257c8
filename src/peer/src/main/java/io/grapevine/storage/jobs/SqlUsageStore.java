package io.grapevine.storage.jobs;

import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.UsageStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.Write;
import java.time.LocalDate;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.DataClassRowMapper;

/** The usage of clients in SQL. Requesters on the same database share it. */
public record SqlUsageStore(Database database) implements UsageStore {
  private static final String ADD =
      """
      INSERT INTO client_usage AS kept VALUES (?, ?, ?, ?, ?, ?, ?)
      ON CONFLICT (day, client, variant, machine) DO UPDATE SET requests = kept.requests + excluded.requests,
        input = kept.input + excluded.input, output = kept.output + excluded.output
      """;
  private static final String SINCE =
      """
      SELECT client, variant, machine, SUM(requests) AS requests, SUM(input) AS input, SUM(output) AS output
      FROM client_usage WHERE day >= ? AND ? IN ('', client)
      GROUP BY client, variant, machine ORDER BY SUM(input + output) DESC LIMIT 1000
      """;

  @Override
  public void add(LocalDate day, Use use) {
    long number = day.toEpochDay();
    Object[] values = {
      number, use.client(), use.variant(), use.machine(), use.requests(), use.input(), use.output()
    };
    Write write =
        rows -> {
          rows.add(ADD, values);
          rows.add("DELETE FROM client_usage WHERE day <= ?", number - DAYS_KEPT);
        };
    var _ = database.writer().submit(write);
  }

  @Override
  public List<Use> since(LocalDate day, @Nullable String client) {
    try {
      return database
          .reads()
          .sql(SINCE)
          .params(day.toEpochDay(), client == null ? "" : client)
          .query(new DataClassRowMapper<>(Use.class))
          .list();
    } catch (DataAccessException broken) {
      throw new JournalException("The usage cannot be read: " + broken.getMessage(), broken);
    }
  }
}
