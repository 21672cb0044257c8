package io.grapevine.run.result;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import io.grapevine.files.FileNames;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The {@link Remark remarks} on a run or a sweep. Each keeps only its first paths. */
public final class Remarks {
  private static final int PATHS_MAX = 20;

  private final Map<Remark, Set<String>> paths = new EnumMap<>(Remark.class);

  /** No remarks yet. */
  public Remarks() {}

  @JsonCreator
  Remarks(Map<Remark, List<String>> json) {
    json.forEach(this::add);
  }

  /** Adds paths, which are relative to the project's root. */
  public void add(Remark remark, Collection<String> more) {
    for (String path : more) {
      Set<String> known = paths.computeIfAbsent(remark, _ -> new TreeSet<>());
      if (known.size() < PATHS_MAX) {
        known.add(FileNames.printable(path));
      }
    }
  }

  /** The remarks that have paths. */
  @JsonValue
  public Map<Remark, Set<String>> byKind() {
    return Collections.unmodifiableMap(paths);
  }
}
