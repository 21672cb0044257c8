package io.grapevine.files;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Signals that bytes cannot be written to the disk. The message is meant for clients. */
public final class DiskFullException extends IOException {
  public DiskFullException(long size, @Nullable IOException cause) {
    super(
        "This peer's disk, or your share of it, does not have enough free space. At least %s bytes are needed."
            .formatted(size),
        cause);
  }

  /** For a file operation that has failed. Java does not tell a full disk from other I/O errors. */
  DiskFullException(IOException cause) {
    super("This peer cannot write to its disk, which is full or failing.", cause);
  }
}
