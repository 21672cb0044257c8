package io.grapevine.run.lifecycle;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.coordination.JobRequest;
import io.grapevine.files.Tree;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.job.RunJobs;
import io.grapevine.run.receive.KnownWorkspaces;
import io.grapevine.run.receive.SweepLanding;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.send.Portability;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.send.RunGit;
import io.grapevine.run.send.RunSources;
import io.grapevine.run.send.Upload;
import io.grapevine.run.store.ProjectCache;
import io.grapevine.run.store.Run;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Sends the files of one launch, and submits it: as a job, or as a batch if the run has items. */
final class Submitter implements Upload.Observer {
  private final Run run;
  private final RunJobs jobs;
  private final ProjectCache cache;
  private final BooleanSupplier isStopping;

  /** Whether the command that has made this run waits to hear whether it starts. */
  private final boolean isAwaited;

  private @Nullable RunSources scanned;

  /** The request that the peer was too busy for. It is repeated as it is. */
  private @Nullable JobRequest request;

  Submitter(
      Run run,
      RunJobs jobs,
      ProjectCache cache,
      @Nullable RunSources scanned,
      BooleanSupplier isStopping) {
    this.run = run;
    this.jobs = jobs;
    this.cache = cache;
    this.scanned = scanned;
    this.isStopping = isStopping;
    isAwaited = scanned != null;
  }

  /**
   * Finds the job of a submission whose answer was lost in a crash. Returns whether there is one.
   */
  boolean recover() {
    Optional<JobId> job = run.hasSent() ? jobs.madeBy(run.launch().key()) : Optional.empty();
    job.ifPresent(run::markSubmitted);
    return job.isPresent();
  }

  /**
   * Gives the run its job, unless it is cancelled meanwhile.
   *
   * @throws RunJobs.BusyException if the call is to be repeated
   * @throws IOException if the run cannot start; it has no job then
   */
  void submit() throws IOException {
    if (request == null) {
      run.requireFolder(run.project());
      ProjectFiles files = ProjectFiles.of(cache, run);
      RunSources sources = scanned != null ? scanned : files.scanWithConsent(run::say, _ -> false);
      scanned = null;
      try {
        request = prepare(files, sources);
      } catch (FileChangedException once) {
        request = prepare(files, files.scan());
      }
    }
    if (!isCancelled()) {
      run.markSubmitted(jobs.submit(request));
      request = null;
    }
  }

  /** Ends a run that cannot start. */
  void giveUp(IOException failure) throws IOException {
    if (isAwaited) {
      run.discard(failure);
    } else {
      String report =
          "%s did not start: %s\nTo try again: grapevine retry %s"
              .formatted(run, CommandException.explain(failure), run.number());
      run.close(Run.Ending.withoutResult(Run.FAILED, report, false));
    }
  }

  private JobRequest prepare(ProjectFiles files, RunSources sources) throws IOException {
    String program = run.request().command(run.launch().items().getFirst()).getFirst();
    Portability portability = new Portability(run.arguments(), program, run.project(), sources);
    JobOptions options = options(portability);
    RunGit git = files.git(sources);
    Upload upload = new Upload(files, jobs.store(), run + " sends", this);
    boolean hasResults = run.items().isSweep() && run.launch().isRetry();
    Tree tree =
        upload.addProject(
            git,
            run,
            hasResults
                ? Optional.of(new SweepLanding(run, jobs, cache).merge())
                : Optional.empty());
    upload.addNamed(sources);

    Map<String, Object> common = run.request().commonMembers();
    common.putAll(portability.members());
    common.putAll(upload.commonMembers());
    Optional.of(run.launch().user().umask())
        .filter(it -> !it.isEmpty())
        .ifPresent(mask -> common.put("umask", mask));
    Content payload = run.items().isSweep() ? batch(common, upload) : job(common);
    run.markSent(
        new Run.Sent(
            tree.id().toString(),
            sources.scannedNanos(),
            upload.withSize(),
            summary(sources, git, upload),
            portability.reason()),
        tree);
    files.noteSent(sources);
    return RunJobs.request(payload, options, run.launch().key());
  }

