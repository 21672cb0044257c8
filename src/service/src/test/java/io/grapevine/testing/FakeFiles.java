package io.grapevine.testing;

import io.grapevine.coordination.JobFiles.Listener;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Node;
import io.grapevine.job.data.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** A real store, and a second one for all other peers. */
public final class FakeFiles extends NoFiles {
  public final BlockStore remote;

  private final BlockStore store;

  public FakeFiles(Path folder) {
    store = new BlockStore(folder.resolve("own"));
    remote = new BlockStore(folder.resolve("remote"));
  }

  @Override
  public BlockStore store() {
    return store;
  }

  @Override
  public void shareTree(Object owner, BlobId tree) {}

  @Override
  public void release(Object owner) {}

  @Override
  public long fetch(Object owner, BlobId tree, List<PeerId> sources, Listener listener)
      throws IOException {
    if (!store.hasTree(tree) && !remote.hasTree(tree)) {
      throw new NoSuchFileException(tree.toString());
    }
    if (remote.hasTree(tree)) {
      copy(Node.tree(tree));
    }
    return 0;
  }

  private void copy(Node node) throws IOException {
    store.write(remote.read(node.block().digest()));
    for (Node child : node.children(remote)) {
      copy(child);
    }
  }
}
