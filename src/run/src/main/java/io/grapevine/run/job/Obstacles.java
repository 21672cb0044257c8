package io.grapevine.run.job;

import io.grapevine.cli.client.Words;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.Pause;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Job;
import io.grapevine.job.Refusal;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.worker.Lack;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Why a run has no machine, machine by machine. The remedy follows from the codes of the refusals;
 * their texts are only shown.
 *
 * @param text such as "gpu-box is busy, attic is off, nas has no GPU"
 * @param remedy what to do, if no machine will ever take the run as things are; else empty
 * @param lacksProgram whether the run cannot start because its program was not found
 * @param machines the obstacle of each machine, by its peer id
 */
public record Obstacles(
    String text, String remedy, boolean lacksProgram, Map<String, Machine> machines) {
  /** The answer for a job that does not wait. */
  public static final Obstacles NONE = new Obstacles("", "", false, Map.of());

  private static final String TRUST = "To trust it with your files, run here: grapevine trust ";

  /** The kinds of obstacle that have different remedies. */
  public enum Kind {
    BUSY,
    /** The machine is connected, and has not answered. */
    SILENT,
    OFFLINE,
    /** Another one that goes away by itself, as when the machine is paused. */
    PASSING,
    NOT_TRUSTED,
    NOT_LENT,
    NO_PROGRAM,
    ONLY_CONTAINERS,
    OTHER_SYSTEM,
    TOO_SMALL
  }

  /** One machine, and the words that follow its name. */
  public record Machine(String name, String state, Kind kind) {
    static Machine of(String name, Refusal refusal) {
      String detail = refusal.detail();
      if (refusal.code().equals(Pause.CODE)) {
        return new Machine(name, "is " + detail, Kind.PASSING);
      }
      return switch (refusal.reason()) {
        case BUSY -> new Machine(name, "is busy", Kind.BUSY);
        case SHUTTING_DOWN -> new Machine(name, "is about to stop", Kind.PASSING);
        case NOT_ALLOWED -> notLent(name);
        case UNSUITABLE -> unsuitable(name, refusal);
        case UNAVAILABLE ->
            Lack.ofCode(refusal.code())
                .map(lack -> lacking(name, lack, detail))
                .orElse(new Machine(name, "is not available (" + detail + ")", Kind.PASSING));
      };
    }

    public static Machine notLent(String name) {
      return new Machine(name, "does not lend to you", Kind.NOT_LENT);
    }

    private static Machine lacking(String name, Lack lack, String detail) {
      return switch (lack) {
        case NOT_LENT -> notLent(name);
        case NO_PROGRAM -> new Machine(name, detail, Kind.NO_PROGRAM);
        case ONLY_CONTAINERS -> new Machine(name, detail, Kind.ONLY_CONTAINERS);
        case NO_CONTAINERS, NO_GPU -> new Machine(name, detail, Kind.TOO_SMALL);
      };
    }

    private static Machine unsuitable(String name, Refusal refusal) {
      String has = " (" + refusal.detail() + ")";
      return switch (refusal.code()) {
        case "os", "arch" -> new Machine(name, "is another system" + has, Kind.OTHER_SYSTEM);
        case "gpus" -> new Machine(name, "has too few GPUs", Kind.TOO_SMALL);
        case "cpus" -> new Machine(name, "has too few CPUs" + has, Kind.TOO_SMALL);
        case "memory-mb" -> new Machine(name, "has too little memory" + has, Kind.TOO_SMALL);
        default -> new Machine(name, "is not suitable" + has, Kind.TOO_SMALL);
      };
    }
  }

  /**
   * The obstacles of a run that waits at this peer.
   *
   * @param isNamed whether the client has named machines; then only these count
   */
  static Obstacles of(
      Job job,
      boolean isNamed,
      WaitReason reason,
      Collection<PeerId> members,
      CoordinationService service,
      PeerNames names) {
    PeerId self = names.self();
    Set<PeerId> workers = job.spec().options().workers();
    List<Announcement> heard = service.workers().stream().map(KnownPeer::announcement).toList();
    Set<PeerId> connected =
        service.network().connections().stream()
            .map(NetworkSnapshot.Connection::peerId)
            .collect(Collectors.toSet());
    Comparator<PeerId> nearestFirst =
        Comparator.comparing((PeerId id) -> !id.equals(self))
            .thenComparing(id -> !connected.contains(id))
            .thenComparing(names::label);

    Map<String, Machine> machines = new LinkedHashMap<>();
    String untrusted = "";
    for (PeerId id : members.stream().sorted(nearestFirst).toList()) {
      String name = names.label(id);
      Optional<Announcement> said = heard.stream().filter(it -> it.peer().equals(id)).findAny();
      boolean isAllowed = workers.isEmpty() || workers.contains(id);
      Machine machine;
      if (!isAllowed) {
        boolean lends = said.filter(it -> it.workTypes().contains(Lending.TYPE)).isPresent();
        untrusted = lends && !isNamed ? name : untrusted;
        machine = new Machine(name, "is not trusted", Kind.NOT_TRUSTED);
      } else if (id.equals(self) || connected.contains(id)) {
        machine = reachable(id, name, said, reason);
      } else {
        // A machine that has just joined announces its name only once its peer has started.
        machine =
            new Machine(names.find(id).isEmpty() ? "a new machine" : name, "is off", Kind.OFFLINE);
      }
      // Few machines lend to themselves, so that is not worth a word.
      if (isNamed ? isAllowed : !id.equals(self) || machine.kind() != Kind.NOT_LENT) {
        machines.put(id.toString(), machine);
      }
    }
    return of(machines, names.find(job.requester()).orElse("NAME"), untrusted);
  }

  private static Machine reachable(
      PeerId id, String name, Optional<Announcement> said, WaitReason reason) {
    var refusal = reason.refusals().stream().filter(it -> it.worker().equals(id)).findAny();
    if (refusal.isPresent()) {
      return Machine.of(name, refusal.get());
    }
    // A worker answers for itself. The list of its work types may be older than its consent.
    if (said.filter(it -> it.load() == null).isPresent()) {
      return new Machine(name, "is not a worker", Kind.NOT_LENT);
    }
    boolean isBusy = reason.cause() == Cause.BUSY || reason.cause() == Cause.BETTER_WORKER;
    return isBusy
        ? new Machine(name, "is busy", Kind.BUSY)
        : new Machine(name, "has not answered yet", Kind.SILENT);
  }

  /**
   * Finds the remedy.
   *
   * @param untrusted the name of a machine that lends and is not trusted, or empty
   */
  static Obstacles of(Map<String, Machine> byId, String requester, String untrusted) {
    Collection<Machine> machines = byId.values();
    String text = String.join(", ", machines.stream().map(it -> it.name + " " + it.state).toList());
    Set<Kind> kinds = machines.stream().map(Machine::kind).collect(Collectors.toSet());
    String lend = "grapevine lend --to " + requester;
    String remedy = "Ask for less, or add a machine that has what the run needs.";
    if (machines.isEmpty()) {
      text = "there is no other machine";
      remedy = "Add one with grapevine invite, or use this one: " + lend;
    } else if (!Collections.disjoint(
        kinds, EnumSet.of(Kind.BUSY, Kind.SILENT, Kind.OFFLINE, Kind.PASSING))) {
      remedy = "";
    } else if (!untrusted.isEmpty()) {
      remedy = TRUST + untrusted;
    } else if (kinds.contains(Kind.NO_PROGRAM)) {
      remedy =
          "Check the name. If the program is installed there, give its full path; the owner may"
              + " have to allow its folder with grapevine lend --read. Otherwise install it, or use"
              + " --image.";
      return new Obstacles(text, remedy, true, byId);
    } else if (EnumSet.of(Kind.NOT_LENT, Kind.NOT_TRUSTED).containsAll(kinds)) {
      remedy = "On the machine that is to do the work, run: " + lend;
      remedy += kinds.contains(Kind.NOT_TRUSTED) ? "\n" + TRUST + "NAME" : "";
    } else if (kinds.contains(Kind.ONLY_CONTAINERS)) {
      remedy = "Add --image NAME, or start that peer as another user than root.";
    } else if (kinds.contains(Kind.OTHER_SYSTEM)) {
      remedy = "Add a machine with the system that it needs.";
    }
    return new Obstacles(text, remedy, false, byId);
  }

  /**
   * If the machines that are on lack the program, gives up on those that are off, and names them.
   */
  public Obstacles givingUpOnMissingProgram() {
    Map<String, Machine> on = new LinkedHashMap<>(machines);
    on.values().removeIf(it -> it.kind == Kind.OFFLINE);
    Obstacles asked = of(on, "", "");
    if (on.size() == machines.size() || !asked.lacksProgram) {
      return this;
    }
    List<String> off =
        machines.values().stream()
            .filter(it -> it.kind == Kind.OFFLINE)
            .map(Machine::name)
            .toList();
    String unasked =
        "%s %s off, and could not be asked. To wait, add -d or --on NAME"
            .formatted(Words.some(off), off.size() == 1 ? "is" : "are");
    return new Obstacles(asked.text + "\n" + unasked, asked.remedy, true, machines);
  }
}
