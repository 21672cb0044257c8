package io.grapevine.cli;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.Settings;
import io.grapevine.cli.common.Terminal;
import io.grapevine.cli.map.MapCommand;
import io.grapevine.job.JobId;
import io.grapevine.job.Version;
import io.grapevine.job.WorkType;
import io.grapevine.work.SlotTasks;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import picocli.AutoComplete.GenerateCompletion;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.OptionSpec;
import tools.jackson.core.JacksonException;

/**
 * The top-level command. A subcommand reports a failure by throwing an {@link IOException} whose
 * message says what happened and what to do.
 */
@Command(
    name = "grapevine",
    description = "A job queue whose workers can be anywhere.",
    mixinStandardHelpOptions = true,
    footer = {
      "",
      "Commands use the peer in the current folder, or else the peer you started last.",
      "To use another peer, set GRAPEVINE_URL and GRAPEVINE_KEY."
    })
public final class GrapevineCommand {
  private final Terminal terminal;
  private final PeerClient peer;
  private final BiFunction<String[], SlotTasks, Closeable> service;

  /**
   * Creates the command.
   *
   * @param service a function that starts a peer with the given Spring arguments, and returns when
   *     it is ready
   */
  public GrapevineCommand(Terminal terminal, BiFunction<String[], SlotTasks, Closeable> service) {
    this.terminal = terminal;
    this.peer = new PeerClient(terminal);
    this.service = service;
  }

  /**
   * Runs the command named by the arguments, or {@code serve} if all arguments are settings.
   *
   * @return the exit code: 0 for success, 1 for a failure, and 2 for a usage error
   */
  public int run(String... arguments) {
    for (int i = 0; i < arguments.length; i++) {
      // The JVM replaces bytes that it cannot decode. Do not print the argument: it may be a
      // secret.
      if (arguments[i].indexOf('\uFFFD') >= 0) {
        terminal.note(
            "Argument %s is not valid in your locale's encoding, or that locale is not installed. Write it in UTF-8, and set LC_ALL=C.UTF-8."
                .formatted(i + 1));
        return ExitCode.USAGE;
      }
    }
    List<String> words = new ArrayList<>(List.of(arguments));
    if (words.stream().allMatch(Settings::isSetting)) {
      words.addFirst("serve");
    }
    try {
      return commandLine().execute(words.toArray(String[]::new));
    } finally {
      peer.close();
    }
  }

  CommandLine commandLine() {
    CommandLine root =
        new CommandLine(this)
            .addSubcommand(new ServeCommand(terminal, service))
            .addSubcommand(new WorkCommand(terminal, service))
            .addSubcommand(new SubmitCommand(terminal, peer))
            .addSubcommand(new MapCommand(terminal, peer))
            .addSubcommand(new JobsCommand(terminal, peer))
            .addSubcommand(new InspectCommand.Show(terminal, peer))
            .addSubcommand(new InspectCommand.Logs(terminal, peer))
            .addSubcommand(new InspectCommand.Result(terminal, peer))
            .addSubcommand(new ChangeCommand.Cancel(terminal, peer))
            .addSubcommand(new ChangeCommand.Retry(terminal, peer))
            .addSubcommand(new ChangeCommand.Release(terminal, peer))
            .addSubcommand(new ChangeCommand.Delete(terminal, peer))
            .addSubcommand(new QueuesCommand(terminal, peer))
            .addSubcommand(new SchedulesCommand(terminal, peer))
            .addSubcommand(new WorkersCommand(terminal, peer))
            .addSubcommand(new InviteCommand(terminal, peer))
            .addSubcommand(new MembersCommand(terminal, peer))
            .addSubcommand(new AppointCommand(terminal, peer))
            .addSubcommand(new AllowCommand(terminal, peer))
            .addSubcommand(new RemoveCommand(terminal, peer))
            .addSubcommand(new SchemaCommand(terminal))
            .addSubcommand(new OpenCommand(terminal, peer))
            .addSubcommand(new DoctorCommand(terminal, peer));
    for (CommandLine command : root.getSubcommands().values()) {
      command
          .getCommandSpec()
          .addOption(OptionSpec.builder("-h", "--help").usageHelp(true).hidden(true).build());
    }
    root.getCommandSpec().version("Grapevine " + Version.CURRENT);
    return root.addSubcommand(new GenerateCompletion())
        .addSubcommand(new HelpCommand())
        .setExpandAtFiles(false)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .registerConverter(JobId.class, GrapevineCommand::jobId)
        .registerConverter(WorkType.class, GrapevineCommand::workType)
        .setOut(new PrintWriter(terminal.out(), true, terminal.out().charset()))
        .setErr(new PrintWriter(terminal.err(), true, terminal.err().charset()))
        .setExecutionExceptionHandler((failure, _, _) -> report(failure));
  }

  private static JobId jobId(String text) {
    String problem =
        text.matches("[\\p{XDigit}-]{4,35}")
            ? "'%s' is only a part of an id. Use the full id, or find it with: grapevine jobs %<s"
                .formatted(text)
            : "'%s' is not the id of a job.".formatted(text);
    return JobId.parse(text).orElseThrow(() -> new CommandLine.TypeConversionException(problem));
  }

  private static WorkType workType(String name) {
    try {
      return new WorkType(name);
    } catch (IllegalArgumentException wrong) {
      throw new CommandLine.TypeConversionException(wrong.getMessage());
    }
  }

  private int report(Exception failure) {
    switch (failure) {
      // The JDK's message contains only the file name, so add an explanation.
      case FileSystemException file when file.getReason() == null ->
          terminal.note(
              "%s cannot be used (%s). Run the command as the user that owns it."
                  .formatted(file.getFile(), file.getClass().getSimpleName()));
      case IOException _ -> terminal.note(String.valueOf(failure.getMessage()));
      // Jackson's message quotes data from the peer, so print it through the terminal's sanitizer.
      case JacksonException _ ->
          terminal.note("The peer's response has an unexpected format: " + failure.getMessage());
      default -> {
        // This prints the stack trace, unless Spring Boot has already explained a failed start.
        Thread thread = Thread.currentThread();
        thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
      }
    }
    return ExitCode.SOFTWARE;
  }
}
