package io.grapevine.cli;

import io.grapevine.cli.common.Joining;
import io.grapevine.cli.common.LocalPeer;
import io.grapevine.cli.common.Settings;
import io.grapevine.cli.common.Terminal;
import io.grapevine.membership.Invitation;
import io.grapevine.work.SlotTasks;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Unmatched;

/** Starts the service in this process. */
@Command(
    name = "serve",
    customSynopsis = "grapevine serve [--join] [--SETTING=VALUE...]",
    description = {
      "Run a peer in the foreground, with its data in ./data.",
      "Settings such as --server.port=9090 are passed on to Spring Boot."
    })
final class ServeCommand implements Callable<Integer> {
  private final Terminal terminal;
  private final BiFunction<String[], SlotTasks, Closeable> service;

  @Option(
      names = "--join",
      description = "First join a network, with the invitation from GRAPEVINE_INVITATION or stdin.")
  boolean join;

  @Unmatched List<String> arguments = new ArrayList<>();

  ServeCommand(Terminal terminal, BiFunction<String[], SlotTasks, Closeable> service) {
    this.terminal = terminal;
    this.service = service;
  }

  @Override
  public Integer call() throws IOException {
    if (arguments.stream().anyMatch(argument -> argument.startsWith(Invitation.PREFIX))) {
      terminal.note(
          "An invitation is secret, and other users of this machine can see arguments. Paste it"
              + " when serve --join asks, or set GRAPEVINE_INVITATION.");
      return ExitCode.USAGE;
    }
    if (!arguments.stream().allMatch(Settings::isSetting)) {
      terminal.note("serve accepts only --join, and settings in the form --server.port=9090.");
      return ExitCode.USAGE;
    }
    Settings settings = new Settings(terminal, arguments);
    try {
      if (join) {
        new Joining(terminal, settings).join();
      }
      var _ = service.apply(arguments.toArray(String[]::new), SlotTasks.NONE);
    } finally {
      GitIgnore.protect(settings);
    }
    new LocalPeer(terminal).remember(settings);
    return ExitCode.OK;
  }
}
