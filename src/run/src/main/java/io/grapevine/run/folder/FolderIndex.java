package io.grapevine.run.folder;

import static java.nio.file.StandardOpenOption.APPEND;

import io.grapevine.coordination.machine.Disk;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the contents of a folder's files by their stamps, as git's index does, and the secret
 * from which the folder's trees get their salt. The requester has one for each project, and the
 * worker one for each workspace.
 *
 * <p>Its file is a log of segments, each with its length and a CRC-32. The first has the secret.
 * {@link #save} appends a segment with the files that are new, so one edit writes about 150 bytes.
 * An outdated record does no harm, since its stamp matches no file any more. The log is written
 * anew when a fifth of it is outdated.
 *
 * <p>It is a cache: if its file is missing, damaged or cannot be written, files are hashed again.
 * Safe for use by many threads.
 */
public final class FolderIndex {
  private static final int MAGIC = 0x47564904;
  private static final int RECORD_SIZE = 2 + 40 + Digest.SIZE_BYTES + 22;
  private static final int OUTDATED_MIN = 100;

  /**
   * A file with this stamp stands for this entry of a tree. The mode and the time are usually those
   * of the stamp. But a worker may have given the file another mode and a later time.
   */
  public record Hashed(FileStamp stamp, BlobId content, int mode, long modifiedNanos) {
    /** With the mode and the time of the stamp. */
    public Hashed(FileStamp stamp, BlobId content) {
      this(stamp, content, stamp.mode(), stamp.modified());
    }

    /** For a file that was written for an entry. */
    public Hashed(FileStamp stamp, Tree.Entry entry) {
      this(stamp, Objects.requireNonNull(entry.content()), entry.mode(), entry.modifiedNanos());
    }

    public Tree.Entry entry(String path) {
      return new Tree.Entry(path, Tree.Type.FILE, mode, modifiedNanos, content, null);
    }

    /**
     * With a stamp that no file has. As in git, this is for a file that was read so soon after a
     * write that a further write could have the same time.
     */
    public Hashed smudged() {
      return new Hashed(new FileStamp(0, 0, 0, 0, 0, 0), content, mode, modifiedNanos);
    }
  }

  private final @Nullable Path file;
  private final Map<String, Hashed> files = new HashMap<>();
  private final Set<String> unsaved = new HashSet<>();
  private byte[] secret = new byte[0];

  /** The records in the log; negative if it must be written anew. */
  private int logged = -1;

  /**
   * @param file null if only this object remembers
   */
  public FolderIndex(@Nullable Path file) {
    this.file = file == null ? null : file.toAbsolutePath();
    try {
      if (file != null) {
        load(ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    } catch (IOException | BufferUnderflowException | IllegalArgumentException damaged) {
      // The segments before the damage still count.
      logged = -1;
    }
  }

  public synchronized byte[] secret() {
    if (secret.length == 0) {
      secret = Tree.newSecret();
    }
    return secret;
  }

  /** Null unless the file is unchanged. */
  public synchronized @Nullable Hashed find(String path, FileStamp stamp) {
    Hashed hashed = files.get(path);
    return hashed != null && hashed.stamp().equals(stamp) ? hashed : null;
  }

  /** What the file was when it was last seen, whatever its stamp is now. */
  public synchronized @Nullable Hashed get(String path) {
    return files.get(path);
  }

  /** A copy of all records, by their paths. */
  public synchronized Map<String, Hashed> all() {
    return new HashMap<>(files);
  }

  public synchronized void put(String path, Hashed hashed) {
    if (!hashed.equals(files.put(path, hashed)) && file != null) {
      unsaved.add(path);
    }
  }

  public synchronized void remove(String path) {
    files.remove(path);
    unsaved.remove(path);
  }

  /** Forgets the files that have other paths. */
  public synchronized void forgetAllBut(Set<String> paths) {
    if (files.size() > paths.size()) {
      files.keySet().retainAll(paths);
      unsaved.retainAll(paths);
    }
  }

  /** The paths whose records the next {@link #save} will write. */
  public synchronized Set<String> unsaved() {
    return Set.copyOf(unsaved);
  }

  /** Writes the new records, without an fsync. A failure is ignored. */
  public synchronized void save() {
    if (file == null) {
      return;
    }
    try {
      if (logged < 0 || logged + unsaved.size() > files.size() * 5L / 4 + OUTDATED_MIN) {
        rewrite(file);
        logged = files.size();
      } else if (!unsaved.isEmpty()) {
        Files.write(file, segment(encode(unsaved)), APPEND);
        logged += unsaved.size();
      }
    } catch (IOException notWritten) {
      logged = -1;
    }
    unsaved.clear();
  }

  private void load(ByteBuffer log) throws IOException {
    ByteBuffer header = nextSegment(log);
    if (header.getInt() != MAGIC) {
      return;
    }
    secret = take(header, Digest.SIZE_BYTES);

    logged = 0;
    while (log.hasRemaining()) {
      for (ByteBuffer records = nextSegment(log); records.hasRemaining(); logged++) {
        loadRecord(records);
      }
    }
  }

  private void loadRecord(ByteBuffer in) {
    String path = FileNames.fromBytes(take(in, in.getChar()));
    FileStamp stamp =
        new FileStamp(
            in.getInt(), in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getInt());
    Digest digest = Digest.ofDigest(take(in, Digest.SIZE_BYTES));
    BlobId content = new BlobId(digest, in.getLong(), in.getInt());
    files.put(path, new Hashed(stamp, content, in.getChar(), in.getLong()));
  }

  private byte[] encode(Set<String> paths) {
    ByteArrayOutputStream records = new ByteArrayOutputStream();
    for (String path : paths) {
      byte[] name = FileNames.toBytes(path);
      Hashed hashed = Objects.requireNonNull(files.get(path));
      FileStamp stamp = hashed.stamp();
      ByteBuffer out = ByteBuffer.allocate(RECORD_SIZE + name.length);
      out.putChar((char) name.length).put(name).putInt(stamp.mode()).putLong(stamp.size());
      out.putLong(stamp.modified()).putLong(stamp.changed()).putLong(stamp.inode());
      out.putInt(stamp.links()).put(hashed.content().digest().toBytes());
      out.putLong(hashed.content().size()).putInt(hashed.content().indexSize());
      out.putChar((char) hashed.mode()).putLong(hashed.modifiedNanos());
      records.writeBytes(out.array());
    }
    return records.toByteArray();
  }

  private static byte[] segment(byte[] content) {
    ByteBuffer segment = ByteBuffer.allocate(2 * Integer.BYTES + content.length);
    segment.putInt(content.length).putInt(checksum(ByteBuffer.wrap(content)));
    return segment.put(content).array();
  }

  private static ByteBuffer nextSegment(ByteBuffer log) throws IOException {
    int length = log.getInt();
    int sum = log.getInt();
    ByteBuffer content = log.slice().limit(length);
    log.position(log.position() + length);
    if (checksum(content.duplicate()) != sum) {
      throw new IOException("a segment is damaged");
    }
    return content;
  }

  private static int checksum(ByteBuffer content) {
    CRC32 sum = new CRC32();
    sum.update(content);
    return (int) sum.getValue();
  }

  private static byte[] take(ByteBuffer in, int count) {
    byte[] bytes = new byte[count];
    in.get(bytes);
    return bytes;
  }

  private void rewrite(Path to) throws IOException {
    // Only its owner can read a temporary file.
    Path draft = Files.createTempFile(Files.createDirectories(to.resolveSibling("")), "index", "");
    try {
      ByteBuffer header = ByteBuffer.allocate(Integer.BYTES + Digest.SIZE_BYTES);
      Files.write(draft, segment(header.putInt(MAGIC).put(secret()).array()));
      Files.write(draft, segment(encode(files.keySet())), APPEND);
      Disk.rename(draft, to);
    } finally {
      Files.deleteIfExists(draft);
    }
  }
}
