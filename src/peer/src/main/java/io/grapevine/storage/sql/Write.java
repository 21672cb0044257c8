package io.grapevine.storage.sql;

import java.sql.SQLException;
import java.util.List;

/** One atomic change. It may be carried out more than once; see the description of the package. */
@FunctionalInterface
public interface Write {
  /**
   * Adds the rows of this change, on the writer's thread.
   *
   * @throws SQLException if the database does not accept them
   */
  void addTo(WriteBatch batch) throws SQLException;

  /** Several changes as one. */
  static Write all(List<Write> writes) {
    return batch -> {
      for (Write write : writes) {
        write.addTo(batch);
      }
    };
  }
}
