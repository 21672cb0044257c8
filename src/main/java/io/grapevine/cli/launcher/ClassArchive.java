package io.grapevine.cli.launcher;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Lets the installed command start in a third of the time. While there is no archive of classes,
 * the script lets Java list those that it loads. After a command that succeeded, another process
 * makes the archive from that list, so no command waits for it.
 */
public final class ClassArchive {
  /** Set by the script: the archive that the command uses, or that it lists classes for. */
  private static final String ARCHIVE = "grapevine.archive";

  /** Set by the script: the list that Java writes. */
  private static final String LIST = "grapevine.classes";

  /** Its arguments: java, the jar, the list, the archive. */
  private static final String DUMP =
      """
      nice "$1" -Xshare:dump -XX:+UseSerialGC -XX:+AOTClassLinking -cp "$2" \
        -XX:SharedClassListFile="$3" -XX:SharedArchiveFile="$3.jsa" && mv -f "$3.jsa" "$4"
      rm -f "$3" "$3.jsa"
      """;

  private ClassArchive() {}

  /**
   * Ends a command.
   *
   * @param isTypical whether it has loaded what later ones will need
   */
  public static void update(boolean isTypical) {
    String archive = System.getProperty(ARCHIVE);
    String list = System.getProperty(LIST);
    try {
      if (archive == null) {
        return;
      }
      if (list == null) {
        // Java refuses an archive that was made for another jar, or by another Java.
        if (!System.getProperty("java.vm.info").contains("sharing")) {
          Files.deleteIfExists(Path.of(archive));
        }
      } else if (isTypical && claim(Path.of(archive + ".begun"))) {
        String jar = System.getProperty("java.class.path");
        new ProcessBuilder("sh", "-c", DUMP, "sh", Installer.java(), jar, list, archive)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD)
            .start();
      } else {
        Files.deleteIfExists(Path.of(list));
      }
    } catch (IOException unwritable) {
      // The command works without an archive.
    }
  }

  /** Lets one of many commands make the archive, and a failure be repeated once a minute only. */
  private static boolean claim(Path mark) throws IOException {
    if (System.currentTimeMillis() - mark.toFile().lastModified() < 60_000) {
      return false;
    }
    Files.write(mark, new byte[1]);
    return true;
  }
}
