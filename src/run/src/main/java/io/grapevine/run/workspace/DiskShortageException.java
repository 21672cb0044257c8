package io.grapevine.run.workspace;

import java.io.IOException;

/** A run cannot go on, or may have lost data, because of the disk of this machine. */
public final class DiskShortageException extends IOException {
  private static final long serialVersionUID = 1L;

  /**
   * @param shortage the words that follow "The disk of this machine"
   */
  public DiskShortageException(String shortage) {
    super(shortage);
  }
}
