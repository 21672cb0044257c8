package io.grapevine.files;

import java.io.IOException;

/** Work that waits for the disk or the network. */
@FunctionalInterface
public interface IoAction {
  void run() throws IOException;
}
