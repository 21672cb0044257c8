package io.grapevine.files;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Signals that bytes cannot be written to the disk. The message is meant for clients. */
public final class DiskFullException extends IOException {
  public DiskFullException(long size, @Nullable IOException cause) {
    super(
        "The disk of this peer, or your share of it, has no room for %s bytes or more."
            .formatted(size),
        cause);
  }
}
