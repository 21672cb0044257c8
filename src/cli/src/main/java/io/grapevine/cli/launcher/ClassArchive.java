package io.grapevine.cli.launcher;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Lets the installed command start in a third of the time. While there is no CDS archive of its
 * classes, the launcher lets Java list those that it loads. After a command that succeeded, another
 * process makes the archive from that list, so no command waits for it.
 */
public final class ClassArchive {
  /** Set by the launcher: the archive that the command uses, or that it lists classes for. */
  private static final String ARCHIVE = "io.grapevine.archive";

  /** Set by the launcher: the list that Java writes. */
  private static final String LIST = "io.grapevine.classes";

  /** A command leaves its list behind if it is killed. */
  private static final long LIST_MILLIS = TimeUnit.DAYS.toMillis(1);

  private static final long DUMP_MINUTES = 5;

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
      // Java refuses an archive that was made for another jar, or by another Java.
      if (!System.getProperty("java.vm.info").contains("sharing")) {
        ProgramFiles.delete(Path.of(archive));
      }
      if (list == null) {
        return;
      }
      Path own = Path.of(list).toAbsolutePath();
      deleteOldLists(own.resolveSibling(""));
      if (isTypical && Files.notExists(Path.of(archive)) && claim(Path.of(archive + ".begun"))) {
        startMaker(own, archive);
      } else {
        Files.deleteIfExists(own);
      }
    } catch (IOException unwritable) {
      // The command works without an archive.
    }
  }

  private static void startMaker(Path list, String archive) throws IOException {
    List<String> command = new ArrayList<>(List.of("nice"));
    command.addAll(List.of(Installer.java(), "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(ClassArchive.class.getName(), list.toString(), archive));

    quiet(command).start();
  }

  /** Makes an archive. The arguments are the list and the archive. */
  public static void main(String[] arguments) throws IOException {
    Path list = Path.of(arguments[0]);
    Path draft = Path.of(list + ".jsa");
    Path archive = Path.of(arguments[1]);

    Path jar = Installer.jar().orElseThrow();
    List<String> java = new ArrayList<>(List.of(Installer.java(), "-cp", jar.toString()));
    java.addAll(List.of("-XX:+UseSerialGC", "-XX:+AOTClassLinking"));
    java.addAll(List.of("-XX:SharedClassListFile=" + list, "-XX:SharedArchiveFile=" + draft));
    try {
      if (dump(java)) {
        Files.move(draft, archive, ATOMIC_MOVE);
      }
    } finally {
      ProgramFiles.delete(list);
      ProgramFiles.delete(draft);
    }
  }

  /**
   * Lets a Java write an archive, and returns whether it has.
   *
   * @param java the program and its options; without any, it writes its base archive
   */
  static boolean dump(List<String> java) throws IOException {
    List<String> command = new ArrayList<>(java);
    command.add("-Xshare:dump");
    Process process = quiet(command).start();
    process.onExit().completeOnTimeout(process, DUMP_MINUTES, TimeUnit.MINUTES).join();
    return process.destroyForcibly().onExit().join().exitValue() == 0;
  }

  private static ProcessBuilder quiet(List<String> command) {
    return new ProcessBuilder(command)
        .redirectOutput(Redirect.DISCARD)
        .redirectError(Redirect.DISCARD);
  }

  private static void deleteOldLists(Path folder) {
    for (File file : Objects.requireNonNullElse(folder.toFile().listFiles(), new File[0])) {
      if (file.getName().endsWith(".list")
          && System.currentTimeMillis() - file.lastModified() > LIST_MILLIS) {
        ProgramFiles.delete(file.toPath());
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
