package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.MemberCommands;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** Uploads the files of a run, and submits it: as a job, or as a batch if it has items. */
record RunStarter(Terminal terminal, PeerClient peer, StatusLine status) {
  /** Held while a request is stored, so that Ctrl+C either prevents that or sees it. */
  static final Object SUBMITTING = new Object();

  /**
   * Starts the pending items. The caller has the run's lock. After an exception, {@link
   * RunRecord#isSubmitted} tells whether the peer may have the job.
   */
  void start(RunRecord run, Map<String, String> variables) throws IOException {
    Arguments arguments = run.arguments();
    List<String> workers =
        run.machines.isEmpty()
            ? machines(arguments.all(RunOption.ON))
            : run.pending.stream().map(run.machines::get).toList();
    RunFiles files = new RunFiles(terminal, peer, run);
    RunSources sources = files.list();
    RunRequest request = new RunRequest(arguments, run.items, run.project);
    Portability portability = examine(run, request, sources);
    files.upload(sources, status);
    Map<String, Object> body =
        run.items.isSweep()
            ? batch(run, request, files, variables)
            : job(run, request, files, variables);
    Map<String, Object> options = new HashMap<>();
    arguments.value(RunOption.TIMEOUT).ifPresent(time -> options.put("timeout", time));
    if (!run.items.isSweep() && !arguments.has(RunOption.FRESH)) {
      new KnownWorkspaces(terminal, run.project)
          .last()
          .ifPresent(machine -> options.put("preferredWorker", machine));
    }
    // A sweep wants all machines, and a preference would keep the others idle towards its end.
    List<?> soft = run.items.isSweep() ? List.of() : portability.preferences();
    options.put("requirements", Map.of("soft", soft));
    if (!run.machines.isEmpty()) {
      options.put("delivery", "AT_MOST_ONCE");
    }
    synchronized (SUBMITTING) {
      if (run.isCancelRequested()) {
        run.close(RunRecord.CANCELLED, run + " is cancelled");
        return;
      }
      run.prepare(submission(run, body, options, workers));
    }
    send(run, true);
  }

  /** Restricts the request to the platforms that suit it. */
  private static Portability examine(RunRecord run, RunRequest request, RunSources sources)
      throws IOException {
    String program = request.command(run.pending.getFirst()).getFirst();
    Portability portability = new Portability(run.arguments(), program, run.project, sources);
    request.require(portability.members());
    run.restriction = portability.reason();
    return portability;
  }

  /** Each item is turned into text at once, which takes a tenth of the memory of its maps. */
  private static Map<String, Object> batch(
      RunRecord run, RunRequest request, RunFiles files, Map<String, String> variables)
      throws IOException {
    Map<String, Object> common = request.commonMembers();
    common.putAll(files.commonMembers());
    List<Json.Text> items = new ArrayList<>();
    for (int item : run.pending) {
      Map<String, Object> own = request.ownMembers(item, variables);
      own.putAll(files.ownMembers(item));
      if (!run.machines.isEmpty()) {
        own.put("onlyOn", run.machines.get(item));
      }
      items.add(Json.Text.of(own));
    }
    return Map.of("common", common, "items", items);
  }

  private Map<String, Object> job(
      RunRecord run, RunRequest request, RunFiles files, Map<String, String> variables)
      throws IOException {
    Map<String, Object> payload = request.payload(0, variables);
    payload.putAll(files.commonMembers());
    if (!run.isDetached && !run.arguments().has(RunOption.AFTER)) {
      // Without input, the command reads /dev/null there too, and no channel is opened for it.
      run.hasInput = run.arguments().has(RunOption.TTY) || !LocalTerminal.isInputNull(terminal);
      if (run.hasInput) {
        payload.put("stdin", true);
      }
      if (SharedOutput.isUsedBy(terminal)) {
        payload.put("mergeErrors", true);
      }
    }
    RunTerminal.request(terminal, run, payload);
    return Map.of("payload", payload);
  }

