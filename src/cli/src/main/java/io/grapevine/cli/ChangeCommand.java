package io.grapevine.cli;

import static io.grapevine.cli.common.JobJson.text;

import io.grapevine.cli.common.PeerClient;
import io.grapevine.cli.common.PeerCommand;
import io.grapevine.cli.common.Terminal;
import io.grapevine.job.JobId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * Base class of the commands that modify jobs, selected by id or by a filter. If the peer rejects
 * the change for one job, the command continues with the others and then exits with 1.
 */
abstract class ChangeCommand extends PeerCommand {
  private final String action;
  private boolean hasFailed;
  private boolean hasChanged;

  @Mixin JobFilterOptions filter = new JobFilterOptions();

  @Parameters(paramLabel = "ID", description = "The job ids. Omit them to use a filter.")
  List<JobId> ids = new ArrayList<>();

  ChangeCommand(Terminal terminal, PeerClient peer, String action) {
    super(terminal, peer);
    this.action = action;
  }

  /** The job options to override on each job. */
  List<String> options() {
    return List.of();
  }

  /** Called with the peer's answer for each job that was named by its id. */
  void changed(JsonNode job) {}

  @Override
  public Integer call() throws IOException {
    List<String> query = filter.parameters(action.equals("retry"));
    if (ids.isEmpty() == query.isEmpty()) {
      terminal.note("Specify either job ids or a filter, such as --type TYPE.");
      return ExitCode.USAGE;
    }
    if (ids.isEmpty() && !options().isEmpty()) {
      terminal.note("A filter cannot be combined with --option. Specify job ids instead.");
      return ExitCode.USAGE;
    }
    String changes = options().isEmpty() ? "" : "?" + PeerClient.query(options());
    if (ids.isEmpty()) {
      peer.forEachPage("POST", "/jobs/" + action + "?" + String.join("&", query), this::report);
      if (!hasChanged && !hasFailed) {
        terminal.note(
            "The filter matches no job to %s. Filters do not match child jobs. To %<s a child, %<s its parent."
                .formatted(action));
      }
    }
    for (JobId id : ids) {
      try {
        boolean isDeletion = action.equals("delete");
        JobId target = isDeletion ? id : peer.latestRetry(id);
        JsonNode job =
            isDeletion
                ? peer.call("DELETE", "/jobs/" + target)
                : peer.call("POST", "/jobs/" + target + "/" + action + changes);
        terminal.print(job.path("id").asString(target.toString()));
        changed(job);
      } catch (IOException refused) {
        fail(id + ": " + refused.getMessage());
      }
    }
    return hasFailed ? ExitCode.SOFTWARE : ExitCode.OK;
  }

  private boolean report(JsonNode page) {
    hasChanged |= !page.path("items").isEmpty();
    page.path("items").forEach(job -> terminal.print(text(job, "id")));
    page.path("skipped").forEach(job -> fail(text(job, "id") + ": " + text(job, "detail")));
    return true;
  }

  private void fail(String reason) {
    terminal.note(reason);
    hasFailed = true;
  }

  @Command(name = "cancel", description = "Cancel jobs, and print their ids.")
  static final class Cancel extends ChangeCommand {
    Cancel(Terminal terminal, PeerClient peer) {
      super(terminal, peer, "cancel");
    }
  }

  @Command(
      name = "retry",
      description = {
        "Retry dead jobs, and print the ids of the new jobs.",
        "A filter without --status also takes the jobs that were cancelled because a predecessor"
            + " failed."
      })
  static final class Retry extends ChangeCommand {
    @Option(
        names = {"-o", "--option"},
        paramLabel = "NAME=VALUE",
        description = "A new timeout, attemptTimeout, maxAttempts or backoff.")
    List<String> options = new ArrayList<>();

    Retry(Terminal terminal, PeerClient peer) {
      super(terminal, peer, "retry");
    }

    @Override
    List<String> options() {
      return options;
    }

    /** Points out cancelled successors, which may have waited for any earlier job of the series. */
    @Override
    void changed(JsonNode retry) {
      try {
        noteSuccessors(retry);
      } catch (IOException _) {
        // The retry exists, so the command must not fail because of this hint.
      }
    }

    private void noteSuccessors(JsonNode retry) throws IOException {
      String dead = retry.path("retryOf").asString("");
      if (dead.isEmpty()) {
        return;
      }
      if (peer.call("GET", "/jobs?status=CANCELLED&retried=false&limit=1&after=" + dead)
          .path("items")
          .isEmpty()) {
        noteSuccessors(peer.call("GET", "/jobs/" + dead));
      } else {
        terminal.note(
            "The cancelled successors of %s were not retried. To retry them, and all other dead jobs: grapevine retry --dead"
                .formatted(dead));
      }
    }
  }

  @Command(
      name = "release",
      description = {
        "Release finished jobs whose results you no longer need, and print their ids.",
        "The peer may then delete these jobs and their files whenever it needs the space."
      })
  static final class Release extends ChangeCommand {
    Release(Terminal terminal, PeerClient peer) {
      super(terminal, peer, "release");
    }
  }

  @Command(name = "delete", description = "Delete finished jobs, and print their ids.")
  static final class Delete extends ChangeCommand {
    Delete(Terminal terminal, PeerClient peer) {
      super(terminal, peer, "delete");
    }
  }
}
