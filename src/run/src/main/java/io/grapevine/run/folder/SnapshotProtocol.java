package io.grapevine.run.folder;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The messages between a {@link SnapshotClient} and a {@link SnapshotServer}, in the encoding of
 * {@link java.io.DataOutput}. A list or an array begins with its length as an int.
 */
final class SnapshotProtocol {
  /**
   * Has a list of paths. The answer has whether git's refs have moved, the worker's clock at the
   * start of the command and now, the paths that were not read, and how the tree of changes differs
   * from the last one on this stream: the paths that are gone, and a tree with the new entries.
   */
  static final int SNAPSHOT = 1;

  /**
   * Has a list of ranges, each with the digest of a block, a path, the offset and the size of the
   * block in that file, and how many of its bytes to skip. The answer has an array for each, which
   * the client must check: the file may have changed since the snapshot.
   */
  static final int READ = 2;

  /** The most paths or ranges in a request. */
  static final int REQUEST_MAX = 1_000;

  private SnapshotProtocol() {}

  static void writePaths(DataOutputStream out, Collection<String> paths) throws IOException {
    out.writeInt(paths.size());
    for (String path : paths) {
      out.writeUTF(path);
    }
  }

  /**
   * @param charsMax of all paths together, each counted with a separator
   */
  static List<String> readPaths(DataInputStream in, int charsMax) throws IOException {
    List<String> paths = new ArrayList<>();
    int chars = 0;
    for (int left = readLength(in, charsMax); left > 0; left--) {
      paths.add(in.readUTF());
      chars += paths.getLast().length() + 1;
      require(chars <= charsMax);
    }
    return paths;
  }

  static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  static byte[] readBytes(DataInputStream in, int max) throws IOException {
    int length = readLength(in, max);
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new EOFException();
    }
    return bytes;
  }

  static int readLength(DataInputStream in, int max) throws IOException {
    int length = in.readInt();
    require(length >= 0 && length <= max);
    return length;
  }

  static void require(boolean holds) throws IOException {
    if (!holds) {
      throw new IOException("The other machine sent a malformed message about files.");
    }
  }
}
