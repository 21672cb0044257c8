package io.grapevine.run.send;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.folder.Project;
import io.grapevine.run.request.Items;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Splits the files of a sweep, so that a file that an item names travels only to the machine that
 * runs this item. A file stays with the shared ones if another item may need it too: when a symlink
 * leads to it or to a folder above it, when an item names a folder above it, or when the command
 * itself names it.
 */
final class ItemFiles {
  private final Tree all;
  private final List<List<Tree.Entry>> byItem = new ArrayList<>();
  private final Set<String> paths = new HashSet<>();

  /**
   * @param command the words of the command, with their placeholders
   * @param all the tree that was made from the listing
   */
  ItemFiles(Project project, Items items, List<String> command, Tree all, Listing listing)
      throws IOException {
    this.all = all;
    Set<String> needed = new HashSet<>(items.isSweep() ? linkTargets(listing) : Set.of());
    for (List<String> values : items.lists().values()) {
      for (String value : values) {
        project
            .pathNamedBy(value)
            .flatMap(all::find)
            .filter(entry -> entry.type() == Tree.Type.FOLDER)
            .ifPresent(folder -> needed.add(folder.path()));
      }
    }
    String text = String.join(" ", command);
    for (int item = 0; item < items.count(); item++) {
      List<Tree.Entry> files = new ArrayList<>();
      for (String value : items.item(item).values()) {
        project
            .pathNamedBy(value)
            .flatMap(all::find)
            .filter(file -> file.content() != null && !isAtOrBelow(file.path(), needed))
            .filter(file -> !text.contains(FileNames.name(file.path())))
            .ifPresent(files::add);
      }
      files.forEach(file -> paths.add(file.path()));
      for (Tree.Entry file : List.copyOf(files)) {
        // The folders keep their modes, which a tree would otherwise make up.
        for (String at = FileNames.parent(file.path()); !at.isEmpty(); at = FileNames.parent(at)) {
          all.find(at).ifPresent(files::add);
        }
      }
      byItem.add(files);
    }
  }

  /** The paths from the root to which symlinks lead. A target climbs only at its beginning. */
  private static Set<String> linkTargets(Listing listing) {
    Set<String> targets = new HashSet<>();
    for (Tree.Entry entry : listing.others()) {
      String target = entry.target();
      if (target != null) {
        String path = FileNames.parent(entry.path());
        for (String name : target.split("/", -1)) {
          if (!name.equals(".")) {
            path = name.equals("..") ? FileNames.parent(path) : FileNames.join(path, name);
          }
        }
        targets.add(path);
      }
    }
    return targets;
  }

  private static boolean isAtOrBelow(String path, Set<String> folders) {
    return folders.contains(path)
        || (!path.isEmpty() && isAtOrBelow(FileNames.parent(path), folders));
  }

  /** The entries that every item gets. */
  Tree shared() {
    return paths.isEmpty() ? all : all.filter(path -> !paths.contains(path));
  }

  /** The files that an item gets in addition, and the folders above them. */
  List<Tree.Entry> of(int item) {
    return byItem.get(item);
  }
}
