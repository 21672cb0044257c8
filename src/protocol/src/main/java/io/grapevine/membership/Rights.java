package io.grapevine.membership;

import io.grapevine.job.WorkType;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * What an admission allows. A full member may do everything. A worker only gets jobs of its types.
 *
 * @param types the allowed work types, at most {@value #MAX_TYPES}; empty for a full member
 * @param pool the name of a pool, which admits any number of such workers; empty for one machine
 * @param mayReturnChildren whether it may answer a job with children of its types, and so choose
 *     payloads for other machines; always true for a full member
 */
public record Rights(List<WorkType> types, String pool, boolean mayReturnChildren) {
  public static final int MAX_TYPES = 100;
  public static final Rights FULL = new Rights(List.of(), "", true);
  private static final String CHILDREN = ";children";

  /**
   * @throws IllegalArgumentException with a sentence for the user
   */
  public Rights {
    types = types.stream().distinct().sorted().toList();
    mayReturnChildren |= types.isEmpty();
    if (types.size() > MAX_TYPES) {
      throw new IllegalArgumentException("A worker can have at most " + MAX_TYPES + " types.");
    }
    if (!pool.isEmpty() && (types.isEmpty() || !WorkType.isValid(pool))) {
      throw new IllegalArgumentException(
          "A pool needs types, and a name of up to 64 lower-case letters, digits, dots and"
              + " hyphens.");
    }
  }

  public boolean isFull() {
    return types.isEmpty();
  }

  public boolean isPool() {
    return !pool.isEmpty();
  }

  public boolean allows(WorkType type) {
    return isFull() || types.contains(type);
  }

  /**
   * The form that is signed and stored: the pool, each type behind a comma, and {@code ;children}
   * for a worker that may return some.
   */
  public String toText() {
    return types.stream()
        .map(type -> "," + type.name())
        .collect(Collectors.joining("", pool, mayReturnChildren && !isFull() ? CHILDREN : ""));
  }

  /**
   * Reads the form of {@link #toText}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static Rights parse(String text) {
    String[] words = text.replaceFirst(CHILDREN + "$", "").split(",", -1);
    return new Rights(
        Arrays.stream(words).skip(1).map(WorkType::new).toList(),
        words[0],
        text.endsWith(CHILDREN));
  }
}
