package io.grapevine.cli.client;

import io.grapevine.coordination.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The folders in which this user has started peers, so that commands find one from anywhere. */
public final class PeerFolders {
  private final Terminal terminal;
  private final Path file;

  public PeerFolders(Terminal terminal) {
    this.terminal = terminal;
    file = terminal.state().resolve("peers");
  }

  /**
   * The folder of this user's peer: the current one if it has a peer; else the oldest whose peer
   * runs; else the oldest; else the place for a first one.
   */
  public Path find() {
    if (hasPeer(terminal.folder())) {
      return terminal.folder();
    }
    List<Path> known = known();
    if (known.size() > 1) {
      for (Path folder : known) {
        if (isRunning(folder)) {
          return folder;
        }
      }
    }
    return known.isEmpty() ? terminal.installation() : known.getFirst();
  }

  /** Adds the current folder, in which a peer starts. */
  public void remember() {
    List<Path> known = known();
    if (!known.contains(terminal.folder())) {
      known.add(terminal.folder());
      try {
        PrivateFiles.createDirectoryOf(file);
        Files.write(file, known.stream().map(Path::toString).toList());
      } catch (IOException noHome) {
        // A service has none. Commands in the peer's folder still find it.
      }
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
      return AddressFile.find(folder.resolve("data/access.key")).isPresent();
    } catch (IOException unsafe) {
      return false;
    }
  }
}
