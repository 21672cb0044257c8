package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.cli.commands.MemberCommands;
import io.grapevine.run.folder.Listing;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Uploads the files of a run, and submits it: as a job, or as a batch if it has items. */
record RunStarter(Terminal terminal, PeerClient peer, StatusLine status) {
  /** Held from a submission until its id is stored, so that Ctrl+C leaves no job behind. */
  static final Object SUBMITTING = new Object();

  private static final int CONFLICT = 409;

  /** Fewer bytes arrive too soon to be worth waiting for the machine that has them. */
  private static final long BYTES_FOR_AFFINITY = 50_000_000;

  /** Starts the pending items. The caller has the run's lock. */
  void start(RunRecord run, Map<String, String> variables) throws IOException {
    Arguments arguments = run.arguments();
    List<String> workers = machines(arguments.all(RunOption.ON));
    List<String> homes = machines(arguments.all(RunOption.HOME));
    String self =
        homes.isEmpty() ? "" : peer.call("GET", "/api/v1/network").path("peerId").asString();
    if (homes.contains(self)) {
      throw new UsageException("That is this machine. Name another one, or leave --home out.");
    }
    RunFiles files = new RunFiles(terminal, peer, run);
    Listing listing = files.list();
    files.upload(listing, status);
    RunRequest request = new RunRequest(arguments, run.items, run.folder);
    List<Map<String, Object>> payloads = new ArrayList<>();
    for (int item : run.pending) {
      payloads.add(request.payload(item, variables));
      payloads.getLast().putAll(files.members(item));
    }
    if (!run.items.isSweep() && !run.isDetached && !arguments.has(RunOption.AFTER)) {
      payloads.getFirst().put("stdin", true);
    }
    Map<String, Object> options = new HashMap<>();
    arguments.value(RunOption.TIMEOUT).ifPresent(time -> options.put("timeout", time));
    Map<String, Object> requirements = new HashMap<>();
    if (listing.size() + run.withSize > BYTES_FOR_AFFINITY) {
      // No worker meets it, but the last one that had the same soft requirement is preferred.
      requirements.put("soft", requirement("files", "EQUALS", files.affinity()));
    }
    if (!homes.isEmpty()) {
      // It must not start before the home has it, since the home would start it again.
      requirements.put("hard", requirement("requester", "DIFFERS", self));
    }
    if (!requirements.isEmpty()) {
      options.put("requirements", requirements);
    }
    synchronized (SUBMITTING) {
      if (run.isCancelRequested()) {
        run.finish(RunRecord.CANCELLED, run + " is cancelled");
        return;
      }
      submit(run, payloads, options, workers);
    }
    if (!homes.isEmpty() && !run.isOver()) {
      handOver(run, homes.getLast(), arguments.all(RunOption.HOME).getLast());
    }
  }

  private static Object requirement(String attribute, String comparison, String value) {
    return List.of(Map.of("attribute", attribute, "is", comparison, "value", value));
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

  private void submit(
      RunRecord run,
      List<Map<String, Object>> payloads,
      Map<String, Object> options,
      List<String> workers)
      throws IOException {
    Map<String, String> headers = new HashMap<>(Map.of("Content-Type", "application/json"));
    // A retry is wanted, although the name was used.
    Optional<String> once = run.arguments().value(RunOption.ONCE).filter(_ -> !run.wasAccepted());
    once.ifPresent(name -> headers.put("Idempotency-Key", "run-" + PeerClient.encode(name)));
    Map<String, Object> body = new HashMap<>(Map.of("type", "run"));
    StringBuilder path = new StringBuilder();
    if (run.items.isSweep()) {
      body.put("items", payloads);
      path.append("/api/v1/batches?label=run%3D").append(run.number);
      workers.forEach(worker -> path.append("&worker=").append(worker));
      options.forEach(
          (name, value) -> {
            String text =
                value instanceof String plain ? plain : new String(Json.write(value), UTF_8);
            path.append('&').append(name).append('=').append(PeerClient.encode(text));
          });
    } else {
      body.putAll(options);
      body.put("payload", payloads.getFirst());
      body.put("workers", workers);
      body.put("labels", Map.of("run", Integer.toString(run.number)));
      path.append("/api/v1/jobs");
    }
    try {
      InputStream answer =
          peer.open("POST", path.toString(), headers, out -> out.write(Json.write(body)));
      run.accept(PeerClient.json(answer).path("id").asString());
    } catch (PeerException refused) {
      if (once.isEmpty() || refused.status() != CONFLICT) {
        throw refused;
      }
      run.finish(0, "a run with the name " + once.get() + " was started before; nothing to do");
    }
  }

  /** The home accepts a run only once it has the files. Until then, each call waits a while. */
  private boolean isTaken(RunRecord run, String home) throws IOException {
    try {
      peer.call("PUT", "/api/v1/jobs/" + run.id + "/requester/" + home);
      return true;
    } catch (PeerException refused) {
      if (refused.is("files-arriving")) {
        return false;
      }
      throw refused;
    }
  }

  private void handOver(RunRecord run, String id, String name) throws IOException {
    try {
      while (!isTaken(run, id)) {
        status.show(name + " fetches the files of " + run + "; keep this machine on");
        if (run.isCancelRequested()) {
          return;
        }
      }
    } catch (PeerException failed) {
      run.requestCancel();
      throw new CommandException(
          "%s did not accept %s. It is cancelled. %s".formatted(name, run, failed.getMessage()));
    }
    status.say(run + " is handed over to " + name + "; you can switch this machine off");
  }
}
