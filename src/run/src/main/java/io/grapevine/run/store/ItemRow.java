package io.grapevine.run.store;

import io.grapevine.run.console.StandardStream;
import io.grapevine.run.result.Remarks;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The end of one item of a sweep.
 *
 * @param item counts from 0
 * @param batch the id of the batch that has run the item
 * @param lastLine of its output, or why it has no result
 * @param result null if no machine has delivered one
 */
public record ItemRow(
    int item, String batch, Status status, String lastLine, @Nullable Result result) {

  /** The column {@code status} of the table. */
  public enum Status {
    DONE,
    FAILED,
    OUT_OF_MEMORY,
    NOT_RUN,
    /** With {@code --on all}, a machine that does not count, since it does not lend. */
    NOT_LENT,
    /** Stands in the table for an item that has no row yet. */
    OPEN;

    /** Such as "not run". */
    public String words() {
      return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
  }

  /**
   * What is kept of a result.
   *
   * @param number of the item in its batch, from 1
   * @param worker the peer id of the machine
   * @param logs its streams that were not empty
   * @param unmatched the patterns of {@code --out} that matched nothing, as the user wrote them
   */
  public record Result(
      int number,
      int exitCode,
      double seconds,
      String machine,
      String worker,
      List<StandardStream> logs,
      List<String> unmatched,
      Remarks remarks,
      boolean changedGit) {}

  public boolean hasSucceeded() {
    return status == Status.DONE;
  }

  public boolean hasFailed() {
    return status == Status.FAILED || status == Status.OUT_OF_MEMORY;
  }

  public List<StandardStream> logs() {
    return result == null ? List.of() : result.logs();
  }
}
