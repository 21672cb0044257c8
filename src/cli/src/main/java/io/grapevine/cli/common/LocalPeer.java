package io.grapevine.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.PrivateFiles;
import io.grapevine.libp2p.identity.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Finds the peer in the working directory, or otherwise the peer that this user started last. A
 * peer is identified by the path of its access key, because its {@code AddressFile} is in the same
 * folder.
 */
public record LocalPeer(Terminal terminal) {

  /**
   * Returns the path of the peer's access key. A peer in the working directory takes precedence
   * even if it is stopped, so that a command never acts on another peer unexpectedly.
   */
  Path accessKeyFile() throws IOException {
    Settings here = new Settings(terminal, List.of());
    if (Files.exists(here.identityKeyFile())
        || Files.exists(here.accessKeyFile())
        || !Files.exists(lastPeer())) {
      return here.accessKeyFile();
    }
    PrivateFiles.requireTrusted(lastPeer());
    return Path.of(Files.readString(lastPeer()));
  }

  /**
   * Records a newly started peer as the most recent one, provided that its key file is at the
   * configured path.
   */
  public void remember(Settings settings) {
    // The user.home property is "?" for a user without a passwd entry, as in some containers.
    if (!Files.exists(settings.identityKeyFile()) || !lastPeer().isAbsolute()) {
      return;
    }
    try {
      PrivateFiles.createDirectoryOf(lastPeer());
      SecretFile.replace(lastPeer(), settings.accessKeyFile().toString().getBytes(UTF_8));
    } catch (IOException _) {
      // Ignore the failure: a service account may have no writable home. Commands still find the
      // peer if they are run in its folder.
    }
  }

  private Path lastPeer() {
    return terminal.stateFolder().resolve("last-peer");
  }
}
