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
  /** The name of the subfolder for a group of files whose names conflict with existing files. */
  public static final String SUBFOLDER = "files";

  private JobJson() {}

  /** Returns a JSON field as a string, or an empty string if it is null or missing. */
  public static String text(JsonNode item, String name) {
    return item.path(name).asString("");
  }

  /** Returns a warning for each work type whose child jobs ran with different code versions. */
  public static List<String> differingVersions(JsonNode job) {
    List<String> warnings = new ArrayList<>();
    for (var type : job.at("/children/codeVersions").properties()) {
      List<String> counts = new ArrayList<>();
      type.getValue().forEachEntry((version, count) -> counts.add(count + " with " + version));
      if (counts.size() > 1) {
        warnings.add(
            "The children of type %s ran with different code versions: %s."
                .formatted(type.getKey(), String.join(", ", counts)));
      }
    }
    return warnings;
  }

  /**
   * Splits a result's files into groups as {@link FileLayout} does: a duplicate name starts a new
   * group. Files in a group may refer to each other, as a playlist refers to its segments, so a
   * file may be renamed only if it is alone in its group.
   */
  public static List<List<JsonNode>> groupsOf(JsonNode files) {
    List<List<JsonNode>> groups = new ArrayList<>();
    Set<String> taken = new HashSet<>();
    for (JsonNode file : files) {
      String name = FileLayout.normalizedName(nameOf(file));
      if (groups.isEmpty() || taken.contains(name)) {
        groups.add(new ArrayList<>());
        taken.clear();
      }
      taken.add(name);
      groups.getLast().add(file);
    }
    return groups;
  }

  /**
   * Whether a result is a JSON value with embedded files, as opposed to a single file or no files.
   */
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
