package io.grapevine.run.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The line that stands for an item in the table of its sweep. It is part of the result, so that a
 * table of 100 000 items needs none of their logs.
 */
final class LastLine {
  private static final int TAIL_BYTES = 4096;
  private static final int CODE_POINTS_MAX = 200;

  private LastLine() {}

  /** The last line of stdout, which often is a score; after a failure that of stderr, if any. */
  static String of(int exitCode, Path stdout, Path stderr) throws IOException {
    String error = exitCode == 0 ? "" : of(stderr);
    return error.isEmpty() ? of(stdout) : error;
  }

  /** A carriage return ends a line too, so a progress bar gives its last state. */
  private static String of(Path log) throws IOException {
    try (InputStream in = Files.newInputStream(log)) {
      in.skipNBytes(Math.max(0, Files.size(log) - TAIL_BYTES));
      List<String> lines = new String(in.readNBytes(TAIL_BYTES), UTF_8).strip().lines().toList();
      String line = lines.isEmpty() ? "" : lines.getLast();
      int length = Math.min(CODE_POINTS_MAX, line.codePointCount(0, line.length()));
      return line.substring(0, line.offsetByCodePoints(0, length));
    }
  }
}
