package io.grapevine.files;

import java.io.IOException;

/**
 * Signals that another user owns a file or has access to it. The message explains how to fix this.
 */
public final class UnsafeFileException extends IOException {
  private static final long serialVersionUID = 1L;

  UnsafeFileException(String message) {
    super(message);
  }
}
