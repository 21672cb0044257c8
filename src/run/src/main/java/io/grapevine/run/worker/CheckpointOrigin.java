package io.grapevine.run.worker;

import io.grapevine.files.Tree;
import io.grapevine.os.Platform;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Notes in a checkpoint which platform wrote it, so that a run which continues on another one can
 * say so. The note is the name of an empty folder, such as {@code .grapevine-from-linux-amd64}.
 */
final class CheckpointOrigin {
  private static final String PREFIX = ".grapevine-from-";
  private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "(\\w+)-(\\w+)");

  private CheckpointOrigin() {}

  static Tree add(Tree checkpoint, Platform origin) {
    String name = PREFIX + origin.os() + "-" + origin.arch();
    return checkpoint.plus(Tree.of(List.of(Tree.Entry.folder(name))));
  }

  static Optional<Platform> of(Tree checkpoint) {
    return checkpoint.children("").stream()
        .map(entry -> NAME.matcher(entry.path()))
        .filter(Matcher::matches)
        .findFirst()
        .map(name -> Platform.of(name.group(1), name.group(2)));
  }

  static Tree remove(Tree checkpoint) {
    return checkpoint.filter(path -> !path.startsWith(PREFIX));
  }
}
