package io.grapevine.run.command;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.MemberCommands;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;

/**
 * The consent of the machine that sends runs: the command {@code trust}, and the question before
 * the first run on a machine. The peer enforces trust; this class only collects the answers.
 *
 * @param user answers a question; empty if there is no terminal
 */
record TrustCommand(Terminal terminal, PeerClient peer, Function<String, Optional<Boolean>> user) {
  private static final String LENDERS = "/api/v1/lenders";

  TrustCommand(Terminal terminal, PeerClient peer) {
    this(terminal, peer, question -> terminal.ask(question, false));
  }

  void run(Arguments arguments) throws IOException {
    boolean isOff = arguments.has(RunOption.OFF);
    List<String> trusted = trusted();
    for (String name : arguments.operands()) {
      if (trusted.contains(name)) {
        decide(name, !isOff);
      } else if (!isOff || !MemberCommands.isRemoved(name, peer)) {
        decide(MemberCommands.peerId(name, peer), !isOff);
      }
    }
    trusted = trusted();
    terminal.json().line("trust").with("trusted", trusted).print();
    String names = MemberCommands.names(trusted, peer);
    terminal
        .out()
        .println(
            "Your runs may go to this machine"
                + (names.isEmpty() ? " only." : ", and to " + names));
  }

  /**
   * Asks about each machine that could get a run and is not trusted: those that the run names, or
   * else all that are lent and about which the user has not decided.
   *
   * @throws CommandException if a machine that the run names stays without trust
   */
  void askBefore(Arguments run) throws IOException {
    JsonNode lenders = peer.call("GET", LENDERS);
    List<String> trusted = new ArrayList<>(Json.strings(lenders.path("trusted")));
    boolean isOnAll = EveryMachine.isAskedBy(run);
    for (String names : isOnAll ? List.<String>of() : run.all(RunOption.ON)) {
      for (String name : names.split(",", -1)) {
        requireTrusted(name, trusted);
      }
    }
    if (isOnAll || !run.has(RunOption.ON)) {
      for (String id : Json.strings(lenders.path("undecided"))) {
        if (!trusted.contains(id)) {
          offer(id);
        }
      }
    }
  }

  private void requireTrusted(String name, List<String> trusted) throws IOException {
    String id = MemberCommands.peerId(name, peer);
    if (trusted.contains(id)
        || id.equals(peer.call("GET", "/api/v1/network").path("peerId").asString())) {
      return;
    }
    if (!ask(id).orElse(false)) {
      throw new CommandException(
          "%s is not trusted. To trust it with your files, run: grapevine trust %<s"
              .formatted(name));
    }
    decide(id, true);
    trusted.add(id);
  }

  /** Without an answer the run goes to the trusted machines, or fails and names this one. */
  private void offer(String id) throws IOException {
    Optional<Boolean> answer =
        terminal.variable(PeerClient.URL).isEmpty() || mayDecide() ? ask(id) : Optional.empty();
    if (answer.isPresent()) {
      decide(id, answer.get());
      if (!answer.get()) {
        terminal.say("It gets no runs. To change that: grapevine trust " + name(id));
      }
    }
  }

  /** The key for another person's peer may lack the right. */
  private boolean mayDecide() throws IOException {
    return Json.strings(peer.call("GET", "/api/v1/session").path("rights")).contains("admin");
  }

  private Optional<Boolean> ask(String id) throws IOException {
    return user.apply(
        "This is the first run for %s, which has the id %s.\n%1$s would get the files of this project. Trust it?"
            .formatted(name(id), id));
  }

  private String name(String id) throws IOException {
    return MemberCommands.names(List.of(id), peer);
  }

  private void decide(String id, boolean isTrusted) throws IOException {
    peer.call(isTrusted ? "PUT" : "DELETE", LENDERS + "/" + id);
  }

  private List<String> trusted() throws IOException {
    return Json.strings(peer.call("GET", LENDERS).path("trusted"));
  }
}
