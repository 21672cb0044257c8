package io.grapevine.cli.client;

import java.io.IOException;
import java.nio.file.FileSystemException;

/** A command failed; the message says what happened and what to do. */
public class CommandException extends IOException {
  private static final long serialVersionUID = 1L;

  public CommandException(String message) {
    super(message);
  }

  /**
   * The message for a person. That of the JDK has only the name of the file for most faults, and
   * never names the disk.
   */
  public static String explain(IOException failure) {
    if (failure instanceof FileSystemException file && file.getReason() == null) {
      return "%s cannot be used (%s). Check that it exists and is yours."
          .formatted(file.getFile(), file.getClass().getSimpleName());
    }
    String message = String.valueOf(failure.getMessage());
    return failure instanceof CommandException ? message : message + adviceOnDisk(message);
  }

  private static String adviceOnDisk(String message) {
    if (message.endsWith("No space left on device")) {
      return ". A disk of this machine is full. Make room there.";
    }
    return message.endsWith("Input/output error")
        ? ". A disk of this machine has failed. Check it."
        : "";
  }
}
