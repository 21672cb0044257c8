package io.grapevine.membership;

import io.grapevine.job.WorkType;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The rights that an admission grants. A full member may do everything, whereas a restricted worker
 * may only run jobs of its allowed types.
 *
 * @param types the allowed work types, at most {@value #MAX_TYPES}; empty for a full member
 * @param pool the name of a pool, which admits any number of such workers; empty for one machine
 * @param mayReturnChildren whether the worker may return child jobs of its types, which lets it
 *     choose payloads for other machines; always true for a full member
 */
public record Rights(List<WorkType> types, String pool, boolean mayReturnChildren) {
  public static final int MAX_TYPES = 100;
  public static final Rights FULL = new Rights(List.of(), "", true);
  private static final String CHILDREN = ";children";

  /**
   * @throws IllegalArgumentException if the types or the pool name are invalid; the message is
   *     suitable for users
   */
  public Rights {
    types = types.stream().distinct().sorted().toList();
    mayReturnChildren |= types.isEmpty();
    if (types.size() > MAX_TYPES) {
      throw new IllegalArgumentException("A worker can have at most " + MAX_TYPES + " types.");
    }
    if (!pool.isEmpty() && (types.isEmpty() || !WorkType.isValid(pool))) {
      throw new IllegalArgumentException(
          "A pool needs at least one work type, and a name of up to 64 lower-case letters, digits,"
              + " dots and hyphens.");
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
   * Returns the form that is signed and stored: the pool name, each type preceded by a comma, and
   * {@code ;children} for a restricted worker that may return child jobs.
   */
  public String toText() {
    return types.stream()
        .map(type -> "," + type.name())
        .collect(Collectors.joining("", pool, mayReturnChildren && !isFull() ? CHILDREN : ""));
  }

  /**
   * Parses the format produced by {@link #toText}.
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
