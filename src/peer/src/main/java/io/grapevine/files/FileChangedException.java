package io.grapevine.files;

import java.io.IOException;
import java.nio.file.Path;

/** A file of the user has changed while it was read for a job. The message names it. */
public final class FileChangedException extends IOException {
  FileChangedException(Path path) {
    super(path + " has changed while it was sent. Finish writing it first");
  }
}
