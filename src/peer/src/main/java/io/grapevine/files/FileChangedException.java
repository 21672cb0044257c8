package io.grapevine.files;

import java.io.IOException;
import java.nio.file.Path;

/** Signals that a user's file was modified or deleted while it was being read for a job. */
public final class FileChangedException extends IOException {
  FileChangedException(Path path) {
    super(path + " changed while it was being sent. Finish writing it first");
  }
}
