package io.grapevine.run.job;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Job;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.os.Platform;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.consent.Consent;
import io.grapevine.run.sandbox.Lending;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The members of the network, as far as runs care about them. */
public record Machines(
    PeerNames names,
    NetworkMembers members,
    CoordinationService service,
    Consent consent,
    Lending lending) {

  /** The name of a machine, or else its id. It is safe to print. */
  public String name(PeerId machine) {
    return Terminal.printable(names.find(machine).orElse(machine.toString()));
  }

  /** Finds the members with these names or ids. */
  public List<PeerId> find(List<String> wanted) throws CommandException {
    Map<String, String> known = new HashMap<>();
    members.members().forEach(id -> known.put(id.toString(), names.find(id).orElse(id.toString())));
    List<PeerId> found = new ArrayList<>();
    for (String one : wanted) {
      found.add(PeerId.ofText(MemberCommands.peerId(one, known)).orElseThrow());
    }
    return found;
  }

  public boolean isConnected(PeerId machine) {
    return machine.equals(names.self())
        || service.network().connections().stream().anyMatch(it -> it.peerId().equals(machine));
  }

  /** The machines that announce that they run commands now, though maybe not for this one. */
  public Map<PeerId, Platform> lenders() {
    Map<PeerId, Platform> lenders = new LinkedHashMap<>();
    for (KnownPeer known : service.workers()) {
      Attributes has = known.announcement().attributes();
      if (known.announcement().workTypes().contains(Lending.TYPE)) {
        lenders.put(
            known.announcement().peer(),
            Platform.of(has.find("os").orElse(""), has.find("arch").orElse("")));
      }
    }
    return lenders;
  }

  /** The machines that lend, and about which the user has yet to say whether they may get runs. */
  public List<PeerId> undecided() {
    return consent.undecidedAmong(service.workers());
  }

  /**
   * Restricts a request to the trusted machines. They become part of the job, so they also bind a
   * requester that takes it over.
   *
   * @throws ProblemException if it could only go to a machine that is not trusted
   */
  public JobRequest restrictToTrusted(JobRequest request) {
    request.options().workers().forEach(this::requireTrusted);
    if (request.options().workers().isEmpty() && !consent.hasMachine()) {
      // The job would wait in vain, since it keeps the machines that are trusted now.
      undecided().forEach(this::requireTrusted);
    }
    return request.withDefault(consent.workers());
  }

  private void requireTrusted(PeerId machine) {
    if (!consent.workers().contains(machine)) {
      throw ProblemException.of(
          ProblemType.NOT_TRUSTED,
          "%s would get the files of this run, and is not trusted. To trust it, run: grapevine trust %s"
              .formatted(names.label(machine), name(machine)));
    }
  }

  /** Why a run that this peer has to finish has no machine; empty unless it waits for one. */
  public Optional<Obstacles> obstacles(Job job) {
    Set<PeerId> workers = job.spec().options().workers();
    // Unless the client has named them, these are the requester and the machines that it trusts.
    boolean areTrusted =
        workers.contains(job.requester())
            && (!job.requester().equals(names.self()) || workers.containsAll(consent.trusted()));
    boolean isNamed = !areTrusted && !workers.isEmpty();
    return service
        .waitReason(job.id())
        .filter(_ -> job.spec().type().equals(Lending.TYPE))
        .map(reason -> Obstacles.of(job, isNamed, reason, members.members(), service, names));
  }
}
