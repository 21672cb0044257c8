package io.grapevine.cli.client;

import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.coordination.machine.PrivateFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The folders in which this user has made peers, so that commands find one from anywhere.
 *
 * <p>A folder does not count merely because it has {@code data/}. An unpacked archive or a clone
 * can bring one, with the keys of an attacker and with consent to run the attacker's commands.
 */
public final class PeerFolders {
  private final Terminal terminal;
  private final Path file;

  public PeerFolders(Terminal terminal) {
    this.terminal = terminal;
    file = terminal.state().resolve("peers");
  }

  /**
   * The folder of this user's peer: the current one if it is known, or if its peer runs, as that of
   * a system service does; else the oldest whose peer runs; else the oldest; else the place for a
   * first one.
   */
  public Path find() {
    List<Path> known = known();
    if (known.contains(terminal.folder()) || isRunning(terminal.folder())) {
      return terminal.folder();
    }
    if (known.size() > 1) {
      for (Path folder : known) {
        if (isRunning(folder)) {
          return folder;
        }
      }
    }
    return known.isEmpty() ? terminal.installation() : known.getFirst();
  }

  /**
   * Adds the current folder, in which a peer is about to start, unless it has a peer already that
   * this user is not known to have made. Such a peer starts only by {@code java -jar} in its
   * folder.
   */
  public void remember() {
    List<Path> known = known();
    // The file has one folder on each line, so a line break would add another folder.
    boolean isOneLine = terminal.folder().toString().matches("[^\r\n]*");
    if (isOneLine && !known.contains(terminal.folder()) && (isInstallation() || !hasData())) {
      known.add(terminal.folder());
      try {
        PrivateFiles.createDirectoryOf(file);
        Files.write(file, known.stream().map(Path::toString).toList());
      } catch (IOException noHome) {
        // A service has none. Commands in the peer's folder still find it.
      }
    }
  }

  /** The trial peers of a build have only a directory there. */
  private boolean hasData() {
    File[] files = terminal.folder().resolve("data").toFile().listFiles(File::isFile);
    return files != null && files.length > 0;
  }

  private boolean isInstallation() {
    try {
      return Files.isSameFile(terminal.folder(), terminal.installation());
    } catch (IOException notInstalled) {
      return false;
    }
  }

  /** Those that still have a peer, the oldest first. */
  public List<Path> known() {
    List<Path> folders = new ArrayList<>();
    try {
      for (String line : Files.readAllLines(file)) {
        if (hasPeer(Path.of(line))) {
          folders.add(Path.of(line));
        }
      }
    } catch (IOException none) {
      // No peer was started yet.
    }
    return folders;
  }

  private static boolean hasPeer(Path folder) {
    return Files.exists(folder.resolve("data/peer.key"))
        || Files.exists(folder.resolve("data/access.key"));
  }

  private static boolean isRunning(Path folder) {
    try {
      return hasPeer(folder) && AddressFile.find(folder.resolve("data/access.key")).isPresent();
    } catch (IOException unsafe) {
      return false;
    }
  }
}
