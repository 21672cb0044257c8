package io.grapevine.cli;

import io.grapevine.cli.common.Settings;
import io.grapevine.files.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Keeps the keys and the store of a peer out of the git repository in which it is started. */
final class GitIgnore {
  /**
   * The files are named one by one, because the project may have a folder {@code data} of its own.
   */
  private static final String RULES =
      """
      # The keys and the store of a Grapevine peer
      *.key
      /network.keys*
      /grapevine.db*
      /address
      /address.token
      /grapevine-files
      /grapevine-spool*
      /failed-join
      /paused-until
      """;

  private GitIgnore() {}

  /**
   * Adds the rules to the {@code .gitignore} beside the peer's key, if that folder can be written.
   */
  static void protect(Settings settings) {
    Path file = settings.identityKeyFile().resolveSibling(".gitignore");
    try {
      if (!Files.exists(settings.identityKeyFile())) {
        return;
      }
      if (!Files.exists(file)) {
        PrivateFiles.createFile(file);
        Files.writeString(file, RULES + "/.gitignore\n");
      } else if (!Files.readString(file).contains(RULES)) {
        Files.writeString(file, "\n" + RULES, StandardOpenOption.APPEND);
      }
    } catch (IOException _) {
      // A key in a read-only folder is a mounted secret, and not part of a project.
    }
  }
}