  private List<String> machines(List<String> names) throws IOException {
    List<String> ids = new ArrayList<>();
    for (String name : names) {
      for (String one : name.split(",", -1)) {
        ids.add(MemberCommands.peerId(one, peer));
      }
    }
    return ids;
  }

  private static RunSubmission submission(
      RunRecord run, Map<String, Object> work, Map<String, Object> options, List<String> workers)
      throws IOException {
    Map<String, Object> body = new HashMap<>(work);
    body.put("type", "run");
    StringBuilder path = new StringBuilder();
    if (run.items.isSweep()) {
      path.append("/api/v1/batches?label=run%3D").append(run.number);
      // All retries have this label too, and by it the page joins their batches into one table.
      path.append("&label=sweep%3D" + run.number + "-" + run.startedAt.getEpochSecond());
      workers.forEach(worker -> path.append("&worker=").append(worker));
      options.forEach(
          (name, value) -> {
            String text =
                value instanceof String plain ? plain : new String(Json.write(value), UTF_8);
            path.append('&').append(name).append('=').append(PeerClient.encode(text));
          });
    } else {
      body.putAll(options);
      body.put("workers", workers);
      body.put("labels", Map.of("run", Integer.toString(run.number)));
      path.append("/api/v1/jobs");
    }
    // A retry is wanted, although the name was used.
    Optional<String> once = run.arguments().value(RunOption.ONCE).filter(_ -> !run.isRetry);
    return RunSubmission.create(once, path.toString(), body);
  }

  /** Sends a stored request again, since its answer is not known. The caller has the run's lock. */
  void resume(RunRecord run) throws IOException {
    try {
      send(run, false);
    } catch (PeerException refused) {
      if (run.isSubmitted()) {
        throw refused;
      }
      run.abandon(CommandException.explain(refused));
    }
  }

  /** Returns when the record has an id or is closed. A request that is refused is dropped. */
  private void send(RunRecord run, boolean isFirst) throws IOException {
    for (RunSubmission request = run.submission; request != null; request = run.submission) {
      try {
        boolean isCancelled = run.isCancelRequested();
        if (isFirst || !(isCancelled || request.isStale()) || !request.withdraw(peer)) {
          run.accept(request.send(peer));
        } else if (isCancelled) {
          run.close(RunRecord.CANCELLED, run + " is cancelled");
        } else {
          run.abandon("Your peer has no job for it. To try again: grapevine retry " + run.number);
        }
      } catch (PeerException refused) {
        if (request.isNamed() && RunSubmission.isConflict(refused)) {
          yieldName(run, request, refused);
          continue;
        }
        // A peer that refuses the client says nothing about an earlier try.
        boolean isAboutClient = refused.status() == 401 || refused.status() == 403;
        if (refused.status() / 100 == 4 && !refused.isTemporary() && (isFirst || !isAboutClient)) {
          run.submission = null;
        }
        throw refused;
      }
    }
  }

  /**
   * Another run has the key of {@code --once}. It keeps the name unless it ended without a start.
   */
  private void yieldName(RunRecord run, RunSubmission request, PeerException conflict)
      throws IOException {
    String holder = conflict.location().substring(conflict.location().lastIndexOf('/') + 1);
    JsonNode job = holder.isEmpty() ? Json.read(new byte[0]) : jobOrBatch(holder);
    if (RunWatch.isFinal(job) && !RunWatch.hasBegun(job)) {
      run.submission = request.withNextKey();
      run.save();
    } else {
      String name = run.arguments().value(RunOption.ONCE).orElse("");
      run.close(0, "a run with the name " + name + " was started before; nothing to do");
    }
  }

  /** Returns a missing node if the peer shows neither. */
  private JsonNode jobOrBatch(String id) throws IOException {
    for (String kind : List.of("batches", "jobs")) {
      try {
        return peer.call("GET", "/api/v1/" + kind + "/" + id);
      } catch (PeerException refused) {
        if (refused.status() != 404) {
          throw refused;
        }
      }
    }
    return Json.read(new byte[0]);
  }
}
