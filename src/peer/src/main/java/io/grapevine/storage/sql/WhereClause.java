package io.grapevine.storage.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The conditions of a query, joined by AND, and the values of their question marks. */
public final class WhereClause {
  private final List<String> conditions = new ArrayList<>();
  private final List<Object> values = new ArrayList<>();

  public WhereClause and(String condition, Object... itsValues) {
    conditions.add(condition);
    values.addAll(List.of(itsValues));
    return this;
  }

  /** Adds a condition on a column, unless the value is absent. */
  public <T> WhereClause andIfPresent(
      String condition, @Nullable T value, Function<T, ?> toColumn) {
    return value == null ? this : and(condition, toColumn.apply(value));
  }

  /** The values, in the order of their question marks. */
  public List<Object> values() {
    return values;
  }

  /** SQL, with a space on either side. */
  @Override
  public String toString() {
    return " WHERE " + String.join(" AND ", conditions) + " ";
  }
}
