package io.grapevine.files;

import java.io.IOException;
import java.nio.file.Path;

/** A block was not stored, since it would leave too little room for the peer's database. */
public final class DiskFullException extends IOException {
  private static final long serialVersionUID = 1L;

  public DiskFullException(Path folder, long neededBytes, long freeBytes) {
    super(
        "The disk of %s is full: %d MB are needed, and %d MB are free. Make room there."
            .formatted(folder, Math.ceilDiv(neededBytes, 1_000_000), freeBytes / 1_000_000));
  }
}
