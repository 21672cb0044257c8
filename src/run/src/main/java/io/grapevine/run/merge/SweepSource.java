package io.grapevine.run.merge;

import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.folder.OpenFolder;
import io.grapevine.run.merge.SweepMerge.Contents;
import io.grapevine.run.merge.SweepMerge.Write;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Gives the files of one merge of a sweep their content. It fetches only the results that the steps
 * need, and reads the files of all items as one stream. If no machine has a result any more, as at
 * a retry days later, it copies the version that has landed in the project.
 */
final class SweepSource implements MergeWriter.Source {
  /** The content of a file is neither here nor on any machine. */
  static final class LostException extends IOException {
    private static final long serialVersionUID = 1;
  }

  private final Set<BlobId> fetched = new HashSet<>();
  private final Map<BlobId, Path> landed = new HashMap<>();
  private final Blocks blocks;

  /**
   * @param writes the changes of the items from which the steps were planned
   */
  SweepSource(
      Path root, FolderMerge project, Contents contents, List<Write> writes, List<Change> steps)
      throws IOException {
    Set<BlobId> wanted = new LinkedHashSet<>();
    for (Change step : steps) {
      Entry after = step.after();
      if (after != null && after.content() != null && !MergePlan.isMetadataOnly(step)) {
        wanted.add(after.content());
      }
    }
    Map<Integer, Boolean> isAvailable = new HashMap<>();
    List<Entry> gone = new ArrayList<>();
    for (Write write : writes) {
      Entry after = write.change().after();
      if (after == null || !wanted.contains(after.content())) {
        continue;
      }
      int item = write.owner().item();
      if (!isAvailable.containsKey(item)) {
        isAvailable.put(item, contents.fetch(item, write.owner().result()));
      }
      if (isAvailable.getOrDefault(item, false)) {
        fetched.add(after.content());
      } else {
        gone.add(after);
      }
    }
    blocks = contents.blocks(wanted.stream().filter(fetched::contains).toList());
    if (!gone.isEmpty()) {
      LocalFiles here = project.look(project.traits());
      for (Entry entry : gone) {
        if (here.at(entry.path()).holds(entry)) {
          landed.put(entry.content(), root.resolve(FileNames.toPath(entry.path())));
        }
      }
    }
  }

  @Override
  public void create(OpenFolder folder, String name, Entry entry) throws IOException {
    Path file = landed.get(entry.content());
    if (entry.content() == null || fetched.contains(entry.content())) {
      FolderMerge.download(blocks, folder, name, entry);
    } else if (file != null) {
      FolderMerge.copy(file, false, folder, name, entry);
    } else {
      throw new LostException();
    }
  }
}
