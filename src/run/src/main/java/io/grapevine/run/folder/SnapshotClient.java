package io.grapevine.run.folder;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.grapevine.files.Blobs;
import io.grapevine.files.FileNames;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Reads the files of a running command from a {@link SnapshotServer}. Nothing that it gets is
 * trusted.
 *
 * <p>Only what the user's files lack travels. A block that is at the same place in the file here is
 * not asked for, and of the block in which the file here ends only the rest is. So a line that is
 * added to a log costs that line. The blocks wait in a spool file, so that a merge begins only with
 * files that have arrived whole.
 *
 * <p>For one thread, but the blocks of a snapshot may be read by many.
 */
public final class SnapshotClient implements Closeable {
  /** The channel of a run that has a server. It begins with the number of the attempt, an int. */
  public static final String CHANNEL = "files";

  private static final int TREE_BYTES_MAX = 2 * Tree.TEXT_SIZE_MAX;

  /**
   * What the command has changed so far.
   *
   * @param paths at and below which the worker has looked
   * @param unread the paths that the worker could not read, so that they may differ in any way
   * @param isNew whether the changes differ from those of the last snapshot
   */
  public record Progress(
      RunChanges changes,
      Set<String> paths,
      Set<String> unread,
      boolean isGitChanged,
      boolean isNew) {
    /** Whether a path that the changes lack is as it was sent. */
    boolean covers(String path) {
      return isIn(paths, path) && !isIn(unread, path) && !unread.contains(".");
    }

    /** Whether a change is within the paths, or gives one of them a directory to be in. */
    boolean wasAskedFor(Tree.Change change) {
      return isIn(paths, change.path())
          || (MergePlan.isFolder(change.after())
              && paths.stream().anyMatch(path -> path.startsWith(change.path() + "/")));
    }

    private static boolean isIn(Set<String> folders, String path) {
      return folders.contains(path) || WorkingCopy.isBelow(path, folders);
    }
  }

  /** A block, and its place in a file. The empty path stands for the spool. */
  private record Place(BlobId block, String path, long offset) {}

  /** A block of which the file here seems to have the first bytes. */
  private record Wanted(Place place, int skip) {}

  private final Path root;
  private final Path spoolFolder;
  private final DataInputStream in;
  private final DataOutputStream out;
  private final TransferProgress progress;
  private final FileChannel spool;
  private final Map<Digest, Place> places = new HashMap<>();
  private Tree outputs = Tree.EMPTY;

  /**
   * @param root of the project here
   * @param spoolFolder gets a temporary file
   */
  public SnapshotClient(
      InputStream input,
      OutputStream output,
      Path root,
      Path spoolFolder,
      TransferProgress progress)
      throws IOException {
    this.root = root;
    this.spoolFolder = spoolFolder;
    this.progress = progress;
    in = new DataInputStream(new BufferedInputStream(input));
    out = new DataOutputStream(new BufferedOutputStream(output));
    Path file = spoolFolder.resolve(OpenFolder.temporaryName());
    spool = FileChannel.open(file, CREATE_NEW, READ, WRITE, DELETE_ON_CLOSE);
  }

  /**
   * Takes a snapshot, and drops the blocks of the one before.
   *
   * @param paths relative to the root; the empty one stands for all
   */
  public Progress take(List<String> paths) throws IOException {
    places.clear();
    spool.truncate(0);
    out.write(SnapshotProtocol.SNAPSHOT);
    SnapshotProtocol.writePaths(out, paths);
    out.flush();
    boolean isGitChanged = in.readBoolean();
    long started = in.readLong();
    long now = in.readLong();
    Set<String> unread = Set.copyOf(SnapshotProtocol.readPaths(in, Tree.TEXT_SIZE_MAX));
    Set<String> gone = Set.copyOf(SnapshotProtocol.readPaths(in, Tree.TEXT_SIZE_MAX));
    Tree changed = Tree.parse(SnapshotProtocol.readBytes(in, TREE_BYTES_MAX));
    try {
      outputs = outputs.filter(path -> !gone.contains(path)).plus(changed);
    } catch (IllegalArgumentException unfit) {
      SnapshotProtocol.require(false);
    }
    RunChanges changes = new RunChanges("snapshot", outputs, this::read, started, now);
    boolean isNew = !gone.isEmpty() || !changed.isEmpty();
    return new Progress(changes, Set.copyOf(paths), unread, isGitChanged, isNew);
  }

  /**
   * Makes the blocks of some files of the last snapshot readable.
   *
   * @return the paths of those that have changed there since, and so are not complete
   */
  Set<String> load(List<Entry> files) throws IOException {
    Set<String> changed = new HashSet<>();
    List<Wanted> wanted = new ArrayList<>();
    for (Entry file : files) {
      try {
        findMissing(file, wanted);
      } catch (NoSuchFileException _) {
        changed.add(file.path());
      }
    }
    Folder.requireRoom(spoolFolder, wanted.stream().mapToLong(it -> it.place.block.size()).sum());
    List<Wanted> again = new ArrayList<>();
    for (Wanted failed : receive(wanted)) {
      if (failed.skip() > 0) {
        again.add(new Wanted(failed.place(), 0));
      } else {
        changed.add(failed.place().path());
      }
    }
    receive(again).forEach(failed -> changed.add(failed.place().path()));
    return changed;
  }

