package io.grapevine.run.receive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.console.InlineOutput;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.request.Items;
import io.grapevine.run.send.ResultFolder;
import io.grapevine.run.store.Run;
import io.grapevine.run.store.User;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The output of a sweep's items: {@code run-10/logs/ITEM.out} and {@code ITEM.err}. A stream that
 * was empty has no file.
 *
 * @param folder is created when it is needed
 */
public record ItemLogs(Path folder, User user) {

  private static final int LINE_BYTES_MAX = 64 << 10;

  /** Those of a sweep. */
  public static ItemLogs of(Run run) {
    return new ItemLogs(run.resultFolder().resolve(Items.LOGS), run.launch().user());
  }

  public Path file(String item, StandardStream stream) {
    return folder.resolve(item + (stream == StandardStream.STDOUT ? ".out" : ".err"));
  }

  /** The end of a log, with the path and the size of the whole file. */
  public record Tail(String path, long size, String text) {}

  /** Reads the end of a log; empty if the file is missing or cannot be read. */
  public Optional<Tail> tail(String item, StandardStream stream, int bytesMax) {
    Path file = file(item, stream);
    // The results of another run can have put a symlink here, which leads to the user's files.
    if (Stream.of(file, folder, folder.resolveSibling("")).anyMatch(Files::isSymbolicLink)) {
      return Optional.empty();
    }
    try (InputStream in = Files.newInputStream(file)) {
      long size = Files.size(file);
      in.skipNBytes(size - bytesMax);
      String text = new String(in.readNBytes(bytesMax), UTF_8);
      return Optional.of(new Tail(file.toString(), size, text));
    } catch (IOException unreadable) {
      return Optional.empty();
    }
  }

  /**
   * Replaces the logs of an item, without a sync. A crash can leave a part of one, so the caller
   * must sync them before it notes that they are here.
   *
   * @param blocks has the logs that are in the tree, since they were too large for the result
   *     itself
   * @return the streams that were not empty
   */
  List<StandardStream> write(String item, InlineOutput inline, Tree outputs, Blocks blocks)
      throws IOException {
    ResultFolder.removeLink(folder);

    List<StandardStream> written = new ArrayList<>();
    for (StandardStream stream : StandardStream.values()) {
      Path file = file(item, stream);
      Files.deleteIfExists(file);
      BlobId stored = outputs.find(stream.fileName()).map(Tree.Entry::content).orElse(null);
      byte[] bytes = inline.bytes(stream);
      if (stored != null) {
        create(file, stream, Blobs.read(blocks, stored), stored.size());
        written.add(stream);
      } else if (bytes.length > 0) {
        create(file, stream, new ByteArrayInputStream(bytes), bytes.length);
        written.add(stream);
      }
    }
    return written;
  }

  /** Standard output may be data, so it stays as it is. A log that fails is removed. */
  private void create(Path file, StandardStream stream, InputStream content, long size)
      throws IOException {
    if (!Files.isDirectory(folder)) {
      user.applyUmask(Files.createDirectories(folder));
    }
    try (content;
        OutputStream out =
            new BufferedOutputStream(
                Files.newOutputStream(file, CREATE_NEW), Math.clamp(size, 1, 8192))) {
      user.applyUmask(file);
      if (stream == StandardStream.STDERR) {
        keepLastStates(content, out);
      } else {
        content.transferTo(out);
      }
    } catch (IOException failed) {
      Files.deleteIfExists(file);
      throw failed;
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
