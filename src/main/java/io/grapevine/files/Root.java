package io.grapevine.files;

import io.grapevine.job.BlobId;
import java.io.IOException;
import java.util.List;

/**
 * What is pinned, shared and fetched as a whole: a blob, or a tree with the blobs of its files.
 *
 * @param isTree whether the blob is a tree
 */
public record Root(BlobId id, boolean isTree) {

  public static Root blob(BlobId id) {
    return new Root(id, false);
  }

  public static Root tree(BlobId id) {
    return new Root(id, true);
  }

  /**
   * The blobs of a tree's files, in the order of the tree; none for a bare blob.
   *
   * @throws IOException if the tree is missing or malformed
   */
  List<BlobId> files(Blocks blocks) throws IOException {
    return isTree ? Tree.read(blocks, id).blobs() : List.of();
  }
}
