package io.grapevine.run.sandbox;

import io.grapevine.run.worker.Gpus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Lets tests of other packages lend a machine, also when they run as root. */
public final class Lendings {
  private static final boolean HAS_SANDBOX = SandboxLevels.ofThisMachine(false).best().isPresent();

  private Lendings() {}

  /** Whether a normal user has a sandbox on this machine. */
  public static boolean hasSandbox() {
    return HAS_SANDBOX;
  }

  /** One idle GPU, which has no device. */
  public static Gpus oneGpu() {
    Gpus gpus = new Gpus(() -> "0, 0\n");
    gpus.measure();
    return gpus;
  }

  /** As for a normal user without containers. */
  public static Lending ofNormalUser(Path file) throws IOException {
    return new Lending(file, false, false, Optional::empty);
  }
}
