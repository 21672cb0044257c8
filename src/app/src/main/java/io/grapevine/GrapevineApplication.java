package io.grapevine;

import io.grapevine.cli.GrapevineCommand;
import io.grapevine.cli.common.Terminal;
import io.grapevine.service.GrapevineService;

/** The program {@code grapevine}: the command line in front of the service. */
public final class GrapevineApplication {
  private GrapevineApplication() {}

  /** Runs one command, or the service until the process is told to stop. */
  public static void main(String[] arguments) {
    int exitCode =
        new GrapevineCommand(Terminal.ofProcess(), GrapevineService::start).run(arguments);
    // After a successful start, the threads of the service keep the process alive.
    if (exitCode != 0) {
      System.exit(exitCode);
    }
  }
}
