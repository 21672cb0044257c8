package io.grapevine.files;

import java.io.IOException;

/** Work that waits for the disk or the network. */
@FunctionalInterface
public interface IoAction {
  /** Does the work. */
  void run() throws IOException;
}
