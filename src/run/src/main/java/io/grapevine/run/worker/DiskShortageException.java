package io.grapevine.run.worker;

import java.io.IOException;

/** A run cannot go on, or may have lost data, because of the disk of this machine. */
final class DiskShortageException extends IOException {
  private static final long serialVersionUID = 1L;

  /**
   * @param shortage the words that follow "The disk of this machine"
   */
  DiskShortageException(String shortage) {
    super(shortage);
  }
}
