package io.grapevine.run.command;

import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Command;
import io.grapevine.files.FileNames;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.request.Items;
import io.grapevine.run.request.RunOption;
import io.grapevine.run.rules.Project;
import io.grapevine.run.send.ProjectFiles;
import io.grapevine.run.send.RunSources;
import io.grapevine.run.send.Upload;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The internal command {@code --upload}, through which the Python package sends a project by the
 * rules of {@code grapevine run}. It is a command and not an endpoint, because the peer opens files
 * only for its own user.
 *
 * <p>An operand {@code PLACE=FOLDER} is like {@code --with FOLDER}, but the folder arrives at that
 * place below the directory in which the command starts.
 *
 * <p>It submits no job, and with {@code --dry-run} it only scans. With {@code --json} it prints one
 * line with these members:
 *
 * <ul>
 *   <li>{@code payload}: the members of a payload that bring the files along;
 *   <li>{@code stamps}: by absolute path, the time, size and inode of each file, the target of each
 *       link, and an empty target for each folder;
 *   <li>{@code scannedNanos}: when the scan began, since 1970;
 *   <li>{@code omitted}: why only the paths of {@code --with} were sent, or the empty string.
 * </ul>
 *
 * <p>A notebook has no terminal at which to confirm a large project or the home directory. Such a
 * project is therefore omitted, unless {@code --yes} or an earlier run has confirmed it.
 */
record UploadCommand(Call call) implements Upload.Observer {
  int run() throws IOException {
    Project project = call.project();
    List<RunSources.With> more = new ArrayList<>();
    for (String operand : call.arguments().operands()) {
      String[] parts = operand.split("=", 2);
      if (parts.length < 2) {
        throw new UsageException("Write PLACE=FOLDER in place of " + operand);
      }
      more.add(
          new RunSources.With(
              parts[1], project.resolve(parts[1]), FileNames.join(project.directory(), parts[0])));
    }
    if (!call.arguments().has(RunOption.DRY_RUN)) {
      new TrustQuestions(call).askBefore(call.arguments());
    }
    ProjectFiles files =
        new ProjectFiles(
            call.runs().cache(), call.user(), call.arguments(), new Items(Map.of()), project, more);
    try {
      upload(project, files);
    } catch (FileChangedException once) {
      upload(project, files);
    }
    return Command.DONE;
  }

  private void upload(Project project, ProjectFiles files) throws IOException {
    String omitted = !files.isConfirmed() && files.hasHome() ? "it has your home directory" : "";
    RunSources sources = omitted.isEmpty() ? files.scan() : files.scanNamedOnly();
    Listing listing = sources.project().listing();
    if (!files.isConfirmed() && ProjectFiles.isLarge(listing)) {
      omitted =
          "it has %s in %s"
              .formatted(Words.size(listing.size()), Words.count(listing.files().size(), "file"));
      sources = files.scanNamedOnly();
    }
    if (call.arguments().has(RunOption.DRY_RUN)) {
      print(Map.of(), sources, omitted);
      return;
    }
    Upload upload = new Upload(files, call.jobs().store(), "sending", this);
    Map<String, Object> payload =
        new HashMap<>(Map.of("path", project.root().toString(), "directory", project.directory()));
    // Without its files the payload names no project, which would empty the workspace that has
    // them.
    if (omitted.isEmpty()) {
      upload.addProject(files.git(sources));
      payload.put("project", project.id());
    }
    upload.addNamed(sources);
    payload.putAll(upload.commonMembers());
    call.status().clear();
    print(payload, sources, omitted);
  }

  @Override
  public void say(String line) {
    call.status().say(line);
  }

  @Override
  public void show(String bar) {
    call.status().show(bar);
  }

  @Override
  public boolean isCancelled() {
    return call.session().isOver();
  }

  private void print(Map<String, Object> payload, RunSources sources, String omitted) {
    Map<String, List<?>> stamps = new HashMap<>();
    List<RunSources.Source> all = new ArrayList<>(sources.with());
    all.add(sources.project());
    for (RunSources.Source source : all) {
      String top = source.real().toString();
      boolean isFolder = Files.isDirectory(source.real());
      for (var file : source.listing().files()) {
        stamps.put(
            isFolder ? top + "/" + file.path() : top,
            List.of(file.stamp().modified(), file.size(), file.stamp().inode()));
      }
      for (var other : source.listing().others()) {
        stamps.put(top + "/" + other.path(), List.of(Objects.toString(other.target(), "")));
      }
    }
    call.terminal()
        .json()
        .line("upload")
        .with("payload", payload)
        .with("stamps", stamps)
        .with("scannedNanos", sources.scannedNanos())
        .with("omitted", omitted)
        .print();
  }
}
