package io.grapevine.storage.sql;

import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * An atomic change to the database. It may be executed more than once; see the package
 * documentation.
 */
@FunctionalInterface
public interface Write {
  /**
   * Adds this change's statements to the batch. Called on the writer thread.
   *
   * @throws SQLException if the database rejects a statement
   */
  void addTo(WriteBatch batch) throws SQLException;

  /**
   * Makes a non-idempotent write, such as an increment, safe to retry. It inserts a marker row in
   * the same transaction, and skips the write if an earlier commit has already stored that marker.
   */
  static Write once(InstantSource clock, Write write) {
    long at = clock.millis();
    long id = ThreadLocalRandom.current().nextLong();
    return batch -> {
      if (batch.execute(
              batch
                  .sql(
                      "INSERT INTO ${schema}.applied_writes (at, id) VALUES (:at, :id) ON CONFLICT"
                          + " DO NOTHING")
                  .with("at", at)
                  .with("id", id))
          > 0) {
        write.addTo(batch);
        batch.add(
            batch
                .sql("DELETE FROM ${schema}.applied_writes WHERE at < :before")
                .with("before", at - Duration.ofHours(1).toMillis()));
      }
    };
  }

  /** Combines several writes into one. */
  static Write all(List<Write> writes) {
    return batch -> {
      for (Write write : writes) {
        write.addTo(batch);
      }
    };
  }
}