  /** The part of the run's first line that says what was sent and left out. */
  private String summary(RunSources sources, RunGit git, Upload upload) {
    String leftOut = sources.describeLeftOut();
    if (!leftOut.isEmpty() && run.launch().streams().isDetached()) {
      run.say(leftOut); // No terminal shows the first line of a detached run.
    }
    boolean isAllNew = run.arguments().has(RunOption.FRESH);
    return sources.describeSent(isAllNew ? sources.project().listing().files() : upload.changed())
        + git.describeNews()
        + (leftOut.isEmpty() ? "" : "; " + leftOut);
  }

  private Content job(Map<String, Object> payload) throws IOException {
    payload.putAll(run.request().ownMembers(0, run.variables()));
    Run.Streams streams = run.launch().streams();
    if (streams.hasInput()) {
      payload.put("stdin", true);
    }
    if (streams.window() != null) {
      payload.put(
          "terminal",
          Map.of("size", streams.window().toString(), "stderr", streams.mergesErrors()));
    } else if (streams.mergesErrors()) {
      payload.put("mergeErrors", true);
    }
    return Content.of(Content.JSON, Json.write(payload));
  }

  /** A line with the members that all items share, and then a line for each item. */
  private Content batch(Map<String, Object> common, Upload upload) throws IOException {
    ByteArrayOutputStream lines = new ByteArrayOutputStream();
    lines.writeBytes(Json.write(common));
    for (int item : run.launch().items()) {
      Map<String, Object> own = run.request().ownMembers(item, run.variables());
      upload.ownFiles(item).ifPresent(tree -> own.put("own", tree));
      if (run.isOnAll()) {
        own.put("onlyOn", run.definition().machines().get(item));
      }
      lines.write('\n');
      lines.writeBytes(Json.write(own));
    }
    lines.write('\n');
    return Content.of(ShareFormat.COMMON_ITEMS_MEDIA_TYPE, lines.toByteArray());
  }

  private JobOptions options(Portability portability) throws IOException {
    Arguments arguments = run.arguments();
    JobOptions.Builder options = JobOptions.builder();
    for (String time : arguments.all(RunOption.TIMEOUT)) {
      options.timeout(RunRequest.duration(time, false));
    }
    String number = Integer.toString(run.number());
    if (run.items().isSweep()) {
      // All retries have this label too, and by it the page finds the run of an earlier batch.
      options.labels(
          Map.of(
              "run",
              number,
              "sweep",
              number + "-" + run.definition().startedAt().getEpochSecond()));
    } else {
      // A sweep has no preferences: it wants all machines, and some would be idle towards its end.
      options
          .labels(Map.of("run", number))
          .requirements(new Requirements(List.of(), portability.preferences()));
      if (!arguments.has(RunOption.FRESH)) {
        options.preferredWorker(new KnownWorkspaces(cache, run.project()).last().orElse(null));
      }
    }
    if (run.isOnAll()) {
      List<String> machines =
          run.launch().items().stream().map(run.definition().machines()::get).toList();
      options
          .delivery(Delivery.AT_MOST_ONCE)
          .workers(
              machines.stream()
                  .flatMap(id -> PeerId.ofText(id).stream())
                  .collect(Collectors.toSet()));
    } else {
      options.workers(Set.copyOf(jobs.machines().find(RunRequest.namedMachines(arguments))));
    }
    return options.build();
  }

  @Override
  public void say(String line) {
    run.say(line);
  }

  @Override
  public void show(String bar) {
    run.showTransfer(bar);
  }

  @Override
  public boolean isCancelled() {
    return isStopping.getAsBoolean() || run.signal().isPresent();
  }
}