  private void findMissing(Entry file, List<Wanted> wanted) throws IOException {
    BlobId content = Objects.requireNonNull(file.content());
    Blobs.Extents extents = new Blobs.Extents(digest -> index(file.path(), digest), content);
    for (long at = 0; at < content.size(); ) {
      Blobs.Extent extent = extents.at(at);
      at = extent.end();
      BlobId block = extent.block();
      if (block == null || places.containsKey(block.digest())) {
        continue;
      }
      Place place = new Place(block, file.path(), extent.offset());
      byte[] here = readHere(place);
      if (here.length < block.size()) {
        wanted.add(new Wanted(place, here.length));
      } else if (Digest.of(here).equals(block.digest())) {
        places.put(block.digest(), place);
      } else {
        wanted.add(new Wanted(place, 0));
      }
    }
  }

  private byte[] index(String path, Digest digest) throws IOException {
    out.write(SnapshotProtocol.READ);
    out.writeInt(1);
    writeRange(digest, path, 0, 0, 0);
    out.flush();
    byte[] block = SnapshotProtocol.readBytes(in, BlobId.BLOCK_SIZE);
    if (!Digest.of(block).equals(digest)) {
      throw new NoSuchFileException(path);
    }
    keep(new BlobId(digest, block.length), block);
    return block;
  }

  private void writeRange(Digest digest, String path, long offset, int size, int skip)
      throws IOException {
    out.write(digest.toBytes());
    out.writeUTF(path);
    out.writeLong(offset);
    out.writeInt(size);
    out.writeInt(skip);
  }

  /** Returns those whose bytes did not give the block. */
  private List<Wanted> receive(List<Wanted> wanted) throws IOException {
    wanted.forEach(it -> progress.expect(it.place.block.size() - it.skip));
    List<Wanted> failed = new ArrayList<>();
    for (int from = 0; from < wanted.size(); from += SnapshotProtocol.REQUEST_MAX) {
      List<Wanted> batch =
          wanted.subList(from, Math.min(wanted.size(), from + SnapshotProtocol.REQUEST_MAX));
      out.write(SnapshotProtocol.READ);
      out.writeInt(batch.size());
      for (Wanted it : batch) {
        BlobId block = it.place.block;
        writeRange(block.digest(), it.place.path, it.place.offset, (int) block.size(), it.skip);
      }
      out.flush();
      for (Wanted it : batch) {
        if (!receive(it.place, it.skip)) {
          failed.add(it);
        }
      }
    }
    return failed;
  }

  private boolean receive(Place place, int skip) throws IOException {
    byte[] block = new byte[(int) place.block().size()];
    byte[] rest = SnapshotProtocol.readBytes(in, block.length - skip);
    progress.advance(block.length - skip);
    if (skip > 0) {
      byte[] first = readHere(place);
      System.arraycopy(first, 0, block, 0, first.length);
    }
    System.arraycopy(rest, 0, block, skip, rest.length);
    boolean isWhole = Digest.of(block).equals(place.block().digest());
    if (isWhole) {
      keep(place.block(), block);
    }
    return isWhole;
  }

  private void keep(BlobId id, byte[] block) throws IOException {
    long offset = spool.size();
    for (ByteBuffer bytes = ByteBuffer.wrap(block); bytes.hasRemaining(); ) {
      spool.write(bytes, offset + bytes.position());
    }
    places.put(id.digest(), new Place(id, "", offset));
  }

  /** What the user's file has at the place of a block, which may be less or nothing. */
  private byte[] readHere(Place place) throws IOException {
    String name = FileNames.name(place.path());
    try (OpenFolder folder = OpenFolder.of(root, FileNames.parent(place.path()))) {
      FileStamp stamp = folder.stamp(name);
      if (stamp != null && stamp.isFile() && stamp.size() > place.offset()) {
        try (FileChannel file = folder.read(name)) {
          return Appends.read(file, place.offset(), (int) place.block().size());
        }
      }
    } catch (IOException absent) {
      Parallel.checkInterrupt();
    }
    return new byte[0];
  }

  private byte[] read(Digest digest) throws IOException {
    Place place = places.get(digest);
    if (place == null) {
      throw new NoSuchFileException(digest.hex());
    } else if (place.path().isEmpty()) {
      return Appends.read(spool, place.offset(), (int) place.block().size());
    }
    byte[] block = readHere(place);
    if (!Digest.of(block).equals(digest)) {
      throw new FileChangedException(place.path());
    }
    return block;
  }

  /** Deletes the spool. The streams stay open. */
  @Override
  public void close() throws IOException {
    spool.close();
  }
}
