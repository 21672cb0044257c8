package io.grapevine.files;

import java.io.IOException;
import java.nio.file.Path;

/** The disk of this machine has failed, and not the network or a client. The message says how. */
public final class DiskException extends IOException {
  private static final long serialVersionUID = 1L;

  DiskException(Path path, IOException cause) {
    super(
        "The disk of %s has failed: %s. Check that disk.".formatted(path, cause.getMessage()),
        cause);
  }
}
