package io.grapevine.coordination.machine;

import java.nio.file.Path;

/** Bytes were not stored, since they do not fit, or leave too little room for the database. */
public final class DiskFullException extends DiskException {
  private static final long serialVersionUID = 1L;

  private final long neededBytes;

  DiskFullException(Path path) {
    super("The disk of %s is full. Make room there.".formatted(path));
    this.neededBytes = 0;
  }

  public DiskFullException(String message) {
    super(message);
    this.neededBytes = 0;
  }

  public DiskFullException(Path folder, long neededBytes, long freeBytes) {
    super(
        "The disk of %s is full: %s MB are needed, and %s MB are free. Make room there."
            .formatted(folder, Math.ceilDiv(neededBytes, 1_000_000), freeBytes / 1_000_000));
    this.neededBytes = neededBytes;
  }

  /** The bytes that would have had to be free; 0 if that is not known. */
  public long neededBytes() {
    return neededBytes;
  }
}
