package io.grapevine.run.api;

import io.grapevine.files.FileNames;
import io.grapevine.run.command.RunJson;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.store.ItemRow;
import io.grapevine.run.store.Run;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A run with a row for each of its items; without rows if it is no sweep. */
record RunDetails(RunJson run, List<Row> rows) {

  record Row(
      int number,
      Map<String, String> values,
      String status,
      @Nullable Integer exitCode,
      @Nullable Double seconds,
      @Nullable String machine,
      String lastLine) {}

  static RunDetails of(Run run, RunJobs jobs) {
    return new RunDetails(RunJson.of(run, jobs), run.items().isSweep() ? rowsOf(run) : List.of());
  }

  private static List<Row> rowsOf(Run run) {
    boolean isOpen = !run.isClosed();
    ItemRow.Status missing = isOpen ? ItemRow.Status.OPEN : ItemRow.Status.NOT_RUN;
    Set<Integer> launched = new HashSet<>(run.launch().items());
    String batch = String.valueOf(run.job());
    Map<Integer, ItemRow> known = run.rows();
    List<Row> rows = new ArrayList<>();
    for (int item = 0; item < run.items().count(); item++) {
      ItemRow row = known.get(item);
      // During a retry, the store still has the row of the earlier try.
      if (row == null || (isOpen && launched.contains(item) && !row.batch().equals(batch))) {
        row = new ItemRow(item, batch, missing, "", null);
      }
      rows.add(rowOf(row, run.items().item(item)));
    }
    return rows;
  }

  private static Row rowOf(ItemRow row, Map<String, String> values) {
    values.replaceAll((_, value) -> FileNames.printable(value));
    ItemRow.Result result = row.result();
    return new Row(
        row.item() + 1,
        values,
        row.status().words(),
        result == null ? null : result.exitCode(),
        result == null ? null : result.seconds(),
        result == null ? null : result.machine(),
        row.lastLine());
  }
}
