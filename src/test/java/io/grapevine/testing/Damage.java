package io.grapevine.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;

/** Damages stored bytes. It finds them by their content, so it needs no knowledge of a layout. */
public final class Damage {
  private Damage() {}

  /** Flips a bit in each file below a folder that has this content, and returns their number. */
  public static int flip(Path folder, byte[] content) throws IOException {
    byte[] damaged = content.clone();
    damaged[content.length / 2] ^= 1;
    return replace(folder, content, damaged);
  }

  /** Overwrites each file below a folder that has this content, and returns their number. */
  public static int replace(Path folder, byte[] content, byte[] damaged) throws IOException {
    int count = 0;
    try (Stream<Path> paths = Files.walk(folder)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        try {
          if (Arrays.equals(Files.readAllBytes(file), content)) {
            Files.write(file, damaged);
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
