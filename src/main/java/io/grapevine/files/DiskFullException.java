package io.grapevine.files;

import java.nio.file.Path;

/** Bytes were not stored, since they do not fit, or leave too little room for the database. */
public final class DiskFullException extends DiskException {
  private static final long serialVersionUID = 1L;

  DiskFullException(Path path) {
    super("The disk of %s is full. Make room there.".formatted(path));
  }

  DiskFullException(String message) {
    super(message);
  }

  public DiskFullException(Path folder, long neededBytes, long freeBytes) {
    super(
        "The disk of %s is full: %d MB are needed, and %d MB are free. Make room there."
            .formatted(folder, Math.ceilDiv(neededBytes, 1_000_000), freeBytes / 1_000_000));
  }
}
