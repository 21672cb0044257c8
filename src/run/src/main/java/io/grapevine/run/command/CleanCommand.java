package io.grapevine.run.command;

import io.grapevine.cli.client.Json;
import io.grapevine.cli.commands.Command;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.cli.LendCommand;
import io.grapevine.run.job.JobWatch;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.receive.KnownWorkspaces;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.rules.Project;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/** {@code grapevine clean}: sends each machine a job that removes the user's workspaces there. */
record CleanCommand(Call call) {
  /** A machine that has not begun within this time counts as unreachable. */
  private static final Duration START_LIMIT = Duration.ofSeconds(15);

  /** Returns 0 if each machine that was asked has answered. */
  int run() throws IOException {
    Project project = call.project();
    Map<String, Object> payload =
        call.arguments().has(RunOption.ALL_PROJECTS)
            ? Map.of("clean", "all")
            : Map.of("clean", "project", "project", project.id());
    Map<PeerId, JobId> jobs = new LinkedHashMap<>();
    for (PeerId machine : machines(project)) {
      JobOptions options =
          JobOptions.builder().workers(Set.of(machine)).timeout(Duration.ofHours(1)).build();
      jobs.put(
          machine,
          call.jobs()
              .submit(
                  RunJobs.request(Content.of(Content.JSON, Json.write(payload)), options, null)));
    }
    if (jobs.isEmpty()) {
      call.terminal()
          .out()
          .println("No machine that you trust lends to you now, so there is nothing to clean.");
    }
    int code = Command.DONE;
    long startBy = System.nanoTime() + START_LIMIT.toNanos();
    for (Map.Entry<PeerId, JobId> job : jobs.entrySet()) {
      String name = call.machines().name(job.getKey());
      Optional<JsonNode> freed = await(job.getValue(), startBy);
      if (freed.isPresent()) {
        LendCommand.printCleaned(call.terminal(), name, freed.get());
        new KnownWorkspaces(call.runs().cache(), project).forget(job.getKey().toString());
      } else {
        call.terminal()
            .say(
                name
                    + " was not cleaned: it is off, or no longer lends to this machine. Try again"
                    + " later, or ask its owner to run: grapevine clean --lent");
        call.terminal().json().line("not-cleaned").with("machine", name).print();
        code = Command.FAILED;
      }
    }
    if (!jobs.isEmpty() && call.arguments().has(RunOption.ALL_PROJECTS)) {
      call.terminal().say(LendCommand.BLOCKS_STAY);
    }
    return code;
  }

  /** Those that are named; else the trusted ones that are lent now or have had this project. */
  private Set<PeerId> machines(Project project) throws IOException {
    Set<PeerId> machines =
        new LinkedHashSet<>(call.machines().find(RunRequest.namedMachines(call.arguments())));
    if (machines.isEmpty()) {
      new KnownWorkspaces(call.runs().cache(), project)
          .machines()
          .forEach(id -> PeerId.ofText(id).ifPresent(machines::add));
      machines.addAll(call.machines().lenders().keySet());
      machines.retainAll(call.machines().consent().workers());
    }
    return machines;
  }

  /** Returns what the job has freed. It is cancelled if it does not start in time. */
  private Optional<JsonNode> await(JobId id, long startByNanos) throws IOException {
    try (JobWatch watch = call.jobs().watch(id)) {
      for (Job job = watch.get(); ; job = watch.get()) {
        if (job.status().isFinal()) {
          return job.status() == JobStatus.SUCCEEDED ? call.jobs().result(job) : Optional.empty();
        } else if (job.status() != JobStatus.RUNNING && System.nanoTime() - startByNanos > 0) {
          call.jobs().cancel(id, null);
        }
        watch.pause();
      }
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("The peer is stopping.");
    }
  }
}
