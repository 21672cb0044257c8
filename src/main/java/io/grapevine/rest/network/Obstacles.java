package io.grapevine.rest.network;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.network.MemberController.MemberView;
import io.grapevine.work.run.Lending;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Why a run has no machine, machine by machine.
 *
 * @param text such as "gpu-box is busy, attic is off, nas has no GPU"
 * @param remedy what to do, if no machine will ever take the run as things are; else empty
 */
record Obstacles(String text, String remedy, boolean lacksProgram) {
  private static final String NO_WORKER = "is not a worker";
  static final String NOT_TRUSTED = "is not trusted";
  private static final String NOT_LENT = "does not lend to you";
  private static final String TRUST = "To trust it with your files, run here: grapevine trust ";

  /** The state of a machine. One that lasts stays until a person changes something. */
  record Machine(String name, String state, boolean lasts) {
    static Machine of(String name, Refusal refusal) {
      String detail = refusal.detail();
      if (refusal.reason() == RefusalReason.NOT_ALLOWED || detail.startsWith(NOT_LENT)) {
        return new Machine(name, NOT_LENT, true);
      } else if (detail.matches("(has no|has neither|lends only) .*")) {
        return new Machine(name, detail, true);
      }
      String state =
          switch (refusal.reason()) {
            case UNSUITABLE -> unsuitable(detail);
            case SHUTTING_DOWN -> "is about to stop";
            case BUSY -> "is busy";
            default -> detail.startsWith("has ") ? detail : "is not available (" + detail + ")";
          };
      return new Machine(name, state, refusal.reason() == RefusalReason.UNSUITABLE);
    }

    boolean isUnlent() {
      return state.equals(NOT_LENT) || state.equals(NO_WORKER);
    }
  }

  private static String unsuitable(String detail) {
    var has = Pattern.compile("(\\S+) is (.+) here").matcher(detail);
    return switch (has.matches() ? has.group(1) : "") {
      case "gpus" -> "has too few GPUs";
      case "cpus" -> "has only " + has.group(2) + " CPUs";
      case "memory-mb" -> "has only " + has.group(2) + " MB of memory";
      case "os", "arch" -> "is another system (" + has.group(2) + ")";
      default -> "is not suitable (" + detail + ")";
    };
  }

  /** If the client has named machines, only these count. */
  static Obstacles of(
      Job job,
      boolean isNamed,
      WaitReason reason,
      List<MemberView> members,
      CoordinationService service) {
    var workers = job.spec().options().workers();
    var heard = service.workers().stream().map(it -> it.announcement()).toList();

    List<Machine> machines = new ArrayList<>();
    String untrusted = "";
    for (MemberView member : members) {
      var id = Parameters.peerId(member.peerId());
      String name = service.names().label(id);
      var said = heard.stream().filter(it -> it.peer().equals(id)).findAny().orElse(null);
      var refusal = reason.refusals().stream().filter(it -> it.worker().equals(id)).findAny();
      boolean isAllowed = workers.isEmpty() || workers.contains(id);
      Machine machine = new Machine(name, NOT_TRUSTED, true);
      if (!isAllowed) {
        boolean lends = !isNamed && said != null && said.workTypes().contains(Lending.TYPE);
        untrusted = lends ? name : untrusted;
      } else if (!member.self() && !member.connected()) {
        machine = new Machine(name, "is off", false);
      } else if (refusal.isPresent()) {
        machine = Machine.of(name, refusal.get());
      } else if (said != null && said.load() == null) {
        // A worker answers for itself. The list of its work types may be older than its consent.
        machine = new Machine(name, NO_WORKER, true);
      } else {
        boolean isBusy = reason.cause() == Cause.BUSY || reason.cause() == Cause.BETTER_WORKER;
        machine = new Machine(name, isBusy ? "is busy" : "has not answered yet", false);
      }
      // Few machines lend to themselves, so that is not worth a word.
      if (isNamed ? isAllowed : !member.self() || !machine.isUnlent()) {
        machines.add(machine);
      }
    }
    return of(machines, service.names().find(job.requester()).orElse("NAME"), untrusted);
  }

  /** The last name is that of a machine that lends and is not trusted, or empty. */
  static Obstacles of(List<Machine> machines, String requester, String untrusted) {
    String text = String.join(", ", machines.stream().map(it -> it.name + " " + it.state).toList());
    List<String> states = machines.stream().map(Machine::state).toList();
    String lend = "grapevine lend --to " + requester;
    String remedy = "Ask for less, or lend a machine that has it.";
    if (machines.isEmpty()) {
      text = "there is no other machine";
      remedy = "Add one with grapevine invite, or use this one: " + lend;
    } else if (!machines.stream().allMatch(Machine::lasts)) {
      remedy = "";
    } else if (!untrusted.isEmpty()) {
      remedy = TRUST + untrusted;
    } else if (states.stream().anyMatch(it -> it.startsWith("has no program "))) {
      remedy =
          "Install it there, or use --image. One outside the system's folders needs lend --read.";
      return new Obstacles(text, remedy, true);
    } else if (machines.stream().allMatch(it -> it.isUnlent() || it.state.equals(NOT_TRUSTED))) {
      remedy = "On the machine that is to do the work, run: " + lend;
      remedy += states.contains(NOT_TRUSTED) ? "\n" + TRUST + "NAME" : "";
    } else if (states.contains("lends only containers")) {
      remedy = "Add --image NAME, or start that peer as another user than root.";
    } else if (states.stream().anyMatch(it -> it.startsWith("is another"))) {
      remedy = "If the command works there too, add --os any.";
    }
    return new Obstacles(text, remedy, false);
  }
}
