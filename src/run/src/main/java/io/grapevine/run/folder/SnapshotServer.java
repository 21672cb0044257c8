package io.grapevine.run.folder;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.FileNames;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FolderIndex.Hashed;
import io.grapevine.run.folder.WorkingCopy.Changes;
import io.grapevine.run.folder.WorkingCopy.Inputs;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Tells one {@link SnapshotClient} what a running command has changed so far, by the same scan that
 * makes its result.
 *
 * <p>A snapshot only names the blocks, and the client then reads those that it lacks from the files
 * themselves. They do not go into the block store: a log that is fetched each second would leave a
 * new last block there each time, which is gigabytes in an hour.
 *
 * <p>A file is hashed again only when its stamp has changed. Small files that have just changed
 * stay in memory until the next snapshot, since a status file may be rewritten faster than the
 * client can ask for it.
 */
public final class SnapshotServer {
  private static final long HELD_BYTES_MAX = 8 << 20;

  /** A file that has been hashed, with the blocks of its index. */
  private record Read(Hashed hashed, boolean isSettled, Map<Digest, byte[]> indexes) {}

  private record Range(Digest digest, String path, long offset, int size, int skip) {}

  private final WorkingCopy copy;
  private final Path root;
  private final Inputs inputs;
  private final long startedNanos;
  private final Map<String, Read> files = new ConcurrentHashMap<>();
  private final Map<Digest, byte[]> held = new ConcurrentHashMap<>();
  private final AtomicLong heldBytes = new AtomicLong();
  private Tree last = Tree.EMPTY;

  SnapshotServer(WorkingCopy copy, Path root, Inputs inputs, long startedNanos) {
    this.copy = copy;
    this.root = root;
    this.inputs = inputs;
    this.startedNanos = startedNanos;
  }

  /** Answers requests until the input ends. Call it once. */
  public void serve(InputStream input, OutputStream output) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(input));
    DataOutputStream out = new DataOutputStream(new BufferedOutputStream(output, 64 << 10));
    for (int kind = in.read(); kind >= 0; kind = in.read()) {
      if (kind == SnapshotProtocol.SNAPSHOT) {
        sendSnapshot(readScope(in), out);
      } else {
        SnapshotProtocol.require(kind == SnapshotProtocol.READ);
        // A command can put a FIFO in the place of a file, whose opening no interrupt ends.
        Parallel.forEach(List.of(readRanges(in)), ranges -> send(ranges, out));
      }
      out.flush();
    }
  }

  private static List<String> readScope(DataInputStream in) throws IOException {
    List<String> paths = SnapshotProtocol.readPaths(in, 64 << 10);
    try {
      paths.stream().filter(path -> !path.isEmpty()).forEach(Tree.Entry::folder);
    } catch (IllegalArgumentException leadsOutside) {
      SnapshotProtocol.require(false);
    }
    return paths;
  }

  private void sendSnapshot(List<String> paths, DataOutputStream out) throws IOException {
    held.clear();
    heldBytes.set(0);
    Set<String> seen = ConcurrentHashMap.newKeySet();
    Changes changes =
        copy.peek(
            inputs,
            paths,
            (folder, path, _) -> {
              seen.add(path);
              return hash(folder, path);
            });
    files.keySet().retainAll(seen);
    Tree now = changes.asOutputs();
    List<String> gone = new ArrayList<>();
    Set<String> changed = new HashSet<>();
    for (Tree.Change change : Tree.diff(last, now)) {
      (change.after() == null ? gone : changed).add(change.path());
    }
    last = now;
    out.writeBoolean(changes.isGitChanged());
    out.writeLong(startedNanos);
    out.writeLong(WorkingCopy.nowNanos());
    SnapshotProtocol.writePaths(out, changes.leftOut().keySet());
    SnapshotProtocol.writePaths(out, gone);
    SnapshotProtocol.writeBytes(out, now.filter(changed::contains).toBytes());
  }

  private @Nullable Hashed hash(OpenFolder folder, String path) throws IOException {
    String name = FileNames.name(path);
    FileStamp stamp = folder.stamp(name);
    Read known = files.get(path);
    if (known != null && known.isSettled() && known.hashed().stamp().equals(stamp)) {
      return known.hashed();
    }
    boolean isSmall = stamp != null && stamp.size() <= Blobs.UNCUT_MAX;
    Map<Digest, byte[]> indexes = new HashMap<>(0);
    Blocks.Sink chunks =
        block ->
            isSmall && heldBytes.addAndGet(block.length) <= HELD_BYTES_MAX
                ? put(held, block)
                : Digest.of(block);
    long startMillis = System.currentTimeMillis();
    Hashed hashed =
        FileBlocks.hash(
            folder, name, BlobId.SIZE_MAX, chunks, it -> put(indexes, it), TransferProgress.NONE);
    if (hashed != null) {
      files.put(path, new Read(hashed, hashed.stamp().isSettledAt(startMillis), indexes));
    }
    return hashed;
  }

  private static Digest put(Map<Digest, byte[]> blocks, byte[] block) {
    Digest digest = Digest.of(block);
    blocks.put(digest, block);
    return digest;
  }

  private static List<Range> readRanges(DataInputStream in) throws IOException {
    List<Range> ranges = new ArrayList<>();
    for (int left = SnapshotProtocol.readLength(in, SnapshotProtocol.REQUEST_MAX);
        left > 0;
        left--) {
      byte[] digest = new byte[Digest.SIZE_BYTES];
      in.readFully(digest);
      String path = in.readUTF();
      long offset = in.readLong();
      SnapshotProtocol.require(
          path.length() <= Tree.PATH_LENGTH_MAX && offset >= 0 && offset <= BlobId.SIZE_MAX);
      int size = SnapshotProtocol.readLength(in, BlobId.BLOCK_SIZE);
      int skip = SnapshotProtocol.readLength(in, size);
      ranges.add(new Range(Digest.ofDigest(digest), path, offset, size, skip));
    }
    return ranges;
  }

  private void send(List<Range> ranges, DataOutputStream out) throws IOException {
    for (Range range : ranges) {
      SnapshotProtocol.writeBytes(out, read(range));
    }
  }

  /** Reads only files of the last snapshot. The array is empty if the file is gone. */
  private byte[] read(Range range) throws IOException {
    Read file = files.get(range.path());
    if (file == null) {
      return new byte[0];
    }
    byte[] block = file.indexes().getOrDefault(range.digest(), held.get(range.digest()));
    if (block != null) {
      return Arrays.copyOfRange(block, Math.min(range.skip(), block.length), block.length);
    }
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(range.path()));
        FileChannel channel = folder.read(FileNames.name(range.path()))) {
      return Appends.read(channel, range.offset() + range.skip(), range.size() - range.skip());
    } catch (IOException gone) {
      Parallel.checkInterrupt();
      return new byte[0];
    }
  }
}
