package io.grapevine.run.folder;

import static java.nio.file.StandardOpenOption.APPEND;

import io.grapevine.files.Disk;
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
import java.util.Map;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the contents of a folder's files by their stamps, as git's index does, and the secret
 * from which the folder's trees get their salt.
 *
 * <p>Its file is a log of segments, each with its length and a CRC-32. The first has the secret. A
 * change appends a segment with the files that are new, so one edit writes about 150 bytes. An
 * outdated record does no harm, since its stamp matches no file any more. The log is written anew
 * when a fifth of it is outdated.
 *
 * <p>It is a cache: if its file is missing, damaged or cannot be written, files are hashed again.
 * Safe for use by many threads.
 */
public final class FolderIndex {
  private static final int MAGIC = 0x47564903;
  private static final int RECORD_SIZE = 2 + 40 + Digest.SIZE_BYTES + 14;
  private static final int OUTDATED_MIN = 100;

  /**
   * A file with this stamp has this content.
   *
   * @param mode that of the stamp; on Windows, the one that its content suggests
   */
  public record Hashed(FileStamp stamp, BlobId content, int mode) {
    Hashed(FileStamp stamp, BlobId content) {
      this(stamp, content, stamp.mode());
    }

    Tree.Entry entry(String path) {
      return new Tree.Entry(path, Tree.Type.FILE, mode, stamp.modified(), content, null);
    }
  }

  private final @Nullable Path file;
  private Map<String, Hashed> files = new HashMap<>();
  private byte[] secret = new byte[0];

  /** Whether {@link #files} may be changed, which a map of the caller may not. */
  private boolean ownsFiles = true;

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

  /** Remembers these files beside the others. */
  public synchronized void add(Map<String, Hashed> more) {
    Map<String, Hashed> added = unknownAmong(more);
    if (!ownsFiles || files.size() >= Tree.ENTRIES_MAX) {
      files = new HashMap<>(files.size() < Tree.ENTRIES_MAX ? files : Map.of());
      ownsFiles = true;
    }
    files.putAll(more);
    store(added);
  }

  /** Remembers these files, and may forget all others. It keeps the map. */
  public synchronized void replace(Map<String, Hashed> current) {
    Map<String, Hashed> added = unknownAmong(current);
    files = current;
    ownsFiles = false;
    store(added);
  }

  private Map<String, Hashed> unknownAmong(Map<String, Hashed> some) {
    Map<String, Hashed> added = new HashMap<>();
    for (Map.Entry<String, Hashed> entry : some.entrySet()) {
      Hashed known = find(entry.getKey(), entry.getValue().stamp());
      if (known == null || !known.content().equals(entry.getValue().content())) {
        added.put(entry.getKey(), entry.getValue());
      }
    }
    return added;
  }

  private void store(Map<String, Hashed> added) {
    if (file == null) {
      return;
    }
    try {
      if (logged < 0 || logged + added.size() > files.size() * 5L / 4 + OUTDATED_MIN) {
        rewrite(file);
        logged = files.size();
      } else if (!added.isEmpty()) {
        Files.write(file, segment(encode(added)), APPEND);
        logged += added.size();
      }
    } catch (IOException notWritten) {
      logged = -1;
    }
  }

  private void load(ByteBuffer log) throws IOException {
    ByteBuffer header = nextSegment(log);
    if (header.getInt() != MAGIC) {
      return;
    }
    secret = take(header, Digest.SIZE_BYTES);
    files = HashMap.newHashMap(log.remaining() / RECORD_SIZE);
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
    files.put(path, new Hashed(stamp, content, in.getChar()));
  }

  private static byte[] encode(Map<String, Hashed> files) {
    ByteArrayOutputStream records = new ByteArrayOutputStream();
    for (Map.Entry<String, Hashed> entry : files.entrySet()) {
      byte[] path = FileNames.toBytes(entry.getKey());
      FileStamp stamp = entry.getValue().stamp();
      BlobId content = entry.getValue().content();
      ByteBuffer out = ByteBuffer.allocate(RECORD_SIZE + path.length);
      out.putChar((char) path.length).put(path).putInt(stamp.mode()).putLong(stamp.size());
      out.putLong(stamp.modified()).putLong(stamp.changed()).putLong(stamp.inode());
      out.putInt(stamp.links()).put(content.digest().toBytes());
      out.putLong(content.size()).putInt(content.indexSize());
      records.writeBytes(out.putChar((char) entry.getValue().mode()).array());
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
      Files.write(draft, segment(encode(files)), APPEND);
      Disk.rename(draft, to);
    } finally {
      Files.deleteIfExists(draft);
    }
  }
}
