package io.grapevine.run.command;

import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Command;
import io.grapevine.job.StopSignal;
import io.grapevine.run.store.Run;
import java.io.IOException;

/**
 * {@code grapevine cancel}: ends runs and pools. A command has some seconds, and its files come
 * back.
 */
record CancelCommand(Call call) {
  int run() throws IOException {
    if (call.arguments().operands().isEmpty()) {
      throw new UsageException("Name a run. The runs are listed by: grapevine jobs");
    }
    for (String number : call.arguments().operands()) {
      if (Pools.isId(number)) {
        new Pools(call).cancel(number);
        continue;
      }
      Run run = call.runs().find(number);
      if (run.isClosed()) {
        call.terminal().say(run + " is over already");
      } else {
        call.runs().stop(run, StopSignal.TERMINATE);
        int _ = Follower.watch(call, run, Follower.Role.SILENT, call.terminal());
      }
      call.printJson(run);
    }
    return Command.DONE;
  }
}
