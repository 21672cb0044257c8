package io.grapevine.run.folder;

import io.grapevine.files.Blocks;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import java.io.IOException;
import java.nio.file.Path;

/** Makes trees of whole folders, without the rules of a project. */
public final class FolderTrees {
  private FolderTrees() {}

  /** Reads each file, and gives its blocks to the sink. */
  public static Tree of(Path root, Blocks.Sink sink) throws IOException {
    return of(root, new FolderIndex(null), sink);
  }

  /** Reads the files that the index does not know, and saves the index. */
  public static Tree of(Path root, FolderIndex index, Blocks.Sink sink) throws IOException {
    Listing listing = Listing.of(root);
    Snapshot snapshot = new Snapshot(listing.files(), index, sink, TransferProgress.NONE);
    index.save();
    return snapshot.tree(listing.others());
  }
}
