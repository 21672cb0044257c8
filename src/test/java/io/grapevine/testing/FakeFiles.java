package io.grapevine.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.Consoles;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Node;
import io.grapevine.job.AttemptId;
import io.grapevine.job.BlobId;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/** A real store, a second one for all other peers, and the streams of their commands. */
public final class FakeFiles extends NoFiles implements Consoles {
  public final BlockStore remote;

  /** The standard output so far. An attempt without one cannot be reached. */
  public final Map<AttemptId, String> outputs = new ConcurrentHashMap<>();

  /** The input so far, with a full stop at its end. */
  public final Map<AttemptId, String> inputs = new ConcurrentHashMap<>();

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

  @Override
  public Output read(
      PeerId other, AttemptId attempt, boolean isError, long offset, boolean follow) {
    return new Output() {
      private int position = (int) offset;

      @Override
      public int read(byte[] buffer) throws IOException {
        String text = outputs.get(attempt);
        if (text == null) {
          throw new IOException("the worker is off");
        }
        byte[] bytes = text.substring(Math.min(position, text.length())).getBytes(UTF_8);
        System.arraycopy(bytes, 0, buffer, 0, bytes.length);
        position += bytes.length;
        LockSupport.parkNanos(1_000_000);
        return bytes.length == 0 && !follow ? -1 : bytes.length;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public Intake write(PeerId other, AttemptId attempt, Input input) {
    String text = new String(input.bytes(), UTF_8) + (input.isLast() ? "." : "");
    inputs.merge(attempt, text, String::concat);
    return Intake.ACCEPTED;
  }
}
