package io.grapevine.run.command;

import static java.nio.file.StandardOpenOption.CREATE_NEW;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The output of a sweep's items: {@code run-10/logs/ITEM.out} and {@code ITEM.err}. A stream that
 * was empty has no file.
 *
 * @param folder is created when it is needed
 */
record ItemLogs(Path folder) {
  /** The name of the folder among the results. */
  static final String FOLDER = "logs";

  /** The names of the streams in the tree of a result. */
  static final List<String> STREAMS = List.of("stdout", "stderr");

  private static final int LINE_BYTES_MAX = 64 << 10;

  Path file(String item, String stream) {
    return folder.resolve(item + "." + stream.substring("std".length()));
  }

  /**
   * Replaces a log, without a sync. Standard output may be data, so it stays as it is.
   *
   * @param content null if the stream was empty
   */
  void write(String item, String stream, @Nullable InputStream content) throws IOException {
    ResultFolder.removeLink(folder);
    if (content == null) {
      Files.deleteIfExists(file(item, stream));
      return;
    }
    Path draft = Files.createDirectories(folder).resolve(".draft");
    Files.deleteIfExists(draft);
    try {
      try (InputStream in = content;
          OutputStream out = new BufferedOutputStream(Files.newOutputStream(draft, CREATE_NEW))) {
        if (stream.equals("stderr")) {
          keepLastStates(in, out);
        } else {
          in.transferTo(out);
        }
      }
      Files.move(draft, file(item, stream), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(draft);
    }
  }

  /** Of a line that a progress bar has rewritten with carriage returns, keeps the last state. */
  static void keepLastStates(InputStream in, OutputStream out) throws IOException {
    byte[] line = new byte[LINE_BYTES_MAX];
    byte[] chunk = new byte[8192];
    int length = 0;
    for (int count = in.read(chunk); count >= 0; count = in.read(chunk)) {
      for (int i = 0; i < count; i++) {
        if (length > 0 && line[length - 1] == '\r' && chunk[i] != '\n' && chunk[i] != '\r') {
          length = 0;
        }
        line[length++] = chunk[i];
        if (chunk[i] == '\n' || length == line.length) {
          out.write(line, 0, length);
          length = 0;
        }
      }
    }
    out.write(line, 0, length);
  }
}
