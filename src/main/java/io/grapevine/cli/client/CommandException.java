package io.grapevine.cli.client;

import java.io.IOException;
import java.nio.file.FileSystemException;

/** A command failed; the message says what happened and what to do. */
public class CommandException extends IOException {
  private static final long serialVersionUID = 1L;

  public CommandException(String message) {
    super(message);
  }

  /** The JDK's message for most faults of a file is only its name. */
  public static String explain(IOException failure) {
    return failure instanceof FileSystemException file && file.getReason() == null
        ? "%s cannot be used (%s). Check that it exists and is yours."
            .formatted(file.getFile(), file.getClass().getSimpleName())
        : String.valueOf(failure.getMessage());
  }
}
