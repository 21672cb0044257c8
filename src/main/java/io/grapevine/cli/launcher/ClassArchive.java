package io.grapevine.cli.launcher;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Lets the installed command start in a third of the time. While there is no archive of classes,
 * the script lets Java list those that it loads. After a command that succeeded, another process
 * makes the archive from that list, so no command waits for it.
 *
 * <p>The first run of a user often brings no files back, and so misses the classes of the merge,
 * which take 0.2 s to load. Listing costs next to nothing, so runs go on with it until one has
 * {@linkplain #noteAllLoaded loaded all}, and the archive is made once more.
 */
public final class ClassArchive {
  /** Set by the script: the archive that the command uses, or that it lists classes for. */
  private static final String ARCHIVE = "grapevine.archive";

  /** Set by the script: the list that Java writes. */
  private static final String LIST = "grapevine.classes";

  /** Ends the name of the file that tells the script to list no more. */
  private static final String FINAL = ".final";

  /** Its arguments: java, the jar, the list, the archive, and the mark of a final one or "". */
  private static final String DUMP =
      """
      nice "$1" -Xshare:dump -XX:+UseSerialGC -XX:+AOTClassLinking -cp "$2" \
        -XX:SharedClassListFile="$3" -XX:SharedArchiveFile="$3.jsa" && mv -f "$3.jsa" "$4" &&
        [ -n "$5" ] && : >"$5"
      rm -f "$3" "$3.jsa"
      """;

  private static volatile boolean hasLoadedAll;

  private ClassArchive() {}

  /** Notes that this command has taken the longest of the usual paths. */
  public static void noteAllLoaded() {
    hasLoadedAll = true;
  }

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
      // Java refuses an archive that was made for another jar, or by another Java.
      boolean isRefused = !System.getProperty("java.vm.info").contains("sharing");
      if (isRefused && Files.deleteIfExists(Path.of(archive))) {
        Files.deleteIfExists(Path.of(archive + FINAL));
      }
      if (list == null) {
        return;
      }
      String mark = hasLoadedAll ? archive + FINAL : "";
      boolean isBetter = hasLoadedAll || Files.notExists(Path.of(archive));
      if (isTypical && isBetter && claim(Path.of((hasLoadedAll ? mark : archive) + ".begun"))) {
        String jar = System.getProperty("java.class.path");
        new ProcessBuilder("sh", "-c", DUMP, "sh", Installer.java(), jar, list, archive, mark)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD)
            .start();
      } else {
        Files.deleteIfExists(Path.of(list));
      }
      deleteOldLists(Path.of(list).toAbsolutePath().resolveSibling(""));
    } catch (IOException unwritable) {
      // The command works without an archive.
    }
  }

  /** A command that is killed leaves its list behind. */
  private static void deleteOldLists(Path folder) throws IOException {
    for (File file : Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0])) {
      if (file.getName().endsWith(".list")
          && System.currentTimeMillis() - file.lastModified() > TimeUnit.DAYS.toMillis(1)) {
        Files.deleteIfExists(file.toPath());
      }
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
