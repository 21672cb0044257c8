package io.grapevine.cli;

import io.grapevine.cli.common.Settings;
import io.grapevine.files.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Prevents a peer's keys and store from being committed when it runs inside a git repository. */
final class GitIgnore {
  /** Lists the files individually, because the project may have its own {@code data} folder. */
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
      """;

  private GitIgnore() {}

  /** Adds the rules to the {@code .gitignore} next to the peer's key, if the folder is writable. */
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
      // Ignore the failure: a key in a read-only folder is a mounted secret, so git will not see
      // it.
    }
  }
}
