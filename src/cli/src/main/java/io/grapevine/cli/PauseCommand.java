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

/** Temporarily stops this machine from accepting jobs, so that its owner can use it. */
@Command(name = "pause", description = "Temporarily stop accepting jobs on this machine.")
final class PauseCommand extends PeerCommand {
  @ArgGroup(multiplicity = "1")
  Choice choice = new Choice();

  /** Mutually exclusive arguments, exactly one of which is required. */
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
      terminal.print("This machine is accepting jobs again.");
    } else {
      JsonNode pause = peer.call("PUT", "/pause?seconds=" + choice.length.toSeconds());
      terminal.print(
          "This machine is paused until %s. To end the pause: grapevine pause --off"
              .formatted(Terminal.localTime(pause.required("until"))));
      if (pause.path("running").asInt(0) > 0) {
        terminal.print(
            "Running jobs get a short grace period to finish, and are then handed back.");
      }
    }
    return ExitCode.OK;
  }

  /** Parses a duration such as 90m, 2h, 1h30m or 3d. */
  static final class LengthConverter implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String time) {
      if (!time.matches("([0-9]{1,6}[smhd]){1,4}")) {
        throw new TypeConversionException("Specify the duration with a unit, such as 2h.");
      }
      Duration length = Duration.ZERO;
      for (String part : time.split("(?<=[smhd])(?=[0-9])", -1)) {
        length = length.plus(Duration.parse((part.endsWith("d") ? "P" : "PT") + part));
      }
      if (length.isZero() || length.toSeconds() > MachinePause.MAX_SECONDS) {
        throw new TypeConversionException("The pause must be between 1s and 7d.");
      }
      return length;
    }
  }
}
