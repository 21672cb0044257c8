package io.grapevine.cli.launcher;

import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.os.OperatingSystem;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Does on Windows what {@code grapevine.sh} does elsewhere. A batch file cannot pass every argument
 * on, and a process cannot replace itself. So the launcher is an argument file of Java, which names
 * the options, the jar and its archive of classes: {@code java.exe @options MAIN_CLASS}. The
 * command and the peer share it.
 *
 * <p>Windows cannot replace a file that is open. So each jar and each archive has a name of its
 * own, and only the argument file, which no process keeps open, changes.
 */
public final class WindowsLauncher {
  private static final String OPTIONS = "options";

  /** An archive with linked classes serves only a JVM that has this option as its maker had. */
  static final String NATIVE_ACCESS = "--enable-native-access=ALL-UNNAMED";

  /** Java reads an argument file in the ANSI code page. */
  private static final Charset ANSI =
      Charset.forName(System.getProperty("native.encoding"), Charset.defaultCharset());

  private WindowsLauncher() {}

  /** Whether this launcher has started this process. */
  public static boolean isUsed() {
    return OperatingSystem.WINDOWS.isCurrent() && Installer.launcher().isPresent();
  }

  /**
   * Ends this process after it has run the same command in the folder of the user's peer. Returns
   * at once if it is in that folder, as a service is.
   */
  public static void runInPeerFolder(List<String> words, Terminal terminal) throws IOException {
    Path folder = Files.createDirectories(new PeerFolders(terminal).find());
    if (!Files.isSameFile(folder, terminal.folder())) {
      List<String> command = new ArrayList<>(Installer.command());
      command.addAll(words);
      Process child = new ProcessBuilder(command).directory(folder.toFile()).inheritIO().start();
      // Ctrl+C reaches both processes, and the child decides.
      Signals.ignore("INT");
      System.exit(child.onExit().join().exitValue());
    }
  }

  /** Copies a jar into a folder, and deletes unused older ones. Returns the argument file. */
  static Path install(Path source, Path folder) throws IOException {
    String name = "grapevine-%08x.jar".formatted(checksum(source));
    Path jar = folder.resolve(name);
    if (Files.notExists(jar)) {
      ProgramFiles.copy(source, jar);
    }
    writeOptions(jar);
    for (Path file : ProgramFiles.list(folder, "grapevine-*")) {
      if (!String.valueOf(file.getFileName()).startsWith(name)) {
        ProgramFiles.delete(file);
      }
    }
    return folder.resolve(OPTIONS);
  }

  private static long checksum(Path file) throws IOException {
    try (var content = new CheckedInputStream(Files.newInputStream(file), new CRC32C())) {
      content.transferTo(OutputStream.nullOutputStream());
      return content.getChecksum().getValue();
    }
  }

  /** Names the archive that a jar has now, unless another jar has been installed meanwhile. */
  static void refresh(Path jar) throws IOException {
    if (Files.readString(jar.resolveSibling(OPTIONS), ANSI).contains(quoted(jar.toString()))) {
      writeOptions(jar);
    }
  }

  private static void writeOptions(Path jar) throws IOException {
    Path file = jar.resolveSibling(OPTIONS);
    // Both compilers stay, since only C2 has a fast SHA-256 where OpenSSL is missing.
    List<String> options = new ArrayList<>(JavaOptions.options());
    options.addAll(List.of("-XX:-UsePerfData", "-Xlog:disable", "-XX:+DisplayVMOutputToStderr"));
    options.addAll(List.of(NATIVE_ACCESS, "-D" + Installer.LAUNCHER + "=" + file));
    options.addAll(ClassArchive.options(jar));
    options.addAll(List.of("-cp", jar.toString()));
    String text = options.stream().map(WindowsLauncher::quoted).collect(Collectors.joining("\n"));
    ProgramFiles.write(file, (text + "\n").getBytes(ANSI));
  }

  private static String quoted(String word) {
    return '"' + word.replace("\\", "\\\\") + '"';
  }

  /**
   * Writes the batch file that runs a command.
   *
   * @param file in {@code .local\bin} of the home folder
   */
  static void writeBatchFile(Path file, List<String> command, Path home) throws IOException {
    // The code page of the console is unknown, so the user's name must not be in the file.
    String line =
        command.stream()
            .map(word -> word.replace("%", "%%").replace(home + "\\", "%~dp0..\\..\\"))
            .map(word -> word.equals(Installer.MAIN_CLASS) ? word : '"' + word + '"')
            .collect(Collectors.joining(" ", "@", " %*\r\n"));
    ProgramFiles.write(file, line.getBytes(ANSI));
  }
}
