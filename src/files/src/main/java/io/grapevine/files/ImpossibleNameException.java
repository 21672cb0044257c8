package io.grapevine.files;

import java.nio.file.FileSystemException;

/** Signals a file name that is invalid on this system, such as {@code a:b} on Windows. */
public final class ImpossibleNameException extends FileSystemException {
  private static final long serialVersionUID = 1;

  /** Creates the exception. The path is sanitized, because it may come from another machine. */
  public ImpossibleNameException(String path) {
    super(FileNames.printable(path), null, "this system cannot have such a name");
  }
}
