package io.grapevine.cli.commands;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.coordination.monitoring.Finding;
import java.nio.file.Path;
import java.util.List;

/**
 * The command {@code doctor --self-test}. Its lines are meant to be pasted into a public report.
 */
final class SelfTestReport {
  private SelfTestReport() {}

  /** Runs the trials of all features, and prints their results after the versions. */
  static void run(String version, Terminal terminal) throws CommandException {
    String system =
        "Grapevine %s; Java %s (%s); %s %s on %s; %s processors; file names in %s"
            .formatted(
                version,
                Runtime.version(),
                System.getProperty("java.vendor"),
                System.getProperty("os.name"),
                System.getProperty("os.version"),
                System.getProperty("os.arch"),
                Runtime.getRuntime().availableProcessors(),
                System.getProperty("sun.jnu.encoding"));
    print(List.of(Finding.ok("system", system)), terminal);
    print(CommandTable.sets().stream().flatMap(set -> set.selfTest().stream()).toList(), terminal);
  }

  /**
   * Prints findings without the user's directories.
   *
   * @throws CommandException afterwards, if one of them is an error
   */
  static void print(List<Finding> findings, Terminal terminal) throws CommandException {
    for (Finding finding : findings) {
      String message = withoutPrivatePaths(finding.message(), terminal);
      terminal.out().printf("%-8s %s: %s%n", finding.severity(), finding.subject(), message);
      terminal
          .json()
          .line("finding")
          .with("severity", finding.severity().name())
          .with("subject", finding.subject())
          .with("message", message)
          .with("advice", finding.advice())
          .print();
    }
    if (findings.stream().anyMatch(finding -> finding.severity() == Finding.Severity.ERROR)) {
      throw new CommandException(
          "The self-test has failed. Please report it, with the lines above.");
    }
  }

  /** The temporary directory, too, can have the user's name in its path. */
  private static String withoutPrivatePaths(String message, Terminal terminal) {
    String text = message.replaceAll("\\s+", " ");
    for (String directory :
        List.of(
            System.getProperty("java.io.tmpdir"),
            terminal.home().toString(),
            System.getProperty("user.home"))) {
      Path path = Path.of(directory);
      text = path.getNameCount() > 1 ? text.replace(path.toString(), "...") : text;
    }
    return text;
  }
}
