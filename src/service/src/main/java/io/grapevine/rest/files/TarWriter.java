package io.grapevine.rest.files;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * Writes a tree in the format of GNU tar. A zip file would lose symlinks and the executable bit.
 */
final class TarWriter {
  private static final int RECORD = 512;
  private static final int NAME_SIZE = 100;
  private static final long OCTAL_MAX = 077777777777L;
  private static final byte[] LONG_NAME = "././@LongLink".getBytes(US_ASCII);

  private final Trees trees;
  private final BlobId id;
  private final OutputStream out;

  /**
   * @param id of the stored tree that has the files
   */
  TarWriter(Trees trees, BlobId id, OutputStream out) {
    this.trees = trees;
    this.id = id;
    this.out = out;
  }

  void write(Tree tree) throws IOException {
    for (Tree.Entry entry : tree.entries()) {
      byte[] path = FileNames.toBytes(entry.path());
      byte[] target = FileNames.toBytes(Objects.requireNonNullElse(entry.target(), ""));
      writeIfLong('K', target);
      writeIfLong('L', path);
      char type =
          switch (entry.type()) {
            case FILE -> '0';
            case LINK -> '2';
            case FOLDER -> '5';
          };
      writeHeader(type, path, entry.mode(), entry.size(), seconds(entry), target);
      if (entry.content() != null) {
        trees.bytes(id, entry.content()).stream().transferTo(out);
        out.write(new byte[Math.floorMod(-entry.size(), RECORD)]);
      }
    }
    out.write(new byte[2 * RECORD]);
  }

  /**
   * The modification time in epoch seconds, clamped to the years 1970 to 2242 that a tar header can
   * hold.
   */
  static long seconds(Tree.Entry entry) {
    return Math.clamp(entry.modifiedNanos() / 1_000_000_000, 0, OCTAL_MAX);
  }

  private void writeIfLong(char type, byte[] name) throws IOException {
    if (name.length >= NAME_SIZE) {
      writeHeader(type, LONG_NAME, 0, name.length + 1L, 0, new byte[0]);
      out.write(name);
      out.write(new byte[RECORD - name.length % RECORD]);
    }
  }

  private void writeHeader(char type, byte[] path, int mode, long size, long seconds, byte[] target)
      throws IOException {
    String numbers =
        "%07o\0%07o\0%07o\0%011o\0%011o\0        %c"
            .formatted(mode, 0, 0, size & OCTAL_MAX, seconds, type);
    ByteBuffer header =
        ByteBuffer.allocate(RECORD)
            .put(0, path, 0, Math.min(path.length, NAME_SIZE))
            .put(100, ascii(numbers))
            .put(157, target, 0, Math.min(target.length, NAME_SIZE))
            .put(257, ascii("ustar  "));
    if (size > OCTAL_MAX) {
      // A size of 8 GiB or more needs GNU's base-256 encoding, which the highest bit marks.
      header.putInt(124, Integer.MIN_VALUE).putLong(128, size);
    }
    int sum = 0;
    for (int at = 0; at < RECORD; at++) {
      sum += Byte.toUnsignedInt(header.get(at));
    }
    out.write(header.put(148, ascii("%06o\0".formatted(sum))).array());
  }

  private static byte[] ascii(String text) {
    return text.getBytes(US_ASCII);
  }
}
