package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Command;
import io.grapevine.job.JobId;
import io.grapevine.run.receive.ItemLogs;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.socket.ClientSignal;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.util.Optional;

/** {@code grapevine logs}: prints the output of a run. */
record LogsCommand(Call call) {
  int run() throws IOException {
    Run run = call.run();
    int code;
    try (JsonOutput output = new JsonOutput(call.terminal())) {
      code =
          call.arguments().has(RunOption.FOLLOW)
              ? Follower.watch(call, run, Follower.Role.READER, output.terminal())
              : print(run, output.terminal());
    }
    RunJson.print(call.terminal().json(), run, call.jobs(), JobsCommand.state(call.jobs(), run));
    return code;
  }

  private int print(Run run, Terminal shown) throws IOException {
    int code = Command.DONE;
    JobId job = run.job();
    if (run.isOnAll()) {
      new EveryMachine(run).printLogs(shown);
    } else if (run.items().isSweep()) {
      call.terminal().say("the output of the items is in " + ItemLogs.of(run).folder());
    } else if (job != null) {
      RunOutput log = new RunOutput(call, run, job, shown, false, null);
      log.print();
      call.session().flush();
      if (call.session().outputFailure().equals(Optional.of(ClientSignal.FULL))) {
        throw new CommandException(
            "The output cannot be written. Is its disk full, or is it closed?");
      }
      code = log.isIncomplete() ? Run.FAILED : code;
    }
    Run.Ending ending = run.ending();
    call.status()
        .say(ending != null ? ending.report() : run + " " + JobsCommand.state(call.jobs(), run));
    return code;
  }
}
