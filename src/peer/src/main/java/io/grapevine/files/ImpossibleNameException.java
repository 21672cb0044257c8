package io.grapevine.files;

import java.nio.file.FileSystemException;

/** This system cannot have a file with this name, as Windows cannot have {@code a:b}. */
public final class ImpossibleNameException extends FileSystemException {
  private static final long serialVersionUID = 1;

  /** For a name or a path, which may come from another machine. */
  public ImpossibleNameException(String path) {
    super(FileNames.printable(path), null, "this system cannot have such a name");
  }
}
