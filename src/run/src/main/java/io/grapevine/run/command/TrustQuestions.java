package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.job.Machines;
import io.grapevine.run.request.RunRequest;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * The question before the first run on a machine, as SSH asks it. The peer enforces trust when it
 * submits a job; this class only collects the answers.
 *
 * @param user answers a question; empty if there is no terminal
 */
record TrustQuestions(
    Machines machines, Terminal terminal, Function<String, Optional<Boolean>> user) {
  TrustQuestions(Call call) {
    this(call.machines(), call.terminal(), call.session()::ask);
  }

  /**
   * Asks about each machine that could get a run and is not trusted: those that the run names, or
   * else all that are lent and about which the user has not decided.
   *
   * @throws CommandException if a machine that the run names stays without trust
   */
  void askBefore(Arguments run) throws IOException {
    List<String> named = RunRequest.namedMachines(run);
    for (String name : named) {
      PeerId id = machines.find(List.of(name)).getFirst();
      if (!machines.consent().workers().contains(id)) {
        if (!ask(id).orElse(false)) {
          throw new CommandException(
              "%s is not trusted. To trust it with your files, run: grapevine trust %<s"
                  .formatted(name));
        }
        trust(id);
      }
    }
    // Without an answer the run goes to the trusted machines, or fails and names this one.
    for (PeerId id : named.isEmpty() ? machines.undecided() : List.<PeerId>of()) {
      Optional<Boolean> answer = ask(id);
      if (answer.orElse(false)) {
        trust(id);
      } else if (answer.isPresent()) {
        machines.consent().distrust(id);
        terminal.say("It gets no runs. To change that: grapevine trust " + machines.name(id));
      }
    }
  }

  private void trust(PeerId id) throws IOException {
    if (!machines.consent().trust(id)) {
      throw new CommandException(Consent.TOO_MANY);
    }
  }

  private Optional<Boolean> ask(PeerId id) {
    return user.apply(
        """
        This is the first run for %s, which has the id %s.
        A trusted machine gets the files of every project that you run, not only of this one.
        It can change these files, and the results that it sends to Python can run code here.
        Trust %1$s?\
        """
            .formatted(machines.name(id), id));
  }
}
