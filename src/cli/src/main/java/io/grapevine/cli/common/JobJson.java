package io.grapevine.cli.common;

import io.grapevine.files.FileLayout;
import io.grapevine.job.FileEntry;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/** Reads jobs and their results as the REST API returns them. */
public final class JobJson {
  /** The folder for a group of files of which a name is taken. */
  public static final String SUBFOLDER = "files";

  private JobJson() {}

  /** A member as text; empty if it is null or missing. */
  public static String text(JsonNode item, String name) {
    return item.path(name).asString("");
  }

  /** A warning for each type of which a parent's children ran more than one version. */
  public static List<String> differingVersions(JsonNode job) {
    List<String> warnings = new ArrayList<>();
    for (var type : job.at("/children/codeVersions").properties()) {
      List<String> counts = new ArrayList<>();
      type.getValue().forEachEntry((version, count) -> counts.add(count + " with " + version));
      if (counts.size() > 1) {
        warnings.add(
            "The children of the type %s ran with different code versions: %s."
                .formatted(type.getKey(), String.join(", ", counts)));
      }
    }
    return warnings;
  }

  /**
   * Divides the files of a result as {@link FileLayout} does, so a name that is taken begins a
   * further group. The files of a group may name each other, as a playlist names its segments. So
   * only one that is alone in its group may be renamed.
   */
  public static List<List<JsonNode>> groupsOf(JsonNode files) {
    List<List<JsonNode>> groups = new ArrayList<>();
    Set<String> taken = new HashSet<>();
    for (JsonNode file : files) {
      String name = FileLayout.folded(nameOf(file));
      if (groups.isEmpty() || taken.contains(name)) {
        groups.add(new ArrayList<>());
        taken.clear();
      }
      taken.add(name);
      groups.getLast().add(file);
    }
    return groups;
  }

  /** Whether a result is a value with files in it, rather than one file or none. */
  public static boolean hasFilesWithin(JsonNode result) {
    return !result.at("/files/0/place").asString("").isEmpty();
  }

  public static String nameOf(JsonNode file) {
    return FileEntry.baseName(text(file, "name"));
  }

  public static String numbered(String name, int number) {
    return number == 1 ? name : name.replaceFirst("(?s)^.[^.]*", "$0-" + number);
  }
}
