package io.grapevine.run.command;

import io.grapevine.cli.CommandLine;
import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.coordination.JournalException;
import io.grapevine.run.cli.RunCommand;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.socket.CommandServer;
import io.grapevine.run.socket.Invocation;
import io.grapevine.run.socket.Session;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Set;
import org.springframework.dao.DataAccessException;

/** Reads the arguments that a client has sent, and passes them to the command that they name. */
public final class Dispatcher implements CommandServer.Handler {
  /** These only show or end runs, so they work wherever the client stands. */
  private static final Set<RunCommand> WITHOUT_FILES =
      EnumSet.of(
          RunCommand.JOBS, RunCommand.LOGS, RunCommand.WAIT, RunCommand.CANCEL, RunCommand.POOL);

  private final Runs runs;
  private final boolean isOpen;

  /**
   * @param isOpen whether the peer's HTTP API asks for no key, so that anyone could read a run
   */
  public Dispatcher(Runs runs, boolean isOpen) {
    this.runs = runs;
    this.isOpen = isOpen;
  }

  @Override
  public int serve(Session session) throws IOException {
    RawMode raw = new RawMode(session);
    Terminal client = raw.withLineEnds(session.terminal());
    return new CommandLine(client)
        .run(
            session.invocation().arguments(),
            (arguments, terminal) -> {
              try (raw) {
                return dispatch(
                    new Call(session, terminal, arguments, new StatusLine(terminal), raw, runs));
              } catch (JournalException | DataAccessException unavailable) {
                throw new PeerException(
                    503, "Your peer cannot use its disk or database. See: grapevine logs --peer");
              }
            });
  }

  private int dispatch(Call call) throws IOException {
    Arguments arguments = call.arguments();
    boolean hasJava = call.has(Invocation.Trait.HAS_JAVA);
    // Settings can name another peer, and only the Java program reads them.
    if (!(arguments.command() instanceof RunCommand command)
        || !command.isServed(arguments)
        || (hasJava && !arguments.settings().isEmpty())) {
      return Session.IN_JAVA;
    }
    CommandServer.requireSameBuild(call.session().invocation());
    if (!WITHOUT_FILES.contains(command)) {
      call.session().invocation().requireSameDirectory();
      if (isOpen) {
        throw new CommandException(
            "This peer's API is open to everyone, so it refuses to run commands. Remove"
                + " grapevine.access.open.");
      }
    }
    return switch (command) {
      case RUN -> new StartCommand(call).run(arguments);
      case SHELL -> new StartCommand(call).shell();
      case RETRY -> new StartCommand(call).retry();
      case JOBS -> new JobsCommand(call).run();
      case LOGS -> new LogsCommand(call).run();
      case FETCH -> new FetchCommand(call).run();
      case WAIT -> new WaitCommand(call).run();
      case CANCEL -> new CancelCommand(call).run();
      case UNDO -> new UndoCommand(call).run();
      case CLEAN -> new CleanCommand(call).run();
      case UPLOAD -> new UploadCommand(call).run();
      case POOL -> new Pools(call).hold();
      case LAND -> new Pools(call).land();
      case LEND, TRUST -> Session.IN_JAVA;
    };
  }
}
