package io.grapevine.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.PrivateFiles;
import io.grapevine.libp2p.identity.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Finds the peer of the working directory, or else the one that this user started last. A peer is
 * identified by the path of its access key, because its {@code AddressFile} is beside that.
 */
public record LocalPeer(Terminal terminal) {

  /**
   * A stopped peer in this folder still counts, so that a command never acts on another one by
   * surprise.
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

  /** Records a peer that has just started, if its data is where the settings say. */
  public void remember(Settings settings) {
    // Java's home folder is "?" for a user without a name, as in some containers.
    if (!Files.exists(settings.identityKeyFile()) || !lastPeer().isAbsolute()) {
      return;
    }
    try {
      PrivateFiles.createDirectoryOf(lastPeer());
      SecretFile.replace(lastPeer(), settings.accessKeyFile().toString().getBytes(UTF_8));
    } catch (IOException _) {
      // A service may have no writable home. Commands in the peer's folder still find it.
    }
  }

  private Path lastPeer() {
    return terminal.stateFolder().resolve("last-peer");
  }
}
