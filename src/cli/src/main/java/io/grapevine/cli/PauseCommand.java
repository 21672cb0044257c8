package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import io.grapevine.coordination.machine.MachinePause;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;

/** Gives a worker's machine back to its owner for a while. */
@Command(name = "pause", description = "Stop taking jobs on this machine for a while.")
final class PauseCommand extends PeerCommand {
  @ArgGroup(multiplicity = "1")
  Choice choice = new Choice();

  /** Exactly one of these must be given. */
  static final class Choice {
    @Parameters(
        paramLabel = "TIME",
        converter = LengthConverter.class,
        description = "The length of the pause, such as 2h or 1h30m.")
    Duration length = Duration.ZERO;

    @Option(names = "--off", description = "End the pause now.")
    boolean off;
  }

  PauseCommand(Terminal terminal, PeerClient peer) {
    super(terminal, peer);
  }

  @Override
  public Integer call() throws IOException {
    if (choice.off) {
      peer.call("DELETE", "/pause");
      terminal.print("This machine takes jobs again.");
    } else {
      JsonNode pause = peer.call("PUT", "/pause?seconds=" + choice.length.toSeconds());
      terminal.print(
          "This machine is paused until %s. To end the pause: grapevine pause --off"
              .formatted(Terminal.localTime(pause.required("until"))));
      if (pause.path("running").asInt(0) > 0) {
        terminal.print("Running jobs get a moment to finish, and are then handed back.");
      }
    }
    return ExitCode.OK;
  }

  /** Reads a time such as 90m, 2h, 1h30m or 3d. */
  static final class LengthConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String time) {
      if (!time.matches("([0-9]{1,6}[smhd]){1,4}")) {
        throw new TypeConversionException("Write the time with its unit, as in 2h.");
      }
      Duration length = Duration.ZERO;
      for (String part : time.split("(?<=[smhd])(?=[0-9])", -1)) {
        length = length.plus(Duration.parse((part.endsWith("d") ? "P" : "PT") + part));
      }
      if (length.isZero() || length.toSeconds() > MachinePause.MAX_SECONDS) {
        throw new TypeConversionException("A pause lasts from 1s to 7d.");
      }
      return length;
    }
  }
}
