package io.grapevine;

import io.grapevine.cli.GrapevineCommand;
import io.grapevine.cli.common.Terminal;
import io.grapevine.service.GrapevineService;

/** The entry point of the {@code grapevine} executable: the command line and the service. */
public final class GrapevineApplication {
  private GrapevineApplication() {}

  /** Runs a single command, or starts the service, which runs until the process is stopped. */
  public static void main(String[] arguments) {
    int exitCode =
        new GrapevineCommand(Terminal.ofProcess(), GrapevineService::start).run(arguments);
    // After a successful start, the threads of the service keep the process alive.
    if (exitCode != 0) {
      System.exit(exitCode);
    }
  }
}
