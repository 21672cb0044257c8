package io.grapevine.storage.sql;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The conditions of a query, joined by AND, and the values of their parameters. */
public final class WhereClause {
  private final List<String> conditions = new ArrayList<>();
  private final Map<String, Object> values = new HashMap<>();

  public WhereClause and(String condition) {
    conditions.add(condition);
    return this;
  }

  public WhereClause and(String condition, String name, Object value) {
    return and(condition, Map.of(name, value));
  }

  /**
   * Adds a condition. Its parameter names are made unique, so other conditions may use the same
   * names.
   */
  public WhereClause and(String condition, Map<String, ?> itsValues) {
    String suffix = "_" + conditions.size();
    itsValues.forEach((name, value) -> values.put(name + suffix, value));
    return and(condition.replaceAll(":\\w+", "$0" + suffix));
  }

  /** Adds a condition, unless the value is null. */
  public WhereClause andIfPresent(String condition, String name, @Nullable Object value) {
    return value == null ? this : and(condition, name, value);
  }

  /** Adds an IN condition. {@code choices} must not be empty. */
  public WhereClause andIn(String column, Collection<?> choices) {
    Map<String, Object> named = new LinkedHashMap<>();
    choices.forEach(choice -> named.put(column + named.size(), choice));
    return and(column + " IN (:" + String.join(", :", named.keySet()) + ")", named);
  }

  /** Binds this clause's parameter values to a statement that contains the clause. */
  public Sql bind(Sql statement) {
    Sql bound = statement;
    for (Map.Entry<String, Object> value : values.entrySet()) {
      bound = bound.with(value.getKey(), value.getValue());
    }
    return bound;
  }

  /** Returns the clause as SQL, with a leading and a trailing space. */
  @Override
  public String toString() {
    return " WHERE " + String.join(" AND ", conditions) + " ";
  }
}
