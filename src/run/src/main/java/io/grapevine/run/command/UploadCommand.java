package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.StatusLine;
import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.client.UsageException;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.files.FileNames;
import io.grapevine.files.Tree;
import io.grapevine.run.folder.FileChangedException;
import io.grapevine.run.folder.Listing;
import io.grapevine.run.folder.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The internal command {@code --upload}, through which the Python package sends a project by the
 * rules of {@code grapevine run}. It is a command and not an endpoint so that the files are read
 * with the rights of the caller, and never with those of the peer.
 *
 * <p>An operand {@code PLACE=FOLDER} is like {@code --with FOLDER}, but the folder arrives at that
 * place below the directory in which the command starts.
 *
 * <p>It submits no job. With {@code --json} it prints one line with these members:
 *
 * <ul>
 *   <li>{@code payload}: the members of a payload that bring the files along;
 *   <li>{@code files} and {@code folders}: the absolute paths of all that was sent;
 *   <li>{@code leftOut}: paths from the project's root;
 *   <li>{@code omitted}: why only the paths of {@code --with} were sent, or the empty string.
 * </ul>
 *
 * <p>A notebook has no terminal at which to confirm a large project or the home directory. Such a
 * project is therefore omitted, unless {@code --yes} or an earlier run has confirmed it.
 */
record UploadCommand(Terminal terminal, PeerClient peer) {
  void run(Arguments arguments) throws IOException {
    Project project = Project.around(terminal.folder(), terminal.home());
    List<RunSources.With> with =
        new ArrayList<>(RunSources.with(project, arguments.all(RunOption.WITH)));
    for (String operand : arguments.operands()) {
      String[] parts = operand.split("=", 2);
      if (parts.length < 2) {
        throw new UsageException("Write PLACE=FOLDER in place of " + operand);
      }
      String place = FileNames.join(project.directory(), parts[0]);
      with.add(new RunSources.With(parts[1], project.resolve(parts[1]), place));
    }
    RunRecord unsaved = new RunRecord(0, Path.of(""));
    unsaved.words = arguments.words();
    unsaved.project = project;
    new TrustCommand(terminal, peer).askBefore(arguments);
    RunFiles files = new RunFiles(terminal, peer, unsaved, with);
    boolean isConfirmed = arguments.has(RunOption.YES) || files.hasAgreed();
    try {
      upload(project, files, isConfirmed);
    } catch (FileChangedException once) {
      upload(project, files, isConfirmed);
    }
  }

  private void upload(Project project, RunFiles files, boolean isConfirmed) throws IOException {
    Path home = Files.exists(terminal.home()) ? terminal.home().toRealPath() : terminal.home();
    if (!isConfirmed && home.startsWith(project.root())) {
      uploadNamed(project, files, "it has your home directory");
      return;
    }
    RunSources sources = files.scan();
    Listing listing = sources.project().listing();
    if (!isConfirmed && RunFiles.isLarge(listing)) {
      String count = Words.count(listing.files().size(), "file");
      uploadNamed(project, files, "it has %s in %s".formatted(Words.size(listing.size()), count));
      return;
    }
    StatusLine status = new StatusLine(terminal);
    var _ = files.uploadProject(files.git(sources), status);
    files.uploadWith(sources, status);
    status.clear();
    Map<String, Object> payload = payload(project, files);
    payload.put("project", project.id());
    print(payload, sources, "");
  }

  /** The payload names no project, since it would empty the workspace that has the whole one. */
  private void uploadNamed(Project project, RunFiles files, String reason) throws IOException {
    RunSources sources;
    try (Stream<Path> entries = Files.list(project.root())) {
      sources =
          files.scanWithout(
              entries.map(it -> FileNames.of(project.root().relativize(it))).toList());
    }
    StatusLine status = new StatusLine(terminal);
    files.uploadWith(sources, status);
    status.clear();
    print(payload(project, files), sources, reason);
  }

  private static Map<String, Object> payload(Project project, RunFiles files) {
    Map<String, Object> payload = new HashMap<>(files.commonMembers());
    payload.put("path", project.root().toString());
    payload.put("directory", project.directory());
    return payload;
  }

  private void print(Map<String, Object> payload, RunSources sources, String omitted) {
    List<String> files = new ArrayList<>();
    List<String> folders = new ArrayList<>();
    List<RunSources.Source> all = new ArrayList<>(sources.with());
    all.add(sources.project());
    for (RunSources.Source source : all) {
      String top = source.real().toString();
      if (!Files.isDirectory(source.real())) {
        files.add(top);
        continue;
      }
      folders.add(top);
      source.listing().files().forEach(file -> files.add(top + "/" + file.path()));
      source.listing().others().stream()
          .filter(entry -> entry.type() == Tree.Type.FOLDER)
          .forEach(folder -> folders.add(top + "/" + folder.path()));
    }
    terminal
        .json()
        .line("upload")
        .with("payload", payload)
        .with("files", files)
        .with("folders", folders)
        .with("leftOut", List.copyOf(sources.project().selection().leftOut().keySet()))
        .with("omitted", omitted)
        .print();
  }
}
