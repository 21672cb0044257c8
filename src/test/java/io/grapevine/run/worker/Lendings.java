package io.grapevine.run.worker;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Lets tests of other packages lend a machine, also when they run as root. */
public final class Lendings {
  private Lendings() {}

  /** As for a normal user without containers. */
  public static Lending ofNormalUser(Path file) throws IOException {
    return new Lending(file, false, false, Optional::empty);
  }
}
