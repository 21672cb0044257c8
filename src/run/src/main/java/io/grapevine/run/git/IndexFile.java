package io.grapevine.run.git;

import io.grapevine.files.Tree;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.CRC32;

/** Reads git's index in the versions 2 to 4, as gitformat-index(5) describes it. */
final class IndexFile {
  private static final int EXTENDED = 0x4000;

  private IndexFile() {}

  /**
   * A checksum of the modes, object ids and paths, without the cached results of {@code stat} that
   * {@code git status} refreshes. It is negative if the index ends too early.
   */
  static long checksumOfEntries(InputStream index, boolean isSha256) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(index));
    CRC32 sum = new CRC32();
    int idSize = isSha256 ? 32 : 20;
    try {
      in.skipNBytes(4);
      boolean isPadded = in.readInt() < 4;
      for (int left = Math.min(in.readInt(), Tree.ENTRIES_MAX); left > 0; left--) {
        in.skipNBytes(24);
        sum.update(in.readNBytes(4));
        in.skipNBytes(12);
        sum.update(in.readNBytes(idSize));
        int flagsSize = (in.readShort() & EXTENDED) == 0 ? 2 : 4;
        in.skipNBytes(flagsSize - 2);
        // In version 4 the path begins with a number, whose one byte is often 0.
        int size = 40 + idSize + flagsSize + 1;
        for (byte sign = in.readByte(); size < 8192; sign = in.readByte(), size++) {
          sum.update(sign);
          if (sign == 0 && (isPadded || size > 41 + idSize + flagsSize)) {
            break;
          }
        }
        in.skipNBytes(isPadded ? -size & 7 : 0);
      }
    } catch (EOFException truncated) {
      return -1;
    }
    return sum.getValue();
  }
}
