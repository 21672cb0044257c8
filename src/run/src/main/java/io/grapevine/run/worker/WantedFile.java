package io.grapevine.run.worker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file that exists while a command that yields is asked to give up its slot.
 *
 * <p>It lies directly in the temporary directory of the run, which the command sees at each sandbox
 * level and cannot replace. The command may put anything under the file's name. So the file is only
 * ever created with {@code O_EXCL} or unlinked, and neither follows a symlink.
 */
final class WantedFile {
  /** The variable that tells the command the path. */
  static final String VARIABLE = "GRAPEVINE_WANTED";

  static final String FILE_NAME = ".grapevine.wanted";

  private WantedFile() {}

  /**
   * Creates or removes the file. A failure is ignored, so call it again from time to time.
   *
   * @param temporary the temporary directory of the run, as this peer sees it
   */
  static void set(Path temporary, boolean isWanted) {
    Path file = temporary.resolve(FILE_NAME);
    try {
      if (isWanted) {
        Files.createFile(file);
      } else {
        Files.deleteIfExists(file);
      }
    } catch (IOException ignored) {
      // The file exists already, or the command has locked its own directory.
    }
  }
}
