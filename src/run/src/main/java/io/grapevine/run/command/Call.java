package io.grapevine.run.command;

import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.run.job.Machines;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.rules.Project;
import io.grapevine.run.socket.Invocation;
import io.grapevine.run.socket.Session;
import io.grapevine.run.store.Run;
import io.grapevine.run.store.User;
import java.io.IOException;
import java.util.List;

/**
 * One command that the peer carries out.
 *
 * @param terminal the client's streams; with {@code --json}, its stdout takes only JSON lines
 */
record Call(
    Session session,
    Terminal terminal,
    Arguments arguments,
    StatusLine status,
    RawMode raw,
    Runs runs) {

  RunJobs jobs() {
    return runs.jobs();
  }

  Machines machines() {
    return runs.jobs().machines();
  }

  User user() {
    return new User(terminal.environment(), session.invocation().umask());
  }

  Project project() throws IOException {
    return Project.around(terminal.folder(), terminal.home());
  }

  boolean has(Invocation.Trait trait) {
    return session.invocation().has(trait);
  }

  /** Where the client was when it lost the peer; {@link Bookmark#START} in a first request. */
  Bookmark bookmark() {
    return Bookmark.parse(session.invocation().bookmark());
  }

  /** With {@code --json}, stdout is reserved, so a command's output goes to stderr unchanged. */
  Terminal terminalForOutput() {
    return terminal.json().isOn()
        ? terminal.withOutput(terminal.errors(), terminal.errors())
        : terminal;
  }

  /** The run of this command. If its folder was moved to where the user stands, it follows. */
  Run run() throws IOException {
    Run run = namedRun();
    if (!run.cameFrom(run.project()) && run.cameFrom(project())) {
      run.moveTo(project().root());
    }
    return run;
  }

  /** The run that the operands name; without one, the latest at the time of the first request. */
  private Run namedRun() throws IOException {
    List<String> operands = arguments.operands();
    if (operands.size() == 1) {
      return runs.find(operands.getFirst());
    }
    Integer latest =
        bookmark().run() > 0 ? Integer.valueOf(bookmark().run()) : runs.store().all().pollLast();
    if (operands.size() > 1 || latest == null) {
      throw new UsageException("Name one run. The runs are listed by: grapevine jobs");
    }
    return runs.find(latest.toString());
  }

  /** Prints the line of a run for {@code --json}. */
  void printJson(Run run) {
    RunJson.print(terminal.json(), run, jobs(), run.progress().problem());
  }
}
