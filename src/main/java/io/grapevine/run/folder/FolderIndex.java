package io.grapevine.run.folder;

import io.grapevine.files.Tree;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/** Remembers the digests of a folder's files, and the secret from which its trees get a salt. */
public final class FolderIndex {
  private static final int MAGIC = 0x47564901;

  /** A file as it was when its blocks had these digests. An empty file has one block. */
  public record Hashed(FileStamp stamp, List<Digest> blocks) {
    BlobId content() {
      return new BlobId(blocks.size() == 1 ? blocks.getFirst() : Digest.of(index()), stamp.size());
    }

    Tree.Entry entry(String path) {
      return new Tree.Entry(path, Tree.Type.FILE, stamp.mode(), stamp.modified(), content(), null);
    }

    byte[] index() {
      ByteBuffer index = ByteBuffer.allocate(blocks.size() * Digest.SIZE_BYTES);
      blocks.forEach(block -> index.put(block.toBytes()));
      return index.array();
    }
  }

  private final @Nullable Path file;
  private Map<String, Hashed> files = new HashMap<>();
  private byte[] secret = new byte[0];
  private boolean isSaved;

  /** A file that is missing or damaged only costs the time to hash again. */
  public FolderIndex(@Nullable Path file) {
    this.file = file;
    try {
      isSaved = file != null && load(file);
    } catch (IOException unreadable) {
      isSaved = false;
    }
    if (!isSaved) {
      files.clear();
      secret = new byte[0];
    }
  }

  public static int blockCount(long size) {
    return (int) Math.max(1, Math.ceilDiv(size, BlobId.BLOCK_SIZE));
  }

  public byte[] secret() {
    if (secret.length == 0) {
      secret = Tree.newSecret();
    }
    return secret;
  }

  /** Null unless the file is unchanged. */
  public @Nullable Hashed find(String path, FileStamp stamp) {
    Hashed hashed = files.get(path);
    return hashed != null && hashed.stamp().equals(stamp) ? hashed : null;
  }

  /** Remembers these files beside the others. */
  public void add(Map<String, Hashed> more) throws IOException {
    Map<String, Hashed> all = new HashMap<>(files.size() < Tree.ENTRIES_MAX ? files : Map.of());
    all.putAll(more);
    replace(all);
  }

  /** Remembers these files alone. */
  public void replace(Map<String, Hashed> current) throws IOException {
    isSaved &= files.equals(current);
    files = current;
    if (file != null && !isSaved) {
      save(file.toAbsolutePath());
      isSaved = true;
    }
  }

  private boolean load(Path from) throws IOException {
    CRC32 sum = new CRC32();
    try (DataInputStream in =
        new DataInputStream(
            new CheckedInputStream(new BufferedInputStream(Files.newInputStream(from)), sum))) {
      if (in.readInt() != MAGIC) {
        return false;
      }
      secret = in.readNBytes(Digest.SIZE_BYTES);
      byte[] digest = new byte[Digest.SIZE_BYTES];
      while (in.readBoolean()) {
        String path = in.readUTF();
        FileStamp stamp =
            new FileStamp(
                in.readInt(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readInt());
        List<Digest> blocks = new ArrayList<>(1);
        while (blocks.size() < blockCount(stamp.size())) {
          in.readFully(digest);
          blocks.add(Digest.ofDigest(digest));
        }
        files.put(path, new Hashed(stamp, blocks));
      }
      return sum.getValue() == in.readLong();
    }
  }

  private void save(Path to) throws IOException {
    // Only its owner can read a temporary file.
    Path draft = Files.createTempFile(Files.createDirectories(to.resolveSibling("")), "index", "");
    try {
      CRC32 sum = new CRC32();
      try (DataOutputStream out =
          new DataOutputStream(
              new CheckedOutputStream(
                  new BufferedOutputStream(Files.newOutputStream(draft)), sum))) {
        out.writeInt(MAGIC);
        out.write(secret());
        for (Map.Entry<String, Hashed> entry : files.entrySet()) {
          FileStamp stamp = entry.getValue().stamp();
          out.writeBoolean(true);
          out.writeUTF(entry.getKey());
          out.writeInt(stamp.mode());
          out.writeLong(stamp.size());
          out.writeLong(stamp.modified());
          out.writeLong(stamp.changed());
          out.writeLong(stamp.inode());
          out.writeInt(stamp.links());
          out.write(entry.getValue().index());
        }
        out.writeBoolean(false);
        out.writeLong(sum.getValue());
      }
      Files.move(draft, to, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(draft);
    }
  }
}
