package io.grapevine.testing;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Damages stored bytes. It finds them by their content, so it needs no knowledge of a layout. */
public final class Damage {
  private Damage() {}

  /**
   * Flips a bit in each file below a folder that contains these bytes, and returns their number.
   */
  public static int flip(Path folder, byte[] content) throws IOException {
    byte[] damaged = content.clone();
    damaged[content.length / 2] ^= 1;
    return replace(folder, content, damaged);
  }

  /**
   * Overwrites these bytes in each file below a folder, and returns the number of such files. If
   * the damaged bytes are fewer, the file ends behind them.
   */
  public static int replace(Path folder, byte[] content, byte[] damaged) throws IOException {
    int count = 0;
    try (Stream<Path> paths = Files.walk(folder)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        try (FileChannel channel = FileChannel.open(file, WRITE)) {
          int at = Files.readString(file, ISO_8859_1).indexOf(new String(content, ISO_8859_1));
          if (at >= 0) {
            channel.write(ByteBuffer.wrap(damaged), at);
            if (damaged.length < content.length) {
              channel.truncate(at + damaged.length);
            }
            count++;
          }
        } catch (NoSuchFileException _) {
          // It was a draft.
        }
      }
    }
    return count;
  }
}
