package io.grapevine.run.folder;

import io.grapevine.files.FileNames;
import java.io.IOException;

/** A file changed while it was read. A new snapshot may succeed. */
public final class FileChangedException extends IOException {
  private static final long serialVersionUID = 1L;

  public FileChangedException(String path) {
    super(
        "%s changed while it was read. Wait until it is written, or name it in .grapevineignore."
            .formatted(FileNames.printable(path)));
  }
}
