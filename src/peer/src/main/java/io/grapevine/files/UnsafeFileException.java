package io.grapevine.files;

import java.io.IOException;

/** Another user owns a file, or has access to it. The message says what to do. */
public final class UnsafeFileException extends IOException {
  private static final long serialVersionUID = 1L;

  UnsafeFileException(String message) {
    super(message);
  }
}
