package io.grapevine.files;

import java.io.IOException;
import java.nio.file.Path;

/** Signals an I/O error on the local disk, as opposed to a network or client error. */
public final class DiskException extends IOException {
  private static final long serialVersionUID = 1L;

  DiskException(Path path, IOException cause) {
    super(
        "The disk holding %s has failed: %s. Check that disk.".formatted(path, cause.getMessage()),
        cause);
  }
}
