package io.grapevine.storage.sql;

import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** One atomic change. It may be carried out more than once; see the description of the package. */
@FunctionalInterface
public interface Write {
  /**
   * Adds the rows of this change, on the writer's thread.
   *
   * @throws SQLException if the database does not accept them
   */
  void addTo(WriteBatch batch) throws SQLException;

  /**
   * Guards a change that is not idempotent, such as adding to a sum. It leaves a mark in its
   * transaction, and does nothing if a commit whose result was unknown has left that mark already.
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

  /** Several changes as one. */
  static Write all(List<Write> writes) {
    return batch -> {
      for (Write write : writes) {
        write.addTo(batch);
      }
    };
  }
}
