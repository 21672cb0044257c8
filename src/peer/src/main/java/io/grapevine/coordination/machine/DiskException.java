package io.grapevine.coordination.machine;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** The disk of this machine has failed, and not the network or a client. The message says how. */
public sealed class DiskException extends IOException permits DiskFullException {
  private static final long serialVersionUID = 1L;

  DiskException(String message) {
    super(message);
  }

  public DiskException(Path path, String reason) {
    this("The disk of %s has failed: %s. Check that disk.".formatted(path, reason));
  }

  /** Wraps the error of a file operation in an exception with a message for an operator. */
  public static DiskException of(Path path, IOException cause) {
    if (cause instanceof DiskException named) {
      return named;
    }
    String reason =
        switch (cause) {
          case AccessDeniedException _ -> "permission denied";
          case NoSuchFileException gone -> gone.getFile() + " was deleted";
          case FileAlreadyExistsException file -> file.getFile() + " is no directory";
          case FileSystemException other when other.getReason() != null -> other.getReason();
          default -> String.valueOf(cause.getMessage());
        };
    DiskException named =
        reason.contains("No space left") || reason.contains("quota exceeded")
            ? new DiskFullException(path)
            : new DiskException(path, reason);
    named.initCause(cause);
    return named;
  }
}
