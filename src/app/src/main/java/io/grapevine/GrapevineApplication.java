package io.grapevine;

import io.grapevine.cli.CommandLine;
import io.grapevine.service.GrapevineService;

/** The program {@code grapevine}: the command line in front of the service. */
public final class GrapevineApplication {
  private GrapevineApplication() {}

  /** Runs one command, or the service until the process is told to stop. */
  public static void main(String[] arguments) {
    GrapevineService.main(CommandLine.runInProcess(arguments));
  }
}
